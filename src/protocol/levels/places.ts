/** The values of a payload as one list. A place is a param on a level: the grove, a group or a member. */
import { secretsOf } from '../secrets/secrets.ts';
import type { Levels, Payload, Place, SealedValue, Trial, Value } from '../types.ts';

/** The level fields while they are edited. Undefined and empty mean unused. */
export type DraftLevels = { readonly [Field in keyof Levels]?: Levels[Field] | undefined };

export function usesLevels({ groups, values, trial }: DraftLevels): boolean {
  return groups !== undefined || values !== undefined || trial !== undefined;
}

// g[impl levels.fields]
/** The content with these level fields in place of its own. Unused fields are absent. */
export function withLevels<Content extends Levels>(
  content: Content,
  { groups = [], values = [], trial }: DraftLevels,
): Content {
  const { groups: _groups, values: _values, trial: _trial, ...rest } = content;
  return {
    ...rest,
    ...(groups.length === 0 ? {} : { groups }),
    ...(values.length === 0 ? {} : { values }),
    ...(trial === undefined ? {} : { trial }),
  } as Content;
}

/** The payload as members outside its trial see it. */
export function withoutTrial({ trial: _trial, ...payload }: Payload): Payload {
  return payload;
}

/** The values of all three levels, without those under trial. */
export function allValues(payload: Pick<Payload, 'params' | 'secrets' | 'values'>): readonly Value[] {
  return [...payload.params, ...secretsOf(payload), ...(payload.values ?? [])];
}

/** The values as they would be if the trial were promoted. */
export function afterTrial(values: readonly Value[], { set, unset }: Trial): readonly Value[] {
  const replaced = new Set([...set, ...unset].map(placeKey));
  return [...values.filter((value) => !replaced.has(placeKey(value))), ...set];
}

export function isSealed(value: Value): value is SealedValue {
  return 'seq' in value;
}

/** Two secrets are the same when one publish set them, even if they were sealed again since. */
export function isSameValue(one: Value | undefined, other: Value | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  if (one.kind !== other.kind) return false;
  return isSealed(one) && isSealed(other)
    ? one.seq === other.seq && one.on === other.on
    : one.value === other.value;
}

/** The place without the other fields of a value. */
export function placeOf({ name, on }: { readonly name: string; readonly on?: string | undefined }): Place {
  return on === undefined ? { name } : { name, on };
}

/** Unique for a place. Keys sort by name, then by level, because a blank is lower than every character of a name. */
export function placeKey({ name, on = '' }: Place): string {
  return `${name} ${on}`;
}

export function byPlace<Entry extends Place>(entries: readonly Entry[]): Map<string, Entry> {
  return new Map(entries.map((entry) => [placeKey(entry), entry]));
}

export function inPlaceOrder<Entry extends Place>(entries: Iterable<Entry>): readonly Entry[] {
  return [...entries].sort((left, right) => (placeKey(left) < placeKey(right) ? -1 : 1));
}

/** The edit that turns one list of values into another. */
export function differenceOf(
  before: readonly Value[],
  after: readonly Value[],
): Pick<Trial, 'set' | 'unset'> {
  const [earlier, later] = [byPlace(before), byPlace(after)];
  return {
    set: inPlaceOrder(after.filter((value) => !isSameValue(earlier.get(placeKey(value)), value))),
    unset: inPlaceOrder(before.filter((value) => !later.has(placeKey(value))).map(placeOf)),
  };
}
