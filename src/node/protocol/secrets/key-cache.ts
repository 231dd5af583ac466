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
  /**
   * The opened secrets, keyed by this node's entry among their readers. That entry stays the same object
   * while other readers come and go.
   */
  opened: new WeakMap<WrappedKey, OpenedSecret>(),
  /**
   * The opened grove keys, keyed by the payload's entry for them. Each opening returns the same object, which
   * `wrapped` needs to find its entries.
   */
  groveKeys: new WeakMap<SecretEntry, Uint8Array>(),
  /** The wrapped keys, stored under the secret's key and then under the reader's fingerprint. */
  wrapped: new WeakMap<Uint8Array, Map<string, WrappedKey>>(),
  /**
   * Maps a secret to the same secret with its next readers. A draft that reuses this object finds it already
   * printed, measured and validated.
   */
  renewed: new WeakMap<SealedValue, SealedValue>(),
  /**
   * The new keys that are reserved for the payload after a given one. Changes that are prepared at the same
   * time share them.
   */
  reserved: new WeakMap<Payload, Map<string, Uint8Array>>(),
  /**
   * The new keys that signed drafts have used. No later draft may use one again, because a member that it
   * removes may have that key.
   */
  spent: new WeakSet<Uint8Array>(),
  /** The sealed value that was prepared for an edit. */
  sealed: new WeakMap<SecretEdit, SealedValue>(),
};

/** The keys that a draft on top of `current` may take. */
export function reserveOf(current: Payload): Map<string, Uint8Array> | undefined {
  const reserved = keyCache.reserved.get(current);
  for (const [name, key] of reserved ?? []) if (keyCache.spent.has(key)) reserved?.delete(name);
  return reserved;
}

/**
 * Lets a change reserve keys for the payload after `current`. It keeps the keys that it had reserved for the
 * payload after `earlier`.
 */
export function openReserve(current: Payload, earlier: Payload | null): void {
  const reserved = reserveOf(current) ?? new Map<string, Uint8Array>();
  keyCache.reserved.set(current, reserved);
  if (earlier?.grove_id !== current.grove_id) return;
  for (const [name, key] of keyCache.reserved.get(earlier) ?? [])
    if (!reserved.has(name)) reserved.set(name, key);
}
