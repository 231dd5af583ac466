/**
 * Detects that the members may have newer versions than this leader, or may follow another leader. Reporting
 * a publish as successful would then be wrong.
 *
 * A restored or copied leader may lack versions that only the members have. Its next versions would reuse
 * their numbers, and when the two sides meet, one side's changes replace the other's. A former leader that
 * was revoked reaches nobody at all. The node has no proof in either case, so both refusals are guards, which
 * an operator can accept.
 *
 * The facts are read when a change is drafted, not when it is requested, because a change may wait for 30 s
 * and members may report in that time.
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

/**
 * Set if this leader's database is a copy, and no member has sent the leader a hello since. The value is the
 * number of the version that the copy held.
 */
export const copiedSeqNote = declareNote<number | null>('copiedSeq', null);

/**
 * Set if the database is a copy. `seq` is the version that it held when it was copied. `isOutdated` means
 * that the original node has published later versions, so the leader was duplicated and not moved. The
 * original may have revoked operator keys and tokens since, so the copy has to suspend them.
 */
export const copyNote = declareNote<{ readonly seq: number; readonly isOutdated?: true } | null>(
  'copy',
  null,
);

// g[impl leader.copied]
/**
 * Marks a copied database as outdated when a peer sends a later version that was signed with this node's own
 * key. A node that has rebuilt its database from its recovery file is exempt. It also gets its own versions
 * back from peers, but it has not missed any revocation of an operator's key or token.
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
 * The guard `holding` stops a restored or copied leader from publishing before it has heard from a member.
 * Returns whether the guard applies because of a restore or of a copy, or null if it does not apply.
 *
 * It applies while the leader's version `seq` is still the one from the backup or copy, the grove has other
 * members, and neither a member's hello nor an operator has ended the guard.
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
 * Ends the guard `holding` for good, so that a restored or copied leader may publish without having heard
 * from a member. Publishing a version ends the guard without this call, because the guard applies only to the
 * version from the backup or copy.
 */
export function endHolding(store: GroveStore): void {
  const rollCall = store.note(rollCallNote);
  const copiedSeq = store.note(copiedSeqNote);
  if (awaitsGreeting(rollCall)) store.keepNotes(rollCallNote.of({ ...rollCall, isHoldingOver: true }));
  if (copiedSeq != null) store.keepNotes(copiedSeqNote.of(null));
}

/**
 * Returns the function to call whenever a peer sends its hello. The first hello from any member ends the
 * guard `holding`, which stops a restored or copied leader from publishing. This is stored, so that it
 * survives a restart.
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
 * Whether some linked member still accepts this node as its leader. A member with a newer version does not
 * count: it may have removed this node, and would still send it a hello and keep the link for a moment.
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
