/**
 * Calculates the size of a payload's JSON without printing the whole payload. Successive payloads share most
 * of their list entries, so the size of each entry is measured once and cached.
 */
import { memoized } from '../memoized.ts';
import type { Json, JsonObject } from '../types.ts';
import { utf8Length } from './bytes.ts';

export interface JsonSize {
  /** The length of the canonical form. */
  readonly bytes: number;
  /**
   * The number of JSON values, counted in the same way as by the parser in `strict-json.ts`, which limits
   * that number.
   */
  readonly values: number;
}

const sizeOfObject = memoized<object, JsonSize>(printedSize);
const sizeByEntries = memoized((entries: readonly Json[]) => sizeOfList(entries, sizeOf));

/**
 * Whether this field of a payload is a list whose entries are worth caching, because the next payload reuses
 * the same objects. That is true of every list except `params`, whose objects are created again for each
 * payload.
 */
export function sharesEntries(name: string, field: Json): field is readonly Json[] {
  return Array.isArray(field) && name !== 'params';
}

export function sizeOfPayload(json: JsonObject): JsonSize {
  return sizeOfList(Object.entries(json), ([name, field]) => {
    const { bytes, values } = sharesEntries(name, field) ? sizeOf(field) : sizeOfWhole(field);
    return { bytes: `"${name}":`.length + bytes, values };
  });
}

/** The JSON size of a payload's field or list entry. Cached by identity, so `part` must be immutable. */
export function sizeOf(part: Json | object): JsonSize {
  return Array.isArray(part) ? sizeByEntries(part) : sizeOfWhole(part);
}

function sizeOfWhole(part: Json | object): JsonSize {
  return typeof part === 'object' && part !== null ? sizeOfObject(part) : printedSize(part);
}

function sizeOfList<Entry>(entries: readonly Entry[], sizeOfEntry: (entry: Entry) => JsonSize): JsonSize {
  const sum = { bytes: '[]'.length + Math.max(0, entries.length - 1), values: 1 };
  for (const entry of entries) {
    const { bytes, values } = sizeOfEntry(entry);
    sum.bytes += bytes;
    sum.values += values;
  }
  return sum;
}

function printedSize(part: unknown): JsonSize {
  return { bytes: utf8Length(JSON.stringify(part)), values: valuesIn(part) };
}

function valuesIn(part: unknown): number {
  if (typeof part !== 'object' || part === null) return 1;
  return Object.values(part).reduce<number>((count, inner) => count + valuesIn(inner), 1);
}
