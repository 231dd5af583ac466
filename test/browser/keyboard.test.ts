/** The page with a keyboard alone: no click, no touch, no focus set by the test. */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { describe, expect } from 'vitest';
import { growGrove, startInspected } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

/** Largest number of Tab presses to any control. */
const tabsMax = 50;

describe('with a keyboard alone', () => {
  // w[verify view.access]
  it('a grove is founded, a parameter set, changed and looked up', async ({ place, browser }) => {
    const node = await startInspected(place, 'a');
    const page = await browser.open(node);
    await page.getByRole('button', { name: 'Found a new grove…' }).waitFor();
    await pressForDialog(page, 'Found a new grove…');
    await page.keyboard.type('clinic-1');
    await page.keyboard.press('Enter');
    await page.locator('.top .chip', { hasText: 'leading' }).waitFor();

    await pressForDialog(page, 'Set a parameter…');
    await page.keyboard.type('greeting');
    await tabTo(page, 'Value');
    await page.keyboard.type('kia ora');
    await page.keyboard.press('ControlOrMeta+Enter');
    await page.locator('[data-param="greeting"]').waitFor();
    await press(page, 'History of greeting');
    await page.locator('.history[aria-label="History of greeting"]').waitFor();
    expect(await node.ask('grove', 'params')).toMatchObject([{ name: 'greeting', value: 'kia ora' }]);
  });

  // w[verify view.access]
  it('an operator invites a node, puts a value back, creates an app that follows it, and takes all of it away', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['clinic-1']);
    const lone = await startInspected(place, 'lone');
    for (const value of ['kia ora', 'mōrena']) await leader.ask('grove', 'param', 'set', 'greeting', value);
    const page = await browser.open(leader);
    await page.locator('[data-param="greeting"]').waitFor();

    await pressForDialog(page, 'Invite…');
    await page.keyboard.type(lone.fingerprint);
    await tabTo(page, 'Label');
    await page.keyboard.type('clinic-2');
    await page.keyboard.press('Enter');
    const invite = await page.getByLabel('Invitation', { exact: true }).inputValue();
    await page.keyboard.press('Escape');
    const joining = await browser.open(lone);
    await joining.getByRole('button', { name: 'Join with an invitation…' }).waitFor();
    await pressForDialog(joining, 'Join with an invitation…');
    await joining.keyboard.insertText(invite);
    await joining.keyboard.press('ControlOrMeta+Enter');
    await joining.locator('.top .chip', { hasText: 'following' }).waitFor();

    await press(page, 'History of greeting');
    await press(page, /^Put back what greeting was/);
    await page.locator('.difference-line.in', { hasText: 'kia ora' }).waitFor();
    await page.keyboard.press('ControlOrMeta+Enter');
    await page.locator('[data-param="greeting"] .value', { hasText: 'kia ora' }).first().waitFor();

    await pressForDialog(page, 'Create an app…');
    await page.keyboard.type('sign');
    await tabTo(page, 'Parameters');
    await page.keyboard.type('text colour');
    await page.keyboard.press('ControlOrMeta+Enter');
    await page.locator('.apps h3', { hasText: 'sign' }).waitFor();
    await pressForDialog(page, 'Follow…');
    // The node is asked which parameters are free.
    await page.getByLabel('Parameter of the app').locator('option').first().waitFor({ state: 'attached' });
    await tabTo(page, 'Parameter of the app');
    await page.keyboard.type('text');
    await page.keyboard.press('ControlOrMeta+Enter');
    await page.locator('#mappings .chip', { hasText: 'follows' }).waitFor();
    await pressForDialog(page, 'Set colour of sign');
    await page.keyboard.type('green');
    await page.keyboard.press('ControlOrMeta+Enter');
    await page.locator('.app-params .value', { hasText: 'green' }).waitFor();

    for (const [button, confirm] of [
      ['sign: stop following greeting', 'Stop following'],
      ['Remove sign', 'Remove sign'],
      ['Unset greeting', 'Unset greeting'],
      ['More about clinic-2', null],
      ['Remove clinic-2', 'Remove clinic-2'],
    ] as const) {
      await press(page, button);
      if (confirm === null) continue;
      await page.getByRole('dialog').waitFor();
      await press(page, confirm);
      await page.getByRole('dialog').waitFor({ state: 'detached' });
    }
    expect(await leader.ask('grove', 'members')).toHaveLength(1);
    expect(await leader.ask('grove', 'params')).toEqual([]);
    expect(await leader.ask('apps', 'list')).toEqual([]);
  });

  // w[verify view.set-secrets] w[verify view.access]
  it('a private key is set for one member, reaches its app, and is seen nowhere else', async ({
    place,
    browser,
  }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    const target = join(place.path, 'tls.key');
    const definition = join(place.path, 'web.yaml');
    const app = {
      app: 'web',
      params: [{ name: 'tls-key', kind: 'multiline', secret: true }],
      on_change: { command: ['/bin/sh', '-c', `printf %s "$PARAM_TLS_KEY" > ${target}`] },
      follow: { 'tls-key': 'site-key' },
    };
    writeFileSync(definition, JSON.stringify(app));
    await member.ask('apps', 'apply', definition);

    const page = await browser.open(leader);
    const received: string[] = [];
    page.on('response', async (response) => received.push(await response.text().catch(() => '')));
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => received.push(String(payload))),
    );
    await page.reload();
    await page.locator('.feed.live').waitFor();
    const [begin, middle, end] = [
      '-----BEGIN PRIVATE KEY-----',
      'c2VhbGVkIGJ5IGhhbmQ',
      '-----END PRIVATE KEY-----',
    ];
    await pressForDialog(page, 'Set a parameter…');
    await page.keyboard.type('site-ke');
    await tabTo(page, 'Value');
    await page.keyboard.type(String(begin));
    await press(page, 'Make it a secret');
    const value = page.getByLabel('Value', { exact: true });
    expect(
      await value.evaluate((area) => getComputedStyle(area).getPropertyValue('-webkit-text-security')),
    ).toBe('disc');
    expect(await focusedName(page)).toBe('Value');
    await page.keyboard.press('ControlOrMeta+End');
    for (const line of [middle, end]) {
      await page.keyboard.press('Enter');
      await page.keyboard.type(String(line));
    }
    await tabTo(page, 'Name');
    await page.keyboard.press('End');
    await page.keyboard.type('y');
    await tabTo(page, 'For');
    await page.keyboard.type('some');
    await tabTo(page, 'clinic-2');
    await page.keyboard.press('Space');
    // The leader learns the member's key from its first report, and refuses until then.
    await expect
      .poll(
        async () => {
          if ((await page.getByRole('dialog').count()) > 0) await page.keyboard.press('ControlOrMeta+Enter');
          return page
            .locator('[data-param="site-key"] .param-value')
            .textContent({ timeout: 1_000 })
            .catch(() => '');
        },
        { timeout: 40_000 },
      )
      .toBe('secret, for 2 members');
    await expect
      .poll(() => (existsSync(target) ? readFileSync(target, 'utf8') : ''), { timeout: 40_000 })
      .toBe([begin, middle, end].join('\n'));

    await pressForDialog(page, 'Change site-key');
    expect(await value.inputValue()).toBe('');
    expect(await page.getByLabel('clinic-2', { exact: true }).isChecked()).toBe(true);
    await value.fill('second');
    await page.keyboard.press('ControlOrMeta+Enter');
    await expect.poll(() => readFileSync(target, 'utf8')).toBe('second');
    const [second] = (await leader.ask('grove', 'params')) as [{ for_all: boolean; version_seq: number }];
    expect(second.for_all).toBe(false);
    // A dialog that opens on the version before would be told that another change came first.
    await page.locator('[data-param="site-key"]').getByText(`version ${second.version_seq}`).waitFor();

    await pressForDialog(page, 'Change site-key');
    await page.getByLabel('For', { exact: true }).selectOption('every member');
    await page.getByText('Every member will be able to read the new value').waitFor();
    await value.fill('third');
    await page.keyboard.press('ControlOrMeta+Enter');
    await expect.poll(() => leader.ask('grove', 'params')).toMatchObject([{ for_all: true }]);
    const kept = (readdirSync(leader.dataDir, { recursive: true }) as string[])
      .map((name) => join(leader.dataDir, name))
      .filter((path) => statSync(path).isFile())
      .map((path) => readFileSync(path, 'latin1'));
    const traces = [...received, ...kept, ...leader.stdout, ...leader.stderr, await page.content()].join(
      '\n',
    );
    expect(traces).toContain('site-key');
    expect(traces.includes(String(middle))).toBe(false);
  });

  // w[verify view.access]
  it('a dialog keeps the focus, closes on Escape and gives the focus back to what opened it', async ({
    clinics,
    browser,
  }) => {
    const { leader: node } = clinics;
    const page = await browser.open(node);
    await page.getByRole('button', { name: 'More about clinic-2' }).waitFor();
    await press(page, 'More about clinic-2');
    await press(page, 'Remove clinic-2');
    await page.getByRole('dialog').waitFor();
    for (let count = 0; count < 8; count += 1) {
      await page.keyboard.press('Tab');
      // After the last control the focus moves through the browser's own controls, which the page cannot see.
      const where = await page.evaluate(() => {
        const { activeElement } = document;
        return activeElement === document.body || activeElement?.closest('dialog') !== null;
      });
      expect(where).toBe(true);
    }
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await focusedName(page)).toBe('Remove clinic-2');
  });

  // w[verify view.access]
  it('an actor is picked, its chart moved, and the events paused and scrubbed back', async ({
    clinics,
    browser,
  }) => {
    const { leader: node } = clinics;
    const page = await browser.open(node);
    await press(page, 'Machines');
    await page.locator('[data-actor="supervisor"]').waitFor();
    await press(page, /^supervisor/);
    await page.locator('[data-chart="supervisor"] [data-state="member.leading"].active').waitFor();
    for (const value of ['one', 'two', 'three']) await node.ask('grove', 'param', 'set', 'greeting', value);
    await tabTo(page, /^Statechart of the machine supervisor/);
    const layer = page.locator('.chart-frame > g');
    const before = await layer.getAttribute('transform');
    await page.keyboard.press('+');
    expect(await layer.getAttribute('transform')).not.toBe(before);

    await page.locator('.event').first().waitFor();
    await press(page, 'Pause');
    await tabTo(page, 'Moment');
    const last = await page.getByLabel('The event looked at').textContent();
    await page.keyboard.press('ArrowLeft');
    await expect.poll(() => page.getByLabel('The event looked at').textContent()).not.toBe(last);
  });
});

