import { compareLines } from '../../src/protocol/payload/payload-order.ts';
import type { Version } from '../../src/protocol/types.ts';

/** Positive when `left` is newer, negative when `right` is, zero for the same payload. */
export function compareVersions(left: Version, right: Version): number {
  if (left.line !== right.line) {
    const byTerms = compareLines(left.line, right.line);
    if (byTerms !== 0) return byTerms;
  }
  if (left.seq !== right.seq) return left.seq - right.seq;
  if (left.hash === right.hash) return 0;
  return left.hash < right.hash ? 1 : -1;
}
