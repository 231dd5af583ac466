import { loadUserKey } from '../../src/node/operator/index.ts';
import { servePage } from '../cli/served-page.ts';
import { goTo } from './browser.ts';
import { pageTest as it } from './page-test.ts';

it('has the buttons of the key’s present role, and opens the statecharts on the last publish', async ({
  place,
  browser,
}) => {
  const node = await place.start('office');
  await node.ask('grove', 'init', '--label', 'office');
  const env = { HOME: place.path };
  const giveRole = (role: string) =>
    node.ask('keys', 'authorise', loadUserKey(env).fingerprint, 'ana', '--role', role);
  await giveRole('admin');
  const served = await servePage(['--host', node.listening[0], '--fingerprint', node.fingerprint], env);
  await node.ask('set', 'greeting', 'kia ora');
  const page = await browser.openAt(served.href);
  const addMachines = page.getByRole('button', { name: 'Add machines…' }).first();
  await addMachines.waitFor();

  await giveRole('publish');
  await addMachines.waitFor({ state: 'detached' });
  await goTo(page, 'params');
  const change = page.getByRole('button', { name: 'Change greeting', exact: true });
  await change.waitFor();
  await giveRole('read');
  await page.getByText('This page only reads.').waitFor();
  await change.waitFor({ state: 'detached' });

  await page.getByRole('link', { name: 'Statecharts', exact: true }).click();
  await page.locator('.event', { hasText: 'request to supervisor' }).last().waitFor();
  await page.getByRole('link', { name: 'Chart', exact: true }).click();
  await page.locator('[data-state="member.leading"].active').waitFor();
});
