/** Canonical JSON (RFC 8785): equal values have the same text, whatever the order of their fields. */
import canonicalize from 'canonicalize';
import { assert } from '../assert.ts';
import type { Json } from '../types.ts';
import { utf8Bytes } from './bytes.ts';

// g[impl payload.canonical]
/** The canonical text of a value that came from the strict reader, or was made from checked parts. */
export function canonicalText(value: Json): string {
  const text = canonicalize(value);
  assert(text !== undefined, 'only JSON has a canonical form');
  return text;
}

/** The bytes that objects were read from, where those were canonical. What was read is never changed. */
const sources = new WeakMap<object, Uint8Array>();

/** The same as UTF-8. */
export function canonicalBytes(value: Json): Uint8Array {
  const source = typeof value === 'object' && value !== null ? sources.get(value) : undefined;
  return source ?? utf8Bytes(canonicalText(value));
}

/** Spares making the canonical form of what was read from it. */
export function rememberCanonical(value: object, bytes: Uint8Array): void {
  sources.set(value, bytes);
}
