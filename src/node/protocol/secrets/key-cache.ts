/**
 * Results of the public-key work on secrets.
 *
 * A large grove has thousands of secrets with a key of their own. `apply` compares all of them, and a new
 * standby needs the key of each, which takes seconds. `draftPayload` cannot pause, so `fill-key-cache.ts`
 * does that work beforehand, in short steps.
 *
 * What must always hold: a draft decides the same with an empty cache. An entry lives only as long as the
 * payload or request that has its key.
 */
import type { Payload, SealedValue, Secret, SecretEdit, SecretEntry, WrappedKey } from '../types.ts';

export interface OpenedSecret extends Pick<Secret, 'name' | 'kind' | 'value'> {
  readonly groveId: string;
  readonly key: Uint8Array;
  /** Null when the key does not open the value. */
  readonly text: string | null;
}

export const keyCache = {
  /** By this node's entry among the readers, which stays the same object while other readers come and go. */
  opened: new WeakMap<WrappedKey, OpenedSecret>(),
  /**
   * By the payload's entry for the grove key. Each opening gives this same object, by which `wrapped` finds
   * its entries.
   */
  groveKeys: new WeakMap<SecretEntry, Uint8Array>(),
  /** By the key of a secret and the fingerprint of a reader. */
  wrapped: new WeakMap<Uint8Array, Map<string, WrappedKey>>(),
  /**
   * A secret with its next readers. A draft that takes this object finds it printed, measured and validated
   * already.
   */
  renewed: new WeakMap<SealedValue, SealedValue>(),
  /**
   * New keys for the payload that follows this one. Changes that are prepared at the same time share them.
   */
  reserved: new WeakMap<Payload, Map<string, Uint8Array>>(),
  /** The new keys of signed drafts. No draft takes one again: a member that it removes may have that key. */
  spent: new WeakSet<Uint8Array>(),
  /** The new value for an edit. */
  sealed: new WeakMap<SecretEdit, SealedValue>(),
};

/** The keys that a draft on top of `current` may take. */
export function reserveOf(current: Payload): Map<string, Uint8Array> | undefined {
  const reserved = keyCache.reserved.get(current);
  for (const [name, key] of reserved ?? []) if (keyCache.spent.has(key)) reserved?.delete(name);
  return reserved;
}

/**
 * Lets a change reserve keys on top of `current`. It keeps those that it has reserved on top of `earlier`.
 */
export function openReserve(current: Payload, earlier: Payload | null): void {
  const reserved = reserveOf(current) ?? new Map<string, Uint8Array>();
  keyCache.reserved.set(current, reserved);
  if (earlier?.grove_id !== current.grove_id) return;
  for (const [name, key] of keyCache.reserved.get(earlier) ?? [])
    if (!reserved.has(name)) reserved.set(name, key);
}
