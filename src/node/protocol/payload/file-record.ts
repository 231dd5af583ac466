/**
 * The file record is the leader's record of changes that were made by hand. The next params file that is
 * applied may be older than those changes, and must not silently undo them.
 *
 * Each draft of a payload also computes the updated record. The leader stores the record with the version.
 * `file-record-copy.ts` also puts part of the record into the payload, for the next leader.
 *
 * What must always hold: nothing in the record is derived from the text of a secret.
 */
import { sha256Hex } from '../crypto/hash.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { editedGroups, joining } from '../levels/level-members.ts';
import { groupsOf } from '../levels/member-values.ts';
import {
  byPlace,
  groupedBy,
  isSameValue,
  isSealed,
  placeKey,
  placeOf,
  trialsOf,
  valueAt,
  valueNames,
} from '../levels/places.ts';
import { memoized } from '../memoized.ts';
import { allSecretNames } from '../secrets/readers-rule.ts';
import type { Change, FileFacts, FileRecord, Payload, Place, TakenBack, Value } from '../types.ts';
import { appOfParam, shortDigest } from './signed-app.ts';

/**
 * The maximum number of values that the file record remembers as taken back by an operator. The limit is high
 * because a single revert can affect a value of every site, for example when it reverses a change to a CSV
 * table of sites.
 */
const takenBackMax = 4_096;

export const emptyFileRecord: FileRecord = { seq: 0, takenBack: [], deployed: [], joined: [], tabled: [] };

/**
 * Represents "this member is in this group" as a `Place` (a param name and a level), so that the record can
 * treat a group membership like a value. The name is `@` plus the fingerprint, so it cannot clash with the
 * name of a param.
 */
export const seatOf = (fingerprint: string, group: string): Place => ({ name: `@${fingerprint}`, on: group });
/**
 * If this `Place` stands for a group membership (see `seatOf`), returns the member's fingerprint. Returns
 * undefined if it stands for an ordinary param.
 */
export const seatedMember = ({ name }: Place) => (name.startsWith('@') ? name.slice(1) : undefined);

export const stateOfText = (text: string) => shortDigest(sha256Hex(utf8Bytes(text)));
export const isEmptyState = (state: string) => state.startsWith('-');
/**
 * The record never stores an undone secret itself. It stores a reference such as `#42`, which means the
 * secret as it was in version 42. Returns that version number, or undefined if `state` is no such reference.
 */
export const versionOfSecret = (state: string) =>
  state.startsWith('#') ? Number(state.slice(1)) : undefined;
export const takenBackKey = (one: TakenBack) => `${one.was} ${placeKey(one)}`;

/**
 * Returns the current state of a place, written as described at `TakenBack.was`. The place is either a param
 * on one level or a group membership. Values on trial count as if they were already promoted.
 */
export function stateAt(payload: Payload, place: Place): string {
  const member = seatedMember(place);
  if (member !== undefined) return groupsOf(payload, member).includes(place.on ?? '') ? '+' : '-';
  const value = headingValue(payload, place);
  if (value !== undefined) return isSealed(value) ? `#${payload.seq}` : stateOfText(value.value);
  const release = appOfParam(place.name) === null ? undefined : inheritedValue(payload, place);
  return release === undefined || isSealed(release) ? '-' : `-${stateOfText(release.value)}`;
}

/** Returns the value that a param will have on this level once the trials are promoted. */
export function headingValue(payload: Payload, place: Place): Value | undefined {
  const [tried, key] = [triedValues(payload), placeKey(place)];
  return tried.has(key) ? tried.get(key) : valueAt(payload, place);
}

const triedValues = memoized(
  (payload: Payload) =>
    new Map<string, Value | undefined>(
      trialsOf(payload).flatMap(({ set, unset }) => [
        ...set.map((value) => [placeKey(value), value] as const),
        ...unset.map((place) => [placeKey(place), undefined] as const),
      ]),
    ),
);

