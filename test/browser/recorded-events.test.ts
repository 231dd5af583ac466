/** Events claims no more than the node has recorded, and no less than its event log has. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import * as z from 'zod';
import { loadUserKey } from '../../src/node/operator/index.ts';
import { servePage } from '../cli/served-page.ts';
import { operatedNode } from '../daemon/secret-nodes.ts';
import { confirmWithin, type Daemon, type Place } from '../processes/support.ts';
import { unusedPort } from '../unused-port.ts';
import { goTo } from './browser.ts';
import { eventWords } from './machines-page.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

it('keeps the actors of earlier rows when the node restarts', async ({ place, browser }) => {
  const argv = ['--inspect', `127.0.0.1:${await unusedPort()}`];
  const node = await place.start('office', { argv });
  await node.ask('grove', 'init', '--label', 'office');
  await addApp(place, node, 'till');
  await addApp(place, node, 'motd');
  const page = await browser.open(node, { view: 'machines', height: 3_000 });
  await undoneValue(node, 'till');
  const search = page.getByLabel('Event type contains');
  await search.fill('undo');
  await page.locator('.event', { hasText: 'till: undone' }).waitFor();
  const before = await rowsOf(page);

  await node.stop();
  await page.locator('.feed.lost').waitFor();
  await place.start('office', { argv });
  await page.locator('.event.lost').first().waitFor();
  // Another filter makes the rows anew.
  await search.fill('UNDO');
  await page.locator('.event', { hasText: 'a gap' }).first().waitFor();
  await expect.poll(async () => (await rowsOf(page)).slice(0, before.length)).toEqual(before);
  await page.locator('[data-actor="app.till"]').click();
  await page.locator('.panel-state', { hasText: 'undone' }).waitFor();
  await expect.poll(() => page.locator('.context').textContent()).toContain('till');

  await page.getByRole('link', { name: 'Events', exact: true }).click();
  await page.locator('.event button', { hasText: 'till: undoing' }).first().click();
  const states = () => page.locator('[data-actor="app.till"] .actor-state').allTextContents();
  await expect.poll(states).toEqual([expect.stringContaining('undoing')]);
  await page.getByRole('link', { name: 'Chart', exact: true }).click();
  await page.locator('.panel-state', { hasText: 'undoing' }).waitFor();
  browser.forget(/ERR_CONNECTION|WebSocket/);
});

it('opens with the failures of the event log and the beginning of the recording, and says when its key is revoked', async ({
  place,
  browser,
}) => {
  const node = await place.start('office');
  await node.ask('grove', 'init', '--label', 'office');
  await addApp(place, node, 'till');
  await undoneValue(node, 'till');
  const env = { HOME: place.path };
  const { fingerprint } = loadUserKey(env);
  await node.ask('keys', 'authorise', fingerprint, 'ana', '--role', 'read');
  const served = await servePage(['--host', node.listening[0], '--fingerprint', node.fingerprint], env);
  const page = await browser.openAt(served.href);
  await goTo(page, 'machines');
  await page.locator('[data-actor="supervisor"]').waitFor();
  await expect.poll(() => failuresOf(page)).toBe('Failures 1');
  expect(await rowsOf(page)).toEqual([
    expect.stringMatching(/event log till failed its probation/),
    expect.stringMatching(/event log till: the change was undone/),
    expect.stringContaining('recording began'),
  ]);
  await page.getByLabel('Event type contains').fill('no such event');
  await page.getByText('No event matches the filter.').waitFor();

  await node.ask('keys', 'revoke', fingerprint);
  await page.getByRole('heading', { name: 'The node refuses this page' }).waitFor();
  expect(await served.exited).toBe(3);
  browser.forget(/403|502|WebSocket/);
});

it('counts a failure while its undo is still on probation', async ({ place, browser }) => {
  const node = await place.start('office');
  await node.ask('grove', 'init', '--label', 'office');
  await addApp(place, node, 'till', { for: '4s' });
  const watch = await node.follow();
  await node.ask('set', 'till-mode', 'leaky');
  await watch.event(({ type, reason }) => type === 'OperationStarted' && reason === 'undo', 'the undo');
  const env = { HOME: place.path };
  await node.ask('keys', 'authorise', loadUserKey(env).fingerprint, 'ana', '--role', 'read');
  const served = await servePage(['--host', node.listening[0], '--fingerprint', node.fingerprint], env);
  const page = await browser.openAt(served.href);
  await goTo(page, 'machines');
  await page.locator('.event', { hasText: 'till failed its probation' }).waitFor();
  expect(await failuresOf(page)).toBe('Failures 1');
});

it('counts a failed run that changes no state, shows its app in trouble, and gives its checker an address', async ({
  place,
  browser,
}) => {
  const [node] = await growGrove(place, ['office']);
  const file = join(place.path, 'till.json');
  const render = [{ target: join(place.path, 'till.conf'), template: 'open', check: ['false'] }];
  writeFileSync(file, JSON.stringify({ app: 'till', render }));
  await node.ask('apps', 'apply', file);
  const page = await browser.open(node, { view: 'machines' });
  await page.locator('.event.of-failure', { hasText: 'run.failed (till)' }).first().waitFor();
  await page.locator('.is-bad[data-actor="app.till"]').waitFor();
  await page.locator('[data-actor="checker"]').click();
  expect(page.url()).toContain('actor=app.till.health.checker');
  await goTo(page, 'node');
  await page
    .locator('.activity li', { hasText: /till: a change failed .*check/ })
    .first()
    .waitFor();
});

it('counts a program’s refusal of its values', async ({ browser }) => {
  const node = await operatedNode({ inspector: { address: '127.0.0.1:0' } });
  await node.request('/grove/init', { label: 'office' });
  await node.config({ 'max-items': z.coerce.number().default(10) }, () => {}, { name: 'shop' });
  const page = await browser.open(node, { view: 'machines' });
  await node.request('/grove/params/set', { name: 'max-items', value: 'many' });
  await page.locator('.event.of-failure', { hasText: 'value.refused (max-items of shop' }).waitFor();
  expect(await failuresOf(page)).toBe('Failures 1');
  await browser.closePages();
});

it('counts a value that an app’s pattern refuses, and shows the app in trouble until one fits', async ({
  place,
  browser,
}) => {
  const [node] = await growGrove(place, ['office']);
  await addApp(place, node, 'till');
  const page = await browser.open(node, { view: 'machines' });
  await page.locator('.is-good[data-actor="app.till"]').waitFor();
  await node.ask('set', 'till-mode', 'NO 1');
  await page.locator('.event.of-failure', { hasText: 'value.refused (mode of till: incompatible' }).waitFor();
  expect(await failuresOf(page)).toBe('Failures 1');
  await page.locator('.is-bad[data-actor="app.till"]').waitFor();
  await goTo(page, 'node');
  await page.locator('.apps .chip.bad', { hasText: 'refuses a value' }).waitFor();
  await node.ask('set', 'till-mode', 'sound');
  await page.locator('.apps .chip.good').waitFor();
});

/**
 * The app follows `APP-mode`, refuses all but lower-case letters, and fails its probation with any value but
 * `sound`.
 */
