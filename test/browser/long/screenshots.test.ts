/**
 * Pictures of every view of a grove of real nodes: light, dark and on a phone. `npm run screenshots` names a
 * folder for them in GROVE_SCREENSHOTS. `npm run test:long` takes the pictures on a phone only and deletes
 * them, to see that the clicks still work.
 */
import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { loadUserKey } from '../../../src/node/operator/index.ts';
import { serveTraceFile } from '../../inspector/served-trace.ts';
import {
  createPlace,
  ctlProgram,
  type Daemon,
  deadlineMs,
  type Place,
  startChild,
} from '../../processes/support.ts';
import { type Browser, launchBrowser, type PageOptions } from '../browser.ts';
import { startDemo } from '../demo-page.ts';
import { simulatedTrace } from '../machines-page.ts';
import { growGrove } from '../nodes.ts';
import { shopGrove } from '../shop-grove.ts';

const folder = process.env.GROVE_SCREENSHOTS;
const bytesMax = 256 * 1_024;
const looks = {
  light: { width: 1366, height: 768 },
  dark: { width: 1366, height: 768, dark: true },
  phone: { width: 390, height: 844, touch: true },
} as const satisfies { readonly [name: string]: PageOptions };
const wantedLooks = folder === undefined ? (['phone'] as const) : (['light', 'dark', 'phone'] as const);

const hours = 'Monday to Thursday  8:00 to 17:00\nFriday  8:00 to 12:00';

let place: Place;
let browser: Browser;
let leader: Daemon;
let member: Daemon;
let clinics: readonly [Daemon, Daemon, Daemon, Daemon, Daemon];

beforeAll(async () => {
  place = createPlace();
  browser = await launchBrowser();
  [leader, ...clinics] = await growGrove(place, [
    'office',
    'clinic-1',
    'clinic-2',
    'clinic-3',
    'clinic-4',
    'clinic-5',
  ]);
  leader = await advertised(leader, 'office');
  member = await advertised(clinics[0], 'clinic-1', '[::1]:0');
  clinics = [member, clinics[1], clinics[2], clinics[3], clinics[4]];
  await leader.ask('keys', 'authorise', loadUserKey({ HOME: place.path }).fingerprint, 'ana');
  await leader.ask('grove', 'group', 'add', 'north', 'clinic-1', 'clinic-2');
  await set('firmware', '1.4.2');
  await set('backup-time', '02:30');
  await set('till-hours', hours, '--kind', 'multiline');
  await set('ntp-server', '192.0.2.1');
  await set('ntp-server', '192.0.2.9', '--on', 'north', '--message', 'The north has its own time server');
  await set(
    'till-hours',
    hours.replace('17:00', '18:30'),
    '--kind',
    'multiline',
    '--message',
    'Summer hours',
  );
  await set('smtp-password', 'correct-horse', '--kind', 'password', '--for-all');
  for (const [index, clinic] of clinics.entries()) {
    await addApp(clinic, 'till', 'firmware', index === 2 ? '1.5.0' : 'none');
    await addApp(clinic, 'chrony', 'ntp-server');
    await addApp(clinic, 'backup', 'backup-time');
  }
});
afterEach(() => browser.closePages());
afterAll(async () => {
  await browser.close();
  await place.clear();
  expect(browser.complaints).toEqual([]);
});

describe('while all members are well', () => {
  picture('fleet', 'apps?open=till', async (page) => {
    await expect.poll(() => page.getByText('5 healthy').count(), { timeout: deadlineMs }).toBe(3);
    await page.locator('.app-line').first().waitFor();
    await page.locator('header .chip.good').waitFor();
  });
});

describe('after a value that one member undid, with another member off', () => {
  beforeAll(async () => {
    await clinics[4].stop();
    await set('firmware', '1.5.0', '--message', 'New receipt printer');
  });
  picture('grove', 'overview', (page) => page.getByText('1 undid it').first().waitFor());
  picture('apps', 'apps', (page) => page.getByText('no driver for the receipt printer').first().waitFor());
  picture('members', 'members', (page) => page.locator('.member-name').first().waitFor());
  picture('member-apps', 'members', async (page) => {
    await page.locator('[data-member="clinic-3"] .unfold').click();
    await page.locator('.app-output').waitFor();
  });
  picture('history', 'history', (page) => page.getByText('Summer hours').waitFor());
  picture('revert', 'history', async (page) => {
    await page.locator('[data-version="9"]').getByRole('button', { name: 'Revert to here' }).click();
    await page.getByText('This would change').waitFor();
  });
  picture('editor', 'params', async (page) => {
    await page.getByRole('button', { name: 'Change firmware', exact: true }).click();
    await page.getByLabel('Value', { exact: true }).fill('1.5.1');
    await page.getByLabel('Try first on…').check();
  });
  picture('add-machines', 'members', async (page) => {
    await page.getByRole('button', { name: 'Add machines…' }).first().click();
    await page.getByRole('button', { name: 'Create the token' }).click();
    await page.getByLabel('Paste this line on each new machine').waitFor();
  });
  picture(
    'node',
    'node',
    async (page) => {
      await page.getByText('Last runs').last().click();
      await page.locator('#apps').evaluate((section) => section.scrollIntoView());
    },
    () => clinics[2],
  );
});

