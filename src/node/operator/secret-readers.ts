/**
 * Tells the operator which members can read a secret after a change, and which secrets need a new value.
 * `readers-rule.ts` compares the readers before and after.
 */

import {
  describePlace,
  describeReaders,
  editedGroups,
  gainedReaders,
  isSealed,
  joining,
  leaderAndStandbys,
  levelSecrets,
  lostReaders,
  memberFingerprints,
  newSecrets,
  secretsByKey,
  secretsOf,
  someOf,
  withLevels,
} from '../protocol/index.ts';
import type { Change, Payload, Refusal, Secret } from '../protocol/types.ts';
import { currentPayload } from './grove-view.ts';
import type { Changed, SecretAdvice } from './results.ts';
import type { ServedNode } from './served-node.ts';

/**
 * Call this before a change of members or leaders, and call the returned function after the change. That
 * function says how the readers of secrets have changed, as fields for the method's answer. Changes of params
 * are not covered here, because `guardAndSubmit` describes those, also in a dry run.
 */
export function watchReaders(
  node: ServedNode,
  change: Change,
): (after?: Payload | null) => Omit<Changed, 'seq'> {
  const before = change.kind === 'settings' || change.kind === 'trial' ? null : currentPayload(node);
  // `forNextLeader` lists the secrets that revoked members may still know. It reads them from this node's
  // status, which has them only while the node leads. So call it before the change, because after a hand-over
  // the node may no longer lead.
  const forNext = before === null ? [] : forNextLeader(node, change, before);
  return (after = currentPayload(node)) => {
    if (before === null || after === null || secretsByKey(before).size === 0) return {};
    const advice = [
      ...ofRemoved(node, before, after),
      ...ofOwnSecrets(before, after),
      ...ofFormerLeaders(change, before, after),
      ...forNext,
    ];
    return {
      ...describeReaderChanges(before, after),
      ...(advice.length === 0 ? {} : ({ secret_advice: advice } satisfies Partial<Changed>)),
    };
  };
}

// g[impl secret.new-readers]
/**
 * Describes which members gain or lose access to secrets between `before` and `after`. A field of the result
 * is left out if it is empty. In a dry run, pass the `refusal` that the change would get. If it already names
 * a secret and its new readers, the notes do not repeat them.
 */
export function describeReaderChanges(
  before: Payload,
  after: Payload,
  isDryRun = false,
  refusal: Refusal | null = null,
): Pick<Changed, 'notes' | 'new_readers'> {
  const gained = gainedReaders(before, after);
  const { secrets, members } = refusal?.details ?? {};
  const named = new Set([secrets, members].flat());
  const unnamed = gained.filter(
    ({ secret, fingerprints }) => ![secret.name, ...fingerprints].every((name) => named.has(name)),
  );
  const notes = [
    ...describeReaders(after, unnamed, isDryRun ? 'could then read' : 'can now read').map(
      (text) => `${text}.`,
    ),
    ...formerReaderNotes(before, after),
  ];
  const names = new Map<string, Set<string>>();
  for (const { secret, fingerprints } of gained)
    for (const fp of fingerprints) names.getOrInsert(fp, new Set()).add(secret.name);
  const new_readers = after.members
    .filter(({ fp }) => names.has(fp))
    .map(({ fp, label }) => ({ fingerprint: fp, label, secrets: [...(names.get(fp) ?? [])] }));
  return { ...(notes.length === 0 ? {} : { notes }), ...(new_readers.length === 0 ? {} : { new_readers }) };
}

/**
 * Builds notes that say which secrets a machine can read if it joins with a new token. The notes are shown
 * when the token is created, because no operator is present later, when a machine enrols.
 */
export function tokenNotes(node: ServedNode, groups: readonly string[]): readonly string[] {
  const current = currentPayload(node);
  if (current === null) return [];
  const machine = { fp: '0'.repeat(64), label: 'Every machine with this token' };
  const joined = editedGroups(current.groups, joining(machine.fp, groups));
  const after = withLevels(
    { ...current, members: [machine, ...current.members] },
    { ...current, groups: joined },
  );
  return describeReaders(after, gainedReaders(current, after), 'can read').map((text) => `${text}.`);
}

/** `readerNotes` names the readers of at most this many secrets, in one note each. */
const namedMax = 10;

// g[impl secret.readers-named]
/**
 * Returns a note for each secret that the change sets, puts on trial or promotes, which says who can read the
 * secret. The operator needs to see that, because a revert or a params file may change a secret's readers.
 */
export function readerNotes(before: Payload, after: Payload): readonly string[] {
  const secrets = newSecrets(before, after).filter(isSealed);
  if (secrets.length === 0) return [];
  const labels = new Map(after.members.map(({ fp, label }) => [fp, label]));
  const notes = secrets.slice(0, namedMax).map((secret) => {
    const readers = secret.for?.map(({ fp }) => labels.get(fp) ?? fp);
    return `${describePlace(after, secret)} can be read by ${readers === undefined ? 'every member' : someOf(readers)}.`;
  });
  return secrets.length > namedMax ? [...notes, '`params --all` shows the other secrets.'] : notes;
}

