/**
 * A takeover leaves version numbers out. The former leader may have used the next ones for versions that the
 * new leader lacks, and a client that has read such a version must not find its number again: `expect_seq`
 * would pass on other content.
 */
import type { Change, Payload } from '../types.ts';

const gapStep = 1_000;

// g[impl terms.numbers]
/**
 * Returns how many version numbers are skipped between `current` and the version in which the node `own`
 * makes this change.
 */
export function numbersLeftOut(current: Payload, change: Change, own: string | undefined): number {
  const { leader_fp, standby = [], now = false } = current;
  // A leader that withdraws its hand-over does not know what the next leader has published.
  const withdraws = now && change.kind === 'standby' && !change.add;
  if (change.kind !== 'take-over' && !withdraws) return 0;
  const rightful = now ? standby[0]?.leader_fp : leader_fp;
  if (own === rightful) return 0;
  // Two members may take over from the same version, so each skips a different amount and gets its own range
  // of numbers.
  const place = standby.findIndex((one) => one.leader_fp === own);
  return gapStep * (1 + (place < 0 ? standby.length : place));
}

/**
 * Whether two numbers of one line of versions are far enough apart for a takeover to have left out numbers
 * between them.
 */
export function hasRoomForGap(before: number, after: number): boolean {
  return after - before > gapStep;
}

/**
 * Whether no version seems to have been published between two numbers. This is not proof, because a node may
 * have missed exactly as many versions as a takeover skips.
 */
export function isNextSeq(before: number, after: number): boolean {
  return after > before && (after - before - 1) % gapStep === 0;
}

/**
 * Whether `after` directly follows `before`. Numbers are skipped only where the leader or its grants change.
 */
export function isNextVersion(before: Payload, after: Payload): boolean {
  const isSameTerm = before.leader_fp === after.leader_fp && before.issue === after.issue;
  return isSameTerm ? after.seq === before.seq + 1 : isNextSeq(before.seq, after.seq);
}