describe('after a trial that failed', () => {
  beforeAll(() => set('firmware', '1.5.0-beta', '--try-on', 'clinic-1,clinic-3', '--promote'));
  picture('aborted', 'params', (page) => page.locator('[data-trial="aborted"] .app-output').waitFor());
});

describe('during a trial', () => {
  beforeAll(() => set('firmware', '1.5.1', '--try-on', 'clinic-1,clinic-3', '--bake', '5m', '--promote'));
  afterAll(() => leader.ask('trial', 'promote', '--accept=not-passed'));
  picture('params', 'params', (page) => page.locator('[data-trial="baking"]').waitFor());
});

describe('inside a node', () => {
  picture(
    'publish',
    'machines',
    async (page) => {
      await page.locator('[data-actor="supervisor"]').waitFor({ state: 'attached' });
      await publish();
      await leader.ask('rollout', '--wait');
      const lastEvents = async () => (await page.locator('.event').allTextContents()).slice(-6).join();
      await expect.poll(lastEvents).toMatch(/settled/);
    },
    () => member,
  );
  picture(
    'chart',
    'machines',
    async (page) => {
      await page.goto(
        new URL(`#/machines/chart?actor=peer.${leader.fingerprint.slice(0, 8)}`, page.url()).href,
      );
      await page.locator('[data-state="linked"].active').waitFor();
      await publish();
    },
    () => member,
  );
  picture('gossip-leader', 'machines', (page) => openGossip(page, 'Versions', 'was published here'));
  picture('machines', 'machines', async (page) => {
    await page.getByRole('link', { name: 'All statecharts' }).click();
    await page.locator('[data-machine="peer"] .is-good').first().waitFor();
  });
  picture('convergence', 'convergence', async (page) => {
    await publish();
    await page
      .locator('[data-publish]')
      .first()
      .locator('[data-label="clinic-3"]')
      .getByText(/ m?s$/)
      .waitFor();
  });
});

describe('with a member that reaches the leader only through another', () => {
  let far: Daemon;
  // The leader listens on IPv4 only, and this member on IPv6 only.
  beforeAll(async () => {
    far = await place.start('hill-post', { listen: ['[::1]:0'], argv: ['--inspect', '127.0.0.1:0'] });
    await leader.ask('grove', 'invite', far.fingerprint, 'hill-post');
    await far.ask('grove', 'join', member.listening[1] ?? '', member.fingerprint, leader.fingerprint);
    await leader.ask('rollout', '--wait');
  });
  picture(
    'gossip',
    'machines',
    async (page) => {
      await publish();
      await openGossip(page, 'Versions', 'hill-post eager · sent');
      await page.locator('[data-actor="app.till"]', { hasText: 'settled' }).waitFor({ state: 'attached' });
    },
    () => member,
  );
  picture(
    'reports',
    'machines',
    (page) => openGossip(page, 'Reports', 'hill-post reports directly'),
    () => member,
  );
  picture(
    'reports-far',
    'machines',
    (page) => openGossip(page, 'Reports', 'through clinic-1'),
    () => far,
  );
  picture('reports-leader', 'machines', (page) => openGossip(page, 'Reports', 'through other members'));
});

describe('with three signed apps, and a site that keeps an older release', () => {
  let office: Daemon;
  let release: (app: string, message: string, on?: string) => Promise<void>;
  beforeAll(async () => {
    ({ leader: office, release } = await shopGrove(place, ['site-1', 'site-2', 'site-3']));
    await release('backup', '77d02be Keep 30 days');
    await release('till', 'c41e9a0 Round to five cents');
    await release('shop', 'a01b7c4 Fix totals');
    await release('shop', 'a01b7c4 Fix totals', 'site-1');
    await release('shop', '3f9c2e1 Add receipts');
    await release('till', '90ab1f3 Skip a broken printer');
    await office.ask('apps', 'rollback', 'till');
  });
  for (const view of ['overview', 'apps', 'history'] as const)
    picture(
      `releases-${view}`,
      view,
      (page) => page.getByText('release 10').first().waitFor(),
      () => office,
    );
  picture(
    'releases-rollback',
    'apps',
    async (page) => {
      await page.getByRole('button', { name: 'Roll back shop' }).click();
      await page.getByLabel('Back to').selectOption({ index: 2 });
      await page.getByText('This would change').waitFor();
    },
    () => office,
  );

  describe('after a release that failed', () => {
    beforeAll(() => release('shop', '5be07d1 Replace the broken basket'));
    for (const view of ['overview', 'apps'] as const)
      picture(
        `failed-${view}`,
        view,
        (page) => page.getByText('Cannot find module').first().waitFor(),
        () => office,
      );
  });
});

