/** What a node notes about leaders when it stores a payload: who made the recovery key, where it is, and whether a removed key leads. */
import type { GroveStore, NoteChanges } from '../../src/ports/index.ts';
import { declareNote } from '../../src/ports/index.ts';
import type { RemovedLeader } from '../../src/protocol/index.ts';
import {
  hasUsedRecoveryKey,
  payloadView,
  placeOfNewKey,
  type RecoveryKeyOrigin,
  type RecoveryKeyPlace,
  recoveryKeyOrigin,
  removedLeaderAfter,
  termChainOf,
} from '../../src/protocol/index.ts';
import type { Payload } from '../../src/protocol/types.ts';
import { storedVersions } from './last-listing.ts';

export const removedLeaderNote = declareNote<RemovedLeader | null>('removedLeader', null);
export const recoveryKeyOriginNote = declareNote<RecoveryKeyOrigin | null>('recoveryKeyOrigin', null);
export const recoveryKeyPlaceNote = declareNote<RecoveryKeyPlace | null>('recoveryKeyPlace', null);

/** The notes that change when `next` replaces `held`. */
export function leaderNotes(
  store: GroveStore,
  held: Payload | null,
  next: Payload,
  removesMembers: boolean,
): NoteChanges {
  const isKeyNew = next.recovery_key !== undefined && held?.recovery_key === undefined;
  const isKeyUsed = hasUsedRecoveryKey(next) && (held === null || !hasUsedRecoveryKey(held));
  const ofKey: NoteChanges = {
    ...(isKeyNew && {
      ...recoveryKeyOriginNote.of(recoveryKeyOrigin(held, next)),
      ...recoveryKeyPlaceNote.of(placeOfNewKey(held, next)),
    }),
    ...(isKeyUsed && recoveryKeyPlaceNote.of('out')),
  };
  if (
    held === null ||
    next.terms === undefined ||
    (termChainOf(held) === termChainOf(next) && !removesMembers)
  )
    return ofKey;
  const alarm = store.note(removedLeaderNote);
  const removedLeader = removedLeaderAfter(held, next, {
    alarm,
    removedAtSeq: (key) => store.formerMembers().find(({ fingerprint }) => fingerprint === key)?.removedAtSeq,
    keyOrigin: () => storedKeyOrigin(store, held),
  });
  return removedLeader === alarm ? ofKey : { ...ofKey, ...removedLeaderNote.of(removedLeader) };
}

/** Null in a grove without a recovery key. */
export function storedKeyOrigin(store: GroveStore, held: Payload): RecoveryKeyOrigin | null {
  return held.recovery_key === undefined
    ? null
    : (store.note(recoveryKeyOriginNote) ?? recoveryKeyOrigin(...keyInHistory(store, held)));
}

/** The place of the recovery key as far as the history shows it. */
export function keyPlaceInHistory(store: GroveStore, held: Payload): RecoveryKeyPlace {
  return hasUsedRecoveryKey(held) ? 'out' : placeOfNewKey(...keyInHistory(store, held));
}

/** The payloads just before and after the recovery key was added. Earlier releases stored no note of that, so the history is searched. */
function keyInHistory(store: GroveStore, held: Payload): readonly [Payload | null, Payload] {
  let oldest = held;
  for (const { signed } of storedVersions(store)) {
    const payload = payloadView(signed.payload);
    if (payload.recovery_key === undefined) return [payload, oldest];
    oldest = payload;
  }
  return [null, oldest];
}
