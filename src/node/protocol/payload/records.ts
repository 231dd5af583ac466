/**
 * The value of a param can be a list with one item on each line. A line that holds a JSON object, such as one
 * peer of a VPN tunnel, is called a record.
 */
import type { Json, JsonObject } from '../types.ts';

export type ListRecord = JsonObject;

/** How deeply objects and lists may be nested in a record, counting the record itself. */
export const recordDepthMax = 8;

const jsonToken = /"(?:[^"\\]|\\.)*"?|-?\d[\d.eE+-]*|[[\]{}]/g;

/**
 * Parses a line as a record, or returns null if the line is not a record. A number that would not survive
 * parsing unchanged, such as `1.10`, is returned as a string with its original spelling.
 */
export function readRecord(line: string): ListRecord | null {
  if (!looksLikeRecord(line)) return null;
  let [depth, deepest] = [0, 0];
  const exact = line.replace(jsonToken, (token) => {
    if ('[{'.includes(token)) depth += 1;
    else if (']}'.includes(token)) depth -= 1;
    else if (!token.startsWith('"') && !isExactNumber(token)) return `"${token}"`;
    deepest = Math.max(deepest, depth);
    return token;
  });
  try {
    return deepest > recordDepthMax ? null : (JSON.parse(exact) as ListRecord);
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

export function looksLikeRecord(line: string): boolean {
  return line.trimStart().startsWith('{');
}

/** Whether the text of a number stays exactly the same when it is parsed and printed again. */
export function isExactNumber(text: string): boolean {
  return Number.isFinite(Number(text)) && String(Number(text)) === text;
}

/** Returns all strings and numbers in a record as strings, however deeply they are nested. */
export function textsInRecord(value: Json): readonly string[] {
  if (value === null || typeof value === 'boolean') return [];
  return typeof value === 'object' ? Object.values(value).flatMap(textsInRecord) : [String(value)];
}
