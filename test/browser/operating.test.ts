/** What an operator reads on the page, and finds there when something went wrong. */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { userInfo } from 'node:os';
import { gunzipSync } from 'node:zlib';
import type { Page, Route } from 'playwright-core';
import { describe, expect } from 'vitest';
import { pageAddress } from './browser.ts';
import { growGrove, startInspected } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

const long = `${'0123456789'.repeat(40)} and its end`;
const longLabel = 'The clinic in the hills above the bay, second floor, on the left';

describe('a page whose node is gone', () => {
  // w[verify view.silent]
  it('shows the time of the last answer, and no green marks, until the node answers again', async ({
    place,
    browser,
  }) => {
    const [node] = await growGrove(place, ['clinic-1']);
    const page = await browser.open(node);
    const { host } = new URL(page.url());
    await page.locator('.who', { hasText: 'clinic-1' }).waitFor();
    await node.stop('SIGKILL');
    const silence = page.locator('.silence', { hasText: /clinic-1 does not answer since \d\d:\d\d:\d\d/ });
    await silence.waitFor();
    expect(await page.locator('.top .chip').textContent()).toBe('no answer');
    expect(await page.locator('.feed').textContent()).toBe('connection lost');
    await place.start('clinic-1', { argv: ['--inspect', host] });
    await silence.waitFor({ state: 'detached' });
    await page.locator('.top .chip', { hasText: 'leading' }).waitFor();
    browser.forget(/net::ERR_|WebSocket connection/);
  });

  // w[verify view.silent]
  it('says so too when the node hangs, and its connections stay open', async ({ place, browser }) => {
    const [node] = await growGrove(place, ['clinic-1']);
    const page = await browser.open(node);
    node.process.kill('SIGSTOP');
    try {
      await page.locator('.silence', { hasText: 'does not answer' }).waitFor();
    } finally {
      node.process.kill('SIGCONT');
    }
    await page.locator('.feed.live').waitFor();
  });
});

describe('a page that stood still itself', () => {
  // w[verify view.silent]
  it('takes the answer that came meanwhile, and does not blame the node', async ({ clinics, browser }) => {
    const page = await browser.open(clinics.leader);
    await page.clock.install();
    await page.reload();
    await page.locator('.feed.live').waitFor();
    const held = await holdStatusRequest(page);
    const ending = Promise.race([
      page.waitForEvent('requestfinished', (request) => request === held.request()).then(() => 'answered'),
      page.waitForEvent('requestfailed', (request) => request === held.request()).then(() => 'given up'),
    ]);
    // Like a laptop that was closed for a minute: every timer that was due fires once.
    await page.clock.fastForward(60_000);
    await held.continue();
    expect(await ending).toBe('answered');
    expect(await page.locator('.silence').textContent()).toBe('');
  });
});

/** Keeps the page's next request for the node's status from leaving. */
function holdStatusRequest(page: Page): Promise<Route> {
  return new Promise((resolve, reject) => {
    let isHeld = false;
    const hold = (route: Route) => {
      if (isHeld || route.request().postDataJSON().method !== '/server/status') return route.continue();
      isHeld = true;
      return resolve(route);
    };
    page.route('**/api/request', hold).catch(reject);
  });
}

