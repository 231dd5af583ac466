/** Converts the times at which nodes had a version into delays after the first of them. */
import { spanText } from '../../../support/text/index.ts';
import type { VersionSpread } from '../../contract.ts';
import { about } from '../data/node.ts';

export interface PublishDelays {
  readonly seq: number;
  /** The earliest time at which any node had the version. */
  readonly firstAt: number;
  /** By fingerprint, this node included. */
  readonly delays: ReadonlyMap<string, number>;
  /** Absent while only one node has the version. */
  readonly slowestMs: number | undefined;
}

export function delaysOf({ seq, at, reached }: VersionSpread): PublishDelays {
  const own = about.value?.fingerprint ?? '';
  const marks = [...reached, ...(at === null ? [] : [{ fingerprint: own, at }])];
  const firstAt = Math.min(...marks.map((mark) => mark.at));
  const delays = new Map(marks.map((mark) => [mark.fingerprint, mark.at - firstAt]));
  return { seq, firstAt, delays, slowestMs: delays.size < 2 ? undefined : Math.max(...delays.values()) };
}

export function delayWords(ms: number | undefined): string {
  return ms === undefined ? '–' : spanText(ms, 'fine');
}
