/**
 * The rule that a secret gains no reader by accident.
 *
 * Who can open a secret follows from many parts of a payload: the level of the value, its named readers, the
 * lists of the groups, the members and the standbys. So a command that seems to be about something else, such
 * as a revert that puts a member back into a group, can hand a password over, and no later version takes that
 * back. The leader therefore does not check each command. It compares the readers of every secret in the
 * payload in force and in the drafted one.
 *
 * What must always hold: every new reader is named to the operator, and the draft is refused unless the
 * change asks for that reader. A kind of change that this file does not list asks for none.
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

/** The members that became readers of one value of a secret, or ceased to be. */
interface ReaderChange {
  readonly secret: SealedValue;
  readonly fingerprints: readonly string[];
}

interface GainedReaders extends ReaderChange {
  /**
   * The secret was for some members, and its new value is for every member, including those that join later.
   */
  readonly opensToAll: boolean;
}

// g[impl secret.new-readers]
/**
 * Finds the members that can read a secret in `after`, and could not in `before`.
 * - A secret is compared with the earlier secret of the same name on the same level. So a member that moves
 *   between two groups with a secret of the same name is a new reader.
 * - If the name is new on that level, the secret is compared with the earlier readers of that name on all
 *   levels.
 * - A secret whose name is new altogether has no new readers.
 */
export function gainedReaders(before: Payload, after: Payload): readonly GainedReaders[] {
  const earlier = allSecrets(before);
  if (earlier.length === 0) return [];
  const hadLed = leaderAndStandbys(before);
  // The new leader is not counted, because a member that takes over with the recovery key gains no keys by
  // doing so.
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
 * Returns the secrets of `after` whose readers may have changed. It skips the unchanged secrets of single
 * members, whose readers change only when the leader or the standbys do.
 */
function withoutSettled(before: Payload, after: Payload): readonly SealedValue[] {
  return [...secretsOf(after), ...unsettledAmong(after.members)(levelSecrets(before))(levelSecrets(after))];
}

/**
 * The result is cached, because one publish asks several times, and most publishes leave these lists
 * unchanged.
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
 * Finds the remaining members that had the key of an unchanged secret, and are no longer among its readers.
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
 * The kinds of change whose purpose is to let a member in or to let it lead, so that their new readers are
 * intended.
 */
const admittingKinds: readonly Change['kind'][] = ['invite', 'enrol', 'standby', 'hand-over', 'take-over'];

/**
 * Where a member's label came from. `admin` means that an admin chose it for this key, `reused` that another
 * member had it before, and `unknown` that the machine may have chosen it.
 */
export type LabelOrigin = 'admin' | 'reused' | 'unknown';

// g[impl secret.unasked-readers] g[impl secret.first-for-all]
/**
 * Refuses a draft that gives a secret to a reader whom the change does not ask for. Returns null if every new
 * reader is intended.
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
  // If a restricted secret would open to all members, the operator has probably forgotten --on. That gets a
  // plain refusal instead of a guard, so that `--accept` alone cannot override it.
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
 * In a grove with groups, refuses a new secret that does not say who may read it. A member that has seen a
 * secret cannot be made to forget it, so a secret goes to all members only if the operator asks for that.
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
 * A refusal can warn that a member's label may not belong to the intended machine. It does so for at most
 * this many members.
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

/** The most members or secrets that one sentence names, and the most sentences about one change. */
const namedMax = 10;

/**
 * Sentences without a full stop, such as "clinic-3 can now read vpn-key on north". Secrets with the same
 * members share one.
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

/** Lists the first names in sorted order, and counts the others. */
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
 * Returns a function that finds the earlier values of a secret, whose readers do not count as new. A value
 * that has moved to another level, for example to the machine that replaced a member, is recognised by its
 * ciphertext. Values on trial are considered only for a secret from a trial, which has the trial's id as its
 * `seq`. A value that is set outside the trial, or while aborting it, is not automatically allowed the
 * trial's readers.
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

/** The set is cached for each list, because many secrets share the list of a group or of all members. */
const setOf = memoized((list: readonly string[]): ReadonlySet<string> => new Set(list));
