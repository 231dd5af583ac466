/** The view Apps, and the apps in a member's row. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

// w[verify view.fleet]
it('the view Apps shows why a member undid a value, leads to that member, and retries there', async ({
  place,
  browser,
}) => {
  const [leader, site] = await growGrove(place, ['office', 'nelson']);
  const [file, mended] = [join(place.path, 'shop.json'), join(place.path, 'mended')];
  const script = `[ "$PARAM_RELEASE" = 1.5 -o -e ${mended} ] || { echo '<b>no backend</b>'; exit 3; }`;
  const definition = {
    app: 'shop',
    params: [{ name: 'release', required: true }],
    follow: { release: 'release' },
    on_change: ['/bin/sh', '-c', script],
    confirm: { command: ['true'], for: '0s' },
    tell_leader: true,
  };
  writeFileSync(file, JSON.stringify(definition));
  await site.ask('apps', 'apply', file);
  await leader.ask('set', 'release', '1.5', '--wait');
  await leader.ask('set', 'release', '1.6');

  const page = await browser.open(leader, { view: 'apps' });
  const line = page.locator('[data-app-line="shop on nelson"]');
  await page.locator('[data-fleet-app="shop"]').getByText('1 undone').waitFor();
  await line.getByText('<b>no backend</b>').waitFor();
  await expect.poll(() => line.textContent()).toContain('release=1.5');
  await line.getByRole('link', { name: 'nelson' }).click();
  await page.locator('[data-member="nelson"]').getByText('Host name').waitFor();

  writeFileSync(mended, '');
  await line.getByRole('button', { name: 'Retry shop on nelson' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Retry', exact: true }).click();
  await line.getByText('not watched').waitFor();
  await expect.poll(() => line.textContent()).toContain('release=1.6');
});