// g[impl secret.left-group]
/**
 * With this change, members may lose access to secrets because they leave a group or lose a role. They may
 * still know the old values, so this returns notes that advise setting new ones.
 */
function formerReaderNotes(before: Payload, after: Payload): readonly string[] {
  return describeReaders(after, lostReaders(before, after), 'could read').map(
    (text) => `${text}: set new values, and change them where they are used.`,
  );
}

// g[impl secret.exposed]
/**
 * A removed member may have had secrets that were set for it alone. This advises the operator to revoke them
 * wherever they are accepted. The advice must be given now: the secrets are deleted together with the member,
 * so `status` cannot name them later.
 */
function ofOwnSecrets(before: Payload, after: Payload): readonly SecretAdvice[] {
  const staying = new Set(after.members.map(({ fp }) => fp));
  const kept = new Set(levelSecrets(after).map(({ value }) => value));
  const dropped = levelSecrets(before).filter(({ value }) => !kept.has(value));
  return before.members
    .filter(({ fp }) => dropped.length > 0 && !staying.has(fp))
    .flatMap(({ fp, label }) => {
      const names = [...new Set(dropped.filter(({ on }) => on === fp).map(({ name }) => name))].join(', ');
      const message = `${label} was revoked and may still have its own secrets: revoke ${names} where it is accepted`;
      return names === '' ? [] : [{ code: 'secrets-exposed', message, commands: [] }];
    });
}

function isReader(secret: Secret, fingerprint: string): boolean {
  return secret.for?.some(({ fp }) => fp === fingerprint) === true;
}

// g[impl secret.exposed]
function ofRemoved(node: ServedNode, before: Payload, after: Payload): readonly SecretAdvice[] {
  const removed = new Set(memberFingerprints(before)).difference(new Set(memberFingerprints(after)));
  return removed.size === 0 ? [] : exposedInStatus(node, (fingerprint) => removed.has(fingerprint));
}

// g[impl secret.next-leader]
/**
 * When a member becomes a standby or the next leader, lists the secrets that revoked members may still know.
 * The operator should keep that list. Each node has its own record of removals, so the next leader cannot
 * warn about members that were revoked before it joined.
 */
function forNextLeader(node: ServedNode, change: Change, current: Payload): readonly SecretAdvice[] {
  if (change.kind !== 'hand-over' && !(change.kind === 'standby' && change.add)) return [];
  const exposed = exposedInStatus(node, () => true);
  if (exposed.length === 0) return [];
  const label = current.members.find(({ fp }) => fp === change.fp)?.label ?? change.fp;
  const message = `if ${label} joined after that, its status will not name these secrets when it leads: keep this list until they have new values`;
  return [...exposed, { code: 'next-leader-may-not-know', message, commands: [] }];
}

function exposedInStatus(
  node: ServedNode,
  isAbout: (fingerprint: string) => boolean,
): readonly SecretAdvice[] {
  const status = node.status();
  return (status.is_member ? status.advice : [])
    .filter(({ code, fingerprint }) => code === 'secrets-exposed' && isAbout(fingerprint ?? ''))
    .map(({ code, message }) => ({ code, message, commands: [] }));
}

// g[impl secret.former-leaders]
/**
 * A member that stops being the leader or a standby may remain a reader of some secrets. This advises the
 * operator to give those secrets new values, without that member as a reader.
 *
 * The member is not dropped from the readers automatically. It may be a reader only because of its former
 * role, or an operator may have chosen it on purpose, and the payload does not say which.
 */
function ofFormerLeaders(change: Change, before: Payload, after: Payload): readonly SecretAdvice[] {
  const nextLeader = change.kind === 'hand-over' ? change.fp : after.leader_fp;
  const staying = [nextLeader, ...(after.standby ?? []).map(({ leader_fp }) => leader_fp)];
  const former = leaderAndStandbys(before).filter((fp) => !staying.includes(fp));
  const secrets = secretsOf(after).filter((secret) => former.some((fp) => isReader(secret, fp)));
  if (secrets.length === 0) return [];
  const labels = new Map(after.members.map(({ fp, label }) => [fp, label]));
  const commands = secrets.map(({ name, kind, for: readers = [] }) => {
    const others = readers.map(({ fp }) => fp).filter((fp) => !former.includes(fp));
    const options = (others.length === 0 ? [nextLeader] : others).map(
      (fp) => `--for ${wordFor(fp, labels.get(fp))}`,
    );
    return `seedling-ctl grove param set ${name} --kind ${kind} --file FILE ${options.join(' ')}`;
  });
  const who = former
    .filter((fp) => secrets.some((secret) => isReader(secret, fp)))
    .map((fp) => labels.get(fp) ?? fp);
  const names = secrets.map(({ name }) => name).join(', ');
  const message = `${who.join(', ')} can still read ${names}, new values too. Unless that is meant, set new values for the other readers on ${labels.get(nextLeader) ?? nextLeader}`;
  return [{ code: 'former-leader-reads', message, commands }];
}

/**
 * Returns how to name a member in a shell command: by its label, or by the beginning of its fingerprint if
 * the label would need quotes.
 */
function wordFor(fingerprint: string, label: string | undefined): string {
  return label !== undefined && /^\w[\w.-]*$/.test(label) ? label : fingerprint.slice(0, 16);
}
