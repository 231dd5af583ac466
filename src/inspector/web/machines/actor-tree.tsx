/** The running actors as a tree, with the central ones first. */
import { signal } from '@preact/signals';
import { getOrInsert } from '../../../node/protocol/index.ts';
import { naturalOrder } from '../../../support/text/index.ts';
import { type Timeline, type TimelineActor, valueText } from '../data/timeline.ts';
import { serverNow } from '../parts/time.tsx';
import { actorTitle } from './actor-names.ts';
import { toneTitles } from './meanings.ts';
import { actorsAtCursor, cursor, selectedActor, showActor, toneOfActor, useTimeline } from './selection.ts';

/** Actors younger than this are hidden, because short-lived ones would make the tree flicker. */
const settledMs = 700;
const drawEveryMs = 250;
/** Of a trace: nodes shown. */
const rootsMax = 200;
/** Peers come last of these, because a hub has hundreds. */
const centralMachines = ['supervisor', 'publisher', 'applier', 'dialLoop', 'peer'];

const nodeFilter = signal('');

export function ActorTree() {
  const timeline = useTimeline(drawEveryMs);
  const children = childrenOf(timeline);
  const all = (children.get(null) ?? []).toSorted((a, b) => naturalOrder(a.name, b.name));
  const wanted = nodeFilter.value.toLowerCase();
  const roots = all.filter(({ name }) => name.toLowerCase().includes(wanted)).slice(0, rootsMax);
  const liveTitle = cursor.value === null ? 'Running actors' : 'Recorded at that moment';
  return (
    <nav class="actors" aria-label="Actors">
      <h2>{timeline.isLive ? liveTitle : 'Actors of the trace'}</h2>
      {!timeline.isLive && all.length > 8 && (
        <input
          type="search"
          aria-label="Nodes whose name contains"
          placeholder="Node…"
          value={nodeFilter.value}
          onInput={(event) => {
            nodeFilter.value = event.currentTarget.value;
          }}
        />
      )}
      {all.length === 0 ? (
        <p class="empty">{cursor.value === null ? 'Waiting for the node…' : 'No state was recorded.'}</p>
      ) : (
        <ul class="tree">
          {roots.map((actor) => (
            <Branch key={actor.id} actor={actor} known={children} />
          ))}
        </ul>
      )}
      <ul class="tones" aria-label="Colours of states">
        {Object.entries(toneTitles).map(([tone, title]) => (
          <li key={tone} class={`is-${tone}`}>
            {title}
          </li>
        ))}
      </ul>
    </nav>
  );
}

interface BranchProps {
  readonly actor: TimelineActor;
  readonly known: ReadonlyMap<string | null, readonly TimelineActor[]>;
}

function Branch({ actor, known }: BranchProps) {
  const { id, machine, value } = actor;
  // A link's wire would double the list, and the sequence shows it as the other node.
  const inner = (known.get(id) ?? []).filter(({ name }) => name !== 'wire');
  const isFolded = (child: TimelineActor) => child.ended !== null && child.id !== selectedActor.value;
  const ended = inner.filter(isFolded);
  const branch = (child: TimelineActor) => <Branch key={child.id} actor={child} known={known} />;
  return (
    <li>
      <button
        type="button"
        class={`actor ${machine === null && value !== 'crashed' ? 'plain-actor' : `is-${toneOfActor(actor, value)}`}`}
        data-actor={actor.name}
        aria-pressed={selectedActor.value === id}
        onClick={() => showActor(actor)}
      >
        <span class="actor-name">{actorTitle(actor)}</span>
        <span class="actor-state">{valueText(value)}</span>
      </button>
      {inner.length > 0 && (
        <ul>
          {inner.filter((child) => !isFolded(child)).map(branch)}
          {ended.length > 0 && (
            <li>
              <details>
                <summary class="actor-state">{ended.length} ended</summary>
                <ul>{ended.map(branch)}</ul>
              </details>
            </li>
          )}
        </ul>
      )}
    </li>
  );
}

function childrenOf(timeline: Timeline): ReadonlyMap<string | null, readonly TimelineActor[]> {
  const children = new Map<string | null, TimelineActor[]>();
  const settledBefore = serverNow() - settledMs;
  const rankOf = ({ machine }: TimelineActor) => [...centralMachines, machine].indexOf(machine);
  for (const actor of actorsAtCursor(timeline).toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const isTraced = actor.parent === null ? actor.id !== 'world' : actor.value !== null;
    const isShown = timeline.isLive ? actor.ended === null && actor.since < settledBefore : isTraced;
    if (!isShown && actor.id !== selectedActor.value) continue;
    const owner = timeline.actors.get(actor.parent ?? '');
    // Peers stand beside the other central actors, although the links actor starts them.
    const parent =
      (owner?.machine === 'links' && actor.machine === 'peer' ? owner.parent : owner?.id) ?? null;
    getOrInsert(children, parent, () => []).push(actor);
  }
  return children;
}
