/**
 * A chart as one SVG document that needs nothing else: for documents and terminals. The page draws the same
 * data live.
 */
import {
  type ChartLine,
  type DrawnMark,
  type DrawnState,
  fontSize,
  nameHeight,
  type Point,
  padding,
  pathData,
  placedLines,
} from '../../src/inspector/charts/index.ts';
import type { Chart, Drawing, DrawnEdge } from './chart.ts';

const mainStroke = 'stroke="#1f2a25" stroke-width="3"';

export function drawSvg(chart: Chart, detail: 'full' | 'outline' = 'full'): string {
  return drawingAsSvg(chart, chart[detail]);
}

export function drawingAsSvg(chart: Pick<Chart, 'title' | 'about'>, drawing: Drawing): string {
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="${viewBox(drawing)}" width="${drawing.width + 16}" height="${drawing.height + 16}" font-family="Atkinson Hyperlegible Mono, ui-monospace, monospace" font-size="${fontSize}">`,
    `<title>${quote(chart.title)}: ${quote(chart.about)}</title>`,
    '<defs><marker id="tip" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="8" markerHeight="8" orient="auto"><path d="M0 0 8 4 0 8Z" fill="#56655e"/></marker>',
    '<marker id="main-tip" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="5" markerHeight="5" orient="auto"><path d="M0 0 8 4 0 8Z" fill="#1f2a25"/></marker></defs>',
    `<rect x="-8" y="-8" width="${drawing.width + 16}" height="${drawing.height + 16}" fill="#fff"/>`,
    ...drawing.states.map(state),
    ...drawing.edges.map(edge),
    ...drawing.marks.map(mark),
    '</svg>',
    '',
  ].join('\n');
}

function viewBox({ width, height }: Drawing): string {
  return `-8 -8 ${width + 16} ${height + 16}`;
}

function state(drawn: DrawnState): string {
  const { x, y, width, height, name, kind, depth } = drawn;
  const fill = depth % 2 === 0 ? '#f4f6f3' : '#ffffff';
  const double =
    kind === 'final'
      ? `<rect x="${x + 3}" y="${y + 3}" width="${width - 6}" height="${height - 6}" rx="5" fill="none" stroke="#8a9a91"/>`
      : '';
  return `<g><rect x="${x}" y="${y}" width="${width}" height="${height}" rx="8" fill="${fill}" ${drawn.isMain ? mainStroke : 'stroke="#8a9a91"'}/>${double}<text x="${x + padding}" y="${y + nameHeight - 9}" font-weight="700" fill="#1f2a25">${quote(name)}</text>${placedLines(drawn).map(line).join('')}</g>`;
}

function edge(drawn: DrawnEdge): string {
  const { label, lines, isMain } = drawn;
  const stroke = isMain
    ? `${mainStroke} marker-end="url(#main-tip)"`
    : 'stroke="#56655e" marker-end="url(#tip)"';
  const back =
    label === null || lines.length === 0
      ? ''
      : `<rect x="${label.x}" y="${label.y}" width="${label.width}" height="${label.height}" rx="3" fill="#fff"/>`;
  return `<g${isMain ? ' font-weight="700"' : ''}><path d="${pathData(drawn)}" fill="none" ${stroke}/>${back}${placedLines(drawn).map(line).join('')}</g>`;
}

function line({ x, y, text, role }: ChartLine & Point): string {
  return `<text x="${x}" y="${y}" xml:space="preserve" fill="${role === 'trigger' ? '#1f2a25' : '#56655e'}">${quote(text)}</text>`;
}

function mark({ kind, x, y, width, height }: DrawnMark): string {
  if (kind === 'initial') {
    return `<circle cx="${x + width / 2}" cy="${y + height / 2}" r="${width / 2}" fill="#56655e"/>`;
  }
  return `<g><rect x="${x}" y="${y}" width="${width}" height="${height}" rx="${height / 2}" fill="#fff" stroke="#56655e" stroke-dasharray="3 3"/><text x="${x + width / 2}" y="${y + height / 2 + 4}" text-anchor="middle" fill="#56655e">anywhere</text></g>`;
}

function quote(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}
