/** How a param changed, in lines for a person: all of a short value, the changed lines of a long one. */

import { type DiffLine, lineDiff } from '../deploy/apps/rules/index.ts';
import { comparedValue } from '../node/protocol/index.ts';
import { count, safe } from './output.ts';

/** Values up to this length stand on one line, old and new. */
const shortCharactersMax = 60;
/** Longest part of a line that is shown of a long value. */
const lineCharactersMax = 160;
/** Lines shown of one change. */
const linesMax = 40;
/** Characters shown before the first difference in a long line. */
const leadCharacters = 30;

/** Null stands for a param that is not there. The first line has the name, and `remark` after it. */
export function valueChange(
  name: string,
  from: string | null,
  to: string | null,
  remark = '',
): readonly string[] {
  const named = `${safe(name)}${remark}`;
  if (to === null || (isShort(from ?? '') && isShort(to))) return briefChange(name, from, to, remark);
  // That a value ends without a line end is worth a remark when that changed.
  const end = [from ?? '', to].some((value) => value.endsWith('\n')) ? '' : '\n';
  const lines = lineDiff(
    from === null ? '' : comparedValue(from) + end,
    comparedValue(to) + end,
    focused,
  ).split('\n');
  const shown = lines
    .slice(0, linesMax)
    .map((line) => `    ${safe(line.replaceAll('\t', '  '), lineCharactersMax)}`);
  const more = lines.length - shown.length;
  const rest = more > 0 ? [`    … ${count(more, 'more line')}: seedling-ctl get ${safe(name)}`] : [];
  return [`${from === null ? '+' : '~'} ${named}:`, ...shown, ...rest];
}

/** Like `valueChange`, but always one line: a long value is shown by its size. */
export function briefChange(
  name: string,
  from: string | null,
  to: string | null,
  remark = '',
): readonly string[] {
  const named = `${safe(name)}${remark}`;
  if (to === null) return [`- ${named}`];
  return [from === null ? `+ ${named} = ${brief(to)}` : `~ ${named}: ${brief(from)} → ${brief(to)}`];
}

function brief(value: string): string {
  if (isShort(value)) return safe(value);
  return `(${count(value.trimEnd().split('\n').length, 'line')}, ${count(Buffer.byteLength(value), 'byte')})`;
}

function isShort(value: string): boolean {
  return value.length <= shortCharactersMax && !value.includes('\n');
}

/** Two versions of one long line are shown from shortly before the place where they part. */
function focused(part: readonly DiffLine[]): readonly DiffLine[] {
  const gone = part.filter(({ sign }) => sign === '-');
  const come = part.filter(({ sign }) => sign === '+');
  const pairs = new Map<DiffLine, DiffLine>();
  for (const [index, line] of gone.entries()) {
    const other = come[index];
    if (other !== undefined) pairs.set(line, other).set(other, line);
  }
  return part.map((line) => {
    const start = Math.max(0, sameBeginning(line.text, pairs.get(line)?.text ?? '') - leadCharacters);
    const isCut = start > 0 && line.text.length > lineCharactersMax;
    return isCut ? { ...line, text: `…${line.text.slice(start)}` } : line;
  });
}

function sameBeginning(one: string, other: string): number {
  let length = 0;
  while (length < one.length && one[length] === other[length]) length += 1;
  return length;
}
