/**
 * Reads and decrypts the secrets in a payload.
 *
 * The payload's list `secrets` has one entry for the **grove key**, which all members share. That entry holds
 * the key wrapped (encrypted) for each member, in the order of `members`. Every other entry is a secret. A
 * secret for all members is sealed (encrypted) with the grove key. A secret for named readers is sealed with
 * a key of its own.
 */

import { sha256Hex } from '../crypto/hash.ts';
import type { Agree, Sealing } from '../crypto/hpke.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { canonicalText } from '../encoding/canonical.ts';
import { isFingerprint } from '../encoding/ids.ts';
import { isObject } from '../encoding/strict-json.ts';
import { memoized } from '../memoized.ts';
import { isName } from '../payload/names.ts';
import { isParamKind, isSecretKind } from '../payload/param-kinds.ts';
import type { GroveKey, Json, Param, Payload, Result, Secret, SecretEntry } from '../types.ts';
import { keyCache, type OpenedSecret } from './key-cache.ts';
import { groveKeyName, openSecretValue, unwrapKey, wrappedKeyCharacters } from './secret-values.ts';

/** The parts of this node's key pair that are needed to decrypt secrets. */
export interface OwnKey {
  readonly publicKey: string;
  readonly fingerprint: string;
  readonly agree: Agree;
  /** The crypto library to use. The default is the implementation in plain JavaScript. */
  readonly sealing?: Sealing | undefined;
}

// g[impl secret.entries]
/**
 * Returns the entries of `secrets` that this program understands. Any others are still stored and forwarded
 * with the payload.
 */
export function readSecrets(list: Json | undefined, membersCount: number): readonly SecretEntry[] {
  if (!Array.isArray(list) || list.length === 0) return [];
  const entries: SecretEntry[] = [];
  let previous = '';
  for (const entry of list as readonly Json[]) {
    if (!isGroveKey(entry, membersCount) && !isSecret(entry)) continue;
    if (entry.name <= previous) continue;
    entries.push(entry);
    previous = entry.name;
  }
  return entries;
}

function isGroveKey(entry: Json, membersCount: number): entry is Json & GroveKey {
  if (!isObject(entry)) return false;
  const { name, keys } = entry;
  return (
    name === groveKeyName &&
    Array.isArray(keys) &&
    keys.length === membersCount &&
    (keys as readonly Json[]).every((key) => key === null || isWrapped(key))
  );
}

export function isSecret(entry: Json): entry is Json & Secret {
  if (!isObject(entry)) return false;
  const { name, kind, seq, value, for: readers } = entry;
  const isOfKind = typeof kind === 'string' && isParamKind(kind) && isSecretKind(kind);
  const isSealed = typeof seq === 'number' && seq >= 1 && typeof value === 'string';
  if (!isName(name) || !isOfKind || !isSealed) return false;
  return readers === undefined || (Array.isArray(readers) && (readers as readonly Json[]).every(isReader));
}

function isReader(reader: Json): boolean {
  return isObject(reader) && isFingerprint(reader.fp) && isWrapped(reader.key);
}

function isWrapped(key: Json | undefined): boolean {
  return typeof key === 'string' && key.length === wrappedKeyCharacters;
}

export function groveKeyOf({ secrets }: Pick<Payload, 'secrets'>): GroveKey | null {
  const [first] = secrets;
  return first !== undefined && 'keys' in first ? first : null;
}

export function secretsOf({ secrets }: Pick<Payload, 'secrets'>): readonly Secret[] {
  return secrets.filter((entry) => 'value' in entry);
}

/**
 * Returns the fingerprints of the secret's readers. For a secret that all members share, these are the
 * members that already have the grove key.
 */
export function readersOf(payload: Pick<Payload, 'secrets' | 'members'>, secret: Secret): readonly string[] {
  if (secret.for !== undefined) return secret.for.map(({ fp }) => fp);
  const keys = groveKeyOf(payload)?.keys ?? [];
  return payload.members.filter((_, index) => (keys[index] ?? null) !== null).map(({ fp }) => fp);
}

// g[impl secret.rows]
/**
 * Returns the rows for the database's table of params. A secret's row has a hash in place of the value. The
 * hash covers the ciphertext and the wrapped keys, so it changes whenever decrypting the secret might give
 * another result.
 */
export function paramRows(payload: Pick<Payload, 'params' | 'secrets'>): readonly Param[] {
  const secrets = secretsOf(payload);
  if (secrets.length === 0) return payload.params;
  const keys = groveKeyOf(payload);
  const sealed = secrets.map((secret): Param => {
    const value =
      secret.for === undefined && keys !== null ? sharedDigest(secret, keys) : digestOf(secret, null);
    return { name: secret.name, kind: secret.kind, value };
  });
  return [...payload.params, ...sealed].sort((left, right) => (left.name < right.name ? -1 : 1));
}

function digestOf(secret: Secret, keys: GroveKey | null): string {
  return sha256Hex(utf8Bytes(`[${canonicalText(secret as unknown as Json)},${keys && keysText(keys)}]`));
}

const keysText = memoized((keys: GroveKey) => canonicalText(keys as unknown as Json));

const digestsWith = memoized(
  (_keys: GroveKey) => new Map<string, { readonly text: string; readonly digest: string }>(),
);

/**
 * Returns the digest of a secret that all members share. The digest also covers the wrapped grove keys of all
 * members. These are slow to hash and seldom change, so the result is cached.
 */
