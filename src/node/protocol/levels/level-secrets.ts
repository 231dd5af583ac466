/**
 * Handles the secrets that are set on a group or a member, or are on trial. Each is encrypted with its own
 * key. That key is wrapped for the members of the secret's level, the leader and the standbys, and every
 * draft updates this list of readers.
 */

import { assert } from '../assert.ts';
import { isFingerprint } from '../encoding/ids.ts';
import { memoized } from '../memoized.ts';
import { isListed, leaderAndStandbys } from '../payload/member-list.ts';
import {
  type NextGrove,
  type SecretSealer,
  type SecretToSet,
  servable,
  wrapAhead,
  wrapFor,
} from '../secrets/draft-secrets.ts';
import { keyCache } from '../secrets/key-cache.ts';
import { sealSecretValue, valueKeyBytes } from '../secrets/secret-values.ts';
import {
  isKeyAwaited,
  keyIsAwaited,
  type OwnKey,
  openOwn,
  openSecret,
  pendingKey,
  secretsOf,
} from '../secrets/secrets.ts';
import type { Payload, Result, SealedValue, Trial, Value, WrappedKey } from '../types.ts';
import { valuesOf } from './member-values.ts';
import { isSealed, mapTrials, onLevels, placeKey, placeOf, trialsOf, withLevels } from './places.ts';

/**
 * Encrypts a value with a new key, and wraps that key for this node only. `withReaders` later wraps it for
 * the other readers.
 */
export function sealValue(
  groveId: string,
  secret: Omit<SealedValue, 'value' | 'for'>,
  text: string,
  sealer: SecretSealer,
  key = sealer.randomBytes(valueKeyBytes),
): SealedValue {
  const { name, kind } = secret;
  const value = sealSecretValue(text, key, { groveId, name, kind }, sealer.randomBytes(32));
  const sealed = {
    ...secret,
    value,
    for: wrapFor([sealer.own.fingerprint], key, { groveId, secret: name }, sealer),
  };
  for (const entry of sealed.for) keyCache.opened.set(entry, { groveId, name, kind, value, key, text });
  return sealed;
}

/**
 * Whether `value` is a secret of this kind that decrypts to this text. Only secrets with their own key, such
 * as those of a group or a member, can match.
 */
export function hasText(
  { grove_id: groveId }: Payload,
  value: Value | undefined,
  { kind, text }: { readonly kind: string; readonly text: string },
  { own }: SecretSealer,
): boolean {
  return value?.kind === kind && isSealed(value) && openOwn(groveId, value, own)?.text === text;
}

// g[impl levels.secret-readers]
/**
 * Removes the wrapped keys of members that may no longer read a secret, and wraps the key for new readers
 * whose public keys are known.
 */
export function withReaders(payload: Payload, sealer: SecretSealer | undefined): Payload {
  const outdated = new Set<Value>(withOtherReaders(payload));
  if (outdated.size === 0) return payload;
  assert(sealer !== undefined, 'a grove with secrets is changed with a key');
  const { grove_id: groveId, groups, values } = payload;
  const renewed = (secret: Value): Value => {
    if (!outdated.has(secret) || !isSealed(secret)) return secret;
    const readers = entitledTo(payload, secret);
    const kept = (secret.for ?? []).filter(({ fp }) => readers.has(fp));
    const lacking = servable(lackingOf(readers, kept), secret, sealer);
    // A leader that took over with the recovery key may have no key to this secret. It then cannot add
    // readers, and keeps the secret as it is.
    const key = lacking.length === 0 ? null : (openOwn(groveId, secret, sealer.own)?.key ?? null);
    const added = key === null ? [] : wrapFor(lacking, key, { groveId, secret: secret.name }, sealer);
    if (added.length === 0 && kept.length === secret.for?.length) return secret;
    const keys = [...kept, ...added].sort((left, right) => (left.fp < right.fp ? -1 : 1));
    const known = keyCache.renewed.get(secret);
    if (known?.for?.length === keys.length && known.for.every((entry, index) => entry === keys[index]))
      return known;
    const next = { ...secret, for: keys };
    keyCache.renewed.set(secret, next);
    return next;
  };
  return withLevels(payload, {
    groups,
    values: values?.map(renewed),
    ...mapTrials(payload, (trial) => ({ ...trial, set: trial.set.map(renewed) })),
  });
}

