/**
 * Detects that the members may have newer versions than this leader, or another leader. Its `ok` would then
 * be a wrong result.
 *
 * A restored or copied leader may lack versions that only the members have. Its own next versions use their
 * numbers again, and one side's changes replace the other's when they meet. A former leader that was revoked
 * reaches nobody. Neither node has proof, so both refusals are guards.
 *
 * The facts are read when a change is drafted, not when it is asked for: a change may wait 30 s, and members
 * speak in that time.
 */
import { isAhead } from '../../machines/index.ts';
import type { GroveStore, NoteChanges } from '../../src/node/ports/index.ts';
import { declareNote, rejoinRouteNote } from '../../src/node/ports/index.ts';
import { isListed } from '../../src/node/protocol/index.ts';
import type { Payload } from '../../src/node/protocol/types.ts';
import type { GrovePorts } from '../grove-ports.ts';
import type { Needs } from '../node-resources.ts';
import type { Notices } from '../notice-board.ts';
import { orWarning } from '../store-failure.ts';
import type { RollCall } from './roll-call.ts';
import { rollCallNote } from './roll-call.ts';

/** This leader's database is a copy with this version, and no member has greeted it since. */
export const copiedSeqNote = declareNote<number | null>('copiedSeq', null);

/**
 * The database is a copy with this version. `isOutdated`: the original has gone on, so it is no move, and
 * keys and tokens have to be suspended.
 */
export const copyNote = declareNote<{ readonly seq: number; readonly isOutdated?: true } | null>(
  'copy',
  null,
);

// g[impl leader.copied]
/**
 * The notes for a verified payload that came from a peer. A healed node also gets its own versions back, and
 * has lost no revocation.
 */
export function outdatedCopyNotes(
  { store, signer }: Pick<GrovePorts, 'store' | 'signer'>,
  payload: Payload,
): NoteChanges {
  const copy = payload.leader_fp === signer.fingerprint ? store.note(copyNote) : null;
  if (copy === null || payload.seq <= copy.seq || store.note(rejoinRouteNote) != null) return {};
  return copyNote.of({ ...copy, isOutdated: true });
}

// g[impl leader.restored-alone] g[impl leader.copied]
/**
 * Why the guard `holding` applies: the leader's version `seq` is still that of its backup or copy, which
 * lists other members, and nothing has ended the guard since. Null: it does not apply.
 */
export function aloneAfter(
  store: GroveStore,
  notices: Readonly<Notices>,
  seq: number,
): 'restore' | 'copy' | null {
  const { membership } = notices.supervisor;
  if (membership?.role !== 'leader' || membership.members.length === 1) return null;
  if (greetedMembers(notices).length > 0) return null;
  const rollCall = store.note(rollCallNote);
  const copiedSeq = store.note(copiedSeqNote);
  if (awaitsGreeting(rollCall) && rollCall.seq === seq) return 'restore';
  return copiedSeq === seq ? 'copy' : null;
}

/**
 * Ends the guard `holding` for good. A published version needs no such note, because it has a higher number
 * than the backup.
 */
export function endHolding(store: GroveStore): void {
  const rollCall = store.note(rollCallNote);
  const copiedSeq = store.note(copiedSeqNote);
  if (awaitsGreeting(rollCall)) store.keepNotes(rollCallNote.of({ ...rollCall, isHoldingOver: true }));
  if (copiedSeq != null) store.keepNotes(copiedSeqNote.of(null));
}

/**
 * Returns the function that hears each greeting. The first greeting by any member ends the guard `holding`,
 * also across restarts.
 */
export function greetingRecorder({ ports: { store }, log }: Needs<'log', 'store'>) {
  let isDone = false;
  return (fingerprint: string): void => {
    if (isDone) return;
    isDone = orWarning(log, 'the first greeting after a start could not be noted', false, () => {
      // A former member can send a hello too, which must not end the guard.
      if (!store.inForce()?.payload.members.some(({ fp }) => fp === fingerprint)) return false;
      endHolding(store);
      return true;
    });
  };
}

// g[impl removal.told-alone]
/**
 * Members greet a removed node too, and keep its link for a moment. Their version is then newer, so they do
 * not count as followers.
 */
export function isFollowed(notices: Readonly<Notices>): boolean {
  return greetedMembers(notices).some(({ ahead }) => !isAhead(notices.supervisor, ahead));
}

function greetedMembers({ supervisor: { membership }, links: { links } }: Readonly<Notices>) {
  return Object.values(links).filter(
    ({ fingerprint, greetedAt }) => greetedAt !== null && isListed(membership?.members ?? [], fingerprint),
  );
}

function awaitsGreeting(rollCall: RollCall | null | undefined): rollCall is RollCall {
  return rollCall?.after === 'restore' && rollCall.isHoldingOver !== true;
}
