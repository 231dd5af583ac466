/** The values of params on all levels, as `/grove/values` lists them, and the words for a level. */
import { query } from '../data/query.ts';

/** Where a value stands. With neither field it is the grove's, for everybody. */
export interface Level {
  readonly group?: string;
  readonly member?: { readonly fingerprint: string; readonly label: string };
}

export interface Value extends Level {
  readonly name: string;
  readonly kind: string;
  /** Empty for a secret. */
  readonly value: string;
  /** Only the members of the trial have it. */
  readonly tried?: true;
  /** The trial tries to do without the value. */
  readonly unset?: true;
  /** How many members have this value. */
  readonly members_count?: number;
  /** Fingerprints of the members that can open a secret. */
  readonly readers?: readonly string[];
  readonly for_all?: boolean;
}

export interface Group {
  readonly name: string;
  readonly members: readonly { readonly fingerprint: string; readonly label: string }[];
}

export const valuesQuery = query<readonly Value[]>('/grove/values');
export const groupsQuery = query<readonly Group[]>('/grove/groups');

/** All values of one param. Read in a component, it subscribes to them. */
export function valuesNamed(name: string): readonly Value[] {
  return (valuesQuery.value.value ?? []).filter((value) => value.name === name.trim());
}

/** The value that stands on exactly this level, outside a trial. */
export function valueOn(name: string, level: Level): Value | undefined {
  return valuesNamed(name).find((value) => value.tried !== true && levelKey(value) === levelKey(level));
}

export function levelOf({ group, member }: Level): Level {
  return group !== undefined ? { group } : member !== undefined ? { member } : {};
}

/** `on` of a request; empty for the grove. */
export function levelKey({ group, member }: Level): string {
  return group ?? (member === undefined ? '' : member.fingerprint || member.label);
}

export function levelParams(level: Level): { readonly on?: string } {
  return levelKey(level) === '' ? {} : { on: levelKey(level) };
}

/** ` for the group north`, ` for clinic-7`; empty for the grove. */
export function forLevel({ group, member }: Level): string {
  return group !== undefined ? ` for the group ${group}` : member !== undefined ? ` for ${member.label}` : '';
}

export function membersText(count: number): string {
  return `${count.toLocaleString('en')} ${count === 1 ? 'member' : 'members'}`;
}
