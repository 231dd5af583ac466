/**
 * Works out which secrets a member could read before it lost access to them. A member loses access when it is
 * removed, leaves a group, or stops being the leader or a standby. Re-encrypting those secrets does not help,
 * because the member may have written the values down.
 */

import { isFingerprint } from '../encoding/ids.ts';
import { isNextVersion } from '../leaders/takeover-numbers.ts';
import { describePlace } from '../levels/level-rules.ts';
import { allSecrets, levelSecrets } from '../levels/level-secrets.ts';
import { groupedBy, placeKey } from '../levels/places.ts';
import { leaderAndStandbys } from '../payload/member-list.ts';
import type { Member, Payload, SealedValue, Secret } from '../types.ts';
import { readersOf } from './secrets.ts';

/** The secrets that a former reader may still know. Each secret is identified by its `secretKey`. */
export interface Exposure {
  readonly fingerprint: string;
  readonly label: string;
  readonly couldRead: readonly string[];
  /** The secrets that the member may have been able to read in payloads that this node missed. */
  readonly mayHaveRead: readonly string[];
  /**
   * The `seq` of the payload in which the member left a group. It is set only if the member is still in the
   * grove.
   */
  readonly leftAtSeq?: number;
  /**
   * Set for a former leader or standby. Such a member could read every secret, so `couldRead` and
   * `mayHaveRead` are left empty. `heldAtSeq` is the last payload on this node in which the member had the
   * role, and `endedAtSeq` is the first in which it no longer did.
   */
  readonly role?: { readonly heldAtSeq: number; readonly endedAtSeq: number };
}

/** Identifies an app on a member that is not yet running with the current value of the secret `name`. */
export interface AwaitedSecret {
  readonly fingerprint: string;
  readonly label: string;
  readonly app: string;
  readonly name: string;
  /**
   * The number of a grove version that has the secret's old value, which the app still uses. Null if the app
   * has never worked.
   */
  readonly runsSeq: number | null;
}

/**
 * Indexes all secrets by name and level. A secret on trial is thus listed together with the secret that it
 * would replace. For a grove-wide secret, the map's key is just the name.
 */
export function secretsByKey(payload: Payload): ReadonlyMap<string, readonly SealedValue[]> {
  return groupedBy(allSecrets(payload), secretKey);
}

export function nameInSecretKey(key: string): string {
  return key.split(' ')[0] ?? key;
}

export function describeSecretKey(payload: Payload, key: string): string {
  const [name = key, ...level] = key.split(' ');
  return level.length === 0 ? name : describePlace(payload, { name, on: level.join(' ') });
}

// g[impl secret.exposure-recorded]
/**
 * For each member that `after` removes, returns the secrets that the member could read. The list is empty if
 * `after` has no secrets.
 */
export function exposuresOf(before: Payload, after: Payload): readonly Exposure[] {
  const secrets = allSecrets(after);
  if (secrets.length === 0) return [];
  const staying = new Set(after.members.map(({ fp }) => fp));
  const removed = before.members.filter(({ fp }) => !staying.has(fp));
  // Skip a secret if it is unchanged and none of its readers was removed, because no removed member could
  // read it. This shortcut is safe only if this node has missed no payload between `before` and `after`.
  const kept = new Set(isNextVersion(before, after) ? levelSecrets(before) : []);
  const touched = secrets.filter(
    (secret) => !kept.has(secret) || secret.for?.some(({ fp }) => !staying.has(fp)),
  );
  const judged = judgeSecrets(before, after, touched);
  return removed.map((member) => exposureOf(member, judged));
}

// g[impl secret.left-group]
/**
 * Finds the members that have left a group but are still in the grove. For each, returns the secrets of that
 * group that the member knows or may know.
 */
export function groupExposuresOf(before: Payload, after: Payload): readonly Exposure[] {
  const secrets = levelSecrets(after);
  if (secrets.length === 0 || before.groups === after.groups) return [];
  const left = new Map<string, readonly string[]>();
  for (const { name, members } of before.groups ?? []) {
    if (!secrets.some(({ on }) => on === name)) continue;
    const staying = new Set(after.groups?.find((group) => group.name === name)?.members);
    for (const fp of members) if (!staying.has(fp)) left.set(fp, [...(left.get(fp) ?? []), name]);
  }
  if (left.size === 0) return [];
  const judged = judgeSecrets(before, after, secrets);
  return after.members
    .filter(({ fp }) => left.has(fp))
    .map((member) => {
      const ofGroups = judged.filter(({ secret }) => left.get(member.fp)?.includes(secret.on ?? ''));
      return { ...exposureOf(member, ofGroups), leftAtSeq: after.seq };
    })
    .filter(({ couldRead, mayHaveRead }) => couldRead.length + mayHaveRead.length > 0);
}

