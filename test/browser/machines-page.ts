/** Helpers for tests of the machines view. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import type { Place } from '../processes/support.ts';

const simulation = join(import.meta.dirname, '../../dist/src/simulation/program/grove-sim.js');

/**
 * One change on the chart: a state that was marked, or the words of a transition. `stepAt`: when the node
 * took it.
 */
export interface Mark {
  readonly at: number;
  readonly stepAt: number;
  readonly what: string;
}

declare global {
  interface Window {
    marks: Mark[];
  }
}

/** Records every highlighted element of the chart with its time. */
export async function recordMarks(page: Page): Promise<void> {
  await page.evaluate(() => {
    window.marks = [];
    const frame = document.querySelector('.chart-frame');
    if (frame === null) throw new Error('there is no chart');
    new MutationObserver((mutations) => {
      const at = Date.now();
      const stepAt = Number(frame.getAttribute('data-step-at'));
      // A mutation record has the class before the change, so the class after it comes from the element's
      // next record.
      const later = new Map<Node, string>();
      const fresh: Mark[] = [];
      for (const { target, oldValue } of mutations.toReversed()) {
        if (!(target instanceof Element)) continue;
        const after = (later.get(target) ?? target.getAttribute('class') ?? '').split(' ');
        const before = (oldValue ?? '').split(' ');
        later.set(target, oldValue ?? '');
        const gained = (name: string) => after.includes(name) && !before.includes(name);
        if (gained('active')) fresh.push({ at, stepAt, what: `state ${target.getAttribute('data-state')}` });
        if (gained('last') && target.hasAttribute('data-line')) {
          fresh.push({ at, stepAt, what: `transition ${target.textContent}` });
        }
      }
      window.marks.push(...fresh.toReversed());
    }).observe(frame, {
      attributes: true,
      attributeFilter: ['class'],
      attributeOldValue: true,
      subtree: true,
    });
  });
}

/** What each row says to a screen reader. */
export function eventWords(rows: readonly Element[]): readonly string[] {
  return rows.map((row) => {
    const [time, words] = ['time', '.unseen'].map((part) => row.querySelector(part)?.textContent ?? '');
    return `${time} ${words}`;
  });
}

/** Plays a run, and returns the path of its trace. */
export function simulatedTrace(place: Place, run = '--nodes 4 --seed 7 --publishes 2'): string {
  const file = join(place.path, 'run.jsonl');
  const options = [...run.split(' '), '--trace', file, '--states'];
  execFileSync(process.execPath, [simulation, ...options]);
  return file;
}
