/**
 * Enforces the rule that a secret never gains a reader by accident.
 *
 * Who can open a secret depends on many parts of a payload: the secret's level, its named readers, the
 * groups, the members and the standbys. So a command that seems unrelated can reveal a password, for example
 * a revert that puts a member back into a group. No later version can undo that. The leader therefore does
 * not rely on a check in each command. It compares the readers of every secret in the current payload with
 * those in the draft.
 *
 * What must always hold: the operator is shown every new reader, and the draft is refused unless the change
 * explicitly asks for that reader. A kind of change that this file does not list never counts as asking for a
 * reader.
 */

import { fewOf } from '../encoding/few-of.ts';
import { describePlace } from '../levels/level-rules.ts';
import { allSecrets, levelSecrets } from '../levels/level-secrets.ts';
import { groupedBy, onLevels, trialsOf } from '../levels/places.ts';
import { memoized } from '../memoized.ts';
import { leaderAndStandbys, memberFingerprints } from '../payload/member-list.ts';
import { guarded } from '../problems/guards.ts';
import { type Refused, refuse } from '../problems/refusals.ts';
import { joinWordings, labelWord, say, step, type Wording } from '../problems/wording.ts';
import type { Change, Member, Payload, SealedValue, SettingsEdit, Trial } from '../types.ts';
import { readersOf, secretsOf } from './secrets.ts';

/** The members that gained or lost access to one secret. */
interface ReaderChange {
  readonly secret: SealedValue;
  readonly fingerprints: readonly string[];
}

interface GainedReaders extends ReaderChange {
  /**
   * True if the secret was restricted to some members, and is now readable by every member, including those
   * that join later.
   */
  readonly opensToAll: boolean;
}

// g[impl secret.new-readers]
/**
 * Finds the members that can read a secret in `after` but could not in `before`.
 * - A secret is compared with the earlier secret of the same name on the same level. So if two groups have a
 *   secret of the same name, a member that moves from one group to the other is a new reader.
 * - If that level had no secret of this name, the comparison uses the earlier readers of that name on all
 *   levels.
 * - If no level had a secret of this name, the secret counts as having no new readers.
 */
export function gainedReaders(before: Payload, after: Payload): readonly GainedReaders[] {
  const earlier = allSecrets(before);
  if (earlier.length === 0) return [];
  const hadLed = leaderAndStandbys(before);
  // A new standby counts as a new reader of secrets, but a new leader does not. A member that takes over with
  // the recovery key gets no keys to secrets by doing so.
  const leads = leaderAndStandbys(after).filter((fp) => fp !== after.leader_fp);
  const candidates = leads.every((fp) => hadLed.includes(fp))
    ? withoutSettled(before, after)
    : allSecrets(after);
  const names = new Set(candidates.map(({ name }) => name));
  const namesakes = earlier.filter(({ name }) => names.has(name));
  const earlierValues = earlierValuesAmong(namesakes, trialsOf(before));
  const readersIn = memoized((values: readonly SealedValue[]) => {
    const lists = values.map((old) => meantReaders(before, old));
    return setOf(lists.length > 1 ? lists.flat() : (lists[0] ?? []));
  });
  return candidates.flatMap((secret) => {
    const compared = earlierValues(secret);
    if (compared.length === 0) return [];
    const [readers, meant] = [readersIn(compared), meantReaders(after, secret)];
    const named = readers === setOf(meant) ? leads : [...new Set([...meant, ...leads])];
    const fingerprints = named.filter((fp) => !hadLed.includes(fp) && !readers.has(fp));
    const opensToAll = isForAll(after, secret) && !compared.some((old) => isForAll(before, old));
    return fingerprints.length > 0 || opensToAll ? [{ secret, fingerprints, opensToAll }] : [];
  });
}

/**
 * Returns the secrets of `after` whose readers may have changed. An unchanged secret that is set on a single
 * member is skipped, because its readers change only when the leader or the standbys do.
 */
function withoutSettled(before: Payload, after: Payload): readonly SealedValue[] {
  return [...secretsOf(after), ...unsettledAmong(after.members)(levelSecrets(before))(levelSecrets(after))];
}

/**
 * The filter behind `withoutSettled`. It is cached because publishing one version calls it several times, and
 * because most versions do not change its inputs.
 */
const unsettledAmong = memoized((members: Payload['members']) =>
  memoized((before: readonly SealedValue[]) =>
    memoized((after: readonly SealedValue[]) => {
      const [earlier, listed] = [new Set(before), setOf(memberFingerprints({ members }))];
      return after.filter((secret) => !earlier.has(secret) || !listed.has(secret.on ?? ''));
    }),
  ),
);

// g[impl secret.left-group]
/**
 * Finds the members that have lost access to a secret, but are still in the grove. Only secrets with an
 * unchanged value count, and only members that had the secret's key.
 */
