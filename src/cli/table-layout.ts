/**
 * Lays a table out within the terminal's width, and loses no text. While the table is too wide, its widest
 * cells leave their columns. Such a cell stands below its row, after the column's name. A long first cell,
 * which names the row, stands above it.
 */
import { columnsOf } from '../support/text/index.ts';

export interface TableRow {
  readonly cells: readonly string[];
  /** A further line below the row. */
  readonly below?: string;
}

const gap = '  ';
/** The part of a line that the first column may take in a table that is too wide. */
const firstShareMax = 0.4;

/**
 * The heading, and then the lines of the rows. The lines below a row are still to be broken by `fitColumns`.
 */
export function tableLines(
  heading: readonly string[],
  rows: readonly TableRow[],
  columns: number,
): readonly string[] {
  const widths = columnWidths(heading, rows, columns);
  const fits = (cell: string, column: number) => columnsOf(cell) <= (widths[column] ?? 0);
  const aligned = (cells: readonly string[]) =>
    widths
      .flatMap((width, column) => {
        const cell = cells[column] ?? '';
        const shown = fits(cell, column) ? cell : '';
        return width === 0 ? [] : shown + ' '.repeat(width - columnsOf(shown));
      })
      .join(gap)
      .trimEnd();
  const linesOf = ({ cells, below }: TableRow) => [
    ...cells.slice(0, 1).filter((cell) => !fits(cell, 0)),
    aligned(cells),
    ...cells.flatMap((cell, column) =>
      column === 0 || fits(cell, column) ? [] : `${gap}${heading[column]?.toLowerCase()}: ${cell}`,
    ),
    ...(below === undefined ? [] : [gap + below]),
  ];
  return [aligned(heading), ...rows.flatMap(linesOf).filter((line) => line !== '')];
}

/** A column has the width 0 when all its cells are printed below their rows. */
function columnWidths(
  heading: readonly string[],
  rows: readonly TableRow[],
  columns: number,
): readonly number[] {
  const sizes = heading.map((_, column) => [
    ...new Set(rows.map(({ cells }) => columnsOf(cells[column] ?? ''))),
  ]);
  const widthsUpTo = (firstMax: number, otherMax: number) =>
    sizes.map((all, column) => {
      const staying = all.filter((size) => size <= (column === 0 ? firstMax : otherMax));
      const isEmptied = column > 0 && staying.length < all.length && staying.every((size) => size === 0);
      return isEmptied ? 0 : Math.max(columnsOf(heading[column] ?? ''), ...staying);
    });
  const total = (widths: readonly number[]) =>
    widths.reduce((sum, width) => sum + (width === 0 ? 0 : width + gap.length), -gap.length);
  let widths = widthsUpTo(columns, columns);
  for (let otherMax = columns; total(widths) > columns && otherMax >= 0; otherMax -= 1)
    widths = widthsUpTo(columns * firstShareMax, otherMax);
  return widths;
}
