/**
 * The texts that tell an operator how far a member has got with fetching an app's files, why the fetch is
 * stuck, and how to fix that.
 */
import { atMachine, ctlStep, say } from '../problems/wording.ts';
import type { FetchProgress } from './report-files.ts';

export function sizeText(bytes: number): string {
  if (bytes < 1_024) return bytes === 1 ? '1 byte' : `${bytes} bytes`;
  return bytes < 1_048_576 ? `${Math.round(bytes / 1_024)} KiB` : `${(bytes / 1_048_576).toFixed(1)} MiB`;
}

/**
 * Describes the progress of a fetch, such as `30% of 40.0 MiB`. If the fetch is stuck, the text also says
 * why.
 */
export function fetchText(fetch: FetchProgress): string {
  const { tenths, bytes, obstacle, is_placing } = fetch;
  if (is_placing) return '100%, now placing the files';
  const share = bytes === undefined ? `${tenths * 10}%` : `${tenths * 10}% of ${sizeText(bytes)}`;
  return obstacle === undefined ? share : `${share}; ${obstacleWords(fetch).cause}`;
}

export function obstacleWords({ obstacle, missing_bytes = 0 }: FetchProgress) {
  switch (obstacle) {
    case 'no-room':
      return {
        cause: `${sizeText(missing_bytes)} of disk space is missing`,
        remedy: say`free ${sizeText(missing_bytes)} on the disk of the machine's data directory; the fetch then goes on by itself`,
      };
    case 'not-written':
      return {
        cause: 'the blocks cannot be written',
        remedy: say`check the machine's disk, and the owner of files/ in its data directory; the fetch then goes on by itself`,
      };
    case 'wrong-bytes':
      return {
        cause: 'a peer sent wrong bytes, and no other has the files',
        remedy: say`check the members that the machine is linked with, or let it reach another one`,
      };
    case 'bad-manifest':
      return {
        cause: 'the signed list of the files is invalid',
        remedy: say`sign and publish the app again`,
      };
    default:
      return {
        cause: 'no reachable member sends them',
        remedy: say`see that the members on the way to the leader run; if the leader lacks the files, send them with ${atMachine({ on: 'leader' }, ctlStep('apps upload', 'FILE'))}`,
      };
  }
}
