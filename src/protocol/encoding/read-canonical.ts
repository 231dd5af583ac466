/** Reads JSON that has to be in canonical form: the strict reader parses it, and printing the value again must give the same text. */
import { type PayloadLimits, payloadLimits } from '../limits.ts';
import type { Json } from '../types.ts';
import { joinBytes, utf8Bytes } from './bytes.ts';
import { canonicalText } from './canonical.ts';
import { parseStrictJson } from './strict-json.ts';

type JsonObject = { readonly [key: string]: Json };
type Limits = Pick<PayloadLimits, 'jsonValuesMax'>;

const decoder = new TextDecoder();
const [openBrace, closeBrace] = [utf8Bytes('{'), utf8Bytes('}')];

// g[impl read.canonical]
/** The object in these bytes; null when they are not canonical or hold what the strict reader refuses. */
export function readCanonicalObject(bytes: Uint8Array, limits: Limits = payloadLimits): JsonObject | null {
  return readPrinted(bytes, canonicalText, limits);
}

/** The same for fields of an object, without the braces around them. */
export function readCanonicalFields(bytes: Uint8Array, limits: Limits): JsonObject | null {
  return readCanonicalObject(joinBytes([openBrace, bytes, closeBrace]), limits);
}

/** @deprecated Use `parseStrictJson`, which also reads an object with spaces in it. */
export function readCompactObject(bytes: Uint8Array): JsonObject | null {
  return readPrinted(bytes, JSON.stringify, payloadLimits);
}

function readPrinted(bytes: Uint8Array, print: (value: Json) => string, limits: Limits): JsonObject | null {
  const read = parseStrictJson(bytes, limits);
  if (!read.ok) return null;
  const text = print(read.value);
  return text.startsWith('{') && text === decoder.decode(bytes) ? (read.value as JsonObject) : null;
}