/** Moves the focus to a control with the Tab key, and presses Enter. */
async function press(page: Page, name: string | RegExp): Promise<void> {
  await tabTo(page, name);
  await page.keyboard.press('Enter');
}

/** The same for a control that opens a dialog: resolves when the dialog has the focus, so that typed text goes there. */
async function pressForDialog(page: Page, name: string): Promise<void> {
  await press(page, name);
  await page.waitForFunction(() => document.activeElement?.closest('dialog') != null);
}

async function tabTo(page: Page, name: string | RegExp): Promise<void> {
  const seen: string[] = [];
  for (let count = 0; count < tabsMax; count += 1) {
    await page.keyboard.press('Tab');
    const focused = await focusedName(page);
    if (typeof name === 'string' ? focused === name : name.test(focused)) return;
    seen.push(focused);
  }
  throw new Error(`the Tab key does not reach ${String(name)}, but ${seen.join(' | ')}`);
}

/** The name of what has the focus, as the browser gives it to a screen reader in the cases this page has. */
function focusedName(page: Page): Promise<string> {
  return page.evaluate(() => {
    const { activeElement: element } = document;
    if (element === null) return '';
    const label = element.getAttribute('aria-label');
    const field =
      element instanceof HTMLInputElement ||
      element instanceof HTMLTextAreaElement ||
      element instanceof HTMLSelectElement
        ? element.labels?.[0]
        : null;
    return (label ?? field?.textContent ?? element.textContent ?? '').trim();
  });
}
