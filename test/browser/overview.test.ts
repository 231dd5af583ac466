/** The overview, the header and the strip: the grove's state with fresh, stale and missing data. */

import type { Page } from 'playwright-core';
import { describe, expect } from 'vitest';
import type { FeedFrame } from '../../src/inspector/contract.ts';
import { appsReported } from '../processes/publishing.ts';
import { goTo } from './browser.ts';
import { keyboard } from './hands.ts';
import { growGrove, startInspected } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

describe('the overview', () => {
  it('leads from founding over an invite to a second member, with the keyboard alone', async ({
    place,
    browser,
  }) => {
    const [first, second] = [await startInspected(place, 'a'), await startInspected(place, 'b')];
    const page = await browser.open(first);
    const keys = keyboard(page);
    await keys.press(page.getByRole('button', { name: 'Found a new grove…' }));
    await keys.type(page.getByLabel('Label of this node'), 'office');
    await page.keyboard.press('Enter');
    await page.getByText('This node is the only member').waitFor();

    await keys.press(page.getByRole('link', { name: 'Members', exact: true }));
    await keys.press(page.getByRole('button', { name: 'Invite…' }));
    await keys.type(page.getByLabel('Fingerprint of the new node'), second.fingerprint);
    await keys.type(page.getByLabel('Label', { exact: true }), 'st Mary`s');
    await page.keyboard.press('Enter');
    await page.getByRole('img', { name: 'The invite as a QR code' }).waitFor();
    await page.keyboard.press('Escape');
    await page.locator('button:focus', { hasText: 'Invite…' }).waitFor();

    await keys.press(page.getByRole('link', { name: 'Overview' }));
    await expect.poll(() => page.locator('.standing li').textContent()).toMatch(/^st Mary`s: invited/);
    expect(await page.locator('main').textContent()).not.toContain('seedling-ctl');
    await keys.press(page.getByRole('button', { name: 'Show its invite…' }));
    const invite = await page.getByLabel('Invite', { exact: true }).inputValue();

    const joining = await browser.open(second);
    await keyboard(joining).press(joining.getByRole('button', { name: 'Join with an invite…' }));
    await keyboard(joining).type(joining.getByLabel('Invite', { exact: true }), invite);
    await joining.keyboard.press('ControlOrMeta+Enter');
    await joining.getByText('Changes are made on the leader, office.').waitFor();
    await page.getByText('All 2 members are up to date.').waitFor();
  });

  it('keeps a change that breaks a member in sight in every view, until it is undone', async ({
    place,
    browser,
  }) => {
    const [leader, member] = await growGrove(place, ['office', 'shop']);
    await leader.ask('grove', 'param', 'set', 'release', 'good', '--wait');
    await member.ask(
      'apps',
      'create',
      'till',
      '--param',
      'release=good',
      '--on-change',
      "/bin/sh -c 'test $PARAM_RELEASE = good'",
    );
    await member.ask('grove', 'map', 'till', 'release', 'release');
    await appsReported(leader, member);
    const page = await browser.open(leader);
    await leader.ask('grove', 'param', 'set', 'release', 'bad');
    await page.locator('.standing li', { hasText: 'till failed on shop' }).waitFor();
    expect((await page.locator('body').textContent())?.match(/on_change exited with 1/g)).toHaveLength(1);
    await page.getByText('Details').click();
    await page.locator('.failure pre', { hasText: 'shop: till failed' }).waitFor();
    await goTo(page, 'history');
    const strip = page.getByRole('region', { name: 'The newest version' });
    await expect
      .poll(() => strip.textContent())
      .toMatch(/Version 4: 1 up to date, 1 fails\s*till failed on shop/);
    await expect.poll(() => page.locator('.top .chip.bad').textContent()).toBe('1 fails');
    await expect.poll(() => page.title()).toMatch(/1 fails · office · History/);
    await leader.ask('set', 'motd', 'later', '--wait');
    await strip.getByText('Version 5: 1 up to date, 1 fails').waitFor();
    await strip.getByRole('button', { name: 'Undo' }).click();
    await page.getByRole('dialog', { name: 'Undo version 4' }).waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Undo', exact: true }).click();
    await strip.getByText('Version 6: 2 up to date').waitFor();
    expect(await member.ask('grove', 'params')).toMatchObject([{ value: 'later' }, { value: 'good' }]);

    // g[verify report.way-back]
    for (const value of ['bad', 'worse']) await leader.ask('set', 'release', value);
    await strip.getByRole('button', { name: 'Revert release to version 6' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Revert', exact: true }).click();
    await strip.getByText('Version 9: 2 up to date').waitFor();
    expect(await member.ask('grove', 'params')).toMatchObject([{ value: 'later' }, { value: 'good' }]);
    await strip.getByRole('button', { name: 'Hide this version' }).click();
    await strip.waitFor({ state: 'detached' });
  });

  it('offers no change on a member or on a page that only reads', async ({ place, browser, clinics }) => {
    const reading = await startInspected(place, 'a', ['--inspect-read-only']);
    await reading.ask('grove', 'init', '--label', 'clinic-1');
    for (const [node, note] of [
      [clinics.member, /on the leader, clinic-1/],
      [reading, /This page only reads/],
    ] as const) {
      const page = await browser.open(node, { view: 'members' });
      await page.getByText(note).waitFor();
      await page.getByRole('button', { name: 'More about clinic-1' }).click();
      expect(
        await page.getByRole('button', { name: /Invite|Add machines|Re(name|voke)|Groups/ }).count(),
      ).toBe(0);
    }
  });
});

describe('a page without fresh data', () => {
  it.for(['SIGKILL', 'SIGSTOP'] as const)(
    'gives the age of its data and shows nothing green after %s of its node',
    async (signal, { place, browser }) => {
      const [node] = await growGrove(place, ['clinic-1']);
      const page = await browser.open(node);
      await page.locator('.standing.good').waitFor();
      expect(await greenThings(page)).not.toEqual([]);
      node.process.kill(signal);
      const silence = page
        .getByRole('alert')
        .filter({ hasText: /clinic-1 does not answer. This is the state at \d\d:\d\d:\d\d, \d+ s ago/ });
      await silence.waitFor();
      await expect.poll(() => greenThings(page)).toEqual([]);
      await expect.poll(() => page.title()).toContain('no answer');
      if (signal === 'SIGSTOP') node.process.kill('SIGCONT');
      else await place.start('clinic-1', { argv: ['--inspect', new URL(page.url()).host] });
      await silence.waitFor({ state: 'detached' });
      await node.ask('grove', 'param', 'set', '--accept=holding', 'greeting', 'back');
      await page.locator('.top .number', { hasText: 'version 2' }).waitFor();
      browser.forget(/net::ERR_|WebSocket connection/);
    },
  );

  it('is not live, and shows nothing green, while the frames of its node arrive steadily but late', async ({
    place,
    browser,
  }) => {
    const [node] = await growGrove(place, ['clinic-1']);
    const page = await browser.open(node);
    // The line keeps the five newest rounds back, which are ten seconds or more.
    const line = { heldRounds: 5, frames: [] as string[] };
    const isBeat = (text: string) => ['round', 'pause'].includes((JSON.parse(text) as FeedFrame).type);
    await page.routeWebSocket('**/api/feed', (socket) =>
      socket.connectToServer().onMessage((text) => {
        if ((JSON.parse(String(text)) as FeedFrame).type === 'hello') return socket.send(text);
        line.frames.push(String(text));
        while (line.frames.filter(isBeat).length > line.heldRounds) socket.send(line.frames.shift() ?? '');
      }),
    );
    await page.reload();
    const alert = page.getByRole('alert').filter({ hasText: /clinic-1 answers late. This is the state at/ });
    await alert.waitFor();
    await expect.poll(() => page.locator('.feed-word').textContent()).toBe('delayed');
    await expect.poll(() => greenThings(page)).toEqual([]);
    line.heldRounds = 0;
    await expect.poll(() => page.locator('.feed-word').textContent()).toBe('live');
    await alert.waitFor({ state: 'detached' });
  });

  it('shows the members as loading, never as an empty list', async ({ clinics, browser }) => {
    const page = await browser.open(clinics.leader, { view: 'members' });
    const release = await holdAnswers(page, ['/page/members', '/page/standing']);
    await page.reload();
    await page.getByText('Loading the members…').waitFor();
    await expect.poll(() => page.locator('.top .chip').textContent()).toBe('loading');
    expect(await page.getByText('No member matches').count()).toBe(0);
    release();
    await page.locator('[data-member="clinic-2"]').waitFor();
  });
});

/** Marks of a state whose colour is green. */
function greenThings(page: Page): Promise<readonly string[]> {
  return page.evaluate(() =>
    [...document.querySelectorAll('.good')]
      .filter((element) => {
        const { color, fill, borderTopColor } = getComputedStyle(element);
        return [color, fill, borderTopColor].some((colour) => {
          const [red = 0, green = 0] = colour.match(/\d+/g)?.map(Number) ?? [];
          return green > red + 40;
        });
      })
      .map(({ outerHTML }) => outerHTML.slice(0, 80)),
  );
}

/** Keeps the answers to these queries from the page, until the returned function is called. */
async function holdAnswers(page: Page, methods: readonly string[]): Promise<() => void> {
  const ids = new Set<number>();
  let held: (() => void)[] | null = [];
  await page.routeWebSocket('**/api/feed', (socket) => {
    const node = socket.connectToServer();
    socket.onMessage((text) => {
      const { id, method } = JSON.parse(String(text));
      if (methods.includes(method)) ids.add(id);
      node.send(text);
    });
    node.onMessage((text) => {
      const frame = JSON.parse(String(text)) as FeedFrame;
      if (held !== null && frame.type === 'answer' && ids.has(frame.id)) held.push(() => socket.send(text));
      else socket.send(text);
    });
  });
  return () => {
    for (const send of held ?? []) send();
    held = null;
  };
}
