/**
 * Commits payloads and appends events for ever, and prints each number once both are acknowledged. The second
 * argument says whose commits: a `leader`'s wait for the disk, a `follower`'s do not.
 */
import { writeSync } from 'node:fs';
import { openStore } from '../../../../src/node/store/index.ts';
import { event, payloadCommit, text } from '../payload-fixture.ts';

const [, , directory = '', role] = process.argv;
const clock = {
  setTimeout: (callback: () => void, delayMs: number) => setTimeout(callback, delayMs),
  clearTimeout: (timer: unknown) => clearTimeout(timer as NodeJS.Timeout),
};
const store = openStore({ directory, clock });
const commit = role === 'leader' ? store.commitPayload : store.commitPayloadUnflushed;
for (let seq = (store.membership()?.current.seq ?? 0) + 1; ; seq += 1) {
  // Every tenth is too large for one page of the log, so that some are killed half written.
  const value = 'x'.repeat(seq % 10 === 0 ? 100_000 : 100) + seq;
  commit(payloadCommit(seq, { params: [text('greeting', value)] }));
  store.appendEvents([event(seq)]);
  writeSync(1, `${seq}\n`);
}
