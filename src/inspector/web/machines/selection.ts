/**
 * The selection of the machines view: its timeline and moment, and the part, actor or machine that the
 * address names.
 */
import { computed, effect, signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { StateValue } from '../../contract.ts';
import { addressOf, route } from '../app/route.ts';
import { charts } from '../data/charts.ts';
import { liveTimeline } from '../data/live.ts';
import { isAppFailing, refusesValue } from '../data/node.ts';
import { notRecorded, type Timeline, type TimelineActor } from '../data/timeline.ts';
import { appOf, baseName } from './actor-names.ts';
import { type StateTone, toneOf } from './meanings.ts';
import { openFilter } from './sequence-model.ts';

/** `actors` and `details` have a screen of their own on a phone only. */
export const parts = ['events', 'chart', 'gossip', 'all', 'actors', 'details'] as const;
export type MachinesPart = (typeof parts)[number];

/** The actors without states, and the titles of their drawings. */
export const gossipActors = { tree: 'Versions', reports: 'Reports' };

export function isGossipActor(name: string | null | undefined): boolean {
  return Object.hasOwn(gossipActors, name ?? '');
}

export const timeline = signal<Timeline>(liveTimeline);
export const filter = signal(openFilter);
/** The entry looked at; null: the newest, as they come. */
export const cursor = signal<number | null>(null);
/** The newest entry when the live view was paused. Later ones appear after it continues. */
export const haltedAt = signal<number | null>(null);

const addressedPart = computed(() => parts.find((name) => name === route.value.path[0]) ?? 'events');
/** The actor as the address names it. */
export const wantedActor = computed(() => {
  const { actor, machine } = route.value.options;
  const gossiping = [actor, machine].find(isGossipActor);
  return gossiping ?? (addressedPart.value === 'gossip' ? 'tree' : actor) ?? null;
});
/** The gossip view takes the place of the charts that its actors lack. A trace holds no links to draw. */
export const part = computed((): MachinesPart => {
  const addressed = addressedPart.value;
  if (addressed !== 'chart' && addressed !== 'gossip') return addressed;
  return timeline.value.isLive && isGossipActor(wantedActor.value) ? 'gossip' : 'chart';
});
/** The id of the actor that the address stands for; null while there is none. */
export const selectedActor = signal<string | null>(null);
/** The machine that the address names in place of an actor. */
export const selectedMachine = computed(() => route.value.options.machine ?? null);
export const selectedChart = computed(() => {
  const id = selectedActor.value;
  const name = id === null ? selectedMachine.value : timeline.value.actors.get(id)?.machine;
  return isGossipActor(name) ? null : (charts.value.find((chart) => chart.name === name) ?? null);
});
/** The state whose transitions are listed and drawn bold; null: the actor's current state. */
export const selectedState = signal<string | null>(null);

/** The address of a part. Without `selected`, the present actor or machine stays. */
export function addressOfPart(
  name: MachinesPart,
  selected: { readonly actor: string } | { readonly machine: string } | null,
): string {
  return addressOf('machines', { path: [name], options: selected ?? route.value.options });
}

export function showActor(actor: TimelineActor): void {
  const name = actor.machine === null ? 'details' : 'chart';
  // Two links to one peer have the same address.
  selectedActor.value = actor.id;
  location.hash = addressOfPart(name, { actor: addressNameOf(timeline.value, actor) });
}

export function showMachine(machine: string): void {
  location.hash = addressOfPart('chart', { machine });
}

/**
 * A name that outlasts a restart of the node and a new link: `supervisor`, `app.till`, `app.till.health`,
 * `peer.3fa81c07`.
 */
function addressNameOf(shown: Timeline, actor: TimelineActor): string {
  if (!shown.isLive) return actor.id;
  const parent = shown.actors.get(actor.parent ?? '');
  if (parent && appOf(shown, parent.id) !== null) return `${addressNameOf(shown, parent)}.${actor.name}`;
  return actor.peer === null ? actor.name : `${baseName(actor.name)}.${actor.peer.fingerprint.slice(0, 8)}`;
}

/**
 * Keeps `selectedActor` at an actor that has the address's name or machine, until the returned function is
 * called. The selected actor stays while it runs. Then comes another that runs at the cursor, or else the one
 * that ended last.
 */
export function followAddress(): () => void {
  return effect(() => {
    const shown = timeline.value;
    const name = wantedActor.value;
    const machine = selectedMachine.value;
    if (name === null && machine === null) {
      selectedActor.value = null;
      return;
    }
    const fits = (actor: TimelineActor) =>
      name === null ? actor.machine === machine : addressNameOf(shown, actor) === name;
    const find = (): void => {
      const all = [...shown.actors.values()].filter(fits);
      const then =
        all.length < 2
          ? all
          : actorsAtCursor(shown).filter((one) => fits(one) && (shown.isLive || one.value !== null));
      const running = then.filter(({ ended }) => ended === null);
      const last = (then.length > 0 ? then : all).toSorted((a, b) => a.lastAt - b.lastAt).at(-1);
      const actor = running.find(({ id }) => id === selectedActor.peek()) ?? running[0] ?? last;
      selectedActor.value = actor?.id ?? null;
    };
    find();
    return shown.onChange(find);
  });
}

/** Shows another timeline, with the chart of `first` if there is one. */
export function openTimeline(opened: Timeline, first?: TimelineActor): void {
  timeline.value = opened;
  filter.value = openFilter;
  followNewest();
  if (first === undefined) location.hash = addressOf('machines');
  else showActor(first);
}

export function lookAt(n: number): void {
  haltedAt.value ??= timeline.value.lastN();
  cursor.value = n;
}

export function followNewest(): void {
  cursor.value = null;
  haltedAt.value = null;
}

/** The number of the selected entry. */
export function cursorN(): number {
  return cursor.value ?? timeline.value.lastN();
}

/**
 * The actors of the cursor's moment, with their states. In a trace, one that has not started yet has no
 * state.
 */
export function actorsAtCursor(shown: Timeline): readonly TimelineActor[] {
  const actors = [...shown.actors.values()];
  if (shown.isLive && cursor.value === null) return actors;
  if (shown.isLive) {
    const states = shown.statesAt(cursorN());
    return actors.flatMap((one) => (states.has(one.id) ? { ...one, ...states.get(one.id), since: 0 } : []));
  }
  // One pass for all, because a trace has thousands of actors.
  const values = new Map<string, StateValue>();
  for (const { record } of shown.entries.slice(0, shown.indexOf(cursorN()) + 1))
    if (record.kind === 'step') values.set(record.actor, record.value);
    else if (record.kind === 'event' && record.event.type === 'crashed') {
      for (const { id, parent } of actors)
        if (parent === record.to && values.has(id)) values.set(id, 'ended');
      values.set(record.to, 'crashed');
    } else if (record.kind === 'event' && record.event.type.startsWith('started ')) values.delete(record.to);
  return actors.map((actor) => {
    const value = values.get(actor.id) ?? null;
    const states = charts.value.find(({ name }) => name === actor.machine)?.compact.states;
    const isFinal = value === 'ended' || states?.some(({ path, kind }) => path === value && kind === 'final');
    return { ...actor, value, ended: isFinal ? 'done' : null };
  });
}

/**
 * A refused value, a retried run and a failing health check change no state of an app, so the node is asked.
 * It cannot tell for an earlier moment.
 */
export function toneOfActor(
  { name, machine, ended }: TimelineActor,
  value: StateValue | null,
): StateTone | 'unknown' {
  if (value === notRecorded) return 'unknown';
  const tone = toneOf(value, machine, ended !== null);
  const app = name.slice('app.'.length);
  const isTroubled = machine === 'app' && timeline.value.isLive && (refusesValue(app) || isAppFailing(app));
  if (!isTroubled) return tone;
  if (cursor.value === null) return 'bad';
  return tone === 'good' ? 'unknown' : tone;
}

/** Draws the component again after the timeline or the cursor changed, at most every so many milliseconds. */
export function useTimeline(everyMs: number): Timeline {
  const shown = timeline.value;
  const moment = cursor.value;
  const [, draw] = useState(0);
  useEffect(() => {
    let last = 0;
    let timer: ReturnType<typeof setTimeout> | null = null;
    const run = (): void => {
      timer = null;
      last = performance.now();
      draw((count) => count + 1);
    };
    // What came between drawing and listening.
    run();
    const stop = shown.onChange(() => {
      const wait = last + everyMs - performance.now();
      if (wait <= 0 && timer === null) run();
      else timer ??= setTimeout(run, wait);
    });
    return () => {
      stop();
      if (timer !== null) clearTimeout(timer);
    };
  }, [shown, everyMs, moment]);
  return shown;
}
