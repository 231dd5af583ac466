/** Signed apps on the page. */
import { expect } from 'vitest';
import { makeSigningKey } from '../apps/signing-key.ts';
import { goTo } from './browser.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

// i[verify signing.shown] i[verify signing.line]
it('publishes a pasted signed file, shows its digest and changed lines, and gives a line with the signers', async ({
  place,
  browser,
}) => {
  const [leader] = await growGrove(place, ['office']);
  const key = makeSigningKey(place.path);
  const text = 'app: shop\nuser: root\n';
  await leader.ask('set', 'app-shop', key.sign(text));
  const page = await browser.open(leader, { view: 'params' });
  await page.locator('.level-value', { hasText: /^[0-9a-f]{12} by SHA256:/ }).waitFor();
  await page.getByRole('button', { name: 'Change app-shop' }).click();
  await page.getByLabel('Value', { exact: true }).fill(key.sign(`${text}rest: 5s\n`));
  await page.getByRole('dialog').getByRole('button', { name: 'Publish' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'History of app-shop' }).click();
  await expect
    .poll(() => page.locator('.difference-line.in').allTextContents())
    .toEqual([expect.stringContaining('by SHA256:'), '+rest: 5s\n']);

  await goTo(page, 'Members');
  await page.getByRole('button', { name: 'Add machines…' }).click();
  await page.getByLabel('Signers of apps').fill(key.publicKey);
  await page.getByRole('button', { name: 'Create the token' }).click();
  expect(await page.getByLabel('Paste this line on each new machine').inputValue()).toContain(
    `apps trust "${key.publicKey.replace(/ key$/, '')}" && sudo seedling-ctl join `,
  );
});
