/** A dialog publishes what it shows, and advises its own controls. */
import { expect } from 'vitest';
import { loadUserKey } from '../../src/node/operator/index.ts';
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

it('does not widen the readers of a secret when its name is edited', async ({
  clinics: { leader },
  browser,
}) => {
  await leader.ask('set', 'safe-code', 'k8Zq2mXw91', '--kind', 'password', '--for', 'clinic-2');
  const page = await browser.open(leader, { view: 'params' });
  const name = page.getByLabel('Name', { exact: true });
  const value = page.getByLabel('Value', { exact: true });
  const readersAfter = async (published: string) => {
    await button(page, 'Publish').click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    return page.locator(`[data-param="${published}"] .level-value`).textContent();
  };
  await button(page, 'Set a param…').click();
  await name.fill('safe-code');
  await value.fill('p4Lr7vNc35');
  await name.fill('safe-code-2');
  expect(await readersAfter('safe-code-2')).toMatch(/^secret, for 2 members: /);

  await button(page, 'Set a param…').click();
  await name.fill('safe-code');
  await page.getByLabel('clinic-2').uncheck();
  await name.press('End');
  await name.pressSequentially('-23');
  await value.fill('w2Hd9sQe47');
  expect(await readersAfter('safe-code-23')).toBe('secret, for 1 member: clinic-1');

  await page.getByLabel('Show the values of').fill('NIC-2');
  const row = page.locator('[data-param="safe-code-23"] .level-who');
  await expect.poll(() => row.textContent()).toBe('its readersclinic-2 cannot read it');
});

it('gives a secret no readers that were offered or chosen for another name', async ({
  clinics: { leader },
  browser,
}) => {
  await leader.ask('set', 'gate-code', 'k8Zq2mXw91', '--kind', 'password', '--for', 'clinic-2');
  await leader.ask('set', 'own-code', 'p4Lr7vNc35', '--kind', 'password', '--on', 'clinic-1');
  const page = await browser.open(leader, { view: 'params' });
  const name = page.getByLabel('Name', { exact: true });
  await button(page, 'Set a param…').click();
  await name.fill('gate-code');
  await page.getByLabel('Value', { exact: true }).fill('w2Hd9sQe47');
  await name.fill('own-code');
  await expect.poll(() => button(page, 'Publish').isDisabled()).toBe(true);
  await name.fill('new-code');
  await page.getByLabel('Readable by').selectOption('every member');
  await name.fill('own-code');
  await expect.poll(() => button(page, 'Publish').isDisabled()).toBe(true);
});

it.for([
  ['Set a param…', 'Name', 'Value', 'lock-code'],
  ['Change several…', 'Name 1', 'Value 1', 'vault-code'],
] as const)(
  'keeps a secret restricted that a colleague has unset, in %s',
  async ([title, nameLabel, valueLabel, name], { clinics: { leader }, browser }) => {
    await leader.ask('set', name, 'k8Zq2mXw91', '--kind', 'password', '--for', 'clinic-1');
    const page = await browser.open(leader, { view: 'params' });
    const row = page.locator(`[data-param="${name}"] .level-value`);
    await row.waitFor();
    await button(page, title).click();
    await page.getByLabel(valueLabel, { exact: true }).fill('p4Lr7vNc35');
    await page.getByLabel(nameLabel, { exact: true }).fill(name);
    await leader.ask('unset', name);
    await row.waitFor({ state: 'detached' });
    await button(page, 'Publish').click();
    await button(page, 'Publish anyway').click();
    expect(await row.textContent()).toBe('secret, for 1 member: clinic-1');
  },
);

