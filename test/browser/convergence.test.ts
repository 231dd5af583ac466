/** The convergence view against real nodes. */
import { describe, expect } from 'vitest';
import { deadlineMs } from '../processes/support.ts';
import { goTo } from './browser.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

describe('the convergence view', () => {
  it('shows for each publish when each linked node had it, as a plot and as a table', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['clinic-1', 'clinic-2', 'clinic-3']);
    const page = await browser.open(leader, { view: 'convergence' });
    for (const value of ['one', 'two']) await leader.ask('grove', 'param', 'set', 'greeting', value);
    for (const seq of [4, 5]) {
      const row = page.locator(`[data-publish="${seq}"]`);
      for (const label of ['clinic-2', 'clinic-3']) {
        await row.locator(`[data-label="${label}"]`, { hasText: /^\d+ ms$|^[\d.]+ s$/ }).waitFor();
      }
      // The leader has the version at the moment of the publish.
      await expect.poll(() => row.locator('[data-label="clinic-1"]').textContent()).toBe('0 s');
    }
    await expect
      .poll(() => page.locator('.plot').getAttribute('aria-label'))
      .toMatch(/^Plot of \d publishes\. Newest: version 5/);
    await expect.poll(() => page.locator('.plot canvas').count()).toBe(1);
  });

  it('does not take a peer’s late announcement for its delay on a member', async ({ place, browser }) => {
    const [leader, member, late] = await growGrove(place, ['clinic-1', 'clinic-2', 'clinic-3']);
    const page = await browser.open(member, { view: 'machines/gossip' });
    // The first versions settle the tree, after which the two members announce versions to each other late.
    for (const value of ['one', 'two']) await leader.ask('set', 'greeting', value, '--wait');
    const { seq } = (await leader.ask('set', 'greeting', 'three', '--wait')) as { seq: number };
    const heardSeq = async () => {
      const { links } = JSON.parse((await page.locator('.context').textContent()) ?? '');
      const link = links.find((one: { fingerprint: string }) =>
        one.fingerprint.includes(late.fingerprint.slice(0, 8)),
      );
      return link?.claimedSeq;
    };
    await expect.poll(heardSeq, { timeout: deadlineMs }).toBe(seq);

    await goTo(page, 'convergence');
    const row = page.locator(`[data-publish="${seq}"]`);
    await row.locator('[data-label="clinic-1"]', { hasText: /\d/ }).waitFor();
    const own = await row.locator('[data-label="clinic-2"]').textContent();
    expect(await row.locator('td').last().textContent()).toBe(own);
  });
});
