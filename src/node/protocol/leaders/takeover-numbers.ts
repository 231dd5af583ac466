/**
 * A takeover skips a range of version numbers, because the former leader may have published versions that the
 * new leader never received. If the new leader reused one of those numbers, a client's `expect_seq` check
 * would pass although the content is different.
 */
import type { Change, Payload } from '../types.ts';

const gapStep = 1_000;

// g[impl terms.numbers]
/**
 * Returns how many version numbers are skipped after `current` when the node with the fingerprint `own`
 * publishes `change`.
 */
export function numbersLeftOut(current: Payload, change: Change, own: string | undefined): number {
  const { leader_fp, standby = [], now = false } = current;
  // Withdrawing a hand-over skips numbers too, because the leader does not know what its chosen successor has
  // published in the meantime.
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
 * Whether two version numbers are far enough apart that a takeover, which skips numbers, may have happened
 * between them.
 */
export function hasRoomForGap(before: number, after: number): boolean {
  return after - before > gapStep;
}

/**
 * Whether version `after` seems to follow `before` directly, allowing for the numbers that a takeover skips.
 * This is not proof, because a node may have missed exactly as many versions as a takeover skips.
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
