/**
 * Grove upgrades itself from a package that travels through the grove: on a site behind NAT, and on the
 * leader.
 */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { released } from '../releases.mjs';
import { Router, tryEach, until } from './machines.mjs';
import { changePassword, goBack, publishService, serviceOf } from './password-service.mjs';
import { foundGrove, makeImage, readRecipe } from './recipes.mjs';
import { packageOf, repack } from './signed-apps.mjs';
import { packReleased } from './upgrades.mjs';

const upgradeMsMax = 480_000;
const stores = '/var/lib/seedling/files /var/lib/seedling-helper/users/root/copies';
/** A file that is erased and unpacked again has a new time of change. */
const listBlocks = `find ${stores} -type f -size +100k -printf '%p %C@\\n' | sort`;
const failsOnce = `if [ -e /srv/fails ]; then
  tar -tf /var/lib/grove-upgrade/running/data.tar >/srv/saved; ${listBlocks} >/srv/blocks
  /usr/libexec/seedling-write-caches
  echo damaged >/var/lib/seedling/grove.db; echo this release is broken >&2; exit 1
fi`;

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} deb
 * @param {string} releasedDeb the package of the last release, with which both machines begin
 */
export async function tryCarriedUpgrade(site, deb, releasedDeb = packReleased(deb, site.place)) {
  const image = makeImage(site, releasedDeb, 'released-image');
  const [office, clinic] = await Promise.all([
    site.boot('office', 90, image),
    site.boot('clinic', 92, image, new Router(91)),
  ]);
  const key = await office.run("ssh-keygen -q -t ed25519 -N '' -f signing; cat signing.pub");
  for (const machine of [office, clinic])
    await machine.run(`systemctl stop nginx; seedling-ctl apps trust '${key}'`);
  await foundGrove(office, [clinic]);
  await publishService(office, [office, clinic], 'signing');
  const services = () => Promise.all([office, clinic].map(serviceOf));
  let running = await services();
  office.write(
    'upgrade-grove.yaml',
    readRecipe('upgrade-grove.yaml').replace(/(install, \S+)\]/, '$1, --link-for, "5"]'),
  );
  office.write('grove-node_arm64.deb', 'for another processor');

  /** @param {number} number */
  const sign = async (number) => {
    const { version, file } = repack(site.place, deb, number, { 'DEBIAN/postinst': failsOnce });
    office.receive(file);
    await office.run(
      `mv grove-node_${version}_amd64.deb grove-node_amd64.deb; seedling-ctl apps sign upgrade-grove.yaml --key signing`,
    );
    return `installed ${version}`;
  };
  const publish = 'seedling-ctl set app-upgrade-grove --kind app --file upgrade-grove.yaml';
  const tries = () => clinic.run("grep -c ' upgrade grove-node.*[.]1$' /var/log/dpkg.log");
  const before = packageOf(clinic);
  const caches = () => clinic.run("find /usr/lib/grove -name '*.cache' | sort");
  const cachesBefore = await caches();
  assert.equal(await clinic.run('seedlingd --version'), released);
  const newer = await sign(1);

  await tryEach(site, {
    "an app's first upgrade goes back, and the leader names the cause": async () => {
      clinic.write('/srv/fails', '');
      const { status, output } = await office.attempt(`${publish} --on clinic --wait --timeout 8m`);
      assert.equal(status, 4, output);
      assert.match(await office.run('seedling-ctl apps fleet upgrade-grove'), /this release is broken/);
      assert.equal(packageOf(clinic), before);
      assert.equal(await caches(), cachesBefore);
      assert.deepEqual(await services(), running);
    },
    'the block stores were neither copied nor erased': async () => {
      assert.match(clinic.read('/srv/saved'), /grove\.db/);
      assert.doesNotMatch(clinic.read('/srv/saved'), /\/(files|copies)\//);
      assert.match(clinic.read('/srv/blocks'), /^(?=.*\/files\/)(?=.*\/copies\/)/s);
      assert.equal(await clinic.run(listBlocks), clinic.read('/srv/blocks').trim());
    },
    'it is not tried again, after a reboot either': async () => {
      await clinic.reboot();
      const { output } = await office.attempt('seedling-ctl set greeting hello --wait --all --timeout 2m');
      assert.match(
        output,
        /upgrade-grove failed on clinic, and was undone\n +cause +on_change exited with 79/,
      );
      assert.equal(await tries(), '1');
      running = await services();
    },
    'retry upgrades the site': async () => {
      await clinic.run('rm /srv/fails');
      await office.run('seedling-ctl retry upgrade-grove --on clinic --wait --timeout 8m');
      assert.deepEqual([packageOf(clinic), await tries()], [newer, '2']);
    },
    'a trial upgrades the site, and its promotion the leader': async () => {
      const newest = await sign(2);
      await office.run(
        `seedling-ctl unset app-upgrade-grove --on clinic --wait; ${publish} --try-on clinic --bake 3s --promote`,
      );
      const upgrading = join(office.root, 'var/lib/grove-upgrade/running');
      await until('the leader begins', async () => existsSync(upgrading), upgradeMsMax);
      assert.equal(packageOf(clinic), newest);
      await until('the leader is done', async () => !existsSync(upgrading), upgradeMsMax);
      assert.equal(packageOf(office), newest);
      await office.run('seedling-ctl set greeting upgraded; seedling-ctl rollout --wait --all --timeout 2m');
    },
    'the service has kept its process on both machines, and takes a new password': async () => {
      assert.deepEqual(await services(), running);
      await changePassword(office, [office, clinic], 'after-the-upgrade');
    },
    'both machines go back by hand, and the service keeps its process': async () => {
      await office.run('seedling-ctl unset app-upgrade-grove --wait --all');
      await goBack(office, [clinic, office], releasedDeb);
    },
  });
}
