/** What the fleet shows of a signed app that runs with a default. */
import { readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { formGrove } from './publishing.ts';
import { createPlace, type Place } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

it('the fleet marks the default of a signed app', async () => {
  const key = makeSigningKey(place.path);
  writeFileSync(place.directory('signers'), `me ${key.publicKey}\n`);
  const env = { SEEDLING_APP_SIGNERS: place.directory('signers') };
  const [leader, site] = await Promise.all([place.start('leader', { env }), place.start('site', { env })]);
  await formGrove(place, leader, site);
  const target = place.directory('port');
  const shop = (param: string) =>
    key.sign(`app: shop
user: ${userInfo().username}
params: [{name: port, ${param}}]
follow: {port: shop-port}
render: [{target: ${target}, template: "{{port}}"}]
`);
  const quoted = 'default_value: "80"';

  await leader.ask('set', 'app-shop', `${shop(quoted)}\n`, '--on', 'member 0', '--wait');
  expect(readFileSync(target, 'utf8')).toBe('80');
  const fleet = async () => (await leader.ctl('apps', 'fleet', 'shop')).stdout;
  await expect.poll(fleet).toContain('shop-port=80 (default)');
  await leader.ask('set', 'shop-port', '80', '--wait');
  await expect.poll(fleet).toMatch(/shop-port=80$/m);
});