describe('when a member comes back', () => {
  let hub: Daemon;
  let shop: Daemon;
  beforeAll(async () => {
    [hub, shop] = await growGrove(place, ['hub', 'shop-1']);
    hub = await advertised(hub, 'hub');
  });
  beforeEach(async () => void (await shop.stop()));
  picture(
    'greeting',
    'machines',
    async (page) => {
      await page.locator('[data-actor="supervisor"]').waitFor({ state: 'attached' });
      shop = await place.start('shop-1');
      await expect.poll(() => page.locator('.event [title$=": peers"]').count()).toBeGreaterThan(1);
      await page.locator('header .chip.good').waitFor();
      await page.locator('[data-actor^="peer."]').first().waitFor({ state: 'attached' });
    },
    () => hub,
  );
});

it('the pictures of the four messages are taken', async () => {
  const address = await startDemo();
  for (const look of wantedLooks) {
    const page = await browser.openAt(address, looks[look]);
    await page.getByRole('button', { name: 'Four messages' }).click();
    await page.locator('.event [title*="abort"]').first().waitFor();
    await save(page, `messages-${look}`);
  }
});

it.for(wantedLooks)('the picture trace-%s is taken', async (look) => {
  const served = await serveTraceFile(simulatedTrace(place, '--scenario liars-forge --nodes 4'));
  onTestFinished(() => served.close());
  const page = await browser.openAt(served.signInUrl, looks[look]);
  await page.getByLabel('Dismiss this message').click();
  await page.locator('.event.picked').waitFor();
  await page.mouse.move(0, 0);
  await save(page, `trace-${look}`);
});

let patch = 1;
async function publish(): Promise<void> {
  patch += 1;
  await set('firmware', `1.5.${patch}`);
}

async function openGossip(page: Page, drawing: 'Versions' | 'Reports', words: string): Promise<void> {
  await page.getByRole('link', { name: 'Gossip' }).click();
  await page.getByRole('link', { name: drawing }).click();
  await page.locator('.gossip').getByText(words).waitFor();
}

function picture(
  name: string,
  view: NonNullable<PageOptions['view']>,
  prepare: (page: Page) => Promise<void>,
  node = () => leader,
): void {
  it.for(wantedLooks)(`the picture ${name}-%s is taken`, async (look) => {
    const page = await browser.open(node(), { ...looks[look], view });
    await prepare(page);
    await save(page, `${name}-${look}`);
  });
}

async function save(page: Page, name: string): Promise<void> {
  await page.evaluate(() => document.fonts.ready);
  const path = join(folder ?? place.path, `${name}.png`);
  await page.screenshot({ path, animations: 'disabled', caret: 'hide' });
  expect(statSync(path).size).toBeLessThanOrEqual(bytesMax);
}

/** Starts a node again with an advertised address, so that it does not warn of listening on loopback. */
async function advertised(node: Daemon, name: string, ...more: readonly string[]): Promise<Daemon> {
  await node.stop();
  const [address] = node.listening;
  return place.start(name, {
    listen: [address, ...more],
    argv: ['--inspect', '127.0.0.1:0', '--advertise', address],
  });
}

async function set(...args: readonly string[]): Promise<void> {
  const env = {
    HOME: place.path,
    SEEDLING_HOST: leader.listening[0],
    SEEDLING_FINGERPRINT: leader.fingerprint,
  };
  const ctl = startChild(ctlProgram, ['set', ...args], env);
  expect((await ctl.exited).code, ctl.stderr.join('\n')).toBe(0);
}

/** An app that follows one param, and whose health check fails for values that begin with `broken`. */
async function addApp(node: Daemon, name: string, param: string, broken = 'none'): Promise<void> {
  const file = join(place.path, 'app.json');
  const check = `case "$PARAM_VALUE" in ${broken}*) echo "${name}: no driver for the receipt printer"; exit 1;; esac`;
  const app = {
    app: name,
    params: [{ name: 'value' }],
    follow: { value: param },
    on_change: ['/bin/true'],
    confirm: { command: ['/bin/sh', '-c', check], within: '2s', every: '1m' },
    tell_leader: true,
  };
  writeFileSync(file, JSON.stringify(app));
  await node.ask('apps', 'apply', file);
}
