/** The views of params and of the history: levels, trials, files, and going back to a version. */
import { readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import type { Locator, Page } from 'playwright-core';
import { describe, expect } from 'vitest';
import { appsReported } from '../processes/publishing.ts';
import { connectLocally } from '../processes/support.ts';
import { seriousFindings } from './axe.ts';
import { goTo } from './browser.ts';
import { growGrove, startInspected } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

describe('the params', () => {
  it('are set for a group and for a member, and show who has which value', async ({ clinics, browser }) => {
    const { leader, member } = clinics;
    const long = 'kia ora '.repeat(60).trim();
    await leader.ask('grove', 'group', 'add', 'north', 'clinic-1', 'clinic-2');
    await leader.ask('grove', 'param', 'set', 'notice', long);
    await leader.ask('grove', 'param', 'set', 'ntp-server', '192.0.2.1');
    const page = await browser.open(leader, { view: 'params' });
    const levels = page.locator('[data-param="ntp-server"] [data-level]');
    await button(page, 'Change ntp-server').click();
    await page.getByLabel('Value', { exact: true }).fill('192.0.2.9');
    await page.getByLabel('For a group').check();
    await page.getByLabel('Group', { exact: true }).selectOption('north');
    await button(page, 'Publish').click();
    await button(page, 'Change ntp-server for the group north').click();
    await page.getByLabel('For a member').check();
    await page.getByLabel('Member', { exact: true }).fill('clinic-2');
    await page.getByLabel('Value', { exact: true }).fill('192.0.2.7');
    await button(page, 'Publish').click();
    await expect
      .poll(() => wordsOf(levels))
      .toEqual([
        '192.0.2.1 everybody else 0 members Change… Unset…',
        '192.0.2.9 group north 1 member Change… Unset…',
        '192.0.2.7 clinic-2 own value Change… Unset…',
      ]);
    await page.keyboard.press('/');
    await page.keyboard.type('NORTH');
    await expect.poll(() => page.locator('[data-level]').count()).toBe(1);

    const theirs = await browser.open(member, { view: 'params' });
    await theirs.getByLabel('Show the values of a member or group').fill('clinic-1');
    await theirs.keyboard.press('Enter');
    await expect
      .poll(() => wordsOf(theirs.locator('[data-param="ntp-server"] [data-level]')))
      .toEqual(['192.0.2.9 group north']);
    await button(theirs, `Show all ${long.length} characters of notice`).click();
    await expect.poll(() => theirs.locator('[data-param="notice"] .value').textContent()).toBe(long);

    await button(page, 'Unset ntp-server for the group north').click();
    await button(page, 'Unset ntp-server').click();
    await page.getByText('No param matches.').waitFor();
    expect(await leader.ask('grove', 'param', 'get', 'ntp-server')).toMatchObject({ value: '192.0.2.1' });
  });

  it('are tried on a chosen member; the trial is widened, pauses when a member is revoked, and is resumed and aborted', async ({
    place,
    browser,
  }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    await leader.ask('grove', 'param', 'set', 'release', '1.5', '--wait');
    for (const node of [member, leader]) {
      await node.ask('apps', 'create', 'till', '--param', 'release', '--on-change', '/bin/true');
      await node.ask('grove', 'map', 'till', 'release', 'release');
    }
    await appsReported(leader, leader, member);
    const page = await browser.open(leader, { view: 'params' });
    await button(page, 'Change release').click();
    await page.getByLabel('Value', { exact: true }).fill('1.6');
    await page.getByLabel('Try first on…').check();
    await page.getByLabel('Members or groups that I choose').check();
    await page.getByLabel('clinic-2', { exact: true }).check();
    await page.getByLabel('Then in waves').fill('100%');
    await page.getByLabel('Promote by itself').check();
    expect(await seriousFindings(page)).toEqual([]);
    await button(page, 'Start the trial').click();
    await page.locator('[data-trial="baking"]').getByText('left of 5 min').waitFor();
    await expect.poll(() => wordsOf(page.locator('[data-level].tried'))).toEqual(['1.6 on trial 1 member']);
    expect(await seriousFindings(page)).toEqual([]);

    const waves = () => wordsOf(page.locator('.trial-waves li'));
    await expect.poll(waves).toEqual(['Wave 1 first members 1 in all', 'Wave 2 100% not begun']);
    await button(page, 'Widen…').click();
    await button(page, 'Widen').click();
    await expect.poll(waves).toContain('Wave 2 100% 2 in all');
    await member.stop();
    await page.locator('.trial-members').getByText('silent', { exact: true }).waitFor();
    await leader.ask('grove', 'revoke', 'clinic-2');
    await button(page, 'Resume…').click();
    await page.getByLabel('Bake time').fill('7');
    await button(page, 'Resume').click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await leader.ask('grove', 'trial')).toMatchObject({ trial: { bake_secs: 420, promotes: true } });
    await page.locator('[data-trial]').getByRole('button', { name: 'Abort…' }).click();
    await button(page, 'Abort').click();
    await page.locator('[data-trial="aborted"]').waitFor();
    await expect.poll(() => page.locator('[data-level].tried').count()).toBe(0);

    // A restarted leader has forgotten the reports, which does not mean that the member has no app.
    await browser.closePages();
    await leader.stop();
    const later = await browser.open(await startInspected(place, 'clinic-1'), { view: 'params' });
    await expect.poll(() => later.locator('.trial-members .chip').allTextContents()).toEqual(['no evidence']);
  });

  it('are not tried on every member when a wave is the number of a site', async ({ place, browser }) => {
    const [leader] = await growGrove(place, ['office', 'pilot', '1041', '1042']);
    await leader.ask('grove', 'param', 'set', 'price', '100', '--wait');
    const page = await browser.open(leader, { view: 'params' });
    await button(page, 'Change price').click();
    await page.getByLabel('Value', { exact: true }).fill('200');
    await page.getByLabel('Try first on…').check();
    await page.getByLabel('Members or groups that I choose').check();
    await page.getByLabel('pilot', { exact: true }).check();
    await page.getByLabel('Then in waves').fill('1042, 100%');
    await page.getByText('write name:1042 for that member').waitFor();
    expect(await button(page, 'Start the trial').isDisabled()).toBe(true);
    await page.getByLabel('Then in waves').fill('name:1042, count:3');
    await button(page, 'Start the trial').click();

    await button(page, 'Widen…').click();
    await page.getByLabel('Wave', { exact: true }).fill('1041');
    await page.getByText('write name:1041 for that member').waitFor();
    expect(await button(page, 'Widen').isDisabled()).toBe(true);
    await page.getByLabel('Wave', { exact: true }).fill('name:1041');
    await button(page, 'Widen').click();
    await expect
      .poll(() => wordsOf(page.locator('.trial-waves li')))
      .toEqual([
        'Wave 1 first members 1 in all',
        'Wave 2 1041 2 in all',
        'Wave 3 1042 not begun',
        'Wave 4 3 more not begun',
      ]);
  });

  it('are exported, and a file is applied only on top of the version of its preview', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['clinic-1']);
    await leader.ask('grove', 'param', 'set', 'greeting', 'kia ora');
    const page = await browser.open(leader, { view: 'params' });
    const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Export').click()]);
    expect(readFileSync(await download.path(), 'utf8')).toBe((await leader.ctl('grove', 'export')).stdout);

    await button(page, 'Apply a file…').click();
    const buffer = Buffer.from('DB_HOST=db.example\r\n');
    await page.getByLabel('Or take a file').setInputFiles({ name: '.env', mimeType: 'text/plain', buffer });
    await page.getByLabel('Prune').check();
    await button(page, 'Preview').click();
    await page.getByText('DB_HOST becomes db-host').waitFor();
    await leader.ask('grove', 'param', 'set', 'unseen', 'by the preview');
    await button(page, 'Publish').click();
    await page.getByRole('alert').getByText('unseen is “by the preview” now').waitFor();
    await page.locator('.preview').getByText('by the preview').waitFor();
    await button(page, 'Publish anyway').click();
    await page.locator('[data-param="db-host"]').waitFor();
    expect(await leader.ask('grove', 'params')).toMatchObject([{ name: 'db-host', value: 'db.example' }]);
  });
});