// g[impl secret.former-roles]
/**
 * Returns an entry for each member that stops being the leader or a standby in `after`. Such a member could
 * open every secret, so the entry has version numbers instead of a list of secrets.
 *
 * A list could be incomplete. For example, a thief with the leader's key could unset a secret, and a recovery
 * could later bring that secret back.
 */
export function roleExposuresOf(before: Payload, after: Payload): readonly Exposure[] {
  const staying = leaderAndStandbys(after);
  const ended = leaderAndStandbys(before).filter((fp) => !staying.includes(fp));
  if (ended.length === 0) return [];
  const role = { heldAtSeq: before.seq, endedAtSeq: after.seq };
  return before.members
    .filter(({ fp }) => ended.includes(fp))
    .map(({ fp, label }) => ({ fingerprint: fp, label, couldRead: [], mayHaveRead: [], role }));
}

interface JudgedSecret {
  readonly secret: SealedValue;
  /** The fingerprints of the members that could open this secret in the earlier payload. */
  readonly readers: ReadonlySet<string>;
  /**
   * True if members other than `readers` may have been able to read the secret, in a payload that this node
   * missed.
   */
  readonly isOpen: boolean;
}

function judgeSecrets(
  before: Payload,
  after: Payload,
  secrets: readonly SealedValue[],
): readonly JudgedSecret[] {
  const earlier = secretsByKey(before);
  // When a machine replaces a member, that member's secrets move to the new machine's level, but keep their
  // ciphertext. So earlier secrets are also looked up by ciphertext.
  const bySealed = new Map(levelSecrets(before).map((secret) => [secret.value, secret]));
  const isNext = isNextVersion(before, after);
  // Check that the leader and the standbys have not changed, because they can read every secret. Comparing
  // the lists is not enough: a standby may have been added and removed again in payloads that this node
  // missed. So compare `issue`, a counter in the payload that goes up whenever a standby is removed.
  const hasSameLeaders = before.leader_fp === after.leader_fp && before.issue === after.issue;
  const [labelsBefore, labelsAfter] = [before, after].map(
    ({ members }) => new Map(members.map(({ fp, label }) => [fp, label])),
  );
  // Whether a secret that is set on a single member was readable only by that member, the leader and the
  // standbys. It can have had other readers in two cases: the member replaced another machine, or the leader
  // or the standbys have changed.
  const isOnlyOwners = ({ on = '' }: SealedValue) =>
    hasSameLeaders && labelsBefore?.has(on) === true && labelsBefore.get(on) === labelsAfter?.get(on);
  return secrets.map((secret) => {
    const was =
      earlier.get(secretKey(secret))?.find(({ seq }) => seq === secret.seq) ?? bySealed.get(secret.value);
    if (was === undefined)
      return { secret, readers: new Set(), isOpen: isSetBefore(secret, after) && !isOnlyOwners(secret) };
    const hasOpenReaders = secret.on === undefined ? secret.for === undefined : !isFingerprint(secret.on);
    return {
      secret,
      readers: new Set(readersOf(before, was)),
      isOpen: !isNext && (hasOpenReaders || !hasSameLeaders),
    };
  });
}

function exposureOf({ fp, label }: Member, judged: readonly JudgedSecret[]): Exposure {
  const keysOf = (some: readonly JudgedSecret[]) => [...new Set(some.map(({ secret }) => secretKey(secret)))];
  const couldRead = keysOf(judged.filter(({ readers }) => readers.has(fp)));
  const mayHaveRead = keysOf(judged.filter(({ isOpen }) => isOpen)).filter((key) => !couldRead.includes(key));
  return { fingerprint: fp, label, couldRead, mayHaveRead };
}

export function secretKey(secret: SealedValue): string {
  return secret.on === undefined ? secret.name : placeKey(secret);
}

/**
 * Whether the secret was set before the payload that removed a member. A value that was set in that payload
 * or later was never encrypted for the member.
 */
export function isSetBefore(secret: Secret, removal: Pick<Payload, 'seq'>): boolean {
  return secret.seq < removal.seq;
}