/**
 * Returns the value that a level would inherit if it had no value of its own. A member inherits from its
 * groups or from the grove, and a group inherits from the grove.
 */
export function inheritedValue(payload: Payload, { name, on }: Place): Value | undefined {
  const levels = on === undefined ? [] : [...groupsOf(payload, on), undefined];
  return levels.map((level) => headingValue(payload, placeOf({ name, on: level }))).find(Boolean);
}

export function differsAt(before: Payload, after: Payload, place: Place): boolean {
  return seatedMember(place) === undefined
    ? !isSameValue(headingValue(before, place), headingValue(after, place))
    : before.groups !== after.groups && stateAt(before, place) !== stateAt(after, place);
}

/** The input for updating the file record: a change, and the payloads before and after it. */
export interface RecordStep {
  readonly change: Change;
  /** True if the leader makes the change automatically, and false if a person asked for it. */
  readonly isOwn: boolean;
  readonly before: Payload;
  readonly after: Payload;
}

/**
 * Returns the file record, updated for one published change. If the change does not affect the record, the
 * same object is returned.
 */
export function recordAfter(record: FileRecord, step: RecordStep): FileRecord {
  const { change, before, after } = step;
  const facts = change.kind === 'settings' ? change.file : undefined;
  const { isAhead, ...known } = facts === undefined ? record : withFileFacts(record, facts);
  const next = {
    ...known,
    takenBack: takenBackAfter(known.takenBack, step),
    deployed: deployedAfter(known.deployed, step),
    joined: joinedAfter(known.joined, step),
    tabled: tabledAfter(known.tabled, step),
  };
  // A new leader gives the record a new `seq`, even if no entry has changed. A former leader may have stored
  // a different record. When two records are compared, the higher `seq` wins, and that should be the new
  // leader's record.
  const isInherited = before.leader_fp !== after.leader_fp && record.seq > 0;
  return hasSameEntries(record, next) && !isAhead && !isInherited ? record : { ...next, seq: after.seq };
}

/** Updates the record after a params file was applied. Returns the same object if nothing changes. */
export function withFileFacts(record: FileRecord, facts: FileFacts): FileRecord {
  const [settled, named] = [new Set(facts.settled), new Set(facts.members)];
  const next = {
    ...record,
    takenBack: record.takenBack.filter((one) => !settled.has(takenBackKey(one))),
    deployed: record.deployed.filter((name) => !facts.apps.includes(name)),
    joined: record.joined.flatMap((group) => {
      const members = group.members.filter((fp) => !named.has(fp));
      if (members.length === group.members.length) return group;
      return members.length === 0 ? [] : { ...group, members };
    }),
    tabled: [...new Set([...record.tabled, ...facts.groups])],
  };
  return hasSameEntries(record, next) && record.hasFile ? record : { ...next, hasFile: true, isAhead: true };
}

// g[impl taken-back.founded]
/**
 * Converts the file record for a new grove that replaces the old one (the command `found-again`). The new
 * grove numbers its versions from 1 again, so entries from the old grove get `seq` 0, which no version has.
 *
 * An undone secret is recorded by the number of a version that has it, such as `#42`. That number becomes
 * `#0`, because the old grove's versions can no longer be opened.
 */
export function recordOfNewGrove(record: FileRecord, { members }: Pick<Payload, 'members'>): FileRecord {
  const listed = new Set(members.map(({ fp }) => fp));
  const takenBack = record.takenBack.map((one) => ({
    ...one,
    seq: 0,
    was: versionOfSecret(one.was) === undefined ? one.was : '#0',
  }));
  return {
    ...record,
    seq: 1,
    takenBack: [...new Map(takenBack.map((one) => [takenBackKey(one), one])).values()],
    joined: record.joined.map((group) => ({
      ...group,
      members: group.members.filter((fp) => listed.has(fp)),
    })),
  };
}

function hasSameEntries(old: FileRecord, next: FileRecord): boolean {
  return (['takenBack', 'deployed', 'joined', 'tabled'] as const).every(
    (list) => old[list].length === next[list].length && old[list].every((one, at) => one === next[list][at]),
  );
}

