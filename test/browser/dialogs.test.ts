/** A dialog publishes what it shows, and advises its own controls. */
import { expect } from 'vitest';
import { loadUserKey } from '../../src/operator/index.ts';
import { servePage } from '../cli/served-page.ts';
import { button, outcomeOf, refusal } from './dialog-parts.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

it('keeps the readers of a secret in its draft', async ({ clinics: { leader }, browser }) => {
  const page = await browser.open(leader, { view: 'params' });
  await button(page, 'Set a param…').click();
  await page.getByLabel('Name', { exact: true }).fill('door-code');
  await page.getByLabel('Kind').selectOption('password');
  await page.getByLabel('Value', { exact: true }).fill('k8Zq2mXw91');
  await page.getByLabel('Readable by').selectOption('some members');
  await page.getByLabel('clinic-1').check();
  await page.keyboard.press('Escape');

  await button(page, 'Set a param…').click();
  expect(await page.getByLabel('Readable by').inputValue()).toBe('some members');
  expect(await page.getByLabel('Value', { exact: true }).inputValue()).toBe('');
  await page.getByLabel('Value', { exact: true }).fill('k8Zq2mXw91');
  await button(page, 'Publish').click();
  await page.getByText('It can be read by clinic-1.').waitFor();
});

it.for([
  ['Set a param…', 'Name', 'Value', 'db-url'],
  ['Change several…', 'Name 1', 'Value 1', 'mail-url'],
] as const)(
  '“%s” seals the plain values of other levels with a new secret',
  async ([opener, nameField, valueField, name], { clinics: { leader }, browser }) => {
    await leader.ask('set', name, 'https://db.example.org/a');
    await leader.ask('set', name, 'https://db.example.org/b', '--on', 'clinic-1');
    const page = await browser.open(leader, { view: 'params' });
    await button(page, opener).click();
    await page.getByLabel(nameField, { exact: true }).fill(name);
    await page.getByLabel(valueField, { exact: true }).fill('postgres://shop:k8Zq2mXw91@db.example.org/c');
    await page.getByLabel('For a member').check();
    await page.getByLabel('Member', { exact: true }).fill('clinic-2');
    await button(page, 'Publish').click();
    expect(await refusal(page).textContent()).not.toContain('--');
    await button(page, 'Make it a secret').click();
    await refusal(page).waitFor({ state: 'detached' });

    await page.getByLabel('Seal its other values too').check();
    await button(page, 'Publish').click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    const [newest] = (await leader.ask('history', name)) as { changes: { change: string; kind: string }[] }[];
    const set = newest?.changes.filter(({ change }) => change === 'param-set');
    expect(set?.map(({ kind }) => kind)).toEqual(['password', 'password', 'password']);
  },
);

it('does not rename over a colleague’s rename, and names a revoked member by its label', async ({
  place,
  browser,
}) => {
  const [leader] = await growGrove(place, ['office']);
  await leader.ask('grove', 'invite', 'ab'.repeat(32), 'shop-1');
  const page = await browser.open(leader, { view: 'members' });
  await button(page, 'More about shop-1').click();
  await button(page, 'Rename shop-1').click();
  await page.getByLabel('Label').fill('mine');
  await leader.ask('grove', 'rename', 'shop-1', 'theirs');
  await button(page, 'Rename').click();
  expect(await outcomeOf(page)).toMatch(/^Another change came first: shop-1 is called theirs now, by /);
  await page.keyboard.press('Escape');

  await page.getByRole('link', { name: 'Params', exact: true }).click();
  await button(page, 'Set a param…').click();
  await page.getByLabel('Name', { exact: true }).fill('till-number');
  await page.getByLabel('Value', { exact: true }).fill('7');
  await page.getByLabel('For a member').check();
  await page.getByLabel('Member', { exact: true }).fill('theirs');
  await leader.ask('grove', 'revoke', 'theirs');
  await button(page, 'Publish').click();
  await expect.poll(() => refusal(page).textContent()).toBe('theirs was revoked, and is no member any more.');
});

it('does not publish over a conflict while Ctrl+Enter is held', async ({ clinics: { leader }, browser }) => {
  await leader.ask('set', 'motd', 'first');
  const page = await browser.open(leader, { view: 'params' });
  await button(page, 'Change motd').click();
  await page.getByLabel('Value', { exact: true }).fill('mine');
  await leader.ask('set', 'motd', 'theirs');
  await page.keyboard.down('Control');
  await page.keyboard.down('Enter');
  await refusal(page).waitFor();
  await page.keyboard.down('Enter');
  expect(await page.locator('dialog [type="submit"]').allTextContents()).toEqual(['Publish']);
  expect(await outcomeOf(page)).toMatch(/^Another change came first/);
  expect(await leader.ask('grove', 'param', 'get', 'motd')).toMatchObject({ value: 'theirs' });
});

it('follows a trial in the dialog Promote, and names no aborted value in a conflict', async ({
  clinics: { leader },
  browser,
}) => {
  await leader.ask('set', 'banner', 'first');
  const [editing, promoting] = [
    await browser.open(leader, { view: 'params' }),
    await browser.open(leader, { view: 'params' }),
  ];
  await button(editing, 'Change banner').click();
  await editing.getByLabel('Value', { exact: true }).fill('mine');
  await leader.ask('set', 'banner', 'theirs');
  await leader.ask('set', 'banner', 'tried', '--try-on', 'clinic-2', '--accept', 'untried');
  await button(promoting, 'Promote…').click();
  await leader.ask('trial', 'abort');
  await button(editing, 'Publish').click();
  expect(await outcomeOf(editing)).toMatch(/^Another change came first: banner is “theirs” now, by \S+ What/);
  await promoting.getByRole('dialog').getByText('The trial has ended').waitFor();
  expect(await promoting.locator('dialog [type="submit"]').isDisabled()).toBe(true);
});

it('offers a key with the role publish no Undo of a change of groups', async ({ place, browser }) => {
  const node = await place.start('office');
  await node.ask('grove', 'init', '--label', 'office');
  const env = { HOME: place.path };
  await node.ask('keys', 'authorise', loadUserKey(env).fingerprint, 'ana', '--role', 'publish');
  await node.ask('set', 'motd', 'first');
  const served = await servePage(['--host', node.listening[0], '--fingerprint', node.fingerprint], env);
  const page = await browser.openAt(served.href);
  const strip = page.getByRole('region', { name: 'The newest version' });
  await strip.getByRole('button', { name: 'Undo' }).waitFor();
  await node.ask('group', 'add', 'north', 'office');
  await strip.getByText('group north changed').waitFor();
  expect(await strip.getByRole('button', { name: 'Undo' }).count()).toBe(0);
});
