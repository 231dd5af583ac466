/**
 * A member that rebuilds a damaged database may lose local data, and reports this loss. An operator can
 * dismiss the loss on the leader. This file carries that dismissal back to the member. See
 * `report-healing.ts`.
 */

import { healingNote } from '../../src/node/ports/index.ts';
import { dismissedIn, healingOf, type RelayState } from '../../src/node/protocol/index.ts';
import type { Needs } from '../node-resources.ts';
import { orWarning } from '../store-failure.ts';
import type { Reporter } from './reporter.ts';

// g[impl healing.dismissed]
/**
 * On the leader: the ids of the data losses that an operator has dismissed, but that the affected member
 * still reports. The leader lists these ids in the field `dismissed` of its own report, which is how the
 * member learns of the dismissal.
 */
export function unreportedDismissals(
  { membership, fingerprint, known }: RelayState,
  reporter: Reporter,
): readonly string[] {
  if (membership?.leaderFingerprint !== fingerprint) return [];
  return Object.entries(reporter.dismissedLosses()).flatMap(([member, id]) => {
    const healing = healingOf(known.get(member)?.report ?? {});
    return healing?.id === id && !healing.isDismissed ? [id] : [];
  });
}

/**
 * On a member that lost data when it rebuilt its database: stores that an operator has dismissed the loss, if
 * the leader's report says so. Returns whether anything was stored. If the write fails, it is tried again
 * when the leader's next report arrives.
 */
export function noteDismissal({ ports: { store }, log }: Needs<'log', 'store'>, relay: RelayState): boolean {
  return orWarning(log, 'the dismissal of a loss could not be stored', false, () => {
    const healing = store.note(healingNote);
    const ids = dismissedIn(relay.known.get(relay.membership?.leaderFingerprint ?? '')?.report ?? {});
    if (!healing || healing.isDismissed || !ids.includes(healing.id)) return false;
    store.keepNotes(healingNote.of({ ...healing, isDismissed: true }));
    return true;
  });
}
