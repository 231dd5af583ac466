/** Signed apps on the page. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { expect } from 'vitest';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { goTo } from './browser.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';
import { shopGrove } from './shop-grove.ts';

it('publishes a pasted signed file, shows its digest and changed lines, and gives a line with the signers', async ({
  place,
  browser,
}) => {
  const [leader] = await growGrove(place, ['office']);
  const key = makeSigningKey(place.path);
  const text = 'app: shop\nuser: root\n';
  await leader.ask('set', 'app-shop', key.sign(text));
  const page = await browser.open(leader, { view: 'params' });
  await page.locator('.level-value', { hasText: /^[0-9a-f]{12} by SHA256:/ }).waitFor();
  await page.getByRole('button', { name: 'Change app-shop' }).click();
  await page.getByLabel('Value', { exact: true }).fill(key.sign(`${text}rest: 5s\n`));
  await page.getByRole('dialog').getByRole('button', { name: 'Publish' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'History of app-shop' }).click();
  await expect
    .poll(() => page.locator('.difference-line.in').allTextContents())
    .toEqual([expect.stringContaining('by SHA256:'), '+rest: 5s\n']);

  await goTo(page, 'members');
  await page.getByRole('button', { name: 'Add machines…' }).click();
  await page.getByLabel('Signers of apps').fill(key.publicKey);
  await page.getByRole('button', { name: 'Create the token' }).click();
  expect(await page.getByLabel('Paste this line on each new machine').inputValue()).toContain(
    `apps trust "${key.publicKey.replace(/ key$/, '')}" && sudo seedling-ctl join `,
  );
});

it('asks before it publishes a value that a signed app will refuse', async ({ place, browser }) => {
  const [leader] = await growGrove(place, ['office']);
  const text = 'app: shop\nuser: root\nparams: [{name: port, pattern: "[0-9]+"}]\nfollow: {port: port}\n';
  await leader.ask('set', 'port', '80');
  await leader.ask('set', 'app-shop', makeSigningKey(place.path).sign(text));
  const page = await browser.open(leader, { view: 'params' });
  await page.getByRole('button', { name: 'Change port' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Value', { exact: true }).fill('eighty');
  await dialog.getByRole('button', { name: 'Publish', exact: true }).click();
  await dialog.getByText('shop on office: port will refuse the value of port').waitFor();
  expect((await leader.ctl('get', 'port')).stdout).toBe('80\n');
  await dialog.getByRole('button', { name: 'Publish this value' }).click();
  await dialog.waitFor({ state: 'detached' });
  expect((await leader.ctl('get', 'port')).stdout).toBe('eighty\n');
});

it('publishes a value of a failed release without a question, and warns', async ({ place, browser }) => {
  const { leader, key } = await shopGrove(place, ['site-1']);
  await leader.ask('set', 'port', '80');
  for (const command of ['/bin/true', '/bin/false']) {
    const text = `app: shop\nuser: ${userInfo().username}\nparams: [{name: port}]\nfollow: {port: port}\non_change: [${command}]\nconfirm: true\n`;
    await leader.ctl('set', 'app-shop', key.sign(text), '--on', 'sites', '--wait');
  }
  const page = await browser.open(leader, { view: 'params' });
  await page.getByRole('button', { name: 'Change port' }).click();
  await page.getByLabel('Value', { exact: true }).fill('81');
  await page.getByRole('dialog').getByRole('button', { name: 'Publish', exact: true }).click();
  await page.getByText('will run again on site-1').waitFor();
  expect((await leader.ctl('get', 'port')).stdout).toBe('81\n');
});

it('names the release that a member runs, and rolls back past a failed one', async ({ place, browser }) => {
  const { leader, release, lastStarted } = await shopGrove(place, ['site-1']);
  await release('shop', 'Fix <b>totals</b>');
  await release('shop', 'A broken basket');
  const page = await browser.open(leader, { view: 'overview' });
  const rows = () =>
    page.getByRole('list', { name: 'Releases of shop' }).getByRole('listitem').allTextContents();
  const first = expect.stringMatching(/^release 4 Fix <b>totals<\/b>.*(ago|now)site-1$/);
  await expect
    .poll(rows)
    .toEqual([first, expect.stringMatching(/^release 5 A broken basket.*not running on 1 of 1$/)]);

  await release('shop', 'A wrong fix');
  await goTo(page, 'apps');
  await page.getByRole('button', { name: 'Roll back shop' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByText('A new version publishes release 4').waitFor();
  await dialog.getByLabel('Back to').selectOption('release 6 "A wrong fix"');
  await dialog.getByText('Nothing would change.').waitFor();
  await dialog.getByLabel('Back to').selectOption('the last good release');
  await dialog.getByRole('button', { name: 'Roll back', exact: true }).click();
  await expect.poll(rows).toEqual([first]);
  await page.getByRole('button', { name: 'Roll back shop' }).waitFor({ state: 'detached' });
  expect(lastStarted('shop')).toBe('Fix <b>totals</b>');

  await goTo(page, 'history');
  expect(await page.locator('[data-version="7"] .becomes').textContent()).toBe('release 4 Fix <b>totals</b>');
  expect(await page.locator('[data-version="5"] .chip.bad').textContent()).toBe('failed');
});

it('tells deploys, rollbacks and trials apart in the newest versions', async ({ place, browser }) => {
  const { leader, key, release } = await shopGrove(place, ['site-1']);
  const page = await browser.open(leader, { view: 'overview' });
  const says = (text: string) =>
    expect.poll(() => page.locator('.recent bdi').first().textContent()).toBe(text);
  await release('shop', 'First');
  await release('shop', 'Roll shop back in name only');
  await says('shop deployed: Roll shop back in name only');
  await leader.ask('restart', 'shop', '--on', 'site-1');
  await says('Restart of shop on site-1');
  await leader.ask('apps', 'rollback', 'shop', '--message', 'Too slow');
  await says('shop rolled back: Too slow');
  await release('shop', 'Third');
  await leader.ask('apps', 'rollback', 'shop', '--on', 'site-1', '--message', 'Only here');
  await says('shop rolled back: Only here');
  const till = key.sign(
    `app: till\nuser: ${userInfo().username}\non_change: [/bin/true]\nconfirm: { command: [/bin/true] }\n`,
  );
  await leader.ask('set', 'app-till', till, '--on', 'sites', '--try-on', 'site-1', '--message', 'New');
  await says('Trial started; till tried: New');
  await leader.ask('trial', 'promote', '--accept=not-passed');
  await says('Trial promoted; till deployed: New');
  await leader.ask('set', 'app-till', '', '--on', 'site-1', '--accept=holding');
  await says('till turned off');
  await leader.ask('unset', 'app-till', '--on', 'site-1', '--accept=holding');
  await says('till unset');
});

it('shows the risks of a rollback, and drops a `keep` only past its guard', async ({ place, browser }) => {
  const { leader, key } = await shopGrove(place, ['site-1']);
  const file = place.directory('shop.yaml');
  mkdirSync(place.directory('shop'));
  writeFileSync(place.directory('shop/page'), 'one');
  for (const more of ['', ', keep: [/data/]']) {
    writeFileSync(
      file,
      `app: shop\nuser: ${userInfo().username}\nconfirm: false\nrender: [{source: shop/, target: ${place.directory('srv')}/${more}}]\n`,
    );
    await leader.ask('apps', 'deploy', file, '--key', key.file, '--on', 'sites');
  }
  const page = await browser.open(leader, { view: 'apps' });
  await page.getByRole('button', { name: 'Roll back shop' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByText('no longer has /data/').waitFor();
  await dialog.getByRole('button', { name: 'Roll back', exact: true }).click();
  const accept = dialog.getByRole('button', { name: 'Publish anyway' });
  await accept.waitFor();
  expect((await leader.ctl('get', 'app-shop', '--on', 'sites')).stdout).toContain('keep');
  await accept.click();
  await dialog.waitFor({ state: 'detached' });
  expect((await leader.ctl('get', 'app-shop', '--on', 'sites')).stdout).not.toContain('keep');
});
