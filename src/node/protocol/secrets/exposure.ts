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

/** What a former reader knows. A secret is named by its key in `secretsByKey`. */
export interface Exposure {
  readonly fingerprint: string;
  readonly label: string;
  readonly couldRead: readonly string[];
  /** This node missed payloads, in which the member may have become a reader of these. */
  readonly mayHaveRead: readonly string[];
  /** For a member that stays: the number of the payload with which it left a group. */
  readonly leftAtSeq?: number;
  /**
   * For a former leader or standby, in place of the two lists: this node's last payload with that role, and
   * its first without.
   */
  readonly role?: { readonly heldAtSeq: number; readonly endedAtSeq: number };
}

/** An app on a member that does not run with the present value of the secret `name`. */
export interface AwaitedSecret {
  readonly fingerprint: string;
  readonly label: string;
  readonly app: string;
  readonly name: string;
  /** A version with the value that the app runs with instead; null when the app has never worked. */
  readonly runsSeq: number | null;
}

/**
 * The secrets of all levels by their place, which also has the secret under trial. The key of the grove's
 * secret is its name.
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
/** For each member that `before` lists and `after` does not. Empty when `after` has no secrets. */
export function exposuresOf(before: Payload, after: Payload): readonly Exposure[] {
  const secrets = allSecrets(after);
  if (secrets.length === 0) return [];
  const staying = new Set(after.members.map(({ fp }) => fp));
  const removed = before.members.filter(({ fp }) => !staying.has(fp));
  // Unless this node has missed a payload, a secret whose readers are untouched had no removed one.
  const kept = new Set(isNextVersion(before, after) ? levelSecrets(before) : []);
  const touched = secrets.filter(
    (secret) => !kept.has(secret) || secret.for?.some(({ fp }) => !staying.has(fp)),
  );
  const judged = judgeSecrets(before, after, touched);
  return removed.map((member) => exposureOf(member, judged));
}

// g[impl secret.left-group]
/** For each member that stays, and has left a group with secrets that it knows or may know. */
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
 * One record for each member whose role as leader or standby ends with `after`. The role opens every secret,
 * so the record has numbers and no names: a stolen leader could unset a secret that a recovery brings back.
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
  /** Another member may have been a reader in a payload that this node missed. */
  readonly isOpen: boolean;
}

function judgeSecrets(
  before: Payload,
  after: Payload,
  secrets: readonly SealedValue[],
): readonly JudgedSecret[] {
  const earlier = secretsByKey(before);
  // A member's own secret goes to the machine that replaces it, and stays the same sealed text.
  const bySealed = new Map(levelSecrets(before).map((secret) => [secret.value, secret]));
  const isNext = isNextVersion(before, after);
  // A standby reads every secret. The same issue of grants means that no standby was added and removed.
  const hasSameLeaders = before.leader_fp === after.leader_fp && before.issue === after.issue;
  const [labelsBefore, labelsAfter] = [before, after].map(
    ({ members }) => new Map(members.map(({ fp, label }) => [fp, label])),
  );
  // Only a machine that has replaced another one gets an own secret that had another reader.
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

/** A value that came with a payload without the member, or later, was never sealed for that member. */
export function isSetBefore(secret: Secret, removal: Pick<Payload, 'seq'>): boolean {
  return secret.seq < removal.seq;
}
