/**
 * Opening a simulation's trace: a file that is chosen or dropped on the view, or the one the server was
 * started with.
 */
import { signal } from '@preact/signals';
import { useRef } from 'preact/hooks';
import { decodeText } from '../../../support/text/index.ts';
import { notify } from '../app/notices.tsx';
import { charts, loadCharts } from '../data/charts.ts';
import { liveTimeline } from '../data/live.ts';
import { about } from '../data/node.ts';
import { fetchAs } from '../data/request.ts';
import { Icon } from '../parts/icon.tsx';
import { sentence } from '../parts/sentence.tsx';
import { forgetTrace, keepTrace, keptTrace } from './kept-trace.ts';
import { isEvent, lastPublishOf, readTrace, traceBytesMax } from './read-trace.ts';
import { cursor, filter, lookAt, openTimeline, timeline } from './selection.ts';
import type { SequenceFilter } from './sequence-model.ts';

/** A dragged file is over the view. */
export const isDropping = signal(false);

/** The moment belongs to its filter: another filter may hide that row, and then shows an earlier one. */
interface KeptView {
  readonly moment: number | null;
  readonly filter: SequenceFilter;
}

/** Names the open trace in the tab's storage, which keeps its `KeptView`. */
let shownKey = '';
addEventListener('pagehide', () => {
  const view: KeptView = { moment: cursor.value, filter: filter.value };
  if (!timeline.value.isLive) sessionStorage.setItem(shownKey, JSON.stringify(view));
});
/** The name of the file that was open before a reload, if the browser has not kept its text. */
const lostFile = signal<string | null>(null);

export async function openTraceFile(file: File): Promise<void> {
  if (file.size > traceBytesMax) {
    notify(`${file.name} is larger than this page can load (${traceBytesMax / 1_048_576} MiB).`, 'bad');
    return;
  }
  let text: string;
  try {
    const decoded = decodeText(new Uint8Array(await file.arrayBuffer()));
    if (!decoded.ok) {
      notify(`${file.name} is no trace: no line of it can be read. It ${decoded.problem}.`, 'bad');
      return;
    }
    text = decoded.text;
  } catch {
    // A folder, or a file that was deleted meanwhile.
    notify(`${file.name} could not be read: it is no file, or this browser may not open it.`, 'bad');
    return;
  }
  await openTrace(text, file.name, true);
}

/** `isNew`: the operator has just chosen this file. Otherwise the page is being loaded. */
async function openTrace(text: string, title: string, isNew: boolean): Promise<void> {
  await loadCharts();
  const read = readTrace(text, title, charts.value);
  if (read.lines === read.skipped) {
    notify(`${title} is no trace: no line of it has an actor and an event.`, 'bad');
    return;
  }
  if (isNew) await keepTrace(title, text);
  const first = [...read.timeline.actors.values()].find(({ machine }) => machine !== null);
  const subject =
    read.timeline.entries.find((entry) => isEvent(entry, 'violation')) ?? lastPublishOf(read.timeline);
  const key = `grove-trace-view ${title} ${text.length}`;
  const kept: KeptView | null = isNew ? null : JSON.parse(sessionStorage.getItem(key) ?? 'null');
  const address = location.hash;
  openTimeline(read.timeline, subject === undefined && kept === null ? first : undefined);
  // After a reload the address still names the chart, and the tab has kept the rest.
  if (kept !== null) {
    location.hash = address;
    filter.value = kept.filter;
  }
  const moment = kept === null ? subject?.n : kept.moment;
  if (moment != null) lookAt(moment);
  shownKey = key;
  if (isNew) lostFile.value = null;
  const skipped = read.skipped === 0 ? '' : ` ${read.skipped} lines were not understood.`;
  notify(`${title}: ${read.lines - read.skipped} events of ${read.nodes.length} nodes.${skipped}`);
}

/**
 * Opens the file that this tab showed before a reload. Without one, it opens the server's trace in mode
 * `trace`.
 */
export async function openFirstTrace(): Promise<void> {
  if (!timeline.value.isLive) return;
  const kept = await keptTrace();
  if (kept?.text != null) return openTrace(kept.text, kept.file, false);
  lostFile.value = kept?.file ?? null;
  forgetTrace();
  if (about.value?.mode !== 'trace') return;
  const answer = await fetchAs(String, '/api/trace');
  if (answer.ok) await openTrace(answer.value, 'trace', false);
  else notify(sentence(answer.refusal.message), 'bad');
}

function backToNode(): void {
  forgetTrace();
  openTimeline(liveTimeline);
}

export function TraceTools() {
  const input = useRef<HTMLInputElement>(null);
  const shown = timeline.value;
  return (
    <div class="source">
      {lostFile.value !== null && (
        <span class="warning" role="alert">
          The reload closed {lostFile.value}: open it again. This is another run.
        </span>
      )}
      <span class="source-name">{shown.isLive ? 'This node, live' : shown.title}</span>
      {!shown.isLive && about.value?.mode === 'node' && (
        <button type="button" onClick={backToNode}>
          Back to this node
        </button>
      )}
      <button type="button" onClick={() => input.current?.click()}>
        <Icon name="open" /> Open a trace…
      </button>
      <input
        ref={input}
        type="file"
        hidden
        aria-label="Trace file"
        onChange={(event) => {
          const file = event.currentTarget.files?.[0];
          if (file !== undefined) void openTraceFile(file);
          event.currentTarget.value = '';
        }}
      />
    </div>
  );
}
