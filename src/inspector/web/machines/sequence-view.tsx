/**
 * The sequence of events between actors and with other nodes. It follows live events, or is paused and
 * scrolled back.
 */
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { addressOf } from '../app/route.ts';
import { members, standing } from '../data/node.ts';
import { ScrollBox } from '../parts/scroll-box.tsx';
import { clockText } from '../parts/time.tsx';
import { columnsOfLifelines } from './columns.ts';
import { EventRow, LineHead, rowHeight } from './event-row.tsx';
import { withLabels } from './named-peers.ts';
import { cursor, filter, followNewest, haltedAt, lookAt, useTimeline } from './selection.ts';
import { openFilter, type Row, SequenceRows } from './sequence-model.ts';
import { SequenceTools, Subjects } from './sequence-tools.tsx';
import { ViolationCause } from './violation-cause.tsx';

/** A screen full of rows is costly to paint, and nobody reads rows that change faster. */
const drawEveryMs = 300;
const rowsMin = 2;
/** `--time` of sequence.css. */
const timeWidth = 96;
/** The rows above the selected one, when a trace opens on a violation or the filter changes. */
const leadRows = 14;

export function SequenceView() {
  const timeline = useTimeline(drawEveryMs);
  const wanted = filter.value;
  // Rows hold the labels of members, which may arrive after the last publish has.
  const names = timeline.isLive && standing.value !== null ? members.value : null;
  const model = useMemo(() => new SequenceRows(timeline, wanted), [timeline, wanted, names]);
  model.update();
  const frame = useRef<HTMLDivElement>(null);
  const list = useRef<HTMLOListElement>(null);
  const { height } = useSize(list);
  const fit = Math.max(rowsMin, Math.floor(height / rowHeight));
  const room = useSize(frame).width - timeWidth;
  const count = haltedAt.value === null ? model.rows.length : model.indexAt(haltedAt.value) + 1;
  const at = cursor.value === null ? count - 1 : Math.max(0, model.indexAt(cursor.value));
  const lead = model.rows[at]?.subject === 'failure' || wanted !== openFilter ? leadRows : 0;
  const top = useMemo(() => ({ current: Math.max(0, at - lead) }), [timeline, wanted]);
  // The rows move only as far as is needed to keep the selected one in sight.
  const wantedTop = cursor.value === null ? count - fit : Math.min(top.current, at);
  if (height > 0) top.current = Math.max(0, wantedTop, at - fit + 1);
  const visible = model.rows.slice(top.current, Math.min(count, top.current + fit));
  const picked = cursor.value === null ? null : (model.rows[at] ?? null);
  // Only the lifelines of the visible rows are drawn. While the view follows live events, those that it has
  // drawn keep their places.
  const used = useMemo(() => new Set<string>(), [timeline, wanted, fit, cursor.value]);
  for (const { kind, from, to } of visible.flatMap((row) => [row, ...row.copies]))
    if (kind !== 'lost') used.add(from).add(to);
  const lines = [...model.lines.values()].filter(({ key }) => used.has(key));
  const columns = columnsOfLifelines(lines, room, timeline.isLive);
  useLayoutEffect(() => frame.current?.style.setProperty('--column', `${columns.width}px`), [columns.width]);
  // The lifelines of a trace can be wider than the screen.
  const pickedLabel = () => list.current?.querySelector('.picked text');
  useEffect(() => void pickedLabel()?.scrollIntoView({ block: 'nearest' }), [picked, fit]);

  function moveTo(index: number): void {
    const row = model.rows[Math.min(Math.max(0, index), count - 1)];
    if (row !== undefined) lookAt(row.n);
  }

  function showNewestVersion(): void {
    const index = model.newestVersionIndex();
    const row = model.rows[index];
    if (row === undefined) return;
    top.current = index;
    followNewest();
    lookAt(row.n);
  }

  return (
    <section class="sequence" aria-label="Events over time">
      <SequenceTools
        model={model}
        count={count}
        at={at}
        moveTo={moveTo}
        showNewestVersion={showNewestVersion}
      />
      <div
        class="sequence-frame"
        ref={frame}
        onWheel={(event) => {
          if (event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY)) return;
          moveTo(at + Math.sign(event.deltaY) * 3);
        }}
      >
        <div class="lines" aria-hidden="true">
          <span class="time-head" />
          {columns.heads.map((line) => (
            <LineHead key={line.key} line={line} />
          ))}
        </div>
        <ol ref={list} class="events" aria-label="Events, oldest first">
          {visible.map((row, place) => (
            // A row is a place that events pass through: nothing moves while they do.
            <EventRow
              key={place}
              row={row}
              lines={model.lines}
              columns={columns}
              isPicked={picked?.n === row.n}
            />
          ))}
        </ol>
        {model.rows.every(({ kind }) => kind === 'lost') && (
          <p class="empty">{wanted === openFilter ? nothingYet : 'No event matches the filter.'}</p>
        )}
      </div>
      <Subjects counts={new Map(model.counts)} />
      <section
        class={`event-detail ${picked === null ? 'none' : ''}`}
        aria-label="The selected event"
        aria-live="polite"
      >
        {picked !== null && (
          <ScrollBox element="pre" label="Fields of the event">
            {detailText(picked)}
          </ScrollBox>
        )}
        {picked !== null && timeline.isPast(picked.n) && hasNoFields(picked) && <NotRecorded />}
        {picked !== null && !timeline.isLive && <ViolationCause timeline={timeline} row={picked} />}
      </section>
    </section>
  );
}

const nothingYet =
  'Only routine was recorded so far. Publish a change, and see it pass from the request to the peers.';

/** What a row stands for, as JSON for the reader. */
function detailText({ at, entry: { record } }: Row): string {
  const detail = record.kind === 'event' ? record.event : record;
  return `${clockText(at)}  ${withLabels(JSON.stringify(detail, null, 1))}`;
}

function hasNoFields({ entry: { record } }: Row): boolean {
  return record.kind === 'event' && Object.keys(record.event).length === 1;
}

function NotRecorded() {
  return (
    <p>
      Its fields were not recorded, because this view was not open. The{' '}
      <a href={addressOf('node', { options: { events: 'all' } })}>events of this node</a> say why a link ended
      or a change failed.
    </p>
  );
}

function useSize(box: { readonly current: HTMLElement | null }) {
  const [size, setSize] = useState({ width: 0, height: 0 });
  useEffect(() => {
    if (box.current === null) return;
    const observer = new ResizeObserver(([entry]) => {
      if (entry !== undefined) setSize({ width: entry.contentRect.width, height: entry.contentRect.height });
    });
    observer.observe(box.current);
    return () => observer.disconnect();
  }, []);
  return size;
}