// g[impl taken-back.values] g[impl taken-back.no-secret]
/**
 * Updates the list of undone values: adds the values that this version undoes, and removes those that it
 * publishes again.
 */
function takenBackAfter(known: readonly TakenBack[], step: RecordStep): readonly TakenBack[] {
  const { change, before, after } = step;
  const replaced = [...byPlace(placesGoingBack(step)).values()]
    .filter((place) => differsAt(before, after, place))
    .map((place) => ({ ...placeOf(place), was: stateAt(before, place) }));
  const passedOver = change.kind === 'settings' ? (change.passedOver ?? []) : [];
  const added = [...passedOver, ...replaced].map((one) => ({ ...one, seq: after.seq }));
  if (known.length + added.length === 0) return known;
  const isBack = (one: TakenBack) => {
    if (!differsAt(before, after, one)) return false;
    const state = stateAt(after, one);
    return state === one.was || (isEmptyState(state) && isEmptyState(one.was));
  };
  const successorOf = successors(step);
  const renamed = change.kind === 'settings' ? change.renames : undefined;
  const kept = known
    .flatMap((one) => {
      const [member, level] = [seatedMember(one), one.on ?? ''];
      // When a group is renamed, record its undone values under both the old and the new name. The next
      // params file may use either name.
      if (level === renamed?.from) return [one, { ...one, on: renamed.to }];
      const successor = successorOf(member ?? level);
      if (successor === (member ?? level)) return one;
      if (successor === undefined) return [];
      return { ...one, ...(member === undefined ? { on: successor } : seatOf(successor, level)) };
    })
    .filter((one) => !isBack(one));
  // The record remembers each undone plain value by its digest, and a copy of the record goes to all members.
  // Suppose that an operator published a password as plain text by mistake, undid that, and then set it as a
  // secret. Any member could guess the password by testing against the digest. So drop the digests of params
  // that are now secrets.
  const secrets = new Set([
    ...allSecretNames(after),
    ...trialsOf(after).flatMap(({ set }) => set.filter(isSealed).map(({ name }) => name)),
  ]);
  const isDiscreet = ({ name, was }: TakenBack) =>
    !secrets.has(name) || was === '-' || versionOfSecret(was) !== undefined;
  const all = [...kept, ...added].filter(isDiscreet);
  const distinct =
    added.length === 0 ? all : [...new Map(all.map((one) => [takenBackKey(one), one])).values()];
  return mostTelling(distinct, takenBackMax);
}

function placesGoingBack({ change, isOwn, before }: RecordStep): readonly Place[] {
  if (change.kind === 'settings' && (change.derivedFrom === 'history' || change.renames?.isUndo)) {
    const { set = [], secrets = [], unset = [], groups = [], dropGroups = [] } = change;
    const moved = groups.flatMap(({ name, add, remove }) =>
      [...add, ...remove].map((fp) => seatOf(fp, name)),
    );
    const dropped = (before.groups ?? [])
      .filter(({ name }) => dropGroups.includes(name))
      .flatMap(({ name, members }) => members.map((fp) => seatOf(fp, name)));
    return [...set, ...secrets, ...unset, ...moved, ...dropped];
  }
  // When an operator aborts a trial, the params file may still contain the trial's values. Record them as
  // undone, so that the next `apply` does not publish them again unnoticed.
  //
  // If the leader aborted the trial automatically, record nothing. The cause may have been temporary, and a
  // new trial will test the values if they are published again.
  if (change.kind !== 'trial' || change.step !== 'abort' || isOwn) return [];
  const { set = [], unset = [] } = trialsOf(before).find(({ id }) => id === change.id) ?? {};
  return [...set, ...unset];
}

/**
 * Returns a function that says where a level's entries belong after this change. If a member was replaced,
 * its fingerprint maps to that of the member that now has its label. If a member was removed without a
 * replacement, it maps to undefined. Groups and remaining members map to themselves.
 */
