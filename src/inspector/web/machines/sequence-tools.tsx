/** The controls of the sequence: pause, scrub, filter, export, and the legend that folds subjects away. */
import { nameOf } from '../data/node.ts';
import { download } from '../parts/download.ts';
import { Icon } from '../parts/icon.tsx';
import { clockText } from '../parts/time.tsx';
import type { Lifeline } from './actor-names.ts';
import { type EventSubject, subjects } from './event-subjects.ts';
import { toJsonLines, toMermaid } from './export.ts';
import { cursor, filter, followNewest, timeline } from './selection.ts';
import { openFilter, type SequenceFilter, type SequenceRows } from './sequence-model.ts';

interface SequenceToolsProps {
  readonly model: SequenceRows;
  /** Number of rows that can be selected. */
  readonly count: number;
  /** Index of the row looked at. */
  readonly at: number;
  readonly moveTo: (index: number) => void;
  readonly showNewestVersion: () => void;
}

export function SequenceTools({ model, count, at, moveTo, showNewestVersion }: SequenceToolsProps) {
  const isPaused = cursor.value !== null;
  const isOfMessages = filter.value.isOfMessages === true;
  const shownAt = model.rows[at]?.at;
  const saver = (title: string, write: typeof toMermaid, file: string, type: string) => (
    <button
      type="button"
      onClick={() => download(write(model.rows.slice(0, at + 1), model.lines), file, type)}
    >
      <Icon name="save" /> {title}
    </button>
  );
  return (
    <div class="sequence-tools" role="toolbar" aria-label="Events">
      <button
        type="button"
        class={isPaused ? 'primary' : ''}
        onClick={() => {
          if (isPaused) followNewest();
          else moveTo(count - 1);
        }}
      >
        <Icon name={isPaused ? 'play' : 'pause'} /> {isPaused ? 'Resume' : 'Pause'}
      </button>
      <button type="button" disabled={model.newestVersionIndex() < 0} onClick={showNewestVersion}>
        Last publish
      </button>
      <button
        type="button"
        class={isOfMessages ? 'primary' : ''}
        aria-pressed={isOfMessages}
        title="The newest hello, version, peers and abort"
        onClick={() => {
          filter.value = isOfMessages ? openFilter : { ...openFilter, isOfMessages: true };
          followNewest();
        }}
      >
        Four messages
      </button>
      <input
        class="scrub"
        type="range"
        min="0"
        max={Math.max(0, count - 1)}
        value={Math.max(0, at)}
        aria-label="Moment"
        aria-valuetext={shownAt === undefined ? 'nothing yet' : clockText(shownAt)}
        onInput={(event) => moveTo(Number(event.currentTarget.value))}
      />
      <output class="tabular moment">{shownAt === undefined ? '' : clockText(shownAt)}</output>
      <Filters lines={[...model.allLines.values()].slice(0, choicesMax)} />
      {saver('Mermaid', toMermaid, 'grove-sequence.mmd', 'text/plain')}
      {saver('JSON', toJsonLines, 'grove-sequence.jsonl', 'application/x-ndjson')}
    </div>
  );
}

function change(changed: Partial<SequenceFilter>): void {
  filter.value = { ...filter.value, ...changed };
}

/** Largest number of choices in the filter. */
const choicesMax = 300;

function Filters({ lines }: { readonly lines: readonly Lifeline[] }) {
  const { text, line, peer } = filter.value;
  const peers = [...new Set(lines.flatMap((one) => (one.peer === null ? [] : [one.peer])))];
  return (
    <>
      <input
        type="search"
        class="type-filter"
        aria-label="Event type contains"
        placeholder="Event type…"
        value={text}
        onInput={(event) => change({ text: event.currentTarget.value })}
      />
      <select
        aria-label="Actor"
        value={line}
        onChange={(event) => change({ line: event.currentTarget.value })}
      >
        <option value="">all actors</option>
        {lines.map(({ key, label, detail }) => (
          <option key={key} value={key}>
            {`${label} ${detail}`.trim()}
          </option>
        ))}
      </select>
      <select
        aria-label="Peer"
        value={peer}
        onChange={(event) => change({ peer: event.currentTarget.value })}
      >
        <option value="">{timeline.value.isLive ? 'all peers' : 'all nodes'}</option>
        {peers.map((fingerprint) => (
          <option key={fingerprint} value={fingerprint}>
            {nameOf(fingerprint)}
          </option>
        ))}
      </select>
    </>
  );
}

export function Subjects({ counts }: { readonly counts: ReadonlyMap<EventSubject, number> }) {
  const { folded } = filter.value;
  return (
    <fieldset class="subjects" aria-label="Colours, and the events that are shown">
      {subjects.map(({ name, title }) => (
        <label key={name} class={`of-${name}`}>
          <input
            type="checkbox"
            checked={!folded.includes(name)}
            onChange={({ currentTarget: { checked } }) =>
              change({ folded: checked ? folded.filter((one) => one !== name) : [...folded, name] })
            }
          />
          {title} <span class="tabular faint">{counts.get(name) ?? 0}</span>
        </label>
      ))}
    </fieldset>
  );
}
