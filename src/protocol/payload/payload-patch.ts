/**
 * Encodes a payload as a patch of the previous one. A change of one param then fits one datagram, whatever the
 * number of members. Offsets count bytes of the canonical form.
 */
import { joinBytes, utf8Bytes, utf8Length } from '../encoding/bytes.ts';
import { canonicalText } from '../encoding/canonical.ts';
import { readCanonicalFields, readCanonicalObject } from '../encoding/read-canonical.ts';
import { parseStrictJson } from '../encoding/strict-json.ts';
import { type PayloadLimits, payloadLimits, payloadSplicesMax } from '../limits.ts';
import type { Json, Splice } from '../types.ts';
import { isObject } from './payload.ts';

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const quote = 0x22;
const backslash = 0x5c;
const comma = 0x2c;
const openBrace = 0x7b;
const closeBrace = 0x7d;
const openBracket = 0x5b;
const closeBracket = 0x5d;

// g[impl payload.patch]
/** What turns the canonical bytes of `base` into those of `next`: one splice for each top-level field that differs. */
export function diffCanonical(base: Uint8Array, next: Uint8Array): readonly Splice[] {
  const before = topLevelFields(base);
  const after = topLevelFields(next);
  const whole = () => spliceOf(base, { start: 0, end: base.length }, next, { start: 0, end: next.length });
  const isAligned =
    before.length === after.length &&
    before.every((field, index) => hasSameName(base, field, next, after[index]));
  if (!isAligned) return whole();
  const splices: Splice[] = [];
  before.forEach((field, index) => {
    const [splice] = spliceOf(base, field, next, after[index] ?? field);
    if (splice !== undefined) splices.push(splice);
  });
  // Receivers refuse more.
  if (splices.length > payloadSplicesMax) return whole();
  return splices;
}

// g[impl payload.patch]
/** The patched bytes; null when the splices do not fit the base, overlap, or make more than a payload may have. */
export function applySplices(
  base: Uint8Array,
  splices: readonly Splice[],
  { payloadBytesMax }: Pick<PayloadLimits, 'payloadBytesMax'> = payloadLimits,
): Uint8Array | null {
  const pieces: Uint8Array[] = [];
  let kept = 0;
  for (const [at, removed, text] of splices) {
    if (at < kept || at + removed > base.length) return null;
    pieces.push(base.subarray(kept, at), utf8Bytes(text));
    kept = at + removed;
  }
  pieces.push(base.subarray(kept));
  const length = pieces.reduce((sum, piece) => sum + piece.length, 0);
  return length > payloadBytesMax ? null : joinBytes(pieces);
}

type JsonObject = { readonly [key: string]: Json };

/**
 * The payload in patched bytes. Fields that no splice touches are those of the base, the very objects, so that whoever
 * judged or compared them before need not do it again. Null when what changed is not canonical.
 */
export function patchedPayload(
  base: { readonly canonical: Uint8Array; readonly payload: JsonObject },
  splices: readonly Splice[],
  patched: Uint8Array,
  limits: PayloadLimits = payloadLimits,
): JsonObject | null {
  const payload: { [key: string]: Json } = {};
  const fields: Field[] = [];
  let shift = 0;
  let next = 0;
  let previous = '';
  for (const { start, end, name: known } of topLevelFields(base.canonical)) {
    const from = start + shift;
    let isTouched = false;
    for (let splice = splices[next]; splice !== undefined && splice[0] <= end; splice = splices[next]) {
      // One that reaches beyond a field changes which fields there are.
      if (splice[0] < start || splice[0] + splice[1] > end) return readWhole(patched, limits);
      shift += utf8Length(splice[2]) - splice[1];
      isTouched = true;
      next += 1;
    }
    const name = known ?? nameOf(base.canonical, start);
    const kept = isTouched ? undefined : base.payload[name];
    const field =
      kept === undefined ? readField(patched.subarray(from, end + shift), limits) : ([name, kept] as const);
    if (field === null || field[0] <= previous) return readWhole(patched, limits);
    payload[field[0]] = field[1];
    previous = field[0];
    fields.push({ start: from, end: end + shift, name: previous });
  }
  // Splices behind the last field.
  if (next < splices.length) return readWhole(patched, limits);
  knownFields.set(patched, fields);
  return payload;
}