describe('the grove view', () => {
  // w[verify view.standing]
  it('begins with a sentence about the whole grove, and names members that are not up to date', async ({
    place,
    browser,
  }) => {
    const [leader, , third] = await growGrove(place, ['clinic-1', 'clinic-2', 'clinic-3']);
    const page = await browser.open(leader);
    const standing = page.getByLabel('How the grove stands');
    await standing.locator('.standing-first', { hasText: /up to date/ }).waitFor();
    await third.stop();
    await standing.locator('li', { hasText: 'clinic-3' }).waitFor();
  });

  // w[verify view.long-values]
  it('shows a long value whole on a member', async ({ clinics, browser }) => {
    const { leader, member } = clinics;
    await leader.ask('grove', 'param', 'set', 'notice', long);
    const page = await browser.open(member);
    const row = page.locator('[data-param="notice"]');
    await row.getByRole('button', { name: /^Show all \d+ characters of notice$/ }).click();
    expect(await row.locator('.value').textContent()).toBe(long);
  });

  // w[verify view.find]
  it('finds parameters and members by a part of what they show, with the key / from anywhere', async ({
    clinics,
    browser,
  }) => {
    const { leader } = clinics;
    for (const name of ['greeting', 'dns-server'])
      await leader.ask('grove', 'param', 'set', name, `of ${name}`);
    const page = await browser.open(leader);
    await page.locator('[data-param="greeting"]').waitFor();
    await page.keyboard.press('/');
    await page.keyboard.type('DNS');
    await page.locator('[data-param="greeting"]').waitFor({ state: 'detached' });
    expect(await page.locator('[data-param]').count()).toBe(1);
    expect(await page.locator('#params .count').textContent()).toMatch(/^1 of \d+$/);
    expect(await page.locator('[data-member]').count()).toBe(0);
    await page.getByLabel('Find', { exact: true }).fill('clinic-2');
    expect(await page.locator('[data-member]').count()).toBe(1);
  });

  // w[verify view.access]
  it('has few stops of the Tab key before the first value, among 15 members', async ({
    clinics,
    browser,
  }) => {
    const { leader } = clinics;
    for (let n = 3; n <= 15; n += 1) {
      await leader.ask('grove', 'invite', n.toString(16).padStart(2, '0').repeat(32), `clinic-${n}`);
    }
    await leader.ask('grove', 'param', 'set', 'greeting', 'kia ora');
    const page = await browser.open(leader);
    await page.locator('[data-member="clinic-15"]').waitFor();
    await page.locator('[data-param="greeting"]').waitFor();
    let stops = 0;
    const isThere = () => page.evaluate(() => document.activeElement?.closest('[data-param]') !== null);
    do {
      await page.keyboard.press('Tab');
      stops += 1;
    } while (stops < 100 && !(await isThere()));
    expect(stops).toBeLessThanOrEqual(24);
  });

  it('does not cut labels in its picture, on a laptop and on a phone', async ({ place, browser }) => {
    const [leader] = await growGrove(place, ['clinic-1', longLabel]);
    for (const options of [{}, { width: 390, height: 844, touch: true }]) {
      const page = await browser.open(leader, options);
      const label = page.locator('.graph .node', { hasText: 'second floor' }).locator('text');
      await label.waitFor();
      expect((await label.locator('tspan').allTextContents()).join(' ')).toBe(longLabel);
      expect(await isInside(page)).toBe(true);
    }
  });

  it('lists changes of settings apart from link events', async ({ place, browser }) => {
    const [leader] = await growGrove(place, ['clinic-1', 'clinic-2']);
    const page = await browser.open(leader);
    await page.locator('[data-event="grove.payload-applied"]').first().waitFor();
    expect(await page.locator('[data-event="grove.peer-connected"]').count()).toBe(0);
    await page.getByLabel('Links and routine too').check();
    await page.locator('[data-event="grove.peer-connected"]').first().waitFor();
  });

  it('shows the start time of a member’s link, or the time of its last link', async ({ place, browser }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    const page = await browser.open(leader);
    const row = page.locator('[data-member="clinic-2"]');
    await row.locator('.link.up', { hasText: /^linked since \d\d:\d\d$/ }).waitFor();
    await member.stop();
    await row.locator('.link.up').waitFor({ state: 'detached' });
    await row.getByText(/^not linked since \d\d:\d\d$/).waitFor();
  });

  it('shows the invitation of a member again', async ({ clinics, browser }) => {
    const { leader } = clinics;
    const { invite } = (await leader.ask('grove', 'invite', 'ab'.repeat(32), 'clinic-20')) as {
      readonly invite: string;
    };
    const page = await browser.open(leader);
    await page.getByLabel('More about clinic-20').click();
    await page.getByRole('button', { name: 'Invitation of clinic-20' }).click();
    expect(await page.getByLabel('Invitation', { exact: true }).inputValue()).toBe(invite);
  });

  // w[verify view.authors]
  it('names the system’s user who changed a parameter at the command line', async ({ clinics, browser }) => {
    const { leader } = clinics;
    await leader.ask('grove', 'param', 'set', 'written-by', 'kia ora');
    const page = await browser.open(leader);
    await page.getByLabel('History of written-by').click();
    const author = page.locator('[data-param="written-by"] .by');
    expect(await author.textContent()).toBe(`by ${userInfo().username}`);
  });

  // w[verify view.replace]
  it('names the machine that has a label already, and replaces it only when that is confirmed', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['clinic-1']);
    await leader.ask('grove', 'invite', 'ab'.repeat(32), 'Nelson');
    const page = await browser.open(leader);
    await page.locator('[data-member="Nelson"]').waitFor();
    await page.getByRole('button', { name: 'Invite…' }).click();
    await page.getByLabel('Fingerprint of the new node').fill('cd'.repeat(32));
    await page.getByLabel('Label', { exact: true }).fill('nelson');
    await page.getByRole('alert').getByText('Nelson is the label of another machine, abababab').waitFor();
    await page.getByRole('button', { name: 'Invite', exact: true }).click();
    const confirmation = page.getByLabel('Remove abababab from the grove in the same version');
    expect(await confirmation.evaluate((box) => box === document.activeElement)).toBe(true);
    expect(await leader.ask('grove', 'status')).toMatchObject({ current_seq: 2 });
    await confirmation.check();
    await page.getByRole('button', { name: 'Invite', exact: true }).click();
    await page.getByLabel('Invitation', { exact: true }).waitFor();
    const members = await leader.ask('grove', 'members');
    expect(members).toHaveLength(2);
    expect(members).toContainEqual(
      expect.objectContaining({ label: 'nelson', fingerprint: 'cd'.repeat(32) }),
    );
  });

  // w[verify page.debug-bundle]
  it('saves a debug bundle, without a value', async ({ clinics, browser }) => {
    const { leader } = clinics;
    await leader.ask('grove', 'param', 'set', 'greeting', 'a value that stays here');
    const page = await browser.open(leader);
    await page.getByText('More about this node').click();
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('link', { name: 'Save a debug bundle' }).click(),
    ]);
    expect(download.suggestedFilename()).toMatch(/^seedling-debug-.*\.tar\.gz$/);
    const archive = gunzipSync(readFileSync(await download.path())).toString();
    for (const name of ['state.json', 'actors.json', 'events.ndjson', 'greeting'])
      expect(archive).toContain(name);
    expect(archive).not.toContain('a value that stays here');
  });

  // w[verify view.output]
  it('shows what a command of an app printed, and tries it again', async ({ clinics, browser }) => {
    const { leader: node } = clinics;
    const command = "/bin/sh -c 'echo the file is missing; exit 3'";
    await node.ask('apps', 'create', 'sign', '--param', 'text', '--on-change', command);
    await node.ask('apps', 'param', 'set', 'sign', 'text', 'kia ora');
    const page = await browser.open(node);
    await page.locator('.apps .chip', { hasText: 'failed' }).waitFor();
    await page.getByText('What was run for it').click();
    await page.locator('.output', { hasText: 'the file is missing' }).first().waitFor();
    await page.getByRole('button', { name: 'Try again: sign' }).click();
    await page.locator('.runs li', { hasText: '(operator' }).first().waitFor();
  });
});

