/**
 * Prints a newly drafted payload as canonical bytes. Successive payloads share most entries of their lists,
 * which saves work in two ways. The unchanged start and end of each list are copied from the payload that was
 * printed last. The bytes of the remaining entries are cached for each entry.
 */
import { joinCanonical } from '../crypto/signing.ts';
import { memoized } from '../memoized.ts';
import type { Json, JsonObject } from '../types.ts';
import { utf8Bytes } from './bytes.ts';
import { canonicalBytes, canonicalText } from './canonical.ts';
import { type Layout, rememberLayouts } from './canonical-entries.ts';
import { sharesEntries } from './json-size.ts';

interface PrintedList {
  readonly entries: readonly Json[];
  /**
   * The printed list without its opening bracket. The byte after each entry is a comma or the closing
   * bracket.
   */
  readonly bytes: Uint8Array;
  /**
   * The offset in `bytes` at which each entry begins, followed by the offset at which one more entry would
   * begin.
   */
  readonly starts: readonly number[];
}

const comma = utf8Bytes(',');
const printObject = memoized((entry: Json & object) => canonicalBytes(entry));
const noList: PrintedList = { entries: [], bytes: new Uint8Array(), starts: [0] };

/** The lists of the payload that was printed last, keyed by the name of their field. */
let latest = new Map<string, PrintedList>();

// g[impl payload.canonical]
/**
 * Prints a payload as canonical bytes. Its lists and their entries must never change afterwards, because they
 * are cached by identity.
 */
export function printPayload(json: JsonObject): Uint8Array {
  const pieces = [utf8Bytes('{')];
  let length = 1;
  const add = (piece: Uint8Array) => {
    pieces.push(piece);
    length += piece.length;
  };
  const fieldStarts: number[] = [];
  const lists: (Layout & { name: string; start: number; entries: readonly Json[] })[] = [];
  for (const [name, value] of Object.entries(json).sort(([one], [other]) => (one < other ? -1 : 1))) {
    if (fieldStarts.length > 0) add(comma);
    const start = length;
    fieldStarts.push(start);
    if (sharesEntries(name, value) && value.length > 0) {
      add(utf8Bytes(`${canonicalText(name)}:[`));
      const offset = length;
      const starts = addEntries(add, value, latest.get(name) ?? noList);
      lists.push({ name, start, entries: value, offset, starts });
      add(utf8Bytes(']'));
    } else add(utf8Bytes(`${canonicalText(name)}:${canonicalText(value)}`));
  }
  const bytes = joinCanonical([...pieces, utf8Bytes('}')]);
  latest = new Map(lists.map((list) => [list.name, { ...list, bytes: bytes.subarray(list.offset) }]));
  const layouts = new Map<number, Layout>(
    lists.map(({ start, offset, starts }) => [start, { offset, starts }]),
  );
  rememberLayouts(bytes, layouts.set(0, { offset: 0, starts: [...fieldStarts, bytes.length] }));
  return bytes;
}

/**
 * Passes the bytes of a list's entries to `add`, with commas between them, and returns the offset at which
 * each entry starts. Entries that are unchanged from the list `old` are copied from its bytes.
 */
function addEntries(add: (piece: Uint8Array) => void, entries: readonly Json[], old: PrintedList): number[] {
  const shorter = Math.min(entries.length, old.entries.length);
  let [head, tail] = [0, 0];
  while (head < shorter && entries[head] === old.entries[head]) head += 1;
  while (head + tail < shorter && entries.at(-1 - tail) === old.entries.at(-1 - tail)) tail += 1;
  const starts = [0];
  let length = 0;
  const addRun = (bytes: Uint8Array) => {
    if (length > 0) add(comma);
    add(bytes);
    length += bytes.length + comma.length;
  };
  const copy = (from: number, to: number) => {
    if (from === to) return;
    const [start = 0, end = 0] = [old.starts[from], old.starts[to]];
    for (const next of old.starts.slice(from + 1, to + 1)) starts.push(length + next - start);
    addRun(old.bytes.subarray(start, end - comma.length));
  };
  copy(0, head);
  for (const entry of entries.slice(head, entries.length - tail)) {
    addRun(typeof entry === 'object' && entry !== null ? printObject(entry) : canonicalBytes(entry));
    starts.push(length);
  }
  copy(old.entries.length - tail, old.entries.length);
  return starts;
}