/** Returns the secrets that are set on groups and members, and the secrets in trials. */
export function levelSecrets(payload: Payload): readonly SealedValue[] {
  const inForce = sealedAmong(payload.values ?? []);
  const tried = trialsOf(payload).flatMap(({ set }) => sealedAmong(set));
  return tried.length === 0 ? inForce : [...inForce, ...tried];
}

/** Returns the grove's secrets, followed by those of groups, members and trials. */
export function allSecrets(payload: Payload): readonly SealedValue[] {
  return [...secretsOf(payload), ...levelSecrets(payload)];
}

const sealedAmong = memoized((values: readonly Value[]) => values.filter(isSealed));

/**
 * Returns the secrets of groups, members and trials whose list of wrapped keys is out of date. Either a
 * reader lacks its key, or a former reader still has a key.
 */
const withOtherReaders = memoized((payload: Payload) => {
  const isUntried = trialsOf(payload).length === 0;
  const leaders = leaderAndStandbys(payload).join();
  return levelSecrets(payload).filter((secret) => {
    if (isUntried && servedUnder.get(secret) === leaders) return false;
    const readers = entitledTo(payload, secret);
    const isOutdated = secret.for?.length !== readers.size || secret.for.some(({ fp }) => !readers.has(fp));
    if (!isOutdated && isUntried && isFingerprint(secret.on ?? '')) servedUnder.set(secret, leaders);
    return isOutdated;
  });
});

/**
 * Remembers which secrets of single members were found to have a wrapped key for each reader, so that the
 * check need not be repeated. The readers of such a secret are its member, the leader and the standbys. So
 * the map stores the leader and the standbys at the time of the check, and the check is skipped while they
 * stay the same. The cache is not used during a trial.
 */
const servedUnder = new WeakMap<SealedValue, string>();

/**
 * Returns the fingerprints of the members that should have the key to a secret of a group, a member or a
 * trial. They always include the leader and the standbys.
 */
function entitledTo(payload: Payload, secret: SealedValue): ReadonlySet<string> {
  const trial = trialWith(payload, secret);
  const { on, readers } = secret;
  const ofLevel = on === undefined ? readers : membersOn(payload, on);
  const members =
    trial !== undefined
      ? (ofLevel?.filter((fp) => isListed(trial.members, fp)) ?? trial.members)
      : (ofLevel ?? []);
  return new Set([...members, ...leaderAndStandbys(payload)]);
}

function membersOn({ groups }: Payload, level: string): readonly string[] {
  return isFingerprint(level) ? [level] : (groups?.find(({ name }) => name === level)?.members ?? []);
}

function trialWith(payload: Payload, secret: SealedValue): Trial | undefined {
  return trialsOf(payload).find(({ set }) =>
    onLevels(set, [secret.on]).some(({ value }) => value === secret.value),
  );
}

function lackingOf(readers: ReadonlySet<string>, keys: readonly WrappedKey[] = []): readonly string[] {
  const served = new Set(keys.map(({ fp }) => fp));
  return [...readers].filter((fp) => !served.has(fp));
}

/**
 * Lists the keys that the leader still has to wrap for secrets of groups, members and trials. A key is
 * missing when the leader did not know the reader's public key.
 */
export function awaitedKeys(payload: Payload): readonly { readonly fp: string; readonly place: string }[] {
  return unservedSecrets(payload).flatMap(({ secret, lacking }) =>
    lacking.map((fp) => ({ fp, place: placeKey(secret) })),
  );
}

/**
 * Returns the secrets of groups, members and trials whose list of wrapped keys is out of date. Each comes
 * with the fingerprints of the readers that still lack a key.
 */
