/**
 * Carries the dismissal of a loss from the leader to the member that had the loss. See `report-healing.ts`.
 */

import { healingNote } from '../../src/node/ports/index.ts';
import { dismissedIn, healingOf, type RelayState } from '../../src/node/protocol/index.ts';
import type { Needs } from '../node-resources.ts';
import { orWarning } from '../store-failure.ts';
import type { Reporter } from './reporter.ts';

// g[impl healing.dismissed]
/**
 * On the leader: the ids of the dismissed losses that their members do not yet report as dismissed. They go
 * into the field `dismissed` of the leader's report.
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
 * Marks this member's loss as dismissed if the leader's report says so, and returns whether the stored note
 * has changed. A failed write is repeated at the leader's next report.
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
