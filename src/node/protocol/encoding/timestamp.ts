/**
 * Parses and prints RFC 3339 timestamps in UTC. The timestamp in a signed payload is kept as its original
 * text, because other implementations may write fractions of a second.
 */
import { timestampCharactersMax } from '../limits.ts';

/** The pattern excludes hour 24, which `Date.parse` would take for the next day. */
const pattern = /^\d{4}-\d{2}-\d{2}T(?:[01]\d|2[0-3]):\d{2}:\d{2}(?:\.\d+)?Z$/;

/**
 * Parses a timestamp to milliseconds since the Unix epoch. Returns null if the text is not a valid date and
 * time in UTC.
 */
export function parseTimestamp(text: string): number | null {
  // The last result is cached, because a payload's date is read when it is validated and again when it is
  // compared with the clock.
  if (text !== parsed.text) parsed = { text, milliseconds: readTimestamp(text) };
  return parsed.milliseconds;
}

let parsed: { readonly text: string; readonly milliseconds: number | null } = {
  text: '',
  milliseconds: null,
};

function readTimestamp(text: string): number | null {
  if (text.length > timestampCharactersMax || !pattern.test(text)) return null;
  const milliseconds = Date.parse(text);
  if (Number.isNaN(milliseconds)) return null;
  // `Date.parse` rolls a date such as 30 February over into March, so check that the day is still the same.
  const day = Number(text.slice(8, 10));
  return day <= 28 || new Date(milliseconds).getUTCDate() === day ? milliseconds : null;
}

/** Caches the most recently formatted second, because many timestamps fall within the same second. */
let printed = { second: Number.NaN, text: '' };

/** Prints a timestamp as Grove always writes it, in whole seconds and ending in `Z`. */
export function formatTimestamp(milliseconds: number): string {
  const second = Math.floor(milliseconds / 1_000);
  if (second !== printed.second)
    printed = { second, text: `${new Date(second * 1_000).toISOString().slice(0, 19)}Z` };
  return printed.text;
}