/** The quick reader leaves some canonical objects to the strict one: those with numbers for names. */
function readWhole(canonical: Uint8Array, limits: PayloadLimits): JsonObject | null {
  const quick = readCanonicalObject(canonical, limits);
  if (quick !== null) return quick;
  const read = parseStrictJson(canonical);
  if (!read.ok || !isObject(read.value)) return null;
  return canonicalText(read.value) === decoder.decode(canonical) ? read.value : null;
}

/** Name and value of one field, read as an object of its own. */
function readField(text: Uint8Array, limits: PayloadLimits): readonly [string, Json] | null {
  const object = readCanonicalFields(text, limits) ?? {};
  const names = Object.keys(object);
  const name = names.length === 1 ? names[0] : undefined;
  return name === undefined ? null : [name, object[name] ?? null];
}

function nameOf(canonical: Uint8Array, start: number): string {
  if (canonical[start] !== quote) return '';
  const written = decoder.decode(canonical.subarray(start + 1, endOfString(canonical, start)));
  return written.includes('\\') ? (JSON.parse(`"${written}"`) as string) : written;
}

/** Reads the splices of a patch message; null when their form is wrong. */
export function readSplices(value: unknown): readonly Splice[] | null {
  if (!Array.isArray(value) || value.length > payloadSplicesMax) return null;
  return value.every(isSplice) ? value : null;
}

function isSplice(value: unknown): value is Splice {
  if (!Array.isArray(value) || value.length !== 3) return false;
  const [at, removed, text] = value;
  return isOffset(at) && isOffset(removed) && typeof text === 'string';
}

function isOffset(value: unknown): boolean {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

interface Range {
  readonly start: number;
  readonly end: number;
}

interface Field extends Range {
  /** Null: not read yet. */
  readonly name: string | null;
}

/** Caches the field positions of patched payloads, because each is the base of the next patch. */
const knownFields = new WeakMap<Uint8Array, readonly Field[]>();

function topLevelFields(canonical: Uint8Array): readonly Field[] {
  const known = knownFields.get(canonical);
  if (known !== undefined) return known;
  const fields = findFields(canonical);
  knownFields.set(canonical, fields);
  return fields;
}

/** Where each field of a canonical object begins and ends, its name included. */
function findFields(canonical: Uint8Array): Field[] {
  const fields: Field[] = [];
  let depth = 0;
  let start = 1;
  for (let index = 0; index < canonical.length; index += 1) {
    const byte = canonical[index];
    if (byte === quote) index = endOfString(canonical, index);
    else if (byte === openBrace || byte === openBracket) depth += 1;
    else if (byte === closeBrace || byte === closeBracket) depth -= 1;
    else if (byte === comma && depth === 1) {
      fields.push({ start, end: index, name: null });
      start = index + 1;
    }
  }
  fields.push({ start, end: canonical.length - 1, name: null });
  return fields;
}

function endOfString(bytes: Uint8Array, start: number): number {
  for (let index = bytes.indexOf(quote, start + 1); index !== -1; index = bytes.indexOf(quote, index + 1)) {
    let escapes = 0;
    while (bytes[index - 1 - escapes] === backslash) escapes += 1;
    if (escapes % 2 === 0) return index;
  }
  return bytes.length;
}

function hasSameName(
  base: Uint8Array,
  { start }: Range,
  next: Uint8Array,
  other: Range | undefined,
): boolean {
  if (other === undefined) return false;
  const length = endOfString(base, start) - start + 1;
  for (let index = 0; index < length; index += 1)
    if (base[start + index] !== next[other.start + index]) return false;
  return true;
}

/** The part in which two ranges differ, widened to whole characters. */
function spliceOf(base: Uint8Array, from: Range, next: Uint8Array, to: Range): Splice[] {
  let { start, end } = from;
  let { start: nextStart, end: nextEnd } = to;
  while (start < end && nextStart < nextEnd && base[start] === next[nextStart]) {
    start += 1;
    nextStart += 1;
  }
  if (start === end && nextStart === nextEnd) return [];
  while (end > start && nextEnd > nextStart && base[end - 1] === next[nextEnd - 1]) {
    end -= 1;
    nextEnd -= 1;
  }
  while (isContinuation(next[nextStart]) || isContinuation(base[start])) {
    start -= 1;
    nextStart -= 1;
  }
  while (isContinuation(next[nextEnd]) || isContinuation(base[end])) {
    end += 1;
    nextEnd += 1;
  }
  return [[start, end - start, decoder.decode(next.subarray(nextStart, nextEnd))]];
}

/** A byte inside a UTF-8 character. */
function isContinuation(byte: number | undefined): boolean {
  return byte !== undefined && (byte & 0xc0) === 0x80;
}
