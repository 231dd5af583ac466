/** Canonical JSON (RFC 8785): equal values have the same text, whatever the order of their fields. */
import canonicalize from 'canonicalize';
import { assert } from '../assert.ts';
import type { Json } from '../types.ts';
import { utf8Bytes } from './bytes.ts';

// g[impl payload.canonical]
/**
 * Returns the canonical text of a value. The value must come from the strict JSON parser, or be built from
 * validated parts.
 */
export function canonicalText(value: Json): string {
  const text = canonicalize(value);
  assert(text !== undefined, 'only JSON has a canonical form');
  return text;
}

/**
 * Maps a parsed object to the canonical bytes that it was parsed from. Parsed objects are never modified, so
 * the bytes stay valid.
 */
const sources = new WeakMap<object, Uint8Array>();

/** Returns the canonical text of a value as UTF-8. */
export function canonicalBytes(value: Json): Uint8Array {
  const source = typeof value === 'object' && value !== null ? sources.get(value) : undefined;
  return source ?? utf8Bytes(canonicalText(value));
}

/**
 * Records that `value` was read from these canonical bytes, so that `canonicalBytes` need not print it again.
 */
export function rememberCanonical(value: object, bytes: Uint8Array): void {
  sources.set(value, bytes);
}
