/** Tells an operator who reads a secret, and which secrets need a new value after a member has gone, has left a group, or no longer leads. */

import {
  describePlace,
  describeSecretKey,
  groupExposuresOf,
  isSealed,
  levelSecrets,
  newSecrets,
  secretsByKey,
  secretsOf,
} from '../protocol/index.ts';
import type { Change, Payload, Secret } from '../protocol/types.ts';
import type { Changed, SecretAdvice } from './contract/results.ts';
import type { NodeControl } from './control.ts';

/**
 * Call it before a change, and the result after it: that gives the field `secret_advice` of the answer, when the change
 * removed a member, ended the role of a leader or standby that could read secrets, or named a next leader.
 */
export function watchReaders(control: NodeControl, change: Change): () => Pick<Changed, 'secret_advice'> {
  const isReplacing = 'replace' in change && change.replace === true;
  const mayDrop =
    isReplacing || ['revoke', 'standby', 'no-standby', 'hand-over', 'take-over'].includes(change.kind);
  const before = mayDrop ? payloadInForce(control) : null;
  // After a hand-over this node may be a follower already, whose status has no such advice.
  const forNext = before === null ? [] : forNextLeader(control, change, before);
  return () => {
    const after = before === null ? null : payloadInForce(control);
    if (before === null || after === null || secretsByKey(before).size === 0) return {};
    const advice = [
      ...ofRemoved(control, before, after),
      ...ofOwnSecrets(before, after),
      ...ofFormerLeaders(change, before, after),
      ...forNext,
    ];
    return advice.length === 0 ? {} : { secret_advice: advice };
  };
}

function payloadInForce(control: NodeControl): Payload | null {
  const held = control.version();
  return held.ok ? held.value : null;
}

/** Members that one note names, and secrets that get a note. */
const namedMax = 10;

function someOf(labels: readonly string[]): string {
  const more = labels.length > namedMax ? ` and ${labels.length - namedMax} more` : '';
  return `${labels.toSorted().slice(0, namedMax).join(', ')}${more}`;
}

// g[impl secret.readers-named]
/** One sentence for each secret that the change sets, tries or promotes. A revert or a file may give it other readers. */
export function readerNotes(before: Payload, after: Payload): readonly string[] {
  const secrets = newSecrets(before, after).filter(isSealed);
  if (secrets.length === 0) return [];
  const labels = new Map(after.members.map(({ fp, label }) => [fp, label]));
  const notes = secrets.slice(0, namedMax).map((secret) => {
    const readers = secret.for?.map(({ fp }) => labels.get(fp) ?? fp);
    return `${describePlace(after, secret)} can be read by ${readers === undefined ? 'every member' : someOf(readers)}.`;
  });
  return secrets.length > namedMax ? [...notes, '`grove params --all` shows the other secrets.'] : notes;
}

// g[impl secret.first-for-all]
/** A warning for each secret that may lack its `--on` by mistake. No refusal: the same command gives all other members a value. */
export function firstForAllNotes(before: Payload, change: Change, isDryRun: boolean): readonly string[] {
  const secrets = change.kind === 'settings' ? (change.secrets ?? []) : [];
  const isFirstForAll = (name: string) =>
    secrets.every((given) => given.name !== name || (given.on === undefined && given.for === undefined)) &&
    before.values?.some((value) => value.name === name && isSealed(value)) === true &&
    !secretsOf(before).some((secret) => secret.name === name);
  return secrets
    .filter(({ name }) => isFirstForAll(name))
    .map(({ name }) => {
      const remedy = isDryRun
        ? 'Name its readers with --on or --for, or confirm with --for-all.'
        : `Unless that is meant, run \`grove param unset ${name}\` and set another value with --on or --for.`;
      return `${name} had values only for some members, but this value is for every member. ${remedy}`;
    });
}

// g[impl secret.left-group]
/** One sentence for each set of secrets that members could read until they left a group with this change. */
export function formerReaderNotes(before: Payload, after: Payload): readonly string[] {
  const secrets = secretsByKey(after);
  const labels = new Map<string, string[]>();
  for (const { fingerprint, label, couldRead } of groupExposuresOf(before, after)) {
    const lost = couldRead.filter((key) =>
      secrets.get(key)?.every((secret) => !isReader(secret, fingerprint)),
    );
    const names = lost.map((key) => describeSecretKey(after, key)).join(', ');
    if (names !== '') labels.set(names, [...(labels.get(names) ?? []), label]);
  }
  return [...labels].map(
    ([names, who]) =>
      `${someOf(who)} could read ${names}: set new values, and change them where they are used.`,
  );
}

// g[impl secret.exposed]
/** The own secrets of a removed member go with it, so no later advice of the status can name them. */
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
function ofRemoved(control: NodeControl, before: Payload, after: Payload): readonly SecretAdvice[] {
  const removed = new Set(before.members.map(({ fp }) => fp));
  for (const { fp } of after.members) removed.delete(fp);
  return removed.size === 0 ? [] : exposedInStatus(control, (fingerprint) => removed.has(fingerprint));
}

// g[impl secret.next-leader]
/** Each node has its own record of removals, and no payload tells a member of those before it joined. */
function forNextLeader(control: NodeControl, change: Change, held: Payload): readonly SecretAdvice[] {
  if (change.kind !== 'hand-over' && !(change.kind === 'standby' && change.add)) return [];
  const exposed = exposedInStatus(control, () => true);
  if (exposed.length === 0) return [];
  const label = held.members.find(({ fp }) => fp === change.fp)?.label ?? change.fp;
  const message = `if ${label} joined after that, its status will not name these secrets when it leads: keep this list until they have new values`;
  return [...exposed, { code: 'next-leader-may-not-know', message, commands: [] }];
}

function exposedInStatus(
  control: NodeControl,
  isAbout: (fingerprint: string) => boolean,
): readonly SecretAdvice[] {
  const status = control.status();
  return (status.is_member ? (status.advice ?? []) : [])
    .filter(({ code, fingerprint }) => code === 'secrets-exposed' && isAbout(fingerprint ?? ''))
    .map(({ code, message }) => ({ code, message, commands: [] }));
}

// g[impl secret.former-leaders]
/** The payload does not tell a named reader from a former leader or standby, so only the operator can drop one. */
function ofFormerLeaders(change: Change, before: Payload, after: Payload): readonly SecretAdvice[] {
  const nextLeader = change.kind === 'hand-over' ? change.fp : after.leader_fp;
  const staying = [nextLeader, ...standbysOf(after)];
  const former = [before.leader_fp, ...standbysOf(before)].filter((fp) => !staying.includes(fp));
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

function standbysOf({ standby = [] }: Payload): readonly string[] {
  return standby.map(({ leader_fp }) => leader_fp);
}

/** A label with blanks or signs of the shell would need quotes. */
function wordFor(fingerprint: string, label: string | undefined): string {
  return label !== undefined && /^\w[\w.-]*$/.test(label) ? label : fingerprint.slice(0, 16);
}
