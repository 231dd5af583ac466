/** The view Apps, and the apps in a member's row. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { goTo } from './browser.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

it('the view Apps shows why a member undid a value, leads to that member, and retries there', async ({
  place,
  browser,
}) => {
  const [leader, site] = await growGrove(place, ['office', 'nelson']);
  const [file, fixed] = [join(place.path, 'shop.json'), join(place.path, 'fixed')];
  const script = `[ "$PARAM_RELEASE" = 1.5 -o -e ${fixed} ] || { echo '<b>no backend</b>'; exit 3; }`;
  const definition = {
    app: 'shop',
    params: [{ name: 'release', required: true }],
    follow: { release: 'release' },
    on_change: ['/bin/sh', '-c', script],
    confirm: { command: ['echo', 'status: <i>7</i> orders'], for: '0s' },
    tell_leader: true,
  };
  writeFileSync(file, JSON.stringify(definition));
  await site.ask('apps', 'apply', file);
  await leader.ask('set', 'release', '1.5', '--wait');
  await leader.ask('set', 'release', '1.6');

  const page = await browser.open(leader, { view: 'overview' });
  await page.locator('.failure dd pre').getByText('<b>no backend</b>').waitFor();
  await page.getByRole('navigation').getByRole('link', { name: 'Apps' }).click();
  const line = page.locator('[data-app-line="shop on nelson"]');
  await page.locator('[data-fleet-app="shop"]').getByText('1 undone').waitFor();
  await line.getByText('<b>no backend</b>').waitFor();
  await expect.poll(() => line.textContent()).toContain('release=1.5');
  const headings = page.getByRole('table').getByRole('columnheader');
  expect(await headings.allTextContents()).toEqual([
    'App or member',
    'State',
    'Release',
    'Values',
    'Actions',
  ]);
  const valuesLeft = (await headings.nth(3).boundingBox())?.x;
  const values = page.getByRole('cell', { name: 'release=1.5' });
  expect(await values.evaluateAll((cells) => cells.map((cell) => cell.getBoundingClientRect().x))).toEqual([
    valuesLeft,
    valuesLeft,
  ]);
  await line.getByRole('link', { name: 'nelson' }).click();
  await page.locator('[data-member="nelson"]').getByText('Host name').waitFor();
  await page
    .locator('[data-member="nelson"]')
    .getByText(/ memory, .* disk free/)
    .waitFor();

  writeFileSync(fixed, '');
  await line.getByRole('button', { name: 'Retry shop on nelson' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Retry', exact: true }).click();
  await line.getByText('without health monitoring').waitFor();
  await line.getByText(/^<i>7<\/i> orders \((just now|.+ ago)\)$/).waitFor();
  await expect.poll(() => line.textContent()).toContain('release=1.6');
});

it('retries a failure on all the members that share it', async ({ place, browser }) => {
  const nodes = await growGrove(place, ['office', 'nelson']);
  const [file, broken] = [join(place.path, 'shop.json'), join(place.path, 'broken')];
  const app = {
    app: 'shop',
    params: [{ name: 'release', required: true }],
    follow: { release: 'release' },
    on_change: ['/bin/sh', '-c', `[ "$PARAM_RELEASE" = 1.5 -o ! -e ${broken} ]`],
    confirm: true,
  };
  writeFileSync(file, JSON.stringify(app));
  writeFileSync(broken, '');
  for (const node of nodes) await node.ask('apps', 'apply', file);
  await nodes[0].ask('set', 'release', '1.5', '--wait');
  await nodes[0].ask('set', 'release', '1.6');
  const page = await browser.open(nodes[0]);
  const failure = page.locator('.failure', { hasText: 'nelson and 1 more' });
  await failure.getByRole('button', { name: 'Retry…' }).click();
  rmSync(broken);
  await page.getByRole('dialog').getByRole('button', { name: 'Retry', exact: true }).click();
  await page.getByText('The retry is published').waitFor();
  await page.locator('.failure').waitFor({ state: 'detached' });
});

it('lays out the apps of This node, and resumes a held one from Apps', async ({ place, browser }) => {
  const [leader] = await growGrove(place, ['office']);
  const file = join(place.path, 'shop.json');
  writeFileSync(file, JSON.stringify({ app: 'shop', on_change: ['true'] }));
  await leader.ask('apps', 'apply', file);
  await leader.ask('apps', 'run', 'shop');
  const page = await browser.open(leader, { view: 'node' });
  await page.getByText('Last runs').click();
  const run = page.locator('.runs li').first();
  const [time, words] = await Promise.all(
    ['time', 'span'].map((part) => run.locator(part).first().boundingBox()),
  );
  expect((words?.x ?? 0) - (time?.x ?? 0) - (time?.width ?? 0)).toBeGreaterThan(8);

  await leader.ask('apps', 'hold', 'shop');
  await goTo(page, 'apps');
  await page.getByRole('button', { name: 'Resume shop on office' }).click();
  await page.locator('dialog [type="submit"]').click();
  await page.locator('[data-fleet-app="shop"]').getByText('without health monitoring').waitFor();
});

it("a member's app is restarted and diagnosed with its buttons, and the output stays text", async ({
  place,
  browser,
}) => {
  const [leader, site] = await growGrove(place, ['office', 'nelson']);
  const [file, log] = [join(place.path, 'shop.json'), join(place.path, 'log')];
  const on_change = ['/bin/sh', '-c', `echo "<b>$REASON</b>" >> ${log}`];
  writeFileSync(file, JSON.stringify({ app: 'shop', on_change, diagnose: ['cat', log] }));
  writeFileSync(log, '');
  await site.ask('apps', 'apply', file);

  const page = await browser.open(leader, { view: 'apps?open=shop' });
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Restart shop on nelson' }).click();
  await dialog.getByRole('button', { name: 'Restart', exact: true }).click();
  await expect.poll(() => readFileSync(log, 'utf8')).toContain('<b>run</b>');
  await page.getByRole('button', { name: 'Diagnose shop on nelson' }).click();
  await dialog.getByRole('button', { name: 'Diagnose', exact: true }).click();
  expect(await dialog.locator('pre').textContent()).toBe(readFileSync(log, 'utf8'));

  await site.stop();
  await dialog.getByRole('button', { name: 'Diagnose again' }).click();
  await dialog.getByRole('alert').getByText('nelson is off').waitFor();
});

it("a member's row ends a hold, and names the hand edit that is then repaired", async ({
  place,
  browser,
}) => {
  const [leader, site] = await growGrove(place, ['office', 'nelson']);
  const [file, target] = [join(place.path, 'shop.json'), join(place.path, '<b>.conf')];
  writeFileSync(file, JSON.stringify({ app: 'shop', render: [{ target, template: 'right' }] }));
  await site.ask('apps', 'apply', file);
  await expect.poll(() => readFileSync(target, 'utf8')).toBe('right');
  await site.ask('apps', 'hold', 'shop');
  writeFileSync(target, 'edited');
  const page = await browser.open(leader, { view: 'members' });
  await page.getByRole('button', { name: 'More about nelson' }).click();
  await page.getByRole('button', { name: 'Resume shop on nelson' }).click();
  await page
    .getByRole('dialog')
    .getByRole('button', { name: /^Resume/ })
    .click();
  await page.getByText(`A hand edit of ${target} was repaired`).waitFor();
});
