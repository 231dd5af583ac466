/** One row of the sequence: an arrow between two lifelines, or text on a narrow screen. */
import { useRef } from 'preact/hooks';
import { isNarrow } from '../parts/narrow.ts';
import { clockText } from '../parts/time.tsx';
import { type Lifeline, nameOfLine } from './actor-names.ts';
import type { Columns } from './columns.ts';
import { lookAt } from './selection.ts';
import type { Row } from './sequence-model.ts';

export const rowHeight = 22;
/** Of a label's letters, on average. */
const letterWidth = 6.5;
/** Between a lifeline and a label beside it. */
const labelGap = 22;

export function LineHead({ line }: { readonly line: Lifeline }) {
  return (
    <span
      class={`line-head ${line.kind === 'remote' ? 'remote' : ''}`}
      title={`${line.label} ${line.detail}`}
    >
      <b>{line.label.split(/(?=[A-Z])/).flatMap((word) => [word, <wbr key={word} />])}</b>
      <small>{line.detail}</small>
    </span>
  );
}

interface EventRowProps {
  readonly row: Row;
  readonly lines: ReadonlyMap<string, Lifeline>;
  readonly columns: Columns;
  readonly isPicked: boolean;
}

export function EventRow({ row, lines, columns, isPicked }: EventRowProps) {
  const from = nameOfLine(lines.get(row.from));
  const to = [row, ...row.copies].map((one) => nameOfLine(lines.get(one.to))).join(', ');
  // The entry under the pointer when it was pressed. New events may move the rows before the release.
  const pressed = useRef<number | null>(null);
  const route = row.kind === 'event' ? `${from} to ${to}:` : to;
  const words = row.kind === 'lost' ? row.label : `${route} ${row.label}`;
  return (
    <li class={`event ${row.kind} of-${row.subject} ${isPicked ? 'picked' : ''}`}>
      <button
        type="button"
        tabIndex={-1}
        title={words}
        onPointerDown={() => {
          pressed.current = row.n;
        }}
        onClick={({ detail }) => {
          // A keyboard presses and lifts in one: the browser counts no click of a pointer then.
          lookAt(detail === 0 ? row.n : (pressed.current ?? row.n));
        }}
      >
        <time>{clockText(row.at)}</time>
        {isNarrow.value ? (
          <>
            <span class="route">{row.kind === 'event' ? `${from} → ${to}` : to}</span>
            <b>{row.label}</b>
          </>
        ) : (
          <>
            <span class="unseen">{words}</span>
            <svg width={columns.rowWidth} height={rowHeight} aria-hidden="true">
              <Picture row={row} columns={columns} />
            </svg>
          </>
        )}
      </button>
    </li>
  );
}

function Picture({ row, columns }: Pick<EventRowProps, 'row' | 'columns'>) {
  if (row.kind === 'lost')
    return (
      <text x="8" y="15">
        {row.label}
      </text>
    );
  const xOf = (key: string) => ((columns.places.get(key) ?? 0) + 0.5) * columns.width;
  const from = xOf(row.from);
  const room = columns.rowWidth - from;
  const isBeside = row.kind !== 'event' || xOf(row.to) === from;
  const count = row.copies.length === 0 ? '' : ` × ${row.copies.length + 1}`;
  const roomMax = isBeside ? Math.max(room, from) - labelGap : columns.rowWidth;
  const lettersMax = Math.floor(roomMax / letterWidth) - count.length;
  const label =
    (row.label.length > lettersMax ? `${row.label.slice(0, lettersMax - 1)}…` : row.label) + count;
  const width = label.length * letterWidth;
  // At the right edge the label is placed on the left.
  const side = room < width + labelGap && from > room ? -1 : 1;
  const beside = (distance: number) => (
    <text x={from + side * distance} y="15" class={side < 0 ? 'end' : ''}>
      {label}
    </text>
  );
  if (row.kind !== 'event') {
    return (
      <>
        <circle cx={from} cy="11" r="4" />
        {beside(10)}
      </>
    );
  }
  if (xOf(row.to) === from) {
    return (
      <>
        <path d={`M${from} 6h${side * 16}v10h${side * -12}`} />
        <path class="tip" d={`M${from} 16l${side * 7}-3.500v7z`} />
        {beside(labelGap)}
      </>
    );
  }
  const ends = [...new Set([row, ...row.copies].map(({ to }) => xOf(to)))].toSorted(
    (a, b) => Math.abs(a - from) - Math.abs(b - from),
  );
  const middle = (from + (ends[0] ?? from)) / 2;
  return (
    <>
      {ends.map((to) => (
        <g key={to}>
          <path d={`M${from} 17H${to - Math.sign(to - from) * 6}`} />
          <path class="tip" d={`M${to} 17l${Math.sign(to - from) * -7}-3.500v7z`} />
        </g>
      ))}
      <text x={Math.max(width / 2, Math.min(middle, from + room - width / 2))} y="12" class="middle">
        {label}
      </text>
    </>
  );
}
