/**
 * Which member or operator key a person means: by its label, its fingerprint, or the beginning of its
 * fingerprint.
 */
import { fingerprintDigits, plainFingerprint } from './fingerprints.ts';
import { plainLabel } from './labels.ts';
import { didYouMean } from './misspellings.ts';

export interface Named {
  readonly fingerprint: string;
  readonly label: string;
}

export type FoundByName<Known extends Named> =
  | { readonly ok: true; readonly value: Known }
  /** `problem` is a sentence for the operator, without its full stop. Unclear: it fits several. */
  | { readonly ok: false; readonly isUnclear: boolean; readonly problem: string };

/** Fewer digits would match a fingerprint by chance. */
export const prefixDigitsMin = 4;
/** Candidates that a refusal names. */
const candidatesMax = 4;

/** Never guesses between two, nor from half a label: whoever is found may be revoked next. */
export function findByName<Known extends Named>(text: string, known: readonly Known[]): FoundByName<Known> {
  const label = plainLabel(text);
  const digits = plainFingerprint(text);
  const isPrefix = /^[0-9a-f]+$/.test(digits) && digits.length >= prefixDigitsMin;
  const begun = isPrefix ? known.filter(({ fingerprint }) => fingerprint.startsWith(digits)) : [];
  // A complete fingerprint always means its owner, even if another member uses it as a label.
  const labelled = isPrefix && digits.length === fingerprintDigits ? [] : withLabel(label, known);
  const [found, ...others] = new Set([...labelled, ...begun]);
  if (found === undefined) return notFound(label, known);
  if (others.length === 0) return { ok: true, value: found };
  const remedy = labelled.length === 0 ? 'give more digits' : 'give the fingerprint, or its first digits';
  const problem = `${label} can be ${list([found, ...others], 'or')}: ${remedy}`;
  return { ok: false, isUnclear: true, problem };
}

/**
 * `findByName` for thousands of names, each of which is compared only with those that it can mean. `isWhole`:
 * the text is no beginning of a fingerprint, so that the label `0042` cannot mean another member by chance.
 */
export function nameFinder<Known extends Named>(
  known: readonly Known[],
): (text: string, isWhole?: boolean) => FoundByName<Known> {
  const index = new Map<string, Known[]>();
  for (const one of known)
    for (const key of [foldCase(one.label), one.fingerprint.slice(0, prefixDigitsMin)])
      index.set(key, [...(index.get(key) ?? []), one]);
  return (text, isWhole = false) => {
    const [label, digits] = [foldCase(text), plainFingerprint(text)];
    const candidates = [label, digits.slice(0, prefixDigitsMin)]
      .flatMap((key) => index.get(key) ?? [])
      .filter((one) => !isWhole || foldCase(one.label) === label || one.fingerprint === digits);
    const found = findByName(text, candidates);
    if (found.ok || found.isUnclear) return found;
    return {
      ok: false,
      isUnclear: false,
      // The hint costs a search of all labels, and most callers show only the first few.
      get problem() {
        return notFound(plainLabel(text), known).problem;
      },
    };
  };
}

/** Entries with exactly this label, or else those that match without regard to letter case. */
function withLabel<Known extends Named>(label: string, known: readonly Known[]): readonly Known[] {
  const exact = known.filter((one) => plainLabel(one.label) === label);
  return exact.length > 0 ? exact : known.filter((one) => foldCase(one.label) === foldCase(label));
}

function notFound(label: string, known: readonly Named[]): FoundByName<never> & { readonly ok: false } {
  const similar = known.filter((one) => foldCase(one.label).includes(foldCase(label)));
  const labels = known.map((one) => one.label);
  const nearest = similar.length > 0 ? null : didYouMean(label, labels);
  if (nearest !== null)
    return { ok: false, isUnclear: false, problem: `no label here is "${label}" (${nearest})` };
  const hint = label === '' || similar.length === 0 ? '' : `; there is ${list(similar, 'and')}`;
  const isShort = /^[0-9a-f]+$/i.test(label) && label.length < prefixDigitsMin;
  const begins = isShort
    ? `and of a fingerprint at least ${prefixDigitsMin} digits are needed`
    : 'and no fingerprint begins so';
  const problem = `no label here is "${label}", ${begins}${hint}`;
  return { ok: false, isUnclear: false, problem };
}

function list(candidates: readonly Named[], conjunction: string): string {
  const named = candidates
    .slice(0, candidatesMax)
    .map(({ fingerprint, label }) => `${label} (${fingerprint.slice(0, 16)}…)`);
  const more = candidates.length - named.length;
  const all = more > 0 ? [...named, `${more} more`] : named;
  return all.length === 1 ? all.join('') : `${all.slice(0, -1).join(', ')} ${conjunction} ${all.at(-1)}`;
}

export function foldCase(text: string): string {
  return plainLabel(text).toLowerCase();
}
