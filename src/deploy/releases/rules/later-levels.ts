/**
 * Follows groups and members from one version to a later one, through a rename or the replacement of a
 * machine.
 */
import { allValues, isSealed, type Payload } from '../../../node/protocol/index.ts';

/** Maps each remaining level to its name in `after`. The empty text stands for the grove. */
export function laterLevels(before: Payload, after: Payload): ReadonlyMap<string, string> {
  const levels = successorsIn(before, after).successors.set('', '');
  for (const { name } of after.groups ?? []) levels.set(name, name);
  const renamed = renameBetween(before, after);
  return renamed === null ? levels : levels.set(renamed.from, renamed.to);
}

/** A new machine with the label of a member that is gone has replaced that member. */
export function successorsIn(earlier: Payload, current: Payload) {
  const listed = new Set(earlier.members.map(({ fp }) => fp));
  const staying = new Set(current.members.map(({ fp }) => fp));
  const added = new Map(
    current.members.filter(({ fp }) => !listed.has(fp)).map(({ fp, label }) => [label.toLowerCase(), fp]),
  );
  const newcomers = new Set([...staying].filter((fp) => !listed.has(fp)));
  const successors = new Map<string, string>();
  for (const { fp, label } of earlier.members) {
    const replacement = added.get(label.toLowerCase());
    if (staying.has(fp)) successors.set(fp, fp);
    else if (replacement !== undefined && newcomers.delete(replacement)) successors.set(fp, replacement);
  }
  return { successors, newcomers };
}

/** The rename that leads from one version to the next, if nothing else differs. */
export function renameBetween(
  before: Payload,
  after: Payload,
): { readonly from: string; readonly to: string } | null {
  const only = (one: Payload, other: Payload) =>
    one.groups?.find(({ name }) => !other.groups?.some((group) => group.name === name));
  const [gone, made] = [only(before, after), only(after, before)];
  if (gone === undefined || made === undefined) return null;
  // A secret that stays in its place has its number. One that moves is sealed anew.
  const contentOf = (payload: Payload, renamed: string) => {
    const level = (name = '') => (name === renamed ? ' ' : name);
    const groups = (payload.groups ?? []).map(({ name, members }) => [level(name), ...members]);
    const values = allValues(payload).map((value) => [
      level(value.on),
      value.name,
      value.kind,
      isSealed(value) ? value.on === renamed || value.seq : value.value,
    ]);
    return [...groups, ...values]
      .map((entry) => JSON.stringify(entry))
      .sort()
      .join();
  };
  return contentOf(before, gone.name) === contentOf(after, made.name)
    ? { from: gone.name, to: made.name }
    : null;
}
