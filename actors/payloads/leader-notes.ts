/** What a node notes about leaders when it stores a payload: who made the recovery key, where it is, and whether a removed key leads. */
import type { GroveNotes, GroveStore } from '../../src/ports/index.ts';
import {
  hasUsedRecoveryKey,
  lineOf,
  payloadView,
  placeOfNewKey,
  type RecoveryKeyOrigin,
  type RecoveryKeyPlace,
  recoveryKeyOrigin,
  removedLeaderAfter,
} from '../../src/protocol/index.ts';
import type { Payload } from '../../src/protocol/types.ts';
import { storedVersions } from './last-listing.ts';

/** The notes that change when `next` replaces `held`. */
export function leaderNotes(
  store: GroveStore,
  held: Payload | null,
  next: Payload,
  removesMembers: boolean,
): GroveNotes {
  const isKeyNew = next.recovery_key !== undefined && held?.recovery_key === undefined;
  const isKeyUsed = hasUsedRecoveryKey(next) && (held === null || !hasUsedRecoveryKey(held));
  const ofKey: GroveNotes = {
    ...(isKeyNew && {
      recoveryKeyOrigin: recoveryKeyOrigin(held, next),
      recoveryKeyPlace: placeOfNewKey(held, next),
    }),
    ...(isKeyUsed && { recoveryKeyPlace: 'out' }),
  };
  if (held === null || next.terms === undefined || (lineOf(held) === lineOf(next) && !removesMembers))
    return ofKey;
  const { removedLeader: alarm = null } = store.notes();
  const removedLeader = removedLeaderAfter(held, next, {
    alarm,
    removedAtSeq: (key) => store.formerMembers().find(({ fingerprint }) => fingerprint === key)?.removedAtSeq,
    keyOrigin: () => storedKeyOrigin(store, held),
  });
  return removedLeader === alarm ? ofKey : { ...ofKey, removedLeader };
}

/** Null in a grove without a recovery key. */
export function storedKeyOrigin(store: GroveStore, held: Payload): RecoveryKeyOrigin | null {
  return held.recovery_key === undefined
    ? null
    : (store.notes().recoveryKeyOrigin ?? recoveryKeyOrigin(...keyInHistory(store, held)));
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
