/**
 * Tests of the page. Each gets a directory for its nodes and a browser, and fails when a page logged an
 * error.
 */
import type { Browser as Chromium } from 'playwright-core';
import { expect, it } from 'vitest';
import { createPlace, type Daemon, type Place } from '../processes/support.ts';
import { type Browser, browserOf, startChromium } from './browser.ts';
import { growGrove } from './nodes.ts';

export interface PageTest {
  /** The directory of the test's nodes. Nodes that still run at the end are stopped. */
  readonly place: Place;
  readonly browser: Browser;
  /**
   * A grove of clinic-1 and clinic-2, for all tests of a file that change no more than parameters of their
   * own.
   */
  readonly clinics: { readonly leader: Daemon; readonly member: Daemon };
  /** One Chromium process per worker, because starting it is slow. */
  readonly chromium: Chromium;
}

export const pageTest = it.extend<PageTest>({
  chromium: [
    // biome-ignore lint/correctness/noEmptyPattern: vitest reads what a fixture needs from the pattern
    async ({}, use) => {
      const chromium = await startChromium();
      await use(chromium);
      await chromium.close();
    },
    { scope: 'worker' },
  ],
  clinics: [
    // biome-ignore lint/correctness/noEmptyPattern: vitest reads what a fixture needs from the pattern
    async ({}, use) => {
      const place = createPlace();
      const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
      await use({ leader, member });
      await place.clear();
    },
    { scope: 'file' },
  ],
  place: async ({ task: _task }, use) => {
    const place = createPlace();
    await use(place);
    await place.clear();
  },
  // After its nodes in the making, before them in the ending: a page that lost its node would complain.
  browser: async ({ place, chromium }, use) => {
    const browser = browserOf(chromium);
    await use(browser);
    await browser.close();
    // When a fixture throws, the others do not clean up.
    if (browser.complaints.length > 0) await place.clear();
    expect(browser.complaints).toEqual([]);
  },
});