it('does not widen the readers when a name is edited among several', async ({
  clinics: { leader },
  browser,
}) => {
  await leader.ask('set', 'shed-code', 'k8Zq2mXw91', '--kind', 'password', '--for', 'clinic-1');
  const page = await browser.open(leader, { view: 'params' });
  await page.locator('[data-param="shed-code"]').waitFor();
  await button(page, 'Change several…').click();
  await page.getByLabel('Name 1').fill('shed-code');
  await page.getByLabel('Value 1').fill('p4Lr7vNc35');
  await page.getByLabel('Name 1').fill('shed-code-2');
  await button(page, 'Publish').click();
  const row = page.locator('[data-param="shed-code-2"] .level-value');
  expect(await row.textContent()).toBe('secret, for 1 member: clinic-1');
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
    await button(page, `History of ${name}`).click();
    const lines = page.locator('.param-history .present .changes li');
    await lines.getByText('a secret').first().waitFor();
    expect(await lines.allTextContents()).toContain(`${name}https://db.example.org/a→becomesa secret`);
    expect(await page.locator('.present, .strip').allTextContents()).not.toContainEqual(
      expect.stringContaining('unset'),
    );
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
  await page.getByLabel('Label').press('Enter');
  await button(page, 'Rename anyway').waitFor();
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

it('follows a trial in the dialogs Promote and Abort, and names no aborted value in a conflict', async ({
  clinics: { leader },
  browser,
}) => {
  await leader.ask('set', 'banner', 'first');
  const [editing, promoting, aborting] = [
    await browser.open(leader, { view: 'params' }),
    await browser.open(leader, { view: 'params' }),
    await browser.open(leader, { view: 'params' }),
  ];
  await button(editing, 'Change banner').click();
  await editing.getByLabel('Value', { exact: true }).fill('mine');
  await leader.ask('set', 'banner', 'theirs');
  await leader.ask('set', 'banner', 'tried', '--try-on', 'clinic-2', '--accept', 'untried');
  await button(promoting, 'Promote…').click();
  await button(aborting, 'Widen…').click();
  await aborting.getByLabel('Wave', { exact: true }).fill('clinic-2');
  await button(aborting, 'Widen').click();
  expect(await outcomeOf(aborting)).toBe('Nothing was published: the trial has those members already.');
  await aborting.locator('[data-trial]').getByRole('button', { name: 'Abort…' }).click();
  await leader.ask('trial', 'abort');
  await button(editing, 'Publish').click();
  expect(await outcomeOf(editing)).toMatch(/^Another change came first: banner is “theirs” now, by \S+ What/);
  for (const page of [promoting, aborting]) {
    await page.getByRole('dialog').getByText('The trial has ended').waitFor();
    expect(await page.locator('dialog [type="submit"]').isDisabled()).toBe(true);
  }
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

it('follows the grove with ticked members, and does not invite a revoked one by showing its invite', async ({
  place,
  browser,
}) => {
  const [leader] = await growGrove(place, ['office']);
  for (const shop of [1, 2, 3]) await leader.ask('grove', 'invite', `a${shop}`.repeat(32), `shop-${shop}`);
  const page = await browser.open(leader, { view: 'members' });
  for (const label of ['shop-1', 'shop-2']) await page.getByLabel(`Select ${label}`).check();
  await leader.ask('grove', 'revoke', 'shop-1');
  await page.getByText('1 selected').waitFor();
  await button(page, 'Change groups…').click();
  await leader.ask('group', 'add', 'north', 'shop-2');
  await page.getByLabel('Remove from a group').check();
  await button(page, 'Remove from the group').click();
  expect(await outcomeOf(page)).toMatch(/^shop-2 removed from north/);

  await button(page, 'More about shop-3').click();
  await page.route('**/api/request', async (route) => {
    await leader.ask('grove', 'revoke', 'shop-3');
    await route.continue();
  });
  await button(page, 'Show the invite of shop-3').click();
  expect(await refusal(page).textContent()).toBe('shop-3 was revoked, and is no member any more.');
  expect(await leader.ask('grove', 'status')).toMatchObject({ members_count: 2 });
});

it('links a member to its values, and finds members by a part of their names', async ({
  clinics: { leader },
  browser,
}) => {
  await leader.ask('set', 'till-number', '7', '--on', 'clinic-2');
  const page = await browser.open(leader, { view: 'members' });
  await button(page, 'More about clinic-2').click();
  await page.getByRole('link', { name: 'Show the values of clinic-2' }).click();
  const field = page.getByLabel('Show the values of');
  await expect.poll(() => field.inputValue()).toBe('clinic-2');
  await page.locator('[data-param="till-number"]').waitFor();
  for (const [text, answer] of [
    ['Clínic', '2 members and groups match: clinic-1, clinic-2'],
    ['nowhere', 'No member or group matches.'],
  ] as const) {
    await field.fill(text);
    await field.press('Enter');
    await page.getByText(answer).waitFor();
  }
});

it('takes back the warning of a cancelled recovery key when the next key is created', async ({
  place,
  browser,
}) => {
  const [leader] = await growGrove(place, ['office']);
  const page = await browser.open(leader, { view: 'node' });
  const saveKey = async () => {
    await page
      .getByRole('button', { name: /recovery key…$/ })
      .first()
      .click();
    await button(page, 'Save the key as a file').click();
  };
  await saveKey();
  await button(page, 'Cancel').click();
  await page.getByText('Delete the file that was saved').waitFor();
  await saveKey();
  await page.getByLabel('The key is kept on no machine').check();
  await button(page, 'Create the recovery key').click();
  await page.getByText('The grove has a recovery key, as of').waitFor();
  expect(await page.locator('.notice').count()).toBe(1);
});

it('advises a button, and no command, for replacing a member that is off', async ({ place, browser }) => {
  const [leader, member] = await growGrove(place, ['office', 'shop']);
  await member.stop();
  const page = await browser.open(leader);
  await button(page, 'Invite the new machine…').click();
  await page.getByRole('dialog').getByText('shop is the label of another machine').waitFor();
  expect(await page.locator('.standing').textContent()).not.toContain('seedling-ctl');
});
