/**
 * Every view and the dialogs: axe-core finds nothing serious, light and dark, and every control has a name
 * for a screen reader.
 */

import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { variations } from '../long-run.ts';
import { createPlace, type Daemon, type Place } from '../processes/support.ts';
import { seriousFindings } from './axe.ts';
import { type Browser, goTo, launchBrowser } from './browser.ts';
import { readControls } from './control-names.ts';
import { growGrove, startInspected } from './nodes.ts';

const phone = { width: 390, height: 844, touch: true };

/** Each view, what shows that it has loaded, a row to unfold, and the buttons of its dialogs. */
const views: readonly { view: string; shows: string; unfold?: string; dialogs: readonly string[] }[] = [
  {
    view: 'overview',
    shows: '.standing li',
    dialogs: variations('Save the recovery key…', 'Show its invite…', 'Undo'),
  },
  {
    view: 'members',
    shows: '[data-member]',
    unfold: 'More about clinic-2',
    dialogs: variations(
      'Groups of clinic-2',
      'Add machines…',
      'Invite…',
      'Rename clinic-2',
      'Revoke clinic-2',
      'Hand over to clinic-2',
    ),
  },
  {
    view: 'params',
    shows: '[data-param]',
    unfold: 'History of greeting',
    dialogs: variations('Change greeting', 'Change several…'),
  },
  { view: 'apps', shows: '.card.fleet', dialogs: [] },
  { view: 'history', shows: '[data-version]', dialogs: [] },
  {
    view: 'node',
    shows: '[data-event]',
    dialogs: variations('Create an app…', 'Create a recovery key…', 'Leave the grove…'),
  },
  { view: 'machines', shows: '.machines', dialogs: [] },
  { view: 'convergence', shows: '[data-publish]', dialogs: [] },
];

describe('access', () => {
  let place: Place;
  let browser: Browser;
  let leader: Daemon;
  beforeAll(async () => {
    place = createPlace();
    browser = await launchBrowser();
    [leader] = await growGrove(place, ['clinic-1', 'clinic-2']);
    await leader.ask(
      'grove',
      'invite',
      'ab'.repeat(32),
      'The clinic in the hills above the bay, second floor, on the left',
    );
    await leader.ask('grove', 'token', 'create');
    await leader.ask('apps', 'create', 'sign', '--param', 'text', '--on-change', '/bin/true');
    for (const value of ['kia ora', 'mōrena']) await leader.ask('grove', 'param', 'set', 'greeting', value);
    await leader.ask('grove', 'map', 'sign', 'text', 'greeting');
  });
  afterEach(() => browser.closePages());
  afterAll(async () => {
    await browser.close();
    await place.clear();
    expect(browser.complaints).toEqual([]);
  });

  it.each(variations({ size: 'a phone', shape: phone }, { size: 'a laptop', shape: {} }))(
    'is given to every view on $size, and nothing is wider than the window',
    async ({ shape }) => {
      const page = await browser.open(leader, shape);
      for (const { view, shows, unfold, dialogs } of views) {
        await goTo(page, view);
        await page.locator(shows).first().waitFor();
        if (unfold !== undefined) await page.getByRole('button', { name: unfold }).click();
        expect(await faultsOf(page), view).toEqual([]);
        for (const name of dialogs) {
          await page.getByRole('button', { name, exact: true }).first().click();
          await page.getByRole('dialog').waitFor();
          expect(await faultsOf(page), name).toEqual([]);
          await page.keyboard.press('Escape');
        }
      }
    },
  );

  it('is given to a node in no grove', async () => {
    const page = await browser.open(await startInspected(place, 'lone'), phone);
    await page.getByRole('button', { name: 'Join with an invite…' }).waitFor();
    expect(await faultsOf(page)).toEqual([]);
  });

  it('is checked by tools that find a planted faint colour and a control without a name', async () => {
    const page = await browser.open(leader);
    await page.locator('.standing').waitFor();
    await page.evaluate(() => {
      const faint = document.createElement('p');
      faint.textContent = 'Seen by day';
      faint.style.color = 'light-dark(#000, #333)';
      document.querySelector('main')?.prepend(faint);
      for (const name of ['aria-label', 'title'])
        document.querySelector('.top-end button')?.removeAttribute(name);
    });
    expect(await faultsOf(page)).toEqual(
      [/^dark: color-contrast/, /^button-name/, /^button: <button/].map((fault) =>
        expect.stringMatching(fault),
      ),
    );
  });
});

async function faultsOf(page: Page): Promise<readonly string[]> {
  const { unnamed, missing } = await readControls(page);
  const width = await page.evaluate(() => document.documentElement.scrollWidth);
  const wide = width > (page.viewportSize()?.width ?? 0) ? [`${width} pixels wide`] : [];
  return [...(await seriousFindings(page)), ...unnamed, ...missing, ...wide];
}
