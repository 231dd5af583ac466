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
  /** The secrets that the member may have been able to read in payloads that this node missed. */
  readonly mayHaveRead: readonly string[];
  /**
   * The number of the payload with which the member left a group. Set only for a member that stays in the
   * grove.
   */
  readonly leftAtSeq?: number;
  /**
   * Set for a former leader or standby, in place of the two lists. It has the last payload on this node in
   * which the member had that role, and the first in which it did not.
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
 * Groups the secrets of all levels by their place, so that a secret under trial is listed with the one that
 * it would replace. The key for a secret of the whole grove is just its name.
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
 * Returns a record for each member whose role as leader or standby ends with `after`. That role can open
 * every secret, so the record has version numbers instead of names. A list of names could be incomplete,
 * because a stolen leader could unset a secret that a recovery brings back.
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
  // A member's own secret goes to the machine that replaces it, and stays the same sealed text.
  const bySealed = new Map(levelSecrets(before).map((secret) => [secret.value, secret]));
  const isNext = isNextVersion(before, after);
  // A standby reads every secret. The same issue of grants means that no standby was added and removed.
  const hasSameLeaders = before.leader_fp === after.leader_fp && before.issue === after.issue;
  const [labelsBefore, labelsAfter] = [before, after].map(
    ({ members }) => new Map(members.map(({ fp, label }) => [fp, label])),
  );
  // A member's own secret can have had another reader only if this machine has replaced another one, or if
  // the leaders have changed.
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
