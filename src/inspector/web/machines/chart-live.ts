/**
 * Updates a drawn chart: marks the current states and the last transition, and highlights each new one. It
 * changes the SVG elements directly, because drawing the chart again for every event would be too slow.
 */
import type { PageChart } from '../../charts/index.ts';
import type { TransitionTaken } from '../../contract.ts';
import { activePaths, leavesOf, type TimelineActor } from '../data/timeline.ts';
import { toneOf } from './meanings.ts';
import { waysOut } from './ways-out.tsx';

const flashMs = 900;
/** A transition taken again within this time keeps its highlight. */
const flashAgainMs = 150;

export class LiveChart {
  private readonly states = new Map<string, Element>();
  private readonly parts = new Map<number, readonly Element[]>();
  private readonly indexes = new Map<string, number>();
  private active: ReadonlySet<string> = new Set();
  private lastParts: readonly Element[] = [];
  private readonly flashed = new Map<number, number>();
  private readonly isStill = matchMedia('(prefers-reduced-motion: reduce)').matches;

  private selected: string | null = null;
  private outgoing: readonly Element[] = [];
  private readonly layer: Element;
  private readonly chart: PageChart;

  constructor(layer: Element, chart: PageChart) {
    this.layer = layer;
    this.chart = chart;
    for (const element of layer.querySelectorAll('[data-state]')) {
      this.states.set(element.getAttribute('data-state') ?? '', element);
    }
    chart.transitions.forEach(({ source, event, candidate }, index) => {
      this.indexes.set(keyOf(source, event, candidate), index);
      this.parts.set(index, [
        ...layer.querySelectorAll(`[data-transitions~="${index}"] > path, [data-line="${index}"]`),
      ]);
    });
  }

  show(actor: Pick<TimelineActor, 'value' | 'ended'> | undefined): void {
    const { value = null, ended = null } = actor ?? {};
    const next = new Set(activePaths(value));
    for (const path of this.active) if (!next.has(path)) this.states.get(path)?.classList.remove('active');
    for (const path of next) if (!this.active.has(path)) this.states.get(path)?.classList.add('active');
    const hasMoved = next.size !== this.active.size || [...next].some((path) => !this.active.has(path));
    this.active = next;
    const tone = `is-${toneOf(value, this.chart.name, ended !== null)}`;
    if (this.layer.getAttribute('class') !== tone) this.layer.setAttribute('class', tone);
    if (hasMoved) this.select(this.selected);
  }

  /** Draws the arrows that leave this state bold; null: those that leave the current state. */
  select(path: string | null): void {
    this.states.get(this.selected ?? '')?.classList.remove('selected');
    if (path !== null) this.states.get(path)?.classList.add('selected');
    this.selected = path;
    for (const part of this.outgoing) part.classList.remove('outgoing');
    const from = path ?? this.leaves()[0];
    const ways = from === undefined ? [] : waysOut(this.chart, from);
    // Arrows from "anywhere" leave every state, and would always be bold.
    const marked = ways.filter((index) => path !== null || this.chart.transitions[index]?.source !== '');
    this.outgoing = marked.flatMap((index) => this.parts.get(index) ?? []);
    for (const part of this.outgoing) part.classList.add('outgoing');
  }

  /** The innermost active states: what is worth bringing into view. */
  leaves(): readonly string[] {
    return leavesOf([...this.active]);
  }

  /** Marks transitions as the latest ones and highlights them. */
  take(transitions: readonly TransitionTaken[], now: number): void {
    const indexes = transitions.flatMap(
      ({ from, event, index }) => this.indexes.get(keyOf(from, event, index)) ?? [],
    );
    if (indexes.length === 0) return;
    this.clearLast();
    this.lastParts = indexes.flatMap((index) => this.parts.get(index) ?? []);
    for (const part of this.lastParts) part.classList.add('last');
    for (const index of indexes) this.flash(index, now);
  }

  clearLast(): void {
    for (const part of this.lastParts) part.classList.remove('last');
    this.lastParts = [];
  }

  private flash(index: number, now: number): void {
    if (this.isStill || now - (this.flashed.get(index) ?? 0) < flashAgainMs) return;
    this.flashed.set(index, now);
    for (const part of this.parts.get(index) ?? []) {
      for (const animation of part.getAnimations()) animation.cancel();
      const frames =
        part.tagName === 'path'
          ? [{ stroke: 'var(--flash)', strokeWidth: '4px' }, {}]
          : [{ fill: 'var(--flash)' }, {}];
      part.animate(frames, { duration: flashMs, easing: 'ease-out' });
    }
  }
}

function keyOf(source: string, event: string, candidate: number): string {
  return `${source}|${event}|${candidate}`;
}
