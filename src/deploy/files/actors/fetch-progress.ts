/**
 * How the fetch of some sources stands, as a report says it. Each change costs a report on a metered line, so
 * the figures are coarse.
 */
import type { FetchProgress } from '../../../node/protocol/index.ts';
import type { SourceState } from './node-sources.ts';

export interface FetchTrouble {
  readonly code: 'fetching' | 'fetch-no-room' | 'fetch-stalled';
  readonly fetch: FetchProgress;
}

/** On a line that keeps dropping, an obstacle comes and goes while the fetch makes progress. */
const obstacleShownMs = 60_000;
/** Even the slowest line brings a block in this time. */
const silenceShownMs = 10 * 60_000;
const stalledMs = 60 * 60_000;
const mebibyte = 1_048_576;

// g[impl fetch.reported] g[impl fetch.problems]
/** Null when all are whole. */
export function fetchTroubleOf(states: readonly SourceState[]): FetchTrouble | null {
  const lacking = states.filter(({ isWhole }) => !isWhole);
  if (lacking.length === 0) return null;
  const sumOf = (field: 'totalBytes' | 'lackingBytes') =>
    states.reduce((sum, state) => sum + state[field], 0);
  const bytes = sumOf('totalBytes');
  const share = states.some(({ manifest }) => manifest === null)
    ? { tenths: 0 }
    : { tenths: Math.floor((10 * (bytes - sumOf('lackingBytes'))) / bytes), bytes };
  const obstacles = lacking.flatMap(({ obstacle }) => obstacle ?? []);
  if (obstacles.some(({ kind }) => kind === 'bad-manifest'))
    return { code: 'fetch-stalled', fetch: { ...share, obstacle: 'bad-manifest' } };
  const missingBytes = Math.max(
    0,
    ...obstacles.map((one) => (one.kind === 'no-room' ? one.missingBytes : 0)),
  );
  if (missingBytes > 0)
    return {
      code: 'fetch-no-room',
      fetch: { ...share, obstacle: 'no-room', missing_bytes: roundedUp(missingBytes) },
    };
  const idleMs = Math.min(...lacking.map((state) => state.idleMs));
  if (idleMs < (obstacles.length === lacking.length ? obstacleShownMs : silenceShownMs))
    return { code: 'fetching', fetch: share };
  const fetch = { ...share, obstacle: obstacles[0]?.kind ?? 'no-holder' };
  return { code: idleMs < stalledMs ? 'fetching' : 'fetch-stalled', fetch };
}

/**
 * Rounds up to whole MiB, and above 100 MiB to a multiple of 10 MiB. The free space of a disk changes all the
 * time.
 */
function roundedUp(bytes: number): number {
  const stepBytes = bytes > 100 * mebibyte ? 10 * mebibyte : mebibyte;
  return Math.ceil(bytes / stepBytes) * stepBytes;
}
