/**
 * Reads who is to try a change, as people type it on the command line and on the page.
 *
 * Shops often go by their numbers, and a fingerprint may begin without a letter. Such a name, read as a
 * number of members, would give an untried value to the whole fleet. So `name:` and `count:` say which is
 * meant, and a number that may be either is refused. The name of a group is never a number, and has no comma.
 */

import { foldCase, type Named, prefixDigitsMin } from './find-by-name.ts';
import { plainLabel } from './labels.ts';

/** A number of members, names of members and groups, or a share. */
export type TypedWave = number | readonly string[] | { readonly percent: number };

export type ReadWave =
  { readonly ok: true; readonly value: TypedWave } | { readonly ok: false; readonly reason: string };

/**
 * Jobs that were copied from the manual have `--try-on 2`, and a new site called 2 must not stop them. If the
 * site was meant, the trial still reaches only two members.
 */
const plainCountMax = 2;
/** From here on, a number is more likely a mistyped name than a count that is too high. */
const longNumberMin = 1_000;

const nameMark = /^\s*name:\s*(?=\S)/i;

/** Whether `readWave` needs the members for these texts. In a large grove they are costly to fetch. */
export function needsMembers(texts: readonly string[]): boolean {
  return texts.some((text) => text.includes(',')) || Number(bareNumber(texts)) > plainCountMax;
}

/** `texts`: all that was typed for one wave. Each may be a list with commas. */
export function readWave(texts: readonly string[], members: readonly Named[]): ReadWave {
  const text = texts.join().trim();
  const share = /^([-0-9.]+)\s*%$/.exec(text)?.[1];
  if (share !== undefined) {
    const percent = Number(share);
    return Number.isInteger(percent) && percent >= 1 && percent <= 100
      ? { ok: true, value: { percent } }
      : { ok: false, reason: `${share}% is no share for a wave: give a whole number from 1% to 100%` };
  }
  const counted = /^count:\s*([0-9]+)$/i.exec(text)?.[1];
  if (counted !== undefined) return { ok: true, value: Number(counted) };
  const digits = bareNumber(texts);
  if (digits !== null) {
    const reason = Number(digits) > plainCountMax ? doubtAbout(digits, members) : null;
    return reason === null ? { ok: true, value: Number(digits) } : { ok: false, reason };
  }
  // A label such as "Clinic 7, Nelson" is one name.
  const known = new Set(members.map(({ label }) => foldCase(label)));
  const unmarked = (name: string) => name.replace(nameMark, '');
  const names = texts.flatMap((one) => (known.has(foldCase(unmarked(one))) ? [one] : namesInList(one)));
  return { ok: true, value: names.map(unmarked) };
}

/** The names in a list with commas. */
export function namesInList(text: string): readonly string[] {
  return text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');
}

/** Nobody writes a count with a leading zero, so `0042` is a name. */
function bareNumber(texts: readonly string[]): string | null {
  return /^(?:0|[1-9][0-9]*)$/.exec(texts.join().trim())?.[0] ?? null;
}

/** Why the number cannot be taken for a count; null if it can. */
function doubtAbout(digits: string, members: readonly Named[]): string | null {
  const count = Number(digits);
  const asCount = `count:${digits} for a number of members`;
  const numbered = members.map(({ label }) => plainLabel(label)).filter((name) => /^[0-9]+$/.test(name));
  const name = numbered.includes(digits) ? digits : numbered.find((one) => Number(one) === count);
  if (name !== undefined)
    return `${digits} may be a name or a number: write name:${name} for that member, or ${asCount}`;
  if (digits.length >= prefixDigitsMin && members.some(({ fingerprint }) => fingerprint.startsWith(digits)))
    return `${digits} may begin a fingerprint or be a number: write name:${digits} for that member, or ${asCount}`;
  if (count <= members.length || (numbered.length === 0 && count < longNumberMin)) return null;
  return `no member is called ${digits}, and as a number it would mean every member: correct the name, or write ${asCount}`;
}
