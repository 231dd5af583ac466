/** What a node notes about leaders when it stores a payload: who made the recovery key, and whether a removed key leads. */
import type { CompleteStore, GroveNotes } from '../../src/ports/index.ts';
import {
  lineOf,
  payloadView,
  type RecoveryKeyOrigin,
  recoveryKeyOrigin,
  removedLeaderAfter,
} from '../../src/protocol/index.ts';
import type { Payload } from '../../src/protocol/types.ts';
import { storedVersions } from './last-listing.ts';

/** The notes that change when `next` replaces `held`. */
export function leaderNotes(
  store: CompleteStore,
  held: Payload | null,
  next: Payload,
  removesMembers: boolean,
): GroveNotes {
  const isKeyNew = next.recovery_key !== undefined && held?.recovery_key === undefined;
  const ofKey = isKeyNew ? { recoveryKeyOrigin: recoveryKeyOrigin(held, next) } : {};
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
export function storedKeyOrigin(store: CompleteStore, held: Payload): RecoveryKeyOrigin | null {
  return held.recovery_key === undefined
    ? null
    : (store.notes().recoveryKeyOrigin ?? originInHistory(store, held));
}

/** Finds the recovery key's origin in the history, because earlier releases did not note it when the key was made. */
function originInHistory(store: CompleteStore, held: Payload): RecoveryKeyOrigin {
  let oldest = held;
  for (const { signed } of storedVersions(store)) {
    const payload = payloadView(signed.payload);
    if (payload.recovery_key === undefined) return recoveryKeyOrigin(payload, oldest);
    oldest = payload;
  }
  return recoveryKeyOrigin(null, oldest);
}
