/**
 * Updates the groups, the values of individual members and the trial when members join groups, are replaced
 * or are removed.
 */
import { isFingerprint } from '../encoding/ids.ts';
import type { Group, GroupEdit, Member, Place, Trial, Value } from '../types.ts';
import { byPlace, type DraftLevels, inPlaceOrder, isSealed, mapTrials, usesLevels } from './places.ts';

/**
 * Applies the edits to the groups. Group names are compared without regard to case. If nothing changes, the
 * same array is returned.
 */
export function editedGroups(
  groups: readonly Group[] | undefined,
  edits: readonly GroupEdit[],
): readonly Group[] | undefined {
  const edited = new Map(groups?.map((group) => [group.name.toLowerCase(), group]));
  let isChanged = false;
  for (const { name, add, remove } of edits) {
    const before = edited.get(name.toLowerCase());
    const leaving = new Set(remove);
    const members = [...new Set([...(before?.members ?? []), ...add])]
      .filter((fp) => !leaving.has(fp))
      .sort();
    if (before?.members.join() === members.join()) continue;
    edited.set(name.toLowerCase(), { name: before?.name ?? name, members });
    isChanged = true;
  }
  return isChanged ? [...edited.values()].sort((left, right) => (left.name < right.name ? -1 : 1)) : groups;
}

/** Returns the edits that add one member to each of these groups. */
export function joining(fingerprint: string, groups: readonly string[] = []): readonly GroupEdit[] {
  return groups.map((name) => ({ name, add: [fingerprint], remove: [] }));
}

// g[impl levels.replacement]
/**
 * When the machine `successor` replaces other members, it inherits their group memberships and their
 * individual values. A value that is already set for the successor takes precedence. The successor does not
 * take their place in a trial.
 */
export function passedOn(
  { groups, values, ...trials }: DraftLevels,
  replaced: readonly string[],
  successor: string,
): DraftLevels {
  const inherited = groups
    ?.filter(({ members }) => members.some((fp) => replaced.includes(fp)))
    .map(({ name }) => name);
  const moved = <Entry extends Place>(entries: readonly Entry[]) => {
    const theirs = entries
      .filter(({ on = '' }) => replaced.includes(on))
      .map((entry) => ({ ...entry, on: successor }));
    return inPlaceOrder(byPlace([...theirs, ...entries]).values());
  };
  return {
    groups: editedGroups(groups, joining(successor, inherited)),
    values: values && moved(values),
    ...mapTrials(trials, (trial) => ({ ...trial, set: moved(trial.set), unset: moved(trial.unset) })),
  };
}

// g[impl levels.removal]
/**
 * Drops the group memberships and values of nodes that are no longer members. If a trial loses members, their
 * number is added to the trial's field `removed`.
 */
export function levelsOfMembers(levels: DraftLevels, members: readonly Member[]): DraftLevels {
  if (!usesLevels(levels)) return levels;
  const staying = new Set(members.map(({ fp }) => fp));
  const stays = (fp: string) => staying.has(fp);
  const isKept = ({ on }: Place) => on === undefined || stays(on) || !isFingerprint(on);
  const withReaders = (value: Value) =>
    isSealed(value) && value.readers !== undefined
      ? { ...value, readers: value.readers.filter(stays) }
      : value;
  const shrunk = (trial: Trial): Trial => {
    const tried = trial.members.filter(stays);
    const removed = (trial.removed ?? 0) + trial.members.length - tried.length;
    const pending = { set: trial.set.filter(isKept).map(withReaders), unset: trial.unset.filter(isKept) };
    return { ...trial, ...pending, members: tried, ...(removed === 0 ? {} : { removed }) };
  };
  return {
    groups: levels.groups?.map(({ name, members }) => ({ name, members: members.filter(stays) })),
    values: levels.values?.filter(isKept),
    ...mapTrials(levels, shrunk),
  };
}
