/**
 * Who leads the grove, changed on the page: standbys, a lost leader, the recovery key, and the ways out
 * without any of them.
 */

import { readFileSync } from 'node:fs';
import type { Page } from 'playwright-core';
import { describe, expect } from 'vitest';
import type { Json } from '../../src/node/protocol/types.ts';
import { isLongRun } from '../long-run.ts';
import type { Daemon } from '../processes/support.ts';
import { unusedPort } from '../unused-port.ts';
import { seriousFindings } from './axe.ts';
import { goTo } from './browser.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

const statusOf = async (daemon: Daemon) =>
  (await daemon.ask('grove', 'status')) as { readonly [field: string]: Json };

/** Presses an action in the row of a member, which is unfolded for it. */
async function act(page: Page, label: string, action: string): Promise<void> {
  await goTo(page, 'members');
  const row = page.locator(`[data-member="${label}"]`);
  const unfold = row.getByRole('button', { name: `More about ${label}` });
  if ((await unfold.getAttribute('aria-expanded')) !== 'true') await unfold.click();
  await row.getByRole('button', { name: action, exact: true }).click();
}

/** Presses a button about the leader and the standbys in the view "This node". */
async function lead(page: Page, name: string): Promise<void> {
  await goTo(page, 'node');
  await page
    .getByRole('region', { name: 'Leader and standbys' })
    .getByRole('button', { name })
    .press('Enter');
}

const becomes = (page: Page, role: 'leader' | 'member') =>
  page.locator('.top .number', { hasText: role }).waitFor();

const press = (page: Page, name: string) =>
  page.getByRole('dialog').getByRole('button', { name, exact: true }).click();