async function addApp(place: Place, node: Daemon, app: string, times = {}): Promise<void> {
  await node.ask('set', `${app}-mode`, 'sound');
  const file = join(place.path, `${app}.json`);
  const confirm = {
    command: ['/bin/sh', '-c', 'test "$PARAM_MODE" = sound'],
    within: confirmWithin,
    ...times,
  };
  const params = [{ name: 'mode', pattern: '[a-z]+' }];
  writeFileSync(
    file,
    JSON.stringify({ app, params, follow: { mode: `${app}-mode` }, on_change: ['true'], confirm }),
  );
  await node.ask('apps', 'apply', file);
  await expect
    .poll(() => node.ask('grove', 'mappings'))
    .toContainEqual(expect.objectContaining({ app, state: 'in-sync' }));
}

async function undoneValue(node: Daemon, app: string): Promise<void> {
  const watch = await node.follow();
  await node.ask('set', `${app}-mode`, 'leaky');
  await watch.event(({ type }) => type === 'AppRolledBack', 'the undo');
}

function rowsOf(page: Page): Promise<readonly string[]> {
  return page.locator('.event').evaluateAll(eventWords);
}

async function failuresOf(page: Page): Promise<string | undefined> {
  return (await page.locator('.subjects .of-failure').textContent())?.trim();
}