function sharedDigest(secret: Secret, keys: GroveKey): string {
  const [known, text] = [digestsWith(keys).get(secret.name), JSON.stringify(secret)];
  const digest = known?.text === text ? known.digest : digestOf(secret, keys);
  digestsWith(keys).set(secret.name, { text, digest });
  return digest;
}

/** Returns the names of the secrets whose value or readers may differ between the two payloads. */
export function changedSecrets(
  previous: Pick<Payload, 'params' | 'secrets'> | null,
  next: Pick<Payload, 'params' | 'secrets'>,
): readonly string[] {
  if (next.secrets.length === 0 && (previous?.secrets.length ?? 0) === 0) return [];
  const rowsOf = (payload: Pick<Payload, 'secrets'> | null) =>
    payload === null ? [] : paramRows({ params: [], secrets: payload.secrets });
  const [before, after] = [rowsOf(previous), rowsOf(next)];
  const isIn = (rows: readonly Param[], row: Param) =>
    rows.some(({ name, value }) => name === row.name && value === row.value);
  const changed = [
    ...after.filter((row) => !isIn(before, row)),
    ...before.filter((row) => !isIn(after, row)),
  ];
  return [...new Set(changed.map(({ name }) => name))];
}

/**
 * The placeholder for a reader's wrapped key, used while the leader does not know the reader's public key. It
 * looks like a real wrapped key, because the payload's format requires one for each reader in `for`.
 */
export const pendingKey = 'A'.repeat(wrappedKeyCharacters);

export const keyIsAwaited =
  'is a secret whose key this node has not received yet: the leader sends it within a minute of hearing this node';

// g[impl secret.open]
/**
 * Decrypts a grove-wide secret. On failure, the reason says why this node cannot open the secret. It is the
 * end of a sentence, and the caller puts the param's name in front of it.
 */
export function openSecret(payload: Payload, name: string, own: OwnKey): Result<string, string> {
  const secret = secretsOf(payload).find((entry) => entry.name === name);
  if (secret === undefined) return { ok: false, reason: 'is no secret of the grove any more' };
  const wrapped = wrappedFor(payload, secret, own.fingerprint);
  const isShared = secret.for === undefined;
  if (wrapped === pendingKey || (wrapped === null && isShared)) return { ok: false, reason: keyIsAwaited };
  if (wrapped === null)
    return { ok: false, reason: 'is a secret for other members: the leader can name this one with --for' };
  const { grove_id: groveId } = payload;
  const opened = isShared ? unwrapAndOpen(groveId, secret, wrapped, own) : openOwn(groveId, secret, own);
  if (opened?.text != null) return { ok: true, value: opened.text };
  const reason = 'is a secret that does not open with the key of this node: set it again on the leader';
  return { ok: false, reason };
}

/**
 * Decrypts a secret that has its own key instead of the grove key. Returns null if this node does not have
 * that key.
 */
export function openOwn(groveId: string, secret: Secret, own: OwnKey): OpenedSecret | null {
  const entry = ownEntry(secret, own);
  if (entry === undefined) return null;
  if (isOpened(groveId, secret, own)) return keyCache.opened.get(entry) ?? null;
  const opened = unwrapAndOpen(groveId, secret, entry.key, own);
  if (opened !== null) keyCache.opened.set(entry, opened);
  return opened;
}

/** Whether this secret is already decrypted in the cache, so that calling `openOwn` is cheap. */
export function isOpened(groveId: string, secret: Secret, own: OwnKey): boolean {
  const entry = ownEntry(secret, own);
  const known = entry && keyCache.opened.get(entry);
  return (
    known?.groveId === groveId &&
    known.name === secret.name &&
    known.kind === secret.kind &&
    known.value === secret.value
  );
}

function ownEntry(secret: Secret, { fingerprint }: OwnKey) {
  return secret.for?.find(({ fp }) => fp === fingerprint);
}

function unwrapAndOpen(groveId: string, secret: Secret, wrapped: string, own: OwnKey): OpenedSecret | null {
  const { name, kind, value } = secret;
  const key = openKey(groveId, secret, wrapped, own);
  return key && { groveId, name, kind, value, key, text: openWith(groveId, secret, key) };
}

/**
 * Whether the member is meant to read this secret, but the leader has not published a wrapped key for it yet.
 */
export function isKeyAwaited(payload: Payload, name: string, fingerprint: string): boolean {
  const secret = secretsOf(payload).find((entry) => entry.name === name);
  return (
    secret !== undefined &&
    wrappedFor(payload, secret, fingerprint) === (secret.for === undefined ? null : pendingKey)
  );
}

export function openWith(groveId: string, { name, kind, value }: Secret, key: Uint8Array): string | null {
  return openSecretValue(value, key, { groveId, name, kind });
}

/** Unwraps the key with which the secret's value is sealed. */
export function openKey(
  groveId: string,
  secret: Pick<Secret, 'name' | 'for'>,
  wrapped: string,
  own: OwnKey,
): Uint8Array | null {
  return unwrapKey(wrapped, own, {
    groveId,
    secret: secret.for === undefined ? groveKeyName : secret.name,
  });
}

export function wrappedFor(
  payload: Pick<Payload, 'secrets' | 'members'>,
  secret: Pick<Secret, 'for'>,
  fingerprint: string,
): string | null {
  if (secret.for !== undefined) return secret.for.find(({ fp }) => fp === fingerprint)?.key ?? null;
  const place = payload.members.findIndex(({ fp }) => fp === fingerprint);
  return groveKeyOf(payload)?.keys[place] ?? null;
}
