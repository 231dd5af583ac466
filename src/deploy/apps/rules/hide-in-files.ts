/**
 * Hides an app's secrets where only a part of one may stand: in a shortened output, a diff, and a file with
 * earlier values.
 */
import { hideForms, secretForms, secretLineCharactersMin, secretMark } from '../../../node/protocol/index.ts';
import type { HeldApp } from './app-plan.ts';
import { lineDiff } from './line-diff.ts';

/** The values of an app's secret params, and the earlier values that its last run had. */
export function secretValuesOf({ definition, values }: Pick<HeldApp, 'definition' | 'values'>): string[] {
  return definition.params.flatMap(({ name, secret }) =>
    secret
      ? [values[name]?.value, values[name]?.appliedValue].filter((value) => typeof value === 'string')
      : [],
  );
}

/** Stands between the beginning and the end of a long output. */
export const outputGap = (bytes: number) => `\n[… ${bytes} bytes left out …]\n`;
/** With the rest of a character that the gap has cut. */
const outputGapPattern = /\n\[… \d+ bytes left out …\]\n\uFFFD*/;

/**
 * A command's output without secrets. A shortened output gives only the text after the gap, and that text may
 * begin within a secret.
 */
export function hiddenTail(output: string, secrets: readonly string[]): { text: string; isCut: boolean } {
  const forms = secretForms(secrets, secretLineCharactersMin);
  const tail = output.split(outputGapPattern).at(-1) ?? '';
  const isCut = tail !== output;
  let cutLength = 0;
  for (const form of isCut ? forms : [])
    for (let length = form.length; length > cutLength; length -= 1)
      if (tail.startsWith(form.slice(-length))) cutLength = length;
  return { text: hideForms(tail, forms, cutLength), isCut };
}

/** Like `hiddenTail`, with the whole lines before the gap: an error stands above its stack. */
export function hiddenEnds(output: string, secrets: readonly string[]): string {
  const gapAt = output.search(outputGapPattern);
  const head = gapAt === -1 ? '' : output.slice(0, output.lastIndexOf('\n', gapAt - 1) + 1);
  return hiddenTail(head, secrets).text + hiddenTail(output, secrets).text;
}

/**
 * Hides the secrets of a file that the node wrote with other values, which it may no longer know. `wanted` is
 * the next content of the file, and shows where a secret stands. `forms.whole` are those of whole values.
 */
export function hideEarlierSecrets(
  found: string,
  wanted: string,
  forms: { readonly all: readonly string[]; readonly whole: readonly string[] },
): string {
  const hidden = hideForms(found, forms.all);
  const next = hideForms(wanted, forms.all);
  if (hideForms(found, forms.whole).split(secretMark).length >= next.split(secretMark).length) return hidden;
  const nextLines = next.split('\n');
  const starts = startsOfSecretLines(nextLines);
  // A secret on lines of its own, such as a private key, has no text to find it by: any other line may be
  // part of it.
  const isAnywhere = nextLines.some(beginsWithSecret) || forms.whole.some((form) => form.includes('\n'));
  return hideOtherLines(hidden, next, (line) => (isAnywhere ? secretMark : hideAfter(line, starts)));
}

/** Hides the lines of `found` that `wanted` does not have. */
export function hideOtherLines(
  found: string,
  wanted: string,
  hide: (line: string) => string = () => secretMark,
): string {
  const staying = new Set(['', ...wanted.split('\n').map((line) => line.trim())]);
  return found
    .split('\n')
    .map((line) => (staying.has(line.trim()) ? line : hide(line)))
    .join('\n');
}

// g[impl apps.diff]
/**
 * The difference of a file from its wanted content. The file may have a value that the node no longer knows,
 * so the removed lines are hidden in each changed part that gets a secret.
 */
export function hiddenDiff(found: string | null, wanted: string, secrets: readonly string[]): string {
  const forms = secretForms(secrets);
  const hide = (text: string) => hideForms(text, forms);
  const starts = startsOfSecretLines(hide(wanted).split('\n'));
  return lineDiff(found ?? '', wanted, (part) => {
    const getsSecret = part.some(({ sign, text }) => sign === '+' && hide(text) !== text);
    return part.map(({ sign, text }) => {
      if (sign !== '-') return { sign, text: hide(text) };
      return { sign, text: getsSecret ? secretMark : hideAfter(hide(text), starts) };
    });
  });
}

function beginsWithSecret(line: string): boolean {
  return /^[\s"']*\[secret\]/.test(line);
}

/**
 * The text before the first secret of each line, such as `PASSWORD=`. Without a quote, which may depend on
 * the value.
 */
function startsOfSecretLines(hiddenLines: readonly string[]): readonly string[] {
  const starts = hiddenLines
    .filter((line) => line.includes(secretMark) && !beginsWithSecret(line))
    .map((line) => line.slice(0, line.indexOf(secretMark)).trimStart().replace(/["']$/, ''));
  return [...new Set(starts)];
}

/** Hides the rest of a line that has the start of a secret line, also as a comment. */
function hideAfter(line: string, starts: readonly string[]): string {
  const from = line.search(/[^\s#;/]/);
  const start = starts.find((text) => line.includes(text) && line.indexOf(text) <= from);
  return start === undefined ? line : line.slice(0, line.indexOf(start) + start.length) + secretMark;
}
