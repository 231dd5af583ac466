/** The canonical bytes of a drafted payload. Successive payloads share most entries of their lists, so each entry is printed once. */
import { memoized } from '../memoized.ts';
import type { Json } from '../types.ts';
import { joinBytes, utf8Bytes } from './bytes.ts';
import { canonicalBytes, canonicalText } from './canonical.ts';
import { sharesEntries } from './json-size.ts';

const comma = utf8Bytes(',');
const printEntry = memoized((entry: Json & object) => canonicalBytes(entry));

// g[impl payload.canonical]
/** The entries of the payload's lists must never change. */
export function printPayload(json: { readonly [key: string]: Json }): Uint8Array {
  const fields = Object.entries(json).sort(([one], [other]) => (one < other ? -1 : 1));
  const pieces = [utf8Bytes('{')];
  for (const [name, value] of fields) {
    if (pieces.length > 1) pieces.push(comma);
    pieces.push(utf8Bytes(`${canonicalText(name)}:`));
    if (sharesEntries(name, value)) addList(pieces, value);
    else pieces.push(canonicalBytes(value));
  }
  pieces.push(utf8Bytes('}'));
  return joinBytes(pieces);
}

function addList(pieces: Uint8Array[], entries: readonly Json[]): void {
  pieces.push(utf8Bytes('['));
  entries.forEach((entry, index) => {
    if (index > 0) pieces.push(comma);
    pieces.push(typeof entry === 'object' && entry !== null ? printEntry(entry) : canonicalBytes(entry));
  });
  pieces.push(utf8Bytes(']'));
}
