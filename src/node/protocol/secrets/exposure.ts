/**
 * Which secrets a member could read before it was removed, left a group, or ceased to be the leader or a
 * standby. Sealing them anew does not help: the member may have written the values down.
 */

import { isFingerprint } from '../encoding/ids.ts';
import { isNextVersion } from '../leaders/takeover-numbers.ts';
import { describePlace } from '../levels/level-rules.ts';
import { allSecrets, levelSecrets } from '../levels/level-secrets.ts';
import { groupedBy, placeKey } from '../levels/places.ts';
import { leaderAndStandbys } from '../payload/member-list.ts';
import type { Member, Payload, SealedValue, Secret } from '../types.ts';
import { readersOf } from './secrets.ts';

/**
 * The secrets that a former reader may still know. Each is identified by the same text as in `secretsByKey`.
 */
export interface Exposure {
  readonly fingerprint: string;
  readonly label: string;
  readonly couldRead: readonly string[];
  /** The secrets that the member may have been able to read in payloads that this node missed. */
  readonly mayHaveRead: readonly string[];
  /**
   * The number of the payload with which the member left a group. Set only for a member that stays in the
   * grove.
   */
  readonly leftAtSeq?: number;
  /**
   * Set for a former leader or standby, which could read every secret, so the two lists stay empty.
   * `heldAtSeq` is the last payload on this node in which the member had that role, and `endedAtSeq` is the
   * first in which it did not.
   */
  readonly role?: { readonly heldAtSeq: number; readonly endedAtSeq: number };
}

/** An app on a member that does not run with the present value of the secret `name`. */
export interface AwaitedSecret {
  readonly fingerprint: string;
  readonly label: string;
  readonly app: string;
  readonly name: string;
  /** A version that has the value with which the app still runs, or null if the app has never worked. */
  readonly runsSeq: number | null;
}

/**
 * Groups all secrets by name and level, so that a secret on trial is listed with the one that it would
 * replace. For a secret of the whole grove, the map's key is just the name.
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
/** Returns what each member that `after` removes could read. The list is empty if `after` has no secrets. */
export function exposuresOf(before: Payload, after: Payload): readonly Exposure[] {
  const secrets = allSecrets(after);
  if (secrets.length === 0) return [];
  const staying = new Set(after.members.map(({ fp }) => fp));
  const removed = before.members.filter(({ fp }) => !staying.has(fp));
  // Skip the unchanged secrets whose readers all stay, because no removed member could read them. That holds
  // only if this node has missed no payload.
  const kept = new Set(isNextVersion(before, after) ? levelSecrets(before) : []);
  const touched = secrets.filter(
    (secret) => !kept.has(secret) || secret.for?.some(({ fp }) => !staying.has(fp)),
  );
  const judged = judgeSecrets(before, after, touched);
  return removed.map((member) => exposureOf(member, judged));
}

// g[impl secret.left-group]
/**
 * Returns the exposure of each member that stays in the grove, but has left a group whose secrets it knows or
 * may know.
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
 * Returns a record for each member that stops being the leader or a standby in `after`. Such a member could
 * open every secret, so the record gives version numbers instead of listing secrets. A list could be
 * incomplete: a thief with the leader's key could unset a secret, which a recovery would later bring back.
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
  /** Fingerprints of those who could open this value in the earlier payload. */
  readonly readers: ReadonlySet<string>;
  /**
   * Whether a member beyond `readers` may have been able to read the secret in a payload that this node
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
  // A standby can read every secret. Removing a standby raises `issue`, so if `issue` is unchanged, no
  // standby was added and removed again in the payloads that this node missed.
  const hasSameLeaders = before.leader_fp === after.leader_fp && before.issue === after.issue;
  const [labelsBefore, labelsAfter] = [before, after].map(
    ({ members }) => new Map(members.map(({ fp, label }) => [fp, label])),
  );
  // A secret that is set for a single member can have had another reader only if that member has replaced
  // another machine, or if the leader or the standbys have changed.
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
 * Whether the secret was set before the payload that removes a member. A value that came with that payload or
 * later was never sealed for the member.
 */
export function isSetBefore(secret: Secret, removal: Pick<Payload, 'seq'>): boolean {
  return secret.seq < removal.seq;
}
