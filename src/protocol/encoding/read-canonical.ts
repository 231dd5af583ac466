/**
 * The quick reader for JSON that is in canonical form already, as payloads are that come over a link: the platform's own
 * parser reads it, and printing it again shows that the text could be understood in one way only.
 */
import { jsonDepthMax, type PayloadLimits, payloadLimits } from '../limits.ts';
import type { Json } from '../types.ts';

type JsonObject = { readonly [key: string]: Json };
type Limits = Pick<PayloadLimits, 'jsonValuesMax'>;

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const forbiddenKeys: ReadonlySet<string> = new Set(['__proto__', 'constructor', 'prototype']);

/** An escaped half of a surrogate pair, but no escaped backslash before the letters `ud`. */
const halfPair = /(?<!\\)(?:\\\\)*\\ud/;

// g[impl read.canonical]
/** The object in these bytes; null when they are not canonical or hold what the strict reader refuses. */
export function readCanonicalObject(bytes: Uint8Array, limits: Limits = payloadLimits): JsonObject | null {
  return read(bytes, 'canonical', limits);
}

/** The same for fields of an object, without the braces around them. */
export function readCanonicalFields(bytes: Uint8Array, limits: Limits): JsonObject | null {
  return read(bytes, 'fields', limits);
}

/** Reads an object that is canonical but for the order of its keys, as this program writes its messages; null for other bytes. */
export function readCompactObject(bytes: Uint8Array): JsonObject | null {
  return read(bytes, 'compact', payloadLimits);
}

function read(
  bytes: Uint8Array,
  form: 'canonical' | 'fields' | 'compact',
  { jsonValuesMax }: Limits,
): JsonObject | null {
  let text: string;
  let value: Json;
  try {
    text = form === 'fields' ? `{${decoder.decode(bytes)}}` : decoder.decode(bytes);
    value = JSON.parse(text) as Json;
  } catch {
    return null;
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return null;
  // The depth is checked first, because printing a deeply nested value overflows the stack.
  if (!new Inspection(jsonValuesMax, form !== 'compact').accepts(value, 1)) return null;
  if (JSON.stringify(value) !== text) return null;
  // A lone surrogate survives parsing and printing unchanged, but the strict reader refuses it.
  if (text.includes('\\ud') && halfPair.test(text)) return null;
  return value as JsonObject;
}

/** What the strict reader would have counted and compared on the way. */
class Inspection {
  readonly #valuesMax: number;
  readonly #needsOrder: boolean;
  #values = 0;

  constructor(valuesMax: number, needsOrder: boolean) {
    this.#needsOrder = needsOrder;
    this.#valuesMax = valuesMax;
  }

  accepts(value: Json, depth: number): boolean {
    this.#values += 1;
    if (this.#values > this.#valuesMax) return false;
    if (typeof value === 'number') return Number.isSafeInteger(value);
    if (typeof value !== 'object' || value === null) return true;
    if (depth > jsonDepthMax) return false;
    if (Array.isArray(value)) return value.every((entry: Json) => this.accepts(entry, depth + 1));
    return this.#acceptsFields(value as JsonObject, depth);
  }

  #acceptsFields(object: JsonObject, depth: number): boolean {
    let previous: string | null = null;
    for (const key in object) {
      if ((previous !== null && key <= previous) || forbiddenKeys.has(key)) return false;
      if (this.#needsOrder) previous = key;
      if (!this.accepts(object[key] ?? null, depth + 1)) return false;
    }
    return true;
  }
}