describe('the address with the token', () => {
  // w[verify access.session]
  it('opens the page also when it is clicked on the page of another site', async ({ place, browser }) => {
    const node = await startInspected(place, 'a');
    const site = createServer((_request, response) => {
      response.setHeader('content-type', 'text/html');
      response.end(
        `<!doctype html><title>A ticket</title><a href="${pageAddress(node)}">the page of clinic-1</a>`,
      );
    });
    await new Promise<void>((resolve) => site.listen(0, '127.0.0.1', resolve));
    try {
      // To a browser, localhost is another site than 127.0.0.1.
      const page = await browser.openAt(`http://localhost:${(site.address() as AddressInfo).port}/`);
      await page.getByRole('link').click();
      await page.locator('.feed.live').waitFor();
      browser.forget(/favicon|404/);
    } finally {
      site.close();
    }
  });
});

/** Every letter of the picture is within its frame. */
function isInside(page: Page): Promise<boolean> {
  return page.evaluate(() => {
    const frame = document.querySelector('.graph svg')?.getBoundingClientRect();
    const texts = [...document.querySelectorAll('.graph text')].map((text) => text.getBoundingClientRect());
    return (
      frame !== undefined &&
      texts.every(({ left, right, top, bottom }) =>
        [
          left >= frame.left - 1,
          right <= frame.right + 1,
          top >= frame.top - 1,
          bottom <= frame.bottom + 1,
        ].every(Boolean),
      )
    );
  });
}
