/** The values of params on all levels, as `/grove/values` lists them, and the words for a level. */
import { typedName } from '../../../node/protocol/index.ts';
import { foldForSearch } from '../../../support/text/index.ts';
import { fingerprintDigitsMin, type ResultOf } from '../../contract.ts';
import { membersQuery } from '../data/node.ts';
import { query } from '../data/query.ts';

/** Where a value stands. With neither field it is the grove's, for everybody. */
export type ValueLevel = Pick<ListedValue, 'group' | 'member'>;

type Listed = ResultOf<'/grove/values'>[number];

/** The values of one member or group have no count of members. */
export type ListedValue = Omit<Listed, 'members_count'> & Partial<Listed>;

export type ListedGroup = ResultOf<'/grove/groups'>[number];

export const valuesQuery = query('/grove/values');
export const groupsQuery = query('/grove/groups');

/** The param that the text of a name's field means. */
export function meantName(typed: string): string {
  return typedName(typed.trim());
}

/** All values of one param. Read in a component, it subscribes to them. */
export function valuesNamed(name: string): readonly ListedValue[] {
  const meant = meantName(name);
  return (valuesQuery.value.value ?? []).filter((value) => value.name === meant);
}

/** The value that stands on exactly this level, outside a trial. */
export function valueOn(name: string, level: ValueLevel): ListedValue | undefined {
  return valuesNamed(name).find((value) => value.tried !== true && levelKey(value) === levelKey(level));
}

/**
 * The groups and members that a text finds, as in the view Members. A whole name finds only its owner. Null
 * until they are loaded.
 */
export function levelsFound(text: string): readonly ValueLevel[] | null {
  const groups = groupsQuery.value.value;
  const members = membersQuery.value.value;
  if (groups === null || members === null) return null;
  const levels: ValueLevel[] = [
    ...groups.map(({ name }) => ({ group: name })),
    ...members.map((member) => ({ member })),
  ];
  const sought = foldForSearch(text.trim());
  const hasWord = (level: ValueLevel, word: string) =>
    foldForSearch(levelName(level)).includes(word) ||
    (word.length >= fingerprintDigitsMin && level.member?.fingerprint.startsWith(word));
  const ways = [
    levels.filter((level) => levelKey(level) === text),
    levels.filter((level) => levelName(level) === text),
    levels.filter((level) => foldForSearch(levelName(level)) === sought),
    levels.filter((level) => sought.split(/\s+/).every((word) => hasWord(level, word))),
  ];
  return ways.find((found) => found.length > 0) ?? [];
}

export function levelName({ group, member }: ValueLevel): string {
  return group ?? member?.label ?? '';
}

export function levelOf({ group, member }: ValueLevel): ValueLevel {
  return group !== undefined ? { group } : member !== undefined ? { member } : {};
}

/** `on` of a request; empty for the grove. */
export function levelKey({ group, member }: ValueLevel): string {
  return group ?? (member === undefined ? '' : member.fingerprint || member.label);
}

export function levelParams(level: ValueLevel): { readonly on?: string } {
  return levelKey(level) === '' ? {} : { on: levelKey(level) };
}

/** ` for the group north`, ` for clinic-7`; empty for the grove. */
export function forLevel({ group, member }: ValueLevel): string {
  return group !== undefined ? ` for the group ${group}` : member !== undefined ? ` for ${member.label}` : '';
}