export function lostReaders(before: Payload, after: Payload): readonly ReaderChange[] {
  const unsettled = withoutSettled(before, after).filter((secret) => secret.for !== undefined);
  if (unsettled.length === 0) return [];
  const earlier = new Map(levelSecrets(before).map((secret) => [secret.value, secret]));
  const leads = leaderAndStandbys(after);
  return unsettled.flatMap((secret) => {
    const old = earlier.get(secret.value);
    const [members, meant] = [setOf(memberFingerprints(after)), setOf(meantReaders(after, secret))];
    const fingerprints = (old === undefined ? [] : readersOf(before, old)).filter(
      (fp) => members.has(fp) && !meant.has(fp) && !leads.includes(fp),
    );
    return fingerprints.length === 0 ? [] : [{ secret, fingerprints }];
  });
}

/**
 * The kinds of change whose purpose is to add a member, a standby or a leader. Any new readers that they
 * cause are intended.
 */
const admittingKinds: readonly Change['kind'][] = ['invite', 'enrol', 'standby', 'hand-over', 'take-over'];

/**
 * Where a member's label came from:
 * - `admin`: an admin chose the label for this member's key.
 * - `reused`: another member had the label before.
 * - `unknown`: the machine may have chosen the label itself.
 */
export type LabelOrigin = 'admin' | 'reused' | 'unknown';

// g[impl secret.unasked-readers] g[impl secret.first-for-all]
/**
 * Refuses a draft that gives a secret a new reader which the change did not explicitly ask for. Returns null
 * if every new reader is intended.
 */
export function refuseUnaskedReaders(
  before: Payload,
  after: Payload,
  change: Change,
  originOf: (member: Member) => LabelOrigin,
): Refused | null {
  if (admittingKinds.includes(change.kind)) return null;
  const edit = editOf(change);
  const gains = gainedReaders(before, after).filter((gained) => !isAskedFor(gained, edit, before, after));
  if (gains.length === 0) return null;
  // g[impl secret.own-label]
  const levels = new Set(edit.derivedFrom === 'file' ? gains.map(({ secret }) => secret.on) : []);
  const owners = after.members.filter(({ fp }) => levels.has(fp));
  const chosen = new Set(owners.filter((owner) => originOf(owner) === 'admin').map(({ fp }) => fp));
  const unasked = gains.filter(({ secret }) => !chosen.has(secret.on ?? ''));
  if (unasked.length === 0) return null;
  const readers = describeReaders(after, unasked, 'could then read').join('. ');
  const details = {
    secrets: [...new Set(unasked.map(({ secret }) => secret.name))],
    members: [...new Set(unasked.flatMap(({ fingerprints }) => fingerprints))],
  };
  // If a restricted secret would become readable by all members, the operator has probably forgotten --on.
  // This case gets an ordinary refusal, which `--accept` alone cannot override.
  const opened = unasked.find(({ secret, opensToAll }) => opensToAll && !namesReaders(edit, secret));
  if (opened === undefined) {
    const doubted = owners.filter(({ fp }) => !chosen.has(fp)).slice(0, doubtsMax);
    const doubts = joinWordings(doubted.map((owner) => say`. ${labelDoubt(owner, originOf(owner))}`));
    return guarded('new-reader', { readers, doubts }, details);
  }
  return refuse(
    'requirements_invalid',
    `${readers}. So far ${opened.secret.name} is only for some members: name the readers with --on or --for, or confirm with --for-all (in a file: for_all, and --accept new-reader)`,
    details,
  );
}

// g[impl secret.unasked-readers]
/**
 * In a grove with groups, refuses a new secret unless the change says who may read it. A member that has seen
 * a secret cannot be made to forget it, so a secret goes to all members only if the operator asks for that.
 */
export function refuseUnnamedReaders(before: Payload, after: Payload, change: Change): Refused | null {
  if (change.kind !== 'settings' || change.derivedFrom === 'history' || !after.groups?.length) return null;
  const unnamed = (change.secrets ?? []).filter((one) => one.on === undefined && one.for === undefined);
  const secrets = unnamed.flatMap(({ name }) => (allSecretNames(before).has(name) ? [] : name));
  if (secrets.length === 0) return null;
  const how = change.derivedFrom === 'file' ? ', with --on' : '';
  const readers = `every member could read the new secret ${someOf(secrets)}: set it for a group or a member${how}`;
  return guarded('new-reader', { readers }, { secrets });
}

/** The names of the secrets on all levels and on trial. */
export const allSecretNames = memoized(
  (payload: Payload): ReadonlySet<string> => new Set(allSecrets(payload).map(({ name }) => name)),
);

/**
 * A refusal can warn that a member's label may belong to a different machine than the operator thinks. This
 * is the maximum number of such warnings in one refusal.
 */
const doubtsMax = 3;

function labelDoubt({ fp, label }: Member, origin: LabelOrigin): Wording {
  const cause =
    origin === 'reused'
      ? `Another machine had the label ${label} before, and the secret may be meant for that one`
      : `No admin chose the label ${label} on this leader, and a machine with a token can choose its own label to pose as a site`;
  return say`${cause}. If this is the right machine, an admin confirms its label with ${step('grove rename', { fingerprint: fp }, labelWord(label))}`;
}

