/** Text that an operator types on the page is published unchanged or kept as a draft. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { describe, expect } from 'vitest';
import type { Daemon } from '../processes/support.ts';
import { pageAddress } from './browser.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

const lines = 'server 10.20.0.1\nserver 10.20.0.2\n\nserver 10.20.0.3';

describe('changing several params at once', () => {
  it('publishes no empty value for a name without one, and drops no value without a name', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['clinic-1']);
    await leader.ask('grove', 'param', 'set', 'greeting', 'kia ora');
    const page = await browser.open(leader, { view: 'params' });
    await page.getByRole('button', { name: 'Change several…' }).click();
    await page.getByLabel('Name 1').fill('dns-server');
    await page.getByLabel('Value 2').fill('22:00 to 05:00');
    const publish = page.getByRole('button', { name: 'Publish' });
    await publish.click();
    await expect.poll(() => isAskedFor(page, 'Value 1')).toBe(true);
    await page.getByLabel('Value 1').fill('10.20.0.53');
    await publish.click();
    await expect.poll(() => isAskedFor(page, 'Name 2')).toBe(true);
    expect(await leader.ask('grove', 'status')).toMatchObject({ current_seq: 2 });
    await page.getByLabel('Name 2').fill('sync window');
    await publish.click();
    await expect.poll(() => isAskedFor(page, 'Name 2')).toBe(true);
    await page.getByLabel('Name 2').fill('sync_window');
    await page.getByText('A new param: sync-window.').waitFor();
    await publish.click();
    await page.locator('[data-param="sync-window"]').waitFor();
    expect(await valuesOf(leader)).toEqual({
      'dns-server': '10.20.0.53',
      greeting: 'kia ora',
      'sync-window': '22:00 to 05:00',
    });
  });
});

describe('the editor for values', () => {
  it('keeps the line ends of a text that is pasted, also when its kind is switched', async ({
    clinics,
    browser,
  }) => {
    const { leader } = clinics;
    const page = await browser.open(leader, { view: 'params' });
    await beginParam(page, 'servers');
    await page.getByLabel('Value', { exact: true }).focus();
    await paste(page, lines);
    await page.getByLabel('Kind').selectOption('email');
    await page.getByLabel('Kind').selectOption('text');
    await expect.poll(() => page.getByLabel('Value', { exact: true }).inputValue()).toBe(lines);
    await page.getByRole('button', { name: 'Publish' }).click();
    await page.locator('[data-param="servers"]').waitFor();
    expect(await valuesOf(leader)).toMatchObject({ servers: lines });
  });

  it('marks new params, shows the difference to the present value, and asks for confirmation of an empty value', async ({
    clinics,
    browser,
  }) => {
    const { leader } = clinics;
    await leader.ask('grove', 'param', 'set', 'servers', lines, '--kind', 'multiline');
    const page = await browser.open(leader, { view: 'params' });
    await page.getByRole('button', { name: 'Set a param…' }).click();
    const state = page.locator('.value-state');
    await page.getByLabel('Name', { exact: true }).fill('server');
    await state.getByText('New').waitFor();
    await page.getByLabel('Name', { exact: true }).fill('servers');
    const value = page.getByLabel('Value', { exact: true });
    await expect.poll(() => value.inputValue()).toBe(lines);
    await value.fill(lines.replace('20.0.2', '20.0.9'));
    await state.getByText('Changes the existing value').waitFor();
    await expect
      .poll(() => page.locator('.difference-line.out').allTextContents())
      .toEqual(['-server 10.20.0.2\n']);
    await expect
      .poll(() => page.locator('.difference-line.in').allTextContents())
      .toEqual(['+server 10.20.0.9\n']);
    await value.fill('');
    await page.getByRole('button', { name: 'Publish' }).click();
    await expect.poll(() => isAskedFor(page, 'Value')).toBe(true);
    await page.getByLabel('An empty value is meant').check();
    await page.getByRole('button', { name: 'Publish' }).click();
    await page.locator('[data-param="servers"] em', { hasText: 'empty' }).waitFor();
  });

  it('publishes a pasted text without its byte order mark, and leaves the cursor behind the text', async ({
    clinics,
    browser,
  }) => {
    const { leader } = clinics;
    const page = await browser.open(leader, { view: 'params' });
    await beginParam(page, 'pasted-text');
    const value = page.getByLabel('Value', { exact: true });
    await value.fill(' ora');
    await value.press('Home');
    await page.keyboard.insertText('\ufeffki');
    await page.keyboard.insertText('a');
    await expect.poll(() => value.inputValue()).toBe('kia ora');
    await page.getByRole('button', { name: 'Publish' }).click();
    await page.locator('[data-param="pasted-text"]').waitFor();
    expect(await leader.ask('grove', 'param', 'get', 'pasted-text')).toMatchObject({ value: 'kia ora' });
  });

  it('warns on the page, and of nothing ordinary', async ({ clinics, browser }) => {
    const { leader } = clinics;
    const page = await browser.open(leader, { view: 'params' });
    await page.getByRole('button', { name: 'Set a param…' }).click();
    await page.getByLabel('Name', { exact: true }).fill('keyboard-layout');
    await page.getByLabel('Value', { exact: true }).fill('secretary: Ana, tokens: none');
    expect(await page.locator('.warning').count()).toBe(0);
    await page.getByLabel('Name', { exact: true }).fill('api-token');
    await page.locator('.warning', { hasText: 'Every member can read it' }).waitFor();
  });
});

describe('a dialog', () => {
  it('returns the focus to its button after publishing, cancelling and Escape', async ({
    clinics,
    browser,
  }) => {
    const { leader } = clinics;
    await leader.ask('grove', 'param', 'set', 'focused', 'kia ora');
    const page = await browser.open(leader, { view: 'params' });
    const opener = page.getByRole('button', { name: 'Change focused' });
    const publish = async () => {
      await page.keyboard.type('mōrena');
      await page.keyboard.press('Control+Enter');
    };
    const cancel = () => page.getByRole('button', { name: 'Cancel' }).press('Enter');
    for (const end of [publish, cancel, () => page.keyboard.press('Escape')]) {
      await opener.press('Enter');
      await page.locator('dialog textarea:focus').waitFor();
      await end();
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      await expect.poll(() => opener.evaluate((button) => button === document.activeElement)).toBe(true);
    }
  });

  it('that was closed with Escape shows the typed text again when reopened', async ({ clinics, browser }) => {
    const { leader } = clinics;
    const page = await browser.open(leader, { view: 'params' });
    await page.getByRole('button', { name: 'Set a param…' }).click();
    await page.getByLabel('Name', { exact: true }).fill('name-servers');
    await page.getByLabel('Value', { exact: true }).fill(lines);
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Set a param…' }).click();
    await expect.poll(() => page.getByLabel('Value', { exact: true }).inputValue()).toBe(lines);
    await page.getByRole('button', { name: 'Begin anew' }).click();
    await expect.poll(() => page.getByLabel('Value', { exact: true }).inputValue()).toBe('');
  });

  it('has what was typed after a new sign-in, and shows a change of the same param that came meanwhile', async ({
    clinics,
    browser,
  }) => {
    const { leader } = clinics;
    const page = await browser.open(leader, { view: 'params' });
    await page.getByRole('button', { name: 'Set a param…' }).click();
    await page.getByLabel('Name', { exact: true }).fill('resolvers');
    await page.getByLabel('Value', { exact: true }).fill(lines);
    await page.evaluate(() => fetch('/session', { method: 'DELETE' }));
    await page.getByLabel('Token').fill(new URL(pageAddress(leader)).searchParams.get('token') ?? '');
    await leader.ask('grove', 'param', 'set', 'resolvers', 'from elsewhere');
    await page.getByRole('button', { name: 'Open' }).click();
    await expect.poll(() => page.getByLabel('Value', { exact: true }).inputValue()).toBe(lines);
    // The request names the param's kind once the values have loaded, and a changed request cannot be
    // confirmed.
    await page.locator('[data-param="resolvers"]').waitFor({ state: 'attached' });
    await page.getByRole('button', { name: 'Publish' }).click();
    await page.getByRole('alert').getByText('resolvers is “from elsewhere” now').waitFor();
    await page.getByRole('button', { name: 'Publish anyway' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await valuesOf(leader)).toMatchObject({ resolvers: lines });
    browser.forget(/401/);
  });

  it('keeps what was typed when others change other params, and shows a change of the same one first', async ({
    clinics,
    browser,
  }) => {
    const { leader } = clinics;
    await leader.ask('grove', 'param', 'set', 'greeting', 'kia ora');
    const page = await browser.open(leader, { view: 'params' });
    await page.getByRole('button', { name: 'Change greeting' }).click();
    await page.getByLabel('Value', { exact: true }).fill('mōrena');
    await leader.ask('grove', 'param', 'set', 'dns-server', '10.20.0.53');
    await page.getByRole('button', { name: 'Publish' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await valuesOf(leader)).toMatchObject({ 'dns-server': '10.20.0.53', greeting: 'mōrena' });

    await page.getByRole('button', { name: 'Change greeting' }).click();
    await page.getByLabel('Value', { exact: true }).fill('ata mārie');
    await leader.ask('grove', 'param', 'set', 'greeting', 'from elsewhere');
    await page.getByRole('button', { name: 'Publish' }).click();
    await page.getByRole('alert').getByText('greeting is “from elsewhere” now').waitFor();
    expect(await valuesOf(leader)).toMatchObject({ greeting: 'from elsewhere' });
    await page.getByRole('button', { name: 'Publish anyway' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await valuesOf(leader)).toMatchObject({ greeting: 'ata mārie' });
  });

  it('scrolls a long form until the refusal is clear of the buttons', async ({ clinics, browser }) => {
    const page = await browser.open(clinics.leader, { view: 'params', height: 600 });
    await beginParam(page, 'unfollowed');
    await page.getByLabel('Try first on…').check();
    await page.getByLabel('Then in waves').fill('no-such-group');
    await page.getByLabel('Value', { exact: true }).fill('1.6');
    await page.keyboard.press('Control+Enter');
    await expect.poll(() => isInSight(page.getByRole('dialog').getByRole('alert'))).toBe(true);
  });

  it('that is cancelled while its change waits withdraws the change', async ({ place, browser }) => {
    const [first] = await growGrove(place, ['clinic-1']);
    // After a restart the leader waits for reports of its members. The invited member clinic-2 never starts.
    await first.ask('grove', 'invite', 'ab'.repeat(32), 'clinic-2');
    await first.stop();
    const leader = await place.start('clinic-1', { argv: ['--inspect', '127.0.0.1:0'] });
    const page = await browser.open(leader, { view: 'params', height: 600 });
    await page.getByRole('button', { name: 'Set a param…' }).click();
    await page.getByLabel('Name', { exact: true }).fill('greeting');
    await page.getByLabel('Value', { exact: true }).fill('a mistake');
    await page.getByRole('button', { name: 'Publish' }).click();
    await expect.poll(() => isInSight(page.getByText('it waits for its members'))).toBe(true);
    await page.getByRole('button', { name: 'Cancel' }).click();
    await page.getByText('Cancelled: nothing was changed.').waitFor();
    // A forced change ends the wait: whatever still waited would be published with it.
    await leader.ask('grove', 'param', 'set', '--accept=holding', 'dns-server', '10.20.0.53');
    expect(await valuesOf(leader)).toEqual({ 'dns-server': '10.20.0.53' });
  });
});

describe('a secret', () => {
  it('that is a placeholder is refused with the risk, and published by the button of that guard', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['clinic-1']);
    await leader.ask('set', 'door-code', 'first', '--kind', 'password');
    const page = await browser.open(leader, { view: 'params' });
    await page.getByRole('button', { name: 'Set a param…' }).click();
    await page.getByLabel('Name', { exact: true }).fill('door-code');
    await page.getByLabel('Value', { exact: true }).fill('{{ vault_code }}');
    await page.getByRole('button', { name: 'Publish' }).click();
    await page.getByText('If you go on, apps get exactly this text as the secret.').waitFor();
    expect(await leader.ask('grove', 'status')).toMatchObject({ current_seq: 2 });
    await page.getByRole('button', { name: 'Use this very text' }).click();
    await expect.poll(() => leader.ask('grove', 'status')).toMatchObject({ current_seq: 3 });
  });

  it('of several lines reaches the app of its one reader, keeps its readers, and is seen nowhere else', async ({
    place,
    browser,
  }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    const target = join(place.path, 'tls.key');
    const definition = join(place.path, 'web.yaml');
    const params = [{ name: 'tls-key', kind: 'multiline', secret: true }];
    const on_change = ['/bin/sh', '-c', `printf %s "$PARAM_TLS_KEY" > ${target}`];
    writeFileSync(
      definition,
      JSON.stringify({ app: 'web', params, on_change, follow: { 'tls-key': 'site-key' } }),
    );
    await member.ask('apps', 'apply', definition);
    const page = await browser.open(leader, { view: 'params' });
    const received: string[] = [];
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => received.push(String(payload))),
    );
    await page.reload();
    const key = '-----BEGIN PRIVATE KEY-----\nc2VhbGVkIGJ5IGhhbmQ\n-----END PRIVATE KEY-----';
    await beginParam(page, 'site-ke');
    const value = page.getByLabel('Value', { exact: true });
    await value.fill(key);
    await page.getByRole('button', { name: 'Make it a secret' }).click();
    await page.locator('textarea.masked:focus').waitFor();
    await page.getByLabel('Name', { exact: true }).fill('site-key');
    await page.getByLabel('Readable by').selectOption('some members');
    await page.getByLabel('clinic-2', { exact: true }).check();
    await page.getByRole('button', { name: 'Publish' }).click();
    await page.locator('[data-param="site-key"]').getByText('secret, for 2 members').waitFor();
    const written = () => (existsSync(target) ? readFileSync(target, 'utf8') : '');
    await expect.poll(written).toBe(key);

    await page.getByRole('button', { name: 'Change site-key' }).click();
    await expect.poll(() => value.inputValue()).toBe('');
    await value.fill('second');
    await page.getByRole('button', { name: 'Publish' }).click();
    await expect.poll(written).toBe('second');
    expect(await leader.ask('grove', 'params')).toMatchObject([{ for_all: false }]);
    await page.getByRole('button', { name: 'Change site-key' }).click();
    await page.getByLabel('Readable by').selectOption('every member');
    await page.getByText('Every member will be able to read the new value').waitFor();
    const traces = [...received, ...leader.stdout, ...leader.stderr, await page.content()].join('\n');
    expect(traces).toContain('site-key');
    expect(traces).not.toContain('c2VhbGVkIGJ5IGhhbmQ');
  });

  it('among several params is masked whenever its name is typed, forgotten on Escape, and published sealed', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['clinic-1']);
    await leader.ask('grove', 'param', 'set', 'smtp-login', 'first', '--kind', 'password');
    const page = await browser.open(leader, { view: 'params' });
    await page.getByRole('button', { name: 'Change several…' }).click();
    const secret = page.getByLabel('Value 1');
    await secret.fill('second');
    for (const name of ['smtp-login', 'smtp-logi', 'smtp-login']) {
      await page.getByLabel('Name 1').fill(name);
      expect(await secret.getAttribute('class')).toContain('masked');
    }
    await page.getByLabel('Name 2').fill('smtp-host');
    await page.getByLabel('Value 2').fill('mail.example');
    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Change several…' }).click();
    expect(await secret.inputValue()).toBe('');
    await secret.fill('third');
    await page.getByRole('button', { name: 'Publish' }).click();
    await page.locator('[data-param="smtp-host"]').waitFor();
    expect(await leader.ask('grove', 'params')).toMatchObject([
      { value: 'mail.example', version_seq: 3 },
      { kind: 'password', value: '', version_seq: 3 },
    ]);
  });
});

async function valuesOf(leader: Daemon): Promise<{ readonly [name: string]: string }> {
  const params = (await leader.ask('grove', 'params')) as readonly {
    readonly name: string;
    readonly value: string;
  }[];
  return Object.fromEntries(params.map(({ name, value }) => [name, value]));
}

/** The browser shows beside this field that it has to be filled in, and sent nothing. */
function isAskedFor(page: Page, label: string): Promise<boolean> {
  return page
    .getByLabel(label, { exact: true })
    .evaluate((field) => field === document.activeElement && !(field as HTMLInputElement).validity.valid);
}

/** Opens the dialog that sets a param, and types the name. */
async function beginParam(page: Page, name: string): Promise<void> {
  await page.getByRole('button', { name: 'Set a param…' }).click();
  await page.getByLabel('Name', { exact: true }).fill(name);
}

/** With the browser's own clipboard. */
async function paste(page: Page, text: string): Promise<void> {
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.evaluate((copied) => navigator.clipboard.writeText(copied), text);
  await page.keyboard.press('ControlOrMeta+v');
}

/** Whether the middle of the element is in the window, and not covered by the dialog's buttons. */
function isInSight(locator: Locator): Promise<boolean> {
  return locator.evaluate((element) => {
    const { x, y, width, height } = element.getBoundingClientRect();
    return element.contains(element.ownerDocument.elementFromPoint(x + width / 2, y + height / 2));
  });
}