function successors({ before, after }: RecordStep): (level: string) => string | undefined {
  if (before.members === after.members) return (level) => level;
  const staying = new Set(after.members.map(({ fp }) => fp));
  const holderOf = (label: string) =>
    after.members.find((member) => member.label.toLowerCase() === label.toLowerCase())?.fp;
  const gone = new Map(
    before.members.flatMap(({ fp, label }) => (staying.has(fp) ? [] : [[fp, holderOf(label)]])),
  );
  return (level) => (gone.has(level) ? gone.get(level) : level);
}

/**
 * Cuts the list of undone values down to `max` entries. Each version gets an equal share of the entries, and
 * each param gets an equal part of its version's share. Newer entries are preferred.
 *
 * Undoing one git commit can undo many values. It is enough to keep one of them, because one value reveals a
 * params file that still contains the commit. Equal shares also stop such a large undo from evicting the only
 * entry of a small undo.
 */
export function mostTelling(all: readonly TakenBack[], max: number): readonly TakenBack[] {
  if (all.length <= max) return all;
  const versions = [...groupedBy(all.toReversed(), ({ seq }) => seq).values()].map((some) =>
    inTurns(groupedBy(some, (one) => (seatedMember(one) ? '' : one.name)).values()),
  );
  const kept = new Set(inTurns(versions).slice(0, max));
  return all.filter((one) => kept.has(one));
}

/** Interleaves the lists round-robin: the first entry of each list, then the second of each, and so on. */
function inTurns(shares: Iterable<readonly TakenBack[]>): readonly TakenBack[] {
  return [...shares]
    .flatMap((share) => share.map((one, rank) => ({ one, rank })))
    .sort((left, right) => left.rank - right.rank)
    .map(({ one }) => one);
}

// g[impl taken-back.deployed]
function deployedAfter(known: readonly string[], { change, before, after }: RecordStep): readonly string[] {
  const isByHand = change.kind === 'settings' && !change.file && change.derivedFrom === undefined;
  const set = isByHand ? (change.set ?? []).filter(({ kind }) => kind === 'app') : [];
  if (known.length + set.length === 0) return known;
  const has = (payload: Payload) => {
    const names = valueNames(payload);
    return (name: string) => names.has(name) || payload.displaced?.set.some((one) => one.name === name);
  };
  const added = set.map(({ name }) => name).filter((name) => !has(before)(name));
  return [...new Set([...known, ...added])].filter(has(after));
}

// g[impl taken-back.groups]
/**
 * Updates the list of machines that joined groups through a token. A machine that has left such a group is
 * removed from the list.
 */
function joinedAfter(known: FileRecord['joined'], step: RecordStep): FileRecord['joined'] {
  const { change, before, after } = step;
  const newcomers = change.kind === 'enrol' ? change.newcomers : [];
  const added = newcomers.flatMap(({ fp, groups }) => joining(fp, groups));
  if (known.length + added.length === 0 || before.groups === after.groups) return known;
  const successorOf = successors(step);
  const renamed = known.map((group) => ({ ...group, name: nameAfter(change, group.name) }));
  const lists = new Map(
    editedGroups(renamed, added)?.map(({ name, members }) => [name.toLowerCase(), members]),
  );
  const next = (after.groups ?? []).flatMap(({ name, members }) => {
    const joined = new Set(lists.get(name.toLowerCase())?.map(successorOf));
    const staying = members.filter((fp) => joined.has(fp));
    return staying.length === 0 ? [] : { name, members: staying };
  });
  return JSON.stringify(next) === JSON.stringify(known) ? known : next;
}

function tabledAfter(known: readonly string[], { change, after }: RecordStep): readonly string[] {
  return known
    .map((name) => nameAfter(change, name))
    .filter((name) => after.groups?.some((group) => group.name === name));
}

function nameAfter(change: Change, group: string): string {
  return change.kind === 'settings' && change.renames?.from === group ? change.renames.to : group;
}
