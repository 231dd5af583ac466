/** The page says no more than its node knows. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { goTo } from './browser.ts';
import { growGrove, startInspected } from './nodes.ts';
import { pageTest as it } from './page-test.ts';
import { shopGrove } from './shop-grove.ts';

it('tells of a takeover: the last link, a lost version, and the former leader until the recovery key is used', async ({
  place,
  browser,
}) => {
  const [leader, first] = await growGrove(place, ['office', 'depot']);
  const keyFile = place.directory('grove.key');
  await leader.ask('recovery-key', 'create', keyFile);
  await leader.ask('standby', 'add', 'depot');
  await leader.ask('rollout', '--wait', '--all');
  await first.stop();
  for (const value of ['one', 'two']) await leader.ask('set', 'motd', value);
  await leader.stop();
  const standby = await place.start('depot', {
    listen: [first.listening[0]],
    argv: ['--inspect', '127.0.0.1:0'],
  });
  const page = await browser.open(standby, { view: 'node' });
  const dialog = page.getByRole('dialog');
  await page.getByRole('button', { name: 'Take over…' }).last().click();
  expect(await dialog.getByText('office is not linked').textContent()).toMatch(
    /their last link began at \d\d:\d\d\./,
  );
  await dialog.getByRole('button', { name: 'Take over', exact: true }).click();
  const leaders = page.getByRole('region', { name: 'Leader and standbys' });
  await leaders.getByText('office, as a former leader').waitFor();
  await standby.ask('set', 'banner', 'new');

  await place.start('office', { listen: [leader.listening[0]] });
  await goTo(page, 'history');
  expect(await page.locator('.set-aside').first().textContent()).toMatch(
    /^(?!.*(New leader|replaced by)).*motd.*two$/,
  );

  await goTo(page, 'overview');
  const revertOne = await page.getByRole('button', { name: 'Revert one value…' }).elementHandle();
  await revertOne?.click();
  await dialog.locator('.preview').getByText('two').waitFor();
  await dialog.getByRole('button', { name: 'Revert', exact: true }).click();
  await dialog.waitFor({ state: 'detached' });
  expect(await standby.ask('get', 'motd')).toMatchObject({ value: 'two' });
  expect(await standby.ask('get', 'banner')).toMatchObject({ value: 'new' });
  // A click may come just after the loss has ended.
  await revertOne?.waitForElementState('hidden');
  await revertOne?.evaluate((gone: HTMLElement) => gone.click());
  expect(await dialog.getByRole('heading').first().textContent()).toMatch(/version [0-9a-f]{12,}$/);
  await page.keyboard.press('Escape');

  await goTo(page, 'node');
  await leaders.getByRole('button', { name: 'Use the recovery key…' }).click();
  await dialog
    .locator('input[type=file]')
    .setInputFiles({ name: 'grove.key', mimeType: 'text/plain', buffer: readFileSync(keyFile) });
  await dialog.getByRole('button', { name: 'Take over', exact: true }).click();
  await leaders.getByText('no member may take over').waitFor();
});

it('offers no undo to a failed release, and a new leader does not call that release the last good one', async ({
  place,
  browser,
}) => {
  const { leader, release } = await shopGrove(place, ['site-1']);
  await release('shop', 'The first');
  const next = await startInspected(place, 'depot');
  const { invite } = (await leader.ask('invite', next.fingerprint, 'depot')) as { invite: string };
  await next.ask('join', invite);
  await release('shop', 'A broken basket');
  await release('shop', 'The fix');
  const before = await browser.open(leader, { view: 'params' });
  const strip = before.getByRole('region', { name: 'The newest version' });
  await strip.getByText('shop deployed: The fix').waitFor();
  expect(await strip.getByRole('button', { name: 'Undo' }).count()).toBe(0);
  await before.close();

  await leader.ask('hand-over', 'depot');
  const page = await browser.open(next, { view: 'apps' });
  await page.getByRole('button', { name: 'Roll back shop' }).click();
  await page.getByText('A new version publishes').waitFor();
  expect(await page.getByLabel('Back to').inputValue()).toBe('an earlier release, which may have failed');
});

it('joins from This node, with an invite that text in a folded field does not spoil', async ({
  place,
  clinics: { leader },
  browser,
}) => {
  const node = await startInspected(place, 'new');
  const { invite } = (await leader.ask('invite', node.fingerprint, 'clinic-3')) as { invite: string };
  const page = await browser.open(node, { view: 'node' });
  await page.getByRole('button', { name: 'Join with an invite…' }).click();
  await page.getByText('There is no invite').click();
  await page.getByLabel('Address of a member').fill('left over');
  await page.getByText('There is no invite').click();
  await page.getByLabel('Invite', { exact: true }).fill(invite);
  await page.getByRole('button', { name: 'Join', exact: true }).click();
  await page.locator('.top .number', { hasText: 'member' }).waitFor();
  await leader.ask('revoke', 'clinic-3');
});

it('names a secret’s readers, and who has the grove’s value under a filter, whose text goes with it', async ({
  clinics: { leader },
  browser,
}) => {
  await leader.ask('group', 'add', 'north', 'clinic-2');
  await leader.ask('set', 'door-code', 'k8Zq2mXw91', '--kind', 'password', '--for', 'clinic-2');
  await leader.ask('set', 'motd', 'for all');
  await leader.ask('set', 'motd', 'for the north', '--on', 'north');
  const page = await browser.open(leader, { view: 'params?on=clinic-1' });
  await page.locator('[data-param="motd"]').getByText('everybody else').waitFor();
  await page.getByRole('link', { name: 'Params', exact: true }).click();
  await expect.poll(() => page.getByLabel('Show the values of').inputValue()).toBe('');
  await page.getByText(/secret, for 2 members: clinic-\d, clinic-\d/).waitFor();
});

it('has whole labels in Gossip on a phone', async ({ clinics, browser }) => {
  const page = await browser.open(clinics.member, { view: 'machines/gossip', width: 390, touch: true });
  await page.getByText('eager · received').waitFor();
  const cut = page.locator('.flow, .boxes :is(b, small)');
  expect(await cut.evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth).length)).toBe(
    0,
  );
});
