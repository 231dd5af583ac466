/**
 * Caches the results of public-key operations on secrets.
 *
 * A large grove has thousands of secrets that each have their own key. `apply` decrypts all of them to
 * compare them, and a new standby needs each key wrapped, which takes seconds. `draftPayload` is synchronous
 * and would block the node for that long, so `fill-key-cache.ts` does the work beforehand, in short steps.
 *
 * What must always hold: a draft makes the same decisions with an empty cache. The maps are weak, so an entry
 * lives only as long as the payload or request that it belongs to.
 */
import type { Payload, SealedValue, Secret, SecretEdit, SecretEntry, WrappedKey } from '../types.ts';

export interface OpenedSecret extends Pick<Secret, 'name' | 'kind' | 'value'> {
  readonly groveId: string;
  readonly key: Uint8Array;
  /** The decrypted text, or null if `key` does not decrypt the value. */
  readonly text: string | null;
}

export const keyCache = {
  /**
   * The decrypted secrets. The cache key is this node's own entry (`WrappedKey`) in the secret's list of
   * readers. That entry stays the same object when other readers are added or removed.
   */
  opened: new WeakMap<WrappedKey, OpenedSecret>(),
  /**
   * Maps a payload's entry for the grove key to the unwrapped key. With this cache, unwrapping the same key
   * twice gives the same object. That matters because the `wrapped` cache looks keys up by object identity.
   */
  groveKeys: new WeakMap<SecretEntry, Uint8Array>(),
  /**
   * Keys that have already been wrapped. The outer map is keyed by the secret's unwrapped key, and the inner
   * map by the reader's fingerprint.
   */
  wrapped: new WeakMap<Uint8Array, Map<string, WrappedKey>>(),
  /**
   * Maps a secret to a copy that was prepared in advance, and that has an updated list of readers. The draft
   * uses this very object, because the results of serialising, measuring and validating it are already
   * cached.
   */
  renewed: new WeakMap<SealedValue, SealedValue>(),
  /**
   * Maps the current payload to the new encryption keys that were generated in advance for the next payload.
   * Changes that are being prepared at the same time share these keys.
   */
  reserved: new WeakMap<Payload, Map<string, Uint8Array>>(),
  /**
   * The keys from `reserved` that a signed payload has already used. A later draft must not reuse such a key,
   * because that draft may remove a member that knows the key.
   */
  spent: new WeakSet<Uint8Array>(),
  /** The encrypted value that was prepared in advance for each edit of a secret. */
  sealed: new WeakMap<SecretEdit, SealedValue>(),
};

/** Returns the unused keys that were generated in advance for the payload after `current`. */
export function reserveOf(current: Payload): Map<string, Uint8Array> | undefined {
  const reserved = keyCache.reserved.get(current);
  for (const [name, key] of reserved ?? []) if (keyCache.spent.has(key)) reserved?.delete(name);
  return reserved;
}

/**
 * Creates the cache for the encryption keys that are generated in advance for the payload after `current`.
 * The change may have been prepared on another payload, `earlier`, for example because a new version was
 * published in the meantime. The keys that were generated for `earlier` are then copied into the new cache.
 */
export function openReserve(current: Payload, earlier: Payload | null): void {
  const reserved = reserveOf(current) ?? new Map<string, Uint8Array>();
  keyCache.reserved.set(current, reserved);
  if (earlier?.grove_id !== current.grove_id) return;
  for (const [name, key] of keyCache.reserved.get(earlier) ?? [])
    if (!reserved.has(name)) reserved.set(name, key);
}
