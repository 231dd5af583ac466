/**
 * Parses JSON that must be in canonical form. To check the form, the text is parsed with the strict parser
 * and printed again, and the result must equal the input.
 */
import { type PayloadLimits, payloadLimits } from '../limits.ts';
import type { Json, JsonObject } from '../types.ts';
import { canonicalText } from './canonical.ts';
import { decodeStrictly, parseStrictText } from './strict-json.ts';

type Limits = Pick<PayloadLimits, 'jsonValuesMax'>;

// g[impl read.canonical]
/**
 * Parses these bytes as a JSON object. Returns null if they are not in canonical form, or if the strict JSON
 * parser refuses them.
 */
export function readCanonicalObject(bytes: Uint8Array, limits: Limits = payloadLimits): JsonObject | null {
  return readPrinted(decodeStrictly(bytes), limits);
}

/** Like `readCanonicalObject`, for the fields of an object without the braces around them. */
export function readCanonicalFields(bytes: Uint8Array, limits: Limits): JsonObject | null {
  const fields = decodeStrictly(bytes);
  return fields === null ? null : readPrinted(`{${fields}}`, limits);
}

function readPrinted(text: string | null, limits: Limits): JsonObject | null {
  if (text === null || !text.startsWith('{')) return null;
  const read = parseStrictText(text, limits);
  return read.ok && reprint(read.value.value) === text ? (read.value.value as JsonObject) : null;
}

/**
 * Returns the canonical text of a value. If all fields are already sorted and all numbers are integers, it
 * uses `JSON.stringify`, which gives the same text many times faster.
 */
export function reprint(value: Json): string {
  return isInOrder(value) ? JSON.stringify(value) : canonicalText(value);
}

function isInOrder(value: Json | undefined): boolean {
  if (typeof value === 'number') return Number.isSafeInteger(value);
  if (typeof value !== 'object' || value === null) return value !== undefined;
  if (Array.isArray(value)) return value.every(isInOrder);
  const fields = value as JsonObject;
  let previous: string | null = null;
  for (const key in fields) {
    if ((previous !== null && key <= previous) || !isInOrder(fields[key])) return false;
    previous = key;
  }
  return true;
}
