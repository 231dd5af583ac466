/** The pages of `npm start`, as a newcomer meets them. */
import { expect } from 'vitest';
import { startDemo } from './demo-page.ts';
import { eventWords } from './machines-page.ts';
import { pageTest as it } from './page-test.ts';

it('shows all four messages after one click', async ({ browser }) => {
  const page = await browser.openAt(await startDemo());
  await page.getByRole('button', { name: 'Four messages' }).click();
  const shown = async () => {
    const rows = await page.locator('.event').evaluateAll(eventWords);
    return new Set(rows.map((row) => row.split(': ').at(-1)));
  };
  await expect.poll(shown).toEqual(new Set(['hello', 'version', 'peers', 'abort (grove_mismatch)']));
  await browser.closePages();
});