function isAskedFor(
  { secret, fingerprints }: GainedReaders,
  edit: SettingsEdit,
  before: Payload,
  after: Payload,
): boolean {
  if (edit.derivedFrom !== undefined) return false;
  const group = after.groups?.find(({ name }) => name === secret.on);
  const listed = setOf(before.groups?.find(({ name }) => name === secret.on)?.members ?? []);
  if (group !== undefined && fingerprints.some((fp) => !listed.has(fp)))
    return (edit.groups ?? []).length > 0;
  return namesReaders(edit, secret);
}

function namesReaders({ secrets = [] }: SettingsEdit, secret: SealedValue): boolean {
  const given = onLevels(secrets, [secret.on]).find(({ name }) => name === secret.name);
  return given !== undefined && (given.on !== undefined || given.for !== undefined);
}

function editOf(change: Change): SettingsEdit {
  if (change.kind !== 'secret') return change.kind === 'settings' ? change : {};
  const { name, secretKind: kind, for: readers, keepsReaders = false } = change;
  return { secrets: [{ name, kind, ...(keepsReaders && readers === null ? {} : { for: readers }) }] };
}

/**
 * Limits the length of a message about readers. One sentence names at most this many members or secrets, and
 * one change gets at most this many sentences.
 */
const namedMax = 10;

/**
 * Describes changes of readers in sentences such as "clinic-3 can now read vpn-key on north", without a full
 * stop. Secrets that affect the same members are combined in one sentence.
 */
export function describeReaders(
  payload: Payload,
  changes: readonly (ReaderChange & { readonly opensToAll?: boolean })[],
  verb: string,
): readonly string[] {
  if (changes.length === 0) return [];
  const labels = new Map(payload.members.map(({ fp, label }) => [fp, label]));
  const places = new Map<string, Set<string>>();
  for (const { secret, fingerprints, opensToAll = false } of changes) {
    const named = someOf(fingerprints.map((fp) => labels.get(fp) ?? fp));
    const who = opensToAll ? `every member${named === '' ? '' : `, also ${named},`}` : named;
    places.set(who, (places.get(who) ?? new Set()).add(describePlace(payload, secret)));
  }
  const sentences = [...places].map(([who, secrets]) => `${who} ${verb} ${someOf([...secrets])}`);
  return sentences.length > namedMax
    ? [...sentences.slice(0, namedMax), `further members ${verb} further secrets`]
    : sentences;
}

/** Formats names for a message: the first few in sorted order, and then a count of the rest. */
export function someOf(names: readonly string[]): string {
  return fewOf(names.toSorted(), namedMax);
}

/**
 * Returns the members that a secret is meant for, whether or not they have its key yet. For a secret under
 * trial, these are its readers after the promotion. The leader and the standbys read every secret, but may be
 * missing from the list.
 */
export function meantReaders(payload: Payload, secret: SealedValue): readonly string[] {
  const { on } = secret;
  if (on !== undefined) return payload.groups?.find(({ name }) => name === on)?.members ?? [on];
  return isForAll(payload, secret)
    ? memberFingerprints(payload)
    : (secret.readers ?? readersOf(payload, secret));
}

export function isForAll(payload: Payload, secret: SealedValue): boolean {
  if (secret.on !== undefined) return false;
  return (
    (trialsOf(payload).some(({ set }) => set.includes(secret)) ? secret.readers : secret.for) === undefined
  );
}

/**
 * Returns a function that finds the earlier values of a secret. A member that could read one of those values
 * is not a new reader.
 *
 * A secret may have moved to another level, for example to the machine that replaced a member. Its earlier
 * value is then recognised by the ciphertext.
 *
 * Trials need a special rule. Suppose that a trial lets member A read a new value of a secret. If the trial
 * is promoted, A is not a new reader. But if an operator sets another value outside the trial, or while
 * aborting it, A is a new reader. So a value on trial counts as an earlier value only for a secret that comes
 * from a trial. Such a secret has the trial's id as its `seq`.
 */
function earlierValuesAmong(
  earlier: readonly SealedValue[],
  trials: readonly Trial[],
): (secret: SealedValue) => readonly SealedValue[] {
  const byName = groupedBy(earlier, ({ name }) => name);
  const isTried = (seq: number) => trials.some(({ id }) => id === seq);
  const untried = memoized((all: readonly SealedValue[]) => all.filter(({ seq }) => !isTried(seq)));
  const byText = memoized((all: readonly SealedValue[]) => groupedBy(all, ({ value }) => value));
  return ({ name, on, value, seq }) => {
    const all = byName.get(name) ?? [];
    const ofName = isTried(seq) || untried(all).length === 0 ? all : untried(all);
    const moved = value === '' ? undefined : byText(ofName).get(value);
    const same = [...new Set([...onLevels(ofName, [on]), ...(moved ?? [])])];
    return same.length > 0 ? same : ofName;
  };
}

/**
 * Converts a list to a set. The result is cached for each list, because many secrets share the same list,
 * such as the members of a group.
 */
const setOf = memoized((list: readonly string[]): ReadonlySet<string> => new Set(list));
