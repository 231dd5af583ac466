/** How one text becomes another, line by line, as `diff -u` writes it. */
import { diffArrays } from 'diff';

const contextLines = 2;
/** Larger differences are shown as one removed and one added block. */
const editsMax = 1_000;

export interface DiffLine {
  readonly sign: ' ' | '-' | '+';
  readonly text: string;
}

/** Empty when nothing differs. `shown` changes the lines of a changed part before anybody sees them. */
export function lineDiff(
  from: string,
  to: string,
  shown: (part: readonly DiffLine[]) => readonly DiffLine[] = (part) => part,
): string {
  const lines = compare(linesOf(from), linesOf(to));
  const isNear = (index: number) =>
    lines.slice(Math.max(0, index - contextLines), index + contextLines + 1).some(({ sign }) => sign !== ' ');
  const parts: string[] = [];
  let part: DiffLine[] = [];
  const end = () => {
    for (const { sign, text } of shown(part)) parts.push(`${sign}${text}`);
    part = [];
  };
  for (const [index, line] of lines.entries()) {
    if (isNear(index)) part.push(line);
    else if (part.length > 0) {
      end();
      parts.push('…');
    }
  }
  end();
  if (parts.at(-1) === '…') parts.pop();
  return parts.join('\n');
}

function linesOf(text: string): string[] {
  if (text === '') return [];
  const lines = text.split('\n');
  if (lines.at(-1) === '') return lines.slice(0, -1);
  return [...lines.slice(0, -1), `${lines.at(-1) ?? ''} (no line end)`];
}

function compare(from: string[], to: string[]): readonly DiffLine[] {
  const parts = diffArrays(from, to, { maxEditLength: editsMax }) ?? [
    { removed: true, added: false, value: from },
    { removed: false, added: true, value: to },
  ];
  return parts.flatMap(({ added, removed, value }) =>
    value.map((text): DiffLine => ({ sign: added ? '+' : removed ? '-' : ' ', text })),
  );
}
