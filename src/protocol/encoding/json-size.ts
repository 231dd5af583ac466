/** The size of a payload's JSON, without printing it. Successive payloads share most entries, so each entry is measured once. */
import type { Json } from '../types.ts';
import { utf8Length } from './bytes.ts';

export interface JsonSize {
  /** Of the canonical form. */
  readonly bytes: number;
  /** As the strict reader counts them. */
  readonly values: number;
}

const sizes = new WeakMap<object, JsonSize>();

export function sizeOfPayload(json: { readonly [key: string]: Json }): JsonSize {
  const { bytes, values } = sizeOfList(Object.values(json));
  return { bytes: Object.keys(json).reduce((sum, name) => sum + `"${name}":`.length, bytes), values };
}

/** The JSON size of a payload's field or list entry. Cached by identity, so `part` must be immutable. */
export function sizeOf(part: Json | object): JsonSize {
  if (typeof part !== 'object' || part === null) return printedSize(part);
  const known = sizes.get(part);
  if (known !== undefined) return known;
  const size = Array.isArray(part) ? sizeOfList(part) : printedSize(part);
  sizes.set(part, size);
  return size;
}

function sizeOfList(entries: readonly Json[]): JsonSize {
  const sum = { bytes: '[]'.length + Math.max(0, entries.length - 1), values: 1 };
  for (const entry of entries) {
    const { bytes, values } = sizeOf(entry);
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
