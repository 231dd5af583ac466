/** How one text becomes another, line by line, as `diff -u` writes it. */

const contextLines = 2;
/** Size limit of the comparison table. Larger differences are shown as one removed and one added block. */
const cellsMax = 4_000_000;

interface DiffLine {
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
  const isNear = nearChanges(lines);
  const parts: string[] = [];
  let part: DiffLine[] = [];
  const end = () => {
    for (const { sign, text } of shown(part)) parts.push(`${sign}${text}`);
    part = [];
  };
  for (const [index, line] of lines.entries()) {
    if (isNear[index] === true) part.push(line);
    else if (part.length > 0) {
      end();
      parts.push('…');
    }
  }
  end();
  if (parts.at(-1) === '…') parts.pop();
  return parts.join('\n');
}

function linesOf(text: string): readonly string[] {
  if (text === '') return [];
  const lines = text.split('\n');
  if (lines.at(-1) === '') return lines.slice(0, -1);
  return [...lines.slice(0, -1), `${lines.at(-1) ?? ''} (no line end)`];
}

function compare(from: readonly string[], to: readonly string[]): readonly DiffLine[] {
  let head = 0;
  while (head < from.length && head < to.length && from[head] === to[head]) head += 1;
  let tail = 0;
  while (
    tail < from.length - head &&
    tail < to.length - head &&
    from[from.length - 1 - tail] === to[to.length - 1 - tail]
  )
    tail += 1;
  const same = (text: string): DiffLine => ({ sign: ' ', text });
  return [
    ...from.slice(0, head).map(same),
    ...compareMiddle(from.slice(head, from.length - tail), to.slice(head, to.length - tail)),
    ...from.slice(from.length - tail).map(same),
  ];
}

/** By the longest common subsequence. */
function compareMiddle(from: readonly string[], to: readonly string[]): readonly DiffLine[] {
  const gone = (text: string): DiffLine => ({ sign: '-', text });
  const come = (text: string): DiffLine => ({ sign: '+', text });
  const width = to.length + 1;
  if ((from.length + 1) * width > cellsMax) return [...from.map(gone), ...to.map(come)];
  const common = new Uint32Array((from.length + 1) * width);
  const at = (row: number, column: number) => common[row * width + column] ?? 0;
  for (let row = from.length - 1; row >= 0; row -= 1) {
    for (let column = to.length - 1; column >= 0; column -= 1) {
      common[row * width + column] =
        from[row] === to[column]
          ? at(row + 1, column + 1) + 1
          : Math.max(at(row + 1, column), at(row, column + 1));
    }
  }
  const lines: DiffLine[] = [];
  let row = 0;
  let column = 0;
  while (row < from.length || column < to.length) {
    const [old, fresh] = [from[row], to[column]];
    if (old !== undefined && old === fresh) {
      lines.push({ sign: ' ', text: old });
      row += 1;
      column += 1;
    } else if (old !== undefined && (fresh === undefined || at(row + 1, column) >= at(row, column + 1))) {
      lines.push(gone(old));
      row += 1;
    } else if (fresh !== undefined) {
      lines.push(come(fresh));
      column += 1;
    }
  }
  return lines;
}

function nearChanges(lines: readonly DiffLine[]): readonly boolean[] {
  const near = lines.map(() => false);
  for (const [index, { sign }] of lines.entries()) {
    if (sign === ' ') continue;
    const last = Math.min(lines.length - 1, index + contextLines);
    for (let other = Math.max(0, index - contextLines); other <= last; other += 1) near[other] = true;
  }
  return near;
}

export type { DiffLine };
