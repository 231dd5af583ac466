/**
 * Operators find and fix the faults of three sites through `seedling-ctl page --host`. The sites and the
 * laptop with the browser are behind NATs of their own, no node has `--inspect`, and no command runs on a
 * site. A shared directory stands for what the sites depend on: a file server with their definitions, a
 * mirror with releases, and their services.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { loadUserKey, type OperatorRole } from '../../../src/node/operator/index.ts';
import { canSeparate, layInternet } from '../../processes/namespaces.ts';
import { createPlace, ctlProgram, startChild } from '../../processes/support.ts';
import { browserOf, findChromium, goTo, startChromium } from '../browser.ts';

const sites = ['typo', 'died', 'undid'] as const;
type Site = (typeof sites)[number];

const listen = ['[::]:7891'];
const waitMsMax = 120_000;

it.runIf(canSeparate())(
  'finds a refused definition, a dead service and the reason of an undo, retries, and shows all green',
  { timeout: 600_000 },
  async () => {
    const { shared, writeDefinition, pageOf, complaints } = await startFleet();
    const ana = await pageOf('ana', 'admin');
    const ben = await pageOf('ben', 'publish');
    const cleo = await pageOf('cleo', 'read');
    for (const site of ['died', 'undid'] as const)
      await tillOn(ana, site).getByText('healthy', { exact: true }).waitFor();

    rmSync(shared('undid', '2.0'));
    await goTo(ana, 'params');
    await ana.getByRole('button', { name: 'Change release', exact: true }).click();
    await ana.getByLabel('Value', { exact: true }).fill('2.0');
    await submit(ana, 'Publish');
    await goTo(ana, 'apps?open=till');
    await tillOn(ana, 'died').filter({ hasText: '2.0' }).getByText('healthy', { exact: true }).waitFor();
    // The change is confirmed, so only the watch of `confirm.every` can notice this.
    rmSync(shared('died', 'service'));

    for (const page of [ben, cleo]) {
      await tillOn(page, 'typo').getByText('refused', { exact: true }).waitFor();
      await tillOn(page, 'died').filter({ hasText: '2.0' }).getByText('unhealthy', { exact: true }).waitFor();
      await tillOn(page, 'undid').filter({ hasText: '1.0' }).getByText('undone', { exact: true }).waitFor();
      await page.locator('header .chip.bad').waitFor();
    }
    await tillOn(ben, 'undid').getByText('the mirror has no <b>2.0</b>').waitFor();
    expect(await cleo.getByRole('button', { name: /Retry|Undo|Restart|Diagnose/ }).count()).toBe(0);
    expect(await cleo.content()).not.toContain('the mirror has no');
    for (const method of ['/grove/apps', '/grove/rollout', '/grove/members', '/grove/status'])
      expect(await post(cleo, method)).not.toContain('the mirror has no');
    for (const method of ['/grove/retry', '/grove/undo'])
      expect(await post(cleo, method)).toContain('"unauthorized"');

    writeDefinition('typo', 'follow');
    writeFileSync(shared('undid', '2.0'), '');
    await ben.getByRole('button', { name: 'Retry all apps on all members' }).click();
    await submit(ben, 'Retry');
    for (const site of sites)
      await tillOn(cleo, site).filter({ hasText: '2.0' }).getByText('healthy', { exact: true }).waitFor();
    await cleo.locator('header .chip.good').waitFor();

    await goTo(cleo, 'history');
    await cleo.locator('[data-version]', { hasText: 'release' }).getByText('by ana').waitFor();
    await cleo.locator('[data-version]').first().getByText('by ben').waitFor();
    expect(complaints).toEqual([]);
  },
);

function tillOn(page: Page, site: Site) {
  return page.locator(`[data-app-line^="till on ${site}-"]`);
}

async function submit(page: Page, name: string): Promise<void> {
  await page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
}

/** Calls a method with the page's session, whether or not the page has a button for it. */
function post(page: Page, method: string): Promise<string> {
  return page.evaluate(async (body) => {
    const headers = { 'content-type': 'application/json' };
    return (await fetch('/api/request', { method: 'POST', headers, body })).text();
  }, JSON.stringify({ method }));
}

async function startFleet() {
  const place = createPlace();
  const internet = await layInternet();
  onTestFinished(async () => {
    await place.clear();
    internet.close();
  });
  const [office, laptop] = [await internet.inPublic(), await internet.behindNat()];
  const leader = await place.start('office', { listen, through: office.enter });
  async function onLeader(...words: readonly string[]) {
    const ctl = startChild(
      ctlProgram,
      ['--data-dir', leader.dataDir, '--json', ...words],
      {},
      'none',
      office.enter,
    );
    expect((await ctl.exited).code, ctl.stderr.join('\n')).toBe(0);
    return JSON.parse(ctl.stdout.join('\n'));
  }
  await onLeader('init', '--label', 'office');
  await onLeader('set', 'release', '1.0');

  const shared = (site: Site, name = '') => join(place.path, 'shared', site, name);
  function writeDefinition(site: Site, follow: string): void {
    const check = `cd "$0"; test -e "$PARAM_RELEASE" || { echo "the mirror has no <b>$PARAM_RELEASE</b>"; exit 1; }; test -e service`;
    const definition = {
      app: 'till',
      params: [{ name: 'release' }],
      [follow]: { release: 'release' },
      on_change: ['touch', shared(site, 'service')],
      confirm: { command: ['/bin/sh', '-c', check, shared(site)], within: '5s', every: '2s' },
      tell_leader: true,
    };
    writeFileSync(shared(site, 'till.json'), JSON.stringify(definition));
  }
  for (const site of sites) {
    mkdirSync(shared(site), { recursive: true });
    for (const name of ['1.0', '2.0', 'service']) writeFileSync(shared(site, name), '');
    writeDefinition(site, site === 'typo' ? 'folow' : 'follow');
    const { token } = await onLeader('token', 'create', '--label-prefix', `${site}-`);
    const argv = ['--join', token, '--apps-dir', shared(site)];
    await place.start(site, { listen, argv, through: (await internet.behindNat()).enter });
  }

  const onLaptop = place.directory('chromium');
  writeFileSync(onLaptop, `#!/bin/sh\nexec ${laptop.enter.join(' ')} ${findChromium()} "$@"\n`, {
    mode: 0o700,
  });
  const chromium = await startChromium(onLaptop);
  onTestFinished(() => chromium.close());
  const browser = browserOf(chromium);
  async function pageOf(name: string, role: OperatorRole): Promise<Page> {
    const env = { HOME: place.directory(name), SEEDLING_FINGERPRINT: leader.fingerprint };
    await onLeader('keys', 'authorise', loadUserKey(env).fingerprint, name, '--role', role);
    const ctl = startChild(ctlProgram, ['page', '--host', `${office.ip}:7891`], env, 'none', laptop.enter);
    onTestFinished(() => void ctl.process.kill());
    const page = await browser.openAt((await ctl.firstLine()) ?? expect.fail(ctl.stderr.join('\n')));
    page.setDefaultTimeout(waitMsMax);
    await goTo(page, 'apps?open=till');
    return page;
  }
  return { shared, writeDefinition, pageOf, complaints: browser.complaints };
}
