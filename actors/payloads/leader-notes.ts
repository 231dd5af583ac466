/**
 * Facts about the grove's leaders that a node records whenever it stores a payload:
 * - which leader created the recovery key;
 * - where the recovery key is kept;
 * - whether the current leader is a node that had been removed from the grove.
 */
import type { GroveStore, NoteChanges } from '../../src/node/ports/index.ts';
import { declareNote } from '../../src/node/ports/index.ts';
import type { RemovedLeader } from '../../src/node/protocol/index.ts';
import {
  hasUsedRecoveryKey,
  payloadView,
  placeOfNewKey,
  type RecoveryKeyOrigin,
  type RecoveryKeyPlace,
  recoveryKeyOrigin,
  removedLeaderAfter,
  termChainOf,
} from '../../src/node/protocol/index.ts';
import type { Payload } from '../../src/node/protocol/types.ts';
import { storedVersions } from './last-listing.ts';

export const removedLeaderNote = declareNote<RemovedLeader | null>('removedLeader', null);
export const recoveryKeyOriginNote = declareNote<RecoveryKeyOrigin | null>('recoveryKeyOrigin', null);
export const recoveryKeyPlaceNote = declareNote<RecoveryKeyPlace | null>('recoveryKeyPlace', null);

/**
 * Returns the writes that update the stored facts about the grove's leaders and its recovery key, when the
 * payload `next` replaces `current`.
 */
export function leaderNotes(
  store: GroveStore,
  current: Payload | null,
  next: Payload,
  removesMembers: boolean,
): NoteChanges {
  const isKeyNew = next.recovery_key !== undefined && current?.recovery_key === undefined;
  const isKeyUsed = hasUsedRecoveryKey(next) && (current === null || !hasUsedRecoveryKey(current));
  const ofKey: NoteChanges = {
    ...(isKeyNew && {
      ...recoveryKeyOriginNote.of(recoveryKeyOrigin(current, next)),
      ...recoveryKeyPlaceNote.of(placeOfNewKey(current, next)),
    }),
    ...(isKeyUsed && recoveryKeyPlaceNote.of('out')),
  };
  if (
    current === null ||
    next.terms === undefined ||
    (termChainOf(current) === termChainOf(next) && !removesMembers)
  )
    return ofKey;
  const alarm = store.note(removedLeaderNote);
  const removedLeader = removedLeaderAfter(current, next, {
    alarm,
    removedAtSeq: (key) => store.formerMembers().find(({ fingerprint }) => fingerprint === key)?.removedAtSeq,
    keyOrigin: () => storedKeyOrigin(store, current),
  });
  return removedLeader === alarm ? ofKey : { ...ofKey, ...removedLeaderNote.of(removedLeader) };
}

/**
 * Which leader created the grove's recovery key. If the store has no record of that, the history is searched.
 * Null if the grove has no recovery key.
 */
export function storedKeyOrigin(store: GroveStore, current: Payload): RecoveryKeyOrigin | null {
  return current.recovery_key === undefined
    ? null
    : (store.note(recoveryKeyOriginNote) ?? recoveryKeyOrigin(...keyInHistory(store, current)));
}

/**
 * Where the recovery key is kept, as far as the stored versions show it: still on the node that created it,
 * moved off that node, or unknown.
 */
export function keyPlaceInHistory(store: GroveStore, current: Payload): RecoveryKeyPlace {
  return hasUsedRecoveryKey(current) ? 'out' : placeOfNewKey(...keyInHistory(store, current));
}

/**
 * Searches the history for the payloads just before and just after the recovery key was added. This is needed
 * because earlier releases did not record who had created the key.
 */
function keyInHistory(store: GroveStore, current: Payload): readonly [Payload | null, Payload] {
  let oldest = current;
  for (const { signed } of storedVersions(store)) {
    const payload = payloadView(signed.payload);
    if (payload.recovery_key === undefined) return [payload, oldest];
    oldest = payload;
  }
  return [null, oldest];
}
