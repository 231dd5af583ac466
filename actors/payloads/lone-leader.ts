/**
 * Detects a leader that may be cut off from its grove. Such a leader must not tell the operator that a
 * publish has succeeded. There are two cases:
 * - A leader that was restored or copied may lack versions that the members have. Its next versions would
 *   reuse their numbers. When the leader and the members meet, the changes of one side replace those of the
 *   other.
 * - A former leader that was revoked reaches no member at all.
 *
 * The node has no proof in either case. So it refuses the change with a guard, which an operator can
 * override.
 *
 * These checks run when a change is drafted, not when it is requested. A change may wait for 30 s in between,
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
 * Set from the moment that this leader's database turns out to be a copy, until a member sends the leader a
 * hello. The value is the number of the version that the copy held.
 */
export const copiedSeqNote = declareNote<number | null>('copiedSeq', null);

/**
 * Set if this node's database is a copy of another database. `seq` is the version that it held when it was
 * copied.
 *
 * `isOutdated` means that the original node has published later versions, so the leader was duplicated and
 * not moved. The original may also have revoked operators' keys and tokens in that time, so the copy has to
 * suspend its keys and tokens.
 */
export const copyNote = declareNote<{ readonly seq: number; readonly isOutdated?: true } | null>(
  'copy',
  null,
);

// g[impl leader.copied]
/**
 * Marks a copied database as outdated when a peer sends a later version that is signed with this node's own
 * key. Such a version shows that the original node has kept publishing. The original may also have revoked an
 * operator's key or a token, which the copy would still accept.
 *
 * A node that has rebuilt its database from its recovery file also gets its own versions back from peers. It
 * is not marked, because no second node has run in its place.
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
 * This returns the cause if the guard applies, and otherwise null.
 *
 * The guard applies while all of the following are true:
 * - the leader's version `seq` is still the one from the backup or copy;
 * - the grove has other members;
 * - no member has sent a hello, and no operator has accepted the guard.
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
 * The guard `holding` stops a restored or copied leader from publishing before it has heard from a member.
 * This lifts the guard permanently. Publishing a version lifts it too, without this call, because the guard
 * applies only while the version from the backup or copy is in force.
 */
export function endHolding(store: GroveStore): void {
  const rollCall = store.note(rollCallNote);
  const copiedSeq = store.note(copiedSeqNote);
  if (awaitsGreeting(rollCall)) store.keepNotes(rollCallNote.of({ ...rollCall, isHoldingOver: true }));
  if (copiedSeq != null) store.keepNotes(copiedSeqNote.of(null));
}

/**
 * Returns a function to call whenever a peer sends its hello. A restored or copied leader may not publish
 * before it has heard from a member (the guard `holding`). The first hello from a member lifts that guard,
 * and the function stores this so that it survives a restart.
 */
export function greetingRecorder({ ports: { store }, log }: Needs<'log', 'store'>) {
  let isDone = false;
  return (fingerprint: string): void => {
    if (isDone) return;
    isDone = orWarning(log, 'the first greeting after a start could not be noted', false, () => {
      // Ignore a hello from a former member. Only a current member may lift the guard `holding`.
      if (!store.inForce()?.payload.members.some(({ fp }) => fp === fingerprint)) return false;
      endHolding(store);
      return true;
    });
  };
}

// g[impl removal.told-alone]
/**
 * Whether at least one linked member still accepts this node as its leader. A member with a newer version
 * does not count, because that version may have removed this node. Even then, the member would send a hello
 * and keep the link open for a moment.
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
