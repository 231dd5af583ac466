/** The one kind of changed value that a trial needs no evidence for. */
import { isFingerprint, type Place } from '../../../protocol/index.ts';

export function isOwnPlace({ on = '' }: Place): boolean {
  return isFingerprint(on);
}

// g[impl trial.own-value]
/**
 * Whether the place is the own value of a member outside the trial. A trial protects the members that are not in it, and no other
 * member gets this value. So it goes out with the promotion, and its member undoes it by itself if it fails.
 */
export function isOutsidersOwn({ on }: Place, trialMembers: readonly string[]): boolean {
  return on !== undefined && isFingerprint(on) && !trialMembers.includes(on);
}