export const unservedSecrets = memoized((payload: Payload) =>
  withOtherReaders(payload).map((secret) => ({
    secret,
    lacking: lackingOf(entitledTo(payload, secret), secret.for),
  })),
);

/**
 * Returns the fingerprints of the members that are still waiting for the key of a restricted secret, which is
 * a secret that only some members may read.
 */
export function awaitedReaders(payload: Payload): readonly string[] {
  const named = secretsOf(payload).flatMap(
    (secret) => secret.for?.filter(({ key }) => key === pendingKey) ?? [],
  );
  return [...new Set([...named, ...awaitedKeys(payload)].map(({ fp }) => fp))];
}

/**
 * Returns the fingerprints of the members that cannot open one of their secrets yet, because the leader has
 * not wrapped the key for them.
 */
export function membersAwaitingKeys(payload: Payload): ReadonlySet<string> {
  const isWithoutValue = (fp: string) =>
    valuesOf(payload, fp).some(
      (value) => isSealed(value) && value.for !== undefined && awaitsKey(payload, value, fp),
    );
  return new Set(awaitedReaders(payload).filter(isWithoutValue));
}

/** Whether the member is meant to read this secret, but the leader has not wrapped the key for it yet. */
export function awaitsKey(payload: Payload, secret: SealedValue, fingerprint: string): boolean {
  if (secret.for === undefined || (secret.on === undefined && trialWith(payload, secret) === undefined))
    return isKeyAwaited(payload, secret.name, fingerprint);
  return !secret.for.some(({ fp }) => fp === fingerprint) && entitledTo(payload, secret).has(fingerprint);
}

// g[impl levels.no-lower-level]
/**
 * Decrypts a secret on any level. On failure, the reason says why this node cannot open the secret. It is the
 * end of a sentence, and the caller puts the param's name in front of it.
 */
export function openValue(payload: Payload, secret: SealedValue, own: OwnKey): Result<string, string> {
  if (secret.for === undefined) return openSecret(payload, secret.name, own);
  if (awaitsKey(payload, secret, own.fingerprint)) return { ok: false, reason: keyIsAwaited };
  return openSecret({ ...payload, secrets: [secret] }, secret.name, own);
}

// g[impl levels.carried]
/**
 * Copies the values of groups and members into a new grove that replaces the grove `from`. A trial is not
 * copied.
 *
 * A secret that this node cannot decrypt is kept as an empty entry without keys. If the entry were dropped,
 * the members that used it would silently fall back to their group's or the grove's value.
 */
export function* carryValuesInSteps(
  from: Payload,
  { groveId, leader_fp, lost }: NextGrove,
  sealer: SecretSealer,
): Generator<number, CarriedValues> {
  const toSet: SecretToSet[] = [];
  const sealedAgain = (secret: SealedValue): Value => {
    const carried = { ...placeOf(secret), kind: secret.kind, seq: 1 };
    const opened = openValue(from, secret, sealer.own);
    if (opened.ok) return sealValue(groveId, carried, opened.value, sealer);
    toSet.push({ ...placeOf(secret), kind: secret.kind, for: null, isCarried: false });
    return { ...carried, value: '', for: [] };
  };
  const values: Value[] = [];
  for (const value of from.values ?? []) {
    values.push(isSealed(value) ? sealedAgain(value) : value);
    if (isSealed(value)) yield 2;
  }
  // Wrap no keys for a former leader whose machine is lost, because whoever has that machine could unwrap
  // them.
  const keyOf = (fp: string) => (lost.includes(fp) && fp !== leader_fp ? null : sealer.keyOf(fp));
  const next = withLevels(
    { ...from, grove_id: groveId, leader_fp, standby: [] },
    { groups: from.groups, values },
  );
  for (const { secret, lacking } of unservedSecrets(next))
    yield* wrapAhead(groveId, secret, lacking, { ...sealer, keyOf });
  return { values: withReaders(next, { ...sealer, keyOf }).values ?? [], toSet };
}

interface CarriedValues {
  readonly values: readonly Value[];
  readonly toSet: readonly SecretToSet[];
}
