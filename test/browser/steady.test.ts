/**
 * While versions are published the visible part of the page must not move, by the browser's own measurement
 * of layout shifts.
 */

import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import { levelWith } from '../processes/publishing.ts';
import { type Shift, shiftsSince, watchShifts } from './layout-shift.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

/**
 * A fifth of what https://web.dev/articles/cls calls good, and of everything together, not of the worst five
 * seconds.
 */
const shiftMax = 0.02;
const publishes = 6;
const phone = { width: 390, height: 844, touch: true };

const opened = [
  { view: 'overview', shows: '.standing.good' },
  { view: 'overview', shows: '.standing.good', ...phone },
  { view: 'params', shows: '[data-param]', ...phone },
  { view: 'node', shows: '[data-event]' },
  { view: 'convergence', shows: '[data-publish]' },
];

it('nothing jumps on the open pages while a param changes again and again', async ({ place, browser }) => {
  const [leader] = await growGrove(place, ['clinic-1', 'clinic-2']);
  const publish = async (value: string) => {
    await leader.ask('grove', 'param', 'set', 'greeting', value);
    await levelWith(leader);
  };
  for (let count = 0; count < publishes; count += 1) await publish(`before ${count}`);
  const pages = new Map<string, Page>();
  for (const { shows, ...options } of opened) {
    const page = await browser.open(leader, options);
    await page.locator(shows).first().waitFor();
    await page.evaluate(() => document.fonts.ready);
    pages.set(JSON.stringify(options), page);
  }
  for (const page of pages.values()) await watchShifts(page);

  for (let count = 0; count < publishes; count += 1)
    await publish('kia ora '.repeat(1 + (count % 2)) + count);
  const { current_seq } = (await leader.ask('grove', 'status')) as { readonly current_seq: number };
  const faults: string[] = [];
  for (const [where, page] of pages) {
    await page.getByText(`Version ${current_seq}: 2 up to date`).waitFor();
    const shifts = await shiftsSince(page);
    if (sumOf(shifts) >= shiftMax) faults.push(`${where}: ${sumOf(shifts).toFixed(4)}: ${worst(shifts)}`);
  }
  expect(faults).toEqual([]);

  // A planted shift proves that the measurement works.
  const [page] = pages.values();
  await page?.evaluate(() =>
    document.querySelector('main')?.prepend(...Array.from({ length: 9 }, () => document.createElement('hr'))),
  );
  expect(page === undefined ? 0 : sumOf(await shiftsSince(page))).toBeGreaterThan(shiftMax);
});

function sumOf(shifts: readonly Shift[]): number {
  return shifts.reduce((sum, { value }) => sum + value, 0);
}

function worst(shifts: readonly Shift[]): string {
  const sorted = shifts.toSorted((a, b) => b.value - a.value).slice(0, 3);
  return sorted.map(({ value, parts }) => `${value.toFixed(4)} ${parts.join(', ')}`).join('; ');
}
