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
 * still reports as open. They go into the field `dismissed` of the leader's report, from which the member
 * learns of the dismissal.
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
 * Marks the data loss of this member's last healing as dismissed, if the leader's report says that an
 * operator has dismissed it. Returns whether the stored note has changed. A failed write is repeated at the
 * leader's next report.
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
