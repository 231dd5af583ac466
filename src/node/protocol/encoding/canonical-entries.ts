/**
 * Finds the entries of an object or array in canonical JSON by their byte offsets. The bytes must be valid:
 * nothing is checked here.
 */

/** A range of byte offsets. `end` is the first byte after the range. */
export interface Range {
  readonly start: number;
  readonly end: number;
}

/**
 * The byte positions at which the entries of an object or array begin, relative to `offset`. There is one
 * extra position at the end, which is where a further entry would begin.
 */
export interface Layout {
  readonly offset: number;
  readonly starts: readonly number[];
}

const layouts = new WeakMap<Uint8Array, ReadonlyMap<number, Layout>>();

/**
 * Caches where the entries of objects and arrays begin in these bytes, so that `entriesOf` need not scan
 * megabytes to find them. The code that printed the bytes passes the positions in `known`. That map is keyed
 * by the offset at which an object or array starts, or at which its field name starts.
 */
export function rememberLayouts(canonical: Uint8Array, known: ReadonlyMap<number, Layout>): void {
  layouts.set(canonical, known);
}

const quote = 0x22;
const backslash = 0x5c;
const comma = 0x2c;
const openBrace = 0x7b;
const closeBrace = 0x7d;
const openBracket = 0x5b;
const closeBracket = 0x5d;

/**
 * Returns the byte ranges of an array's elements, or of an object's fields including their names. For any
 * other value the list is empty.
 *
 * `range` covers the array or object, and may include its field name. If `part` is given, only the entries
 * that touch that range are returned, and the bytes after them are not read.
 */
export function entriesOf(canonical: Uint8Array, range: Range, part = range): readonly Range[] {
  const last = range.end - 1;
  if (canonical[last] !== closeBrace && canonical[last] !== closeBracket) return [];
  const layout = layouts.get(canonical)?.get(range.start);
  if (layout !== undefined) return entriesByLayout(layout, part);
  const entries: Range[] = [];
  let depth = 0;
  let start = range.start;
  for (let index = start; index < last && start <= part.end; index += 1) {
    const byte = canonical[index];
    if (byte === quote) index = endOfString(canonical, index);
    else if (byte === closeBrace || byte === closeBracket) depth -= 1;
    else if (byte === openBrace || byte === openBracket) {
      depth += 1;
      if (depth === 1) start = index + 1;
    } else if (byte === comma && depth === 1) {
      if (index >= part.start) entries.push({ start, end: index });
      start = index + 1;
    }
  }
  if (start < last && start <= part.end && last >= part.start) entries.push({ start, end: last });
  return entries;
}

function entriesByLayout({ offset, starts }: Layout, part: Range): readonly Range[] {
  const entries: Range[] = [];
  for (let index = 1; index < starts.length; index += 1) {
    const start = offset + (starts[index - 1] ?? 0);
    const end = offset + (starts[index] ?? 0) - ','.length;
    if (start <= part.end && end >= part.start) entries.push({ start, end });
  }
  return entries;
}

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function textOf(canonical: Uint8Array, { start, end }: Range): string {
  return decoder.decode(canonical.subarray(start, end));
}

/**
 * Returns the text that identifies an entry within its object or array. For a field, that is its quoted name.
 * For an array element, it is the element's whole text.
 */
export function keyOf(canonical: Uint8Array, { start, end }: Range): string {
  const isQuoted = canonical[start] === quote;
  return textOf(canonical, { start, end: isQuoted ? endOfString(canonical, start) + 1 : end });
}

/**
 * Returns the offset of the quote that closes the JSON string beginning at `start`. Returns the length of
 * `bytes` if the string does not end within them.
 */
export function endOfString(bytes: Uint8Array, start: number): number {
  for (let index = bytes.indexOf(quote, start + 1); index !== -1; index = bytes.indexOf(quote, index + 1)) {
    let escapes = 0;
    while (bytes[index - 1 - escapes] === backslash) escapes += 1;
    if (escapes % 2 === 0) return index;
  }
  return bytes.length;
}