it('the history has all stored versions, and reverts to the values that a version had', async ({
  place,
  browser,
}) => {
  const [leader] = await growGrove(place, ['clinic-1']);
  const message = '<b>the `new` one</b>';
  await leader.ask('grove', 'param', 'set', 'greeting', 'שלום');
  await leader.ask('grove', 'param', 'set', 'greeting', 'مرحبا', '--message', message);
  await leader.ask('grove', 'param', 'set', 'greeting', 'kia ora');
  const client = await connectLocally(leader.dataDir);
  for (let count = 0; count < 105; count += 1)
    await client.request('/grove/params/set', { name: 'counter', value: `${count}` });
  await client.dispose();
  const values = async () =>
    ((await leader.ask('grove', 'params')) as readonly { value: string }[]).map(({ value }) => value);

  const page = await browser.open(leader, { view: 'params' });
  await button(page, 'History of greeting').click();
  await button(page, 'Revert to here: greeting at version 2').click();
  await button(page, 'Revert').click();
  await expect.poll(values).toEqual(['104', 'שלום']);

  await goTo(page, 'history');
  const third = page.locator('[data-version="3"]');
  await page.getByLabel('Find', { exact: true }).fill('`new`');
  await expect.poll(() => third.locator('.version-message').textContent()).toBe(`“${message}”`);
  await page.getByLabel('Find', { exact: true }).fill('');
  await button(page, 'Show older versions').click();
  await page.locator('[data-version="1"]').waitFor();
  await expect.poll(() => third.locator('.by').textContent()).toBe(`by ${userInfo().username}`);
  const [was, becomes] = await Promise.all(
    ['שלום', 'مرحبا'].map((text) => third.getByText(text).boundingBox()),
  );
  expect(was?.x).toBeLessThan(becomes?.x ?? 0);
  await button(page, 'Revert to here: version 3').click();
  await page.locator('.preview').getByText('counter').waitFor();
  await button(page, 'Revert').click();
  await expect.poll(values).toEqual(['مرحبا']);
});

/** In the open dialog, if there is one. */
function button(page: Page, name: string): Locator {
  return page.locator('dialog, body:not(:has(dialog))').getByRole('button', { name, exact: true });
}

async function wordsOf(rows: Locator): Promise<readonly string[]> {
  return (await rows.allInnerTexts()).map((text) => text.trim().replace(/\s+/g, ' '));
}
