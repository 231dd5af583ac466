/** Exports the sequence as a Mermaid diagram or as JSON lines. */
import { type Lifeline, nameOfLine } from './actor-names.ts';
import type { Row } from './sequence-model.ts';

/** Mermaid draws no more than a few hundred arrows in a bearable time. */
const mermaidRowsMax = 300;

export function toMermaid(rows: readonly Row[], lines: ReadonlyMap<string, Lifeline>): string {
  const shown = withCopies(rows)
    .filter(({ kind }) => kind !== 'lost')
    .slice(-mermaidRowsMax);
  const used = [...lines.values()].filter(({ key }) =>
    shown.some(({ from, to }) => from === key || to === key),
  );
  const ids = new Map(used.map(({ key }, index) => [key, `a${index}`]));
  return [
    'sequenceDiagram',
    ...used.map((line) => `  participant ${ids.get(line.key)} as ${quote(nameOfLine(line))}`),
    ...shown.map((row) => `  ${arrow(row, ids.get(row.from) ?? 'a0', ids.get(row.to) ?? 'a0')}`),
    '',
  ].join('\n');
}

function withCopies(rows: readonly Row[]): readonly Row[] {
  return rows.flatMap((row) => [row, ...row.copies]);
}

function arrow({ kind, label }: Row, from: string, to: string): string {
  return kind === 'event' ? `${from}->>${to}: ${quote(label)}` : `Note over ${from}: ${quote(label)}`;
}

/** Mermaid ends a text at a semicolon and takes `#` for an entity. */
function quote(text: string): string {
  return text.replace(/[;#\n]/g, ' ');
}

/** Each record unchanged, with the names that the page uses for both ends. */
export function toJsonLines(rows: readonly Row[], lines: ReadonlyMap<string, Lifeline>): string {
  const nameOf = (key: string) => nameOfLine(lines.get(key));
  return withCopies(rows)
    .map(({ from, to, entry }) => ({ ...entry.record, from_name: nameOf(from), to_name: nameOf(to) }))
    .map((line) => `${JSON.stringify(line)}\n`)
    .join('');
}
