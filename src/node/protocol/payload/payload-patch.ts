/**
 * Reads a payload that was sent as a patch against an earlier payload, the base. With patches, a change of
 * one param fits in one datagram, however many members the grove has. Offsets are byte positions in the
 * canonical JSON.
 */
import { joinCanonical } from '../crypto/signing.ts';
import { joinBytes, utf8Bytes, utf8Length } from '../encoding/bytes.ts';
import { entriesOf, type Range, textOf } from '../encoding/canonical-entries.ts';
import { sizeOf } from '../encoding/json-size.ts';
import { readCanonicalFields, readCanonicalObject } from '../encoding/read-canonical.ts';
import { isCount } from '../encoding/strict-json.ts';
import { highestLimits, type PayloadLimits, payloadLimits, payloadSplicesMax } from '../limits.ts';
import type { Json, JsonObject, Splice } from '../types.ts';
import { diffCanonical } from './find-splices.ts';

export { diffCanonical };

// g[impl payload.patch]
/**
 * Applies the splices to `base`. Returns null if they do not fit the base, if they overlap, or if the result
 * is too large for a payload.
 */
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
  return length > payloadBytesMax ? null : joinCanonical(pieces);
}

/** Returns the splices that lead back to `base` from the result of applying `splices` to it. */
export function reversedSplices(base: Uint8Array, splices: readonly Splice[]): readonly Splice[] {
  let shift = 0;
  return splices.map(([at, removed, text]) => {
    const reversed: Splice = [at + shift, utf8Length(text), textOf(base, { start: at, end: at + removed })];
    shift += reversed[1] - removed;
    return reversed;
  });
}

/** A payload's canonical bytes, and the JSON that they stand for. */
export interface ParsedPayload {
  readonly canonical: Uint8Array;
  readonly payload: JsonObject;
}

/**
 * Changed parts go through the strict parser, which is several times slower than `JSON.parse`. So reading
 * only the difference pays off up to about this share of a payload.
 */
const differingShareMax = 1 / 8;

/**
 * Parses canonical bytes by their difference from a similar payload, and reuses that payload's objects for
 * the rest. Returns null if the two differ too much, or if a changed part is not canonical JSON.
 */
export function parseBeside(similar: ParsedPayload, canonical: Uint8Array): JsonObject | null {
  const splices = diffCanonical(similar.canonical, canonical);
  const differing = splices.reduce((sum, [, , text]) => sum + text.length, 0);
  if (differing > canonical.length * differingShareMax) return null;
  return patchedPayload(similar, splices, canonical, highestLimits);
}

/**
 * Parses the bytes that result from applying the splices. Fields and list entries that no splice touches are
 * not parsed again. The base's objects are reused for them, so that results cached for those objects stay
 * valid. Returns null if a changed part is not canonical JSON.
 */
export function patchedPayload(
  base: ParsedPayload,
  splices: readonly Splice[],
  patched: Uint8Array,
  limits: PayloadLimits = payloadLimits,
): JsonObject | null {
  const payload: { [key: string]: Json } = {};
  const fields: Field[] = [];
  let shift = 0;
  let next = 0;
  let previous = '';
  for (const { start, end, name } of fieldsOf(base)) {
    const from = start + shift;
    const first = next;
    for (let splice = splices[next]; splice !== undefined && splice[0] <= end; splice = splices[next]) {
      // A splice that reaches beyond one field may change which fields there are, so the whole payload is
      // parsed.
      if (splice[0] < start || splice[0] + splice[1] > end) return readCanonicalObject(patched, limits);
      shift += utf8Length(splice[2]) - splice[1];
      next += 1;
    }
    const [old, text] = [base.payload[name], patched.subarray(from, end + shift)];
    const own = splices.slice(first, next).map(([at, ...rest]): Splice => [at - start, ...rest]);
    const kept = own.length === 0 ? old : patchedList(name, old, own, text, limits);
    const field = kept === undefined ? readField(text, limits) : ([name, kept] as const);
    if (field === null || field[0] <= previous) return readCanonicalObject(patched, limits);
    payload[field[0]] = field[1];
    previous = field[0];
    fields.push({ start: from, end: end + shift, name: previous });
  }
  // If a splice lies after the last field, fall back to parsing the whole payload.
  if (next < splices.length) return readCanonicalObject(patched, limits);
  knownFields.set(patched, fields);
  return payload;
}

/**
 * Applies splices to a field that is a list, and parses only the entries that they touch. `text` is the
 * patched field including its name, and the splices' offsets are relative to the start of the field. Returns
 * undefined if the whole field has to be parsed instead.
 */
function patchedList(
  name: string,
  list: Json | undefined,
  splices: readonly Splice[],
  text: Uint8Array,
  limits: PayloadLimits,
): Json | undefined {
  const head = utf8Bytes(`${JSON.stringify(name)}:[`);
  if (!Array.isArray(list) || (splices[0]?.[0] ?? 0) < head.length) return undefined;
  const entries: Json[] = [];
  let [start, shift, next, reach] = [head.length, 0, 0, 0];
  let runStart: number | null = null;
  for (const entry of list) {
    const end = start + sizeOf(entry).bytes;
    for (let splice = splices[next]; splice !== undefined && splice[0] <= end; splice = splices[next]) {
      runStart ??= start + shift;
      reach = splice[0] + splice[1];
      shift += utf8Length(splice[2]) - splice[1];
      next += 1;
    }
    if (runStart === null) entries.push(entry);
    else if (reach <= end) {
      const [, run] =
        readField(joinBytes([head, text.subarray(runStart, end + shift), utf8Bytes(']')]), limits) ?? [];
      if (!Array.isArray(run) || run.length === 0) return undefined;
      for (const read of run) entries.push(read);
      runStart = null;
    }
    start = end + ','.length;
  }
  return runStart === null && next === splices.length ? entries : undefined;
}

/**
 * Parses the text of one JSON field (`"name":value`), and returns its name and value. Returns null if the
 * text is not exactly one canonical field.
 */
function readField(text: Uint8Array, limits: PayloadLimits): readonly [string, Json] | null {
  const object = readCanonicalFields(text, limits) ?? {};
  const names = Object.keys(object);
  const name = names.length === 1 ? names[0] : undefined;
  return name === undefined ? null : [name, object[name] ?? null];
}

/** Reads the splices of a patch message. Returns null if they are malformed or too many. */
export function readSplices(value: unknown, splicesMax = payloadSplicesMax): readonly Splice[] | null {
  if (!Array.isArray(value) || value.length > splicesMax) return null;
  return value.every(isSplice) ? value : null;
}

function isSplice(value: unknown): value is Splice {
  if (!Array.isArray(value) || value.length !== 3) return false;
  const [at, removed, text] = value;
  return isCount(at) && isCount(removed) && typeof text === 'string';
}

interface Field extends Range {
  readonly name: string;
}

/**
 * Caches the byte range of each field in a patched payload, because that payload will be the base of the next
 * patch.
 */
const knownFields = new WeakMap<Uint8Array, readonly Field[]>();

function fieldsOf({ canonical, payload }: ParsedPayload): readonly Field[] {
  const known = knownFields.get(canonical);
  if (known !== undefined) return known;
  // Canonical JSON sorts fields by name, so the sorted names are in the same order as the byte ranges.
  const names = Object.keys(payload).sort();
  const ranges = entriesOf(canonical, { start: 0, end: canonical.length });
  const fields = ranges.map((range, index) => ({ ...range, name: names[index] ?? '' }));
  knownFields.set(canonical, fields);
  return fields;
}
