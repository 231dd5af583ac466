/** The members view: a long list, its groups, tokens, and the changes of one member. */
import { describe, expect } from 'vitest';
import { goTo } from './browser.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';
import { growLargeGrove } from './reported-members.ts';

describe('the members view', () => {
  it('shows a long list in pages, worst first, and filters, searches and groups all of it', async ({
    place,
    browser,
  }) => {
    const { leader, close } = await growLargeGrove(place, 60);
    await leader.ask('grove', 'invite', 'ab'.repeat(32), 'Żółw', '--accept=holding');
    const page = await browser.open(leader, { view: 'members' });
    const labels = () => page.locator('.member-name').allTextContents();
    const sites = (first: number, count: number) =>
      Array.from({ length: count }, (_, index) => `site-${first + index}`);
    await page.getByRole('button', { name: '61 up to date' }).waitFor();
    await expect.poll(labels).toEqual(['Żółw', 'office', ...sites(1, 23)]);
    await page.getByRole('button', { name: 'Next' }).click();
    await expect.poll(labels).toEqual(sites(24, 25));

    await page.getByRole('button', { name: '1 invited' }).click();
    await page.reload();
    await expect.poll(labels).toEqual(['Żółw']);
    await page.getByRole('button', { name: 'All', exact: true }).click();
    await page.keyboard.press('/');
    await page.keyboard.type('ZOLW');
    await page.waitForURL(/members\?find=ZOLW$/);
    await expect.poll(labels).toEqual(['Żółw']);

    await page.getByRole('searchbox').fill('site');
    await expect.poll(labels).toEqual(sites(1, 25));
    await page.getByLabel('Select the members that are shown').check();
    await page.getByRole('button', { name: 'Select all 60' }).click();
    await page.getByText('60 selected').waitFor();
    await page.getByRole('button', { name: 'Change groups…' }).click();
    await page.getByRole('dialog').getByLabel('Group', { exact: true }).fill('north');
    await page.getByRole('button', { name: 'Add to the group' }).click();
    await page.locator('[data-member="site-2"] .chip', { hasText: 'north' }).waitFor();
    // Until all members have reported the change, rows move between pages, and a row that comes back is
    // folded.
    await page.getByRole('button', { name: '60 up to date' }).waitFor();
    // That count may still be the one from before the change.
    const folded = page.getByRole('button', { name: 'More about site-2', exact: true, expanded: false });
    await expect
      .poll(async () => {
        if (await folded.isVisible()) await folded.click();
        return (await page.locator('[data-app-line="wireguard on site-2"] .mono').allTextContents()).join();
      })
      .toMatch(/^vpn-address=10\.200\.0\.3/);
    await page.getByRole('button', { name: 'Groups of site-2' }).click();
    await page.getByLabel('Remove from a group').check();
    await page.getByRole('button', { name: 'Remove from the group' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await page.getByRole('combobox', { name: 'Group' }).selectOption('north (59)');
    await expect.poll(labels).toEqual(['site-1', ...sites(3, 24)]);
    await close();
  });

  it('makes a token for a group, shows the machine that came with it, and withdraws it', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['office']);
    const page = await browser.open(leader, { view: 'members' });
    await page.getByRole('button', { name: 'Add machines…' }).click();
    await page.getByLabel('Label prefix').fill('shop-');
    await page.getByRole('dialog').getByLabel('Group', { exact: true }).fill('north');
    await page.getByRole('button', { name: 'Create the token' }).click();
    const line = await page.getByLabel('Paste this line on each new machine').inputValue();
    await place.start('new', { argv: line.split(' ').slice(-2) });
    await page.getByRole('region', { name: 'Arrivals' }).getByText('shop-1').waitFor();
    await page.getByRole('button', { name: 'Done' }).click();
    await page.locator('[data-member="shop-1"] .chip', { hasText: 'north' }).waitFor();
    await page.getByRole('button', { name: /^Withdraw the token/ }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Withdraw the token' }).click();
    await page.getByText('1 token that has ended').waitFor();
    expect(await leader.ask('grove', 'token', 'list')).toMatchObject([{ state: 'withdrawn', used: 1 }]);
  });

  it('asks before it revokes a member, whose page then says so first', async ({ place, browser }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    const page = await browser.open(leader, { view: 'members' });
    await page.getByRole('button', { name: 'More about clinic-2' }).click();
    await page.getByRole('button', { name: 'Revoke clinic-2' }).click();
    const dialog = page.getByRole('dialog', { name: 'Revoke clinic-2' });
    await dialog.waitFor();
    expect(await leader.ask('grove', 'status')).toMatchObject({ members_count: 2 });
    await dialog.getByRole('button', { name: 'Revoke clinic-2' }).click();
    const revoked = await browser.open(member);
    await revoked.locator('.top .chip.bad', { hasText: /^revoked/ }).waitFor();
    await expect.poll(() => revoked.locator('main h2').first().textContent()).toBe('This node was revoked');
    await goTo(page, 'members?state=revoked');
    await page.locator('[data-member="clinic-2"]').waitFor();
  });

  it('names the machine that has a label already, and replaces it only when that is confirmed', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['clinic-1']);
    await leader.ask('grove', 'invite', 'ab'.repeat(32), 'Nelson');
    const page = await browser.open(leader, { view: 'members' });
    await page.getByRole('button', { name: 'Invite…' }).click();
    await page.getByLabel('Fingerprint of the new node').fill('cd'.repeat(32));
    await page.getByLabel('Label', { exact: true }).fill('nelson');
    await page.getByRole('alert').getByText('Nelson is the label of another machine, abababab').waitFor();
    await page.getByRole('button', { name: 'Invite', exact: true }).click();
    expect(await leader.ask('grove', 'status')).toMatchObject({ current_seq: 2 });
    await page.getByLabel('Revoke abababab in the same version').check();
    await page.getByRole('button', { name: 'Invite', exact: true }).click();
    await page.getByLabel('Invite', { exact: true }).waitFor();
    const members = await leader.ask('grove', 'members');
    expect(members).toHaveLength(2);
    expect(members).toContainEqual(
      expect.objectContaining({ label: 'nelson', fingerprint: 'cd'.repeat(32) }),
    );
  });
});