describe('the page of a grove whose leader changes', () => {
  it('adds a standby and moves the recovery key out; the standby takes over with the keyboard when the leader is killed, and the others follow', async ({
    place,
    browser,
  }) => {
    const [leader, standby, member] = await growGrove(place, ['clinic-1', 'clinic-2', 'clinic-3']);
    const page = await browser.open(leader);
    const advice = page.locator('[data-advice="no-recovery-key"]');
    await advice.waitFor();
    expect(await page.locator('.problems').getByText('nobody can publish').count()).toBe(0);
    await lead(page, 'Choose a standby…');
    await press(page, 'clinic-2');
    await press(page, 'Add the standby');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await goTo(page, 'overview');
    await advice.waitFor({ state: 'detached' });
    const save = page.getByRole('button', { name: 'Save the recovery key…' });
    await save.click();
    await press(page, 'Save the key as a file');
    await page.getByRole('dialog').getByRole('checkbox').check();
    await press(page, 'Delete it on this node');
    await save.waitFor({ state: 'detached' });
    await page.close();

    const next = await browser.open(standby, { view: 'members' });
    await next.locator('[data-member="clinic-2"] .tag', { hasText: 'standby' }).waitFor();
    await leader.stop('SIGKILL');
    const watch = await member.follow();
    await lead(next, 'Take over…');
    await next.getByRole('button', { name: 'Take over', exact: true }).press('Enter');
    const replaced = await watch.event(({ type }) => type === 'grove.leader-replaced', 'the new leader');
    expect(replaced).toMatchObject({ leader_fp: standby.fingerprint, old_leader_fp: leader.fingerprint });
    await becomes(next, 'leader');
  });

  it('removes a standby, keeps none at all, hands the grove over, and warns before the former leader is revoked', async ({
    place,
    browser,
  }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    await leader.ask('grove', 'standby', 'add', 'clinic-2');
    const page = await browser.open(leader);
    await act(page, 'clinic-2', 'Remove the standby clinic-2');
    await press(page, 'Remove the standby');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await lead(page, 'Have no standby…');
    await press(page, 'Have no standby');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await act(page, 'clinic-2', 'Hand over to clinic-2');
    await press(page, 'Hand over to clinic-2');
    await becomes(page, 'member');
    expect(await statusOf(member)).toMatchObject({ role: 'leader', leader_fp: member.fingerprint });
    await page.close();

    const next = await browser.open(member);
    await act(next, 'clinic-1', 'Revoke clinic-1');
    await next.getByText('Its key can still take the grove as a former leader').waitFor();
    await next.getByRole('checkbox', { name: 'Its machine is destroyed' }).check();
    await press(next, 'Revoke clinic-1');
    await next.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await member.ask('grove', 'standby', 'list')).toMatchObject({
      can_still_lead: [{ is_member: false, is_destroyed: true }],
    });
  });

  it('offers a button for the key of a former leader whose machine is replaced', async ({
    place,
    browser,
  }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    await leader.ask('grove', 'hand-over', 'clinic-2');
    await expect.poll(() => statusOf(member)).toMatchObject({ role: 'leader' });
    const page = await browser.open(member, { view: 'members' });
    await page.getByRole('button', { name: 'Invite…' }).click();
    await page.getByLabel('Fingerprint of the new node').fill('cd'.repeat(32));
    await page.getByLabel('Label', { exact: true }).fill('clinic-1');
    await page.getByLabel(/^Revoke \w+ in the same version/).check();
    await press(page, 'Invite');
    await page.getByLabel('Invite', { exact: true }).waitFor();
    await page.keyboard.press('Escape');
    expect(await seriousFindings(page)).toEqual([]);
    await page.getByRole('status').getByRole('button', { name: 'Revoke its key…' }).click();
    const dialog = page.getByRole('dialog', { name: /^Revoke / });
    await dialog.getByRole('checkbox', { name: 'Its machine is destroyed' }).check();
    await dialog.getByRole('button', { name: /^Revoke / }).click();
    await expect
      .poll(() => member.ask('grove', 'standby', 'list'))
      .toMatchObject({ can_still_lead: [{ is_member: false, is_destroyed: true }] });
  });

  it('takes back a hand-over to a member that never leads', async ({ place, browser }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    member.process.kill('SIGSTOP');
    const page = await browser.open(leader);
    await act(page, 'clinic-2', 'Hand over to clinic-2');
    await press(page, 'Hand over to clinic-2');
    await press(page, 'Hand over anyway');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await member.stop('SIGKILL');
    await goTo(page, 'overview');
    await page.getByRole('button', { name: 'Take back the hand-over…' }).click();
    await press(page, 'Keep the grove here');
    await page.getByRole('alert').getByText('clinic-2 is just taking over').waitFor();
    // The node waits a minute for the other member.
    if (!isLongRun) return;
    const isTakenBack = async () => {
      if (await page.getByRole('button', { name: 'Keep the grove here', disabled: false }).isVisible())
        await page.keyboard.press('Control+Enter');
      return (await page.locator('[data-advice="handed-over"]').count()) === 0;
    };
    await page.getByRole('button', { name: 'Cancel' }).focus();
    await expect.poll(isTakenBack, { timeout: 90_000, interval: 2_000 }).toBe(true);
    expect(await leader.ask('grove', 'param', 'set', 'greeting', 'here', '--accept=holding')).toHaveProperty(
      'seq',
    );
  });

  it('saves a recovery key before the grove names it, and takes over with that file on a member that is no standby', async ({
    place,
    browser,
  }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    const page = await browser.open(leader);
    await lead(page, 'Create a recovery key…');
    const create = page.getByRole('button', { name: 'Create the recovery key' });
    await page.getByRole('checkbox', { name: 'The key is kept on no machine of the grove' }).check();
    expect(await create.isDisabled()).toBe(true);
    const [saved] = await Promise.all([page.waitForEvent('download'), press(page, 'Save the key as a file')]);
    const file = `${place.path}/grove.key`;
    await saved.saveAs(file);
    expect(readFileSync(file, 'utf8')).toMatch(/^grove-recovery:[0-9a-f]{64}$/m);
    await create.click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    const { current_seq } = await statusOf(leader);
    const watch = await member.follow('');
    await watch.event(
      ({ type, seq }) => type === 'grove.payload-applied' && seq === current_seq,
      'the version that names the key',
    );
    await page.close();
    await leader.stop();

    const next = await browser.open(member);
    await lead(next, 'Take over…');
    await next.getByLabel('Or the key itself').fill('grove-recovery:0');
    await next.getByRole('alert').filter({ hasText: 'There is no recovery key' }).waitFor();
    await next.getByLabel('File of the recovery key').setInputFiles(file);
    await press(next, 'Take over');
    await becomes(next, 'leader');
  });

  it('founds a grove again without its leader, and another member joins that one instead', async ({
    place,
    browser,
  }) => {
    const [leader, first, second] = await growGrove(place, ['clinic-1', 'clinic-2', 'clinic-3']);
    await leader.stop();
    const page = await browser.open(first);
    await lead(page, 'Found the grove again…');
    await press(page, 'Found the grove again');
    const command = await page.getByLabel('Command for the others').inputValue();
    const other = await browser.open(second);
    await lead(other, 'Join another grove instead…');
    await other.getByLabel('Invite', { exact: true }).fill(command);
    await press(other, 'Leave the grove, and join');
    await other.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await statusOf(second)).toMatchObject({ leader_fp: first.fingerprint, current_seq: 1 });
  });

  it('takes another address of a member, and refuses one without a port', async ({ place, browser }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    const page = await browser.open(leader);
    await act(page, 'clinic-2', 'Add an address of clinic-2');
    await page.getByLabel('Address', { exact: true }).fill('127.0.0.1');
    await press(page, 'Add the address');
    await page.getByRole('alert').waitFor();
    const address = `127.0.0.1:${await unusedPort()}`;
    await page.getByLabel('Address', { exact: true }).fill(address);
    await press(page, 'Add the address');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    expect(await leader.ask('grove', 'peers')).toContainEqual(
      expect.objectContaining({
        fingerprint: member.fingerprint,
        addresses: expect.arrayContaining([address]),
      }),
    );
  });
});
