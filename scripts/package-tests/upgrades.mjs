/** Machines that run the last release install this build's package. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { released } from '../releases.mjs';
import { say } from './machines.mjs';
import { changePassword, goBack, publishService, serviceOf } from './password-service.mjs';

/** @typedef {import('./machines.mjs').Site} Site */
/** @typedef {import('./install-page.mjs').Packages} Packages */

const units = 'usr/lib/systemd/system';

const signedApp = `app: sign
user: root
params: [{name: text}, {name: token, secret: true}]
follow: {text: text, token: token}
prepare: [sh, -c, "echo prepared >>/var/lib/sign-runs"]
render: [{target: /etc/sign, template: "{{text}} {{token}}"}]
on_change: [sh, -c, "echo changed >>/var/lib/sign-runs"]
confirm: false
`;

/**
 * @param {Site} site
 * @param {Packages} packages
 * @param {string} upgrade the commands of the manual
 */
export async function tryUpgrades(site, { deb }, upgrade) {
  const releasedDeb = packReleased(deb, site.place);
  const [leader, member] = await Promise.all([site.boot('old-office', 12), site.boot('old-site', 13)]);
  for (const machine of [leader, member]) {
    machine.receive(releasedDeb);
    await machine.run('apt-get install ./released.deb');
    assert.equal(await machine.run('seedlingd --version'), released);
  }
  leader.write('sign.yaml', signedApp);
  await leader.run(`seedling-ctl init --label office
    ssh-keygen -q -t ed25519 -N '' -f key
    seedling-ctl apps trust key.pub
    seedling-ctl apps sign sign.yaml --key key`);
  const { token } = JSON.parse(await leader.run('seedling-ctl --json token create'));
  member.write('key.pub', leader.read('key.pub'));
  await member.run(`seedling-ctl apps trust key.pub; seedling-ctl join ${token}`);
  await leader.run(`seedling-ctl set text one --wait --all
    printf hidden-word | seedling-ctl set token - --kind password
    seedling-ctl set app-sign --kind app --file sign.yaml --wait --all`);
  await publishService(leader, [leader, member], 'key');

  const state = 'seedling-ctl fingerprint; cat /var/lib/sign-runs /etc/sign';
  for (const machine of [member, leader]) {
    const before = [await machine.run(state), await serviceOf(machine)];
    machine.receive(deb);
    await machine.run(upgrade);
    assert.ok(!(await machine.run('seedling-ctl version')).includes(released));
    // A barrier: each machine reports this version only after any runs that its restart caused.
    await leader.run(`seedling-ctl set upgraded ${machine.name}; seedling-ctl rollout --wait --all`);
    assert.deepEqual([await machine.run(state), await serviceOf(machine)], before);
    await leader.run(`seedling-ctl set text ${machine.name} --wait --all`);
    for (const each of [leader, member]) assert.equal(each.read('/etc/sign'), `${machine.name} hidden-word`);
    await changePassword(leader, [leader, member], `new-on-${machine.name}`);
  }
  say(
    `a grove of version ${released} is upgraded by hand, one machine after the other: no app runs, and later changes arrive`,
  );
  await goBack(leader, [member, leader], releasedDeb);
  say('both machines go back by hand, and the service keeps its process');
}

/**
 * The package with the released programs in place of this build's.
 *
 * @param {string} deb
 * @param {string} place
 */
export function packReleased(deb, place) {
  const tree = join(place, 'released');
  const grove = join(tree, 'usr/lib/grove');
  execFileSync('dpkg-deb', ['--raw-extract', deb, tree]);
  for (const part of ['dist', 'migrations', 'package.json']) rmSync(join(grove, part), { recursive: true });
  const archive = join(import.meta.dirname, `../../test/released/seedlingd-${released}.tar.gz`);
  execFileSync('tar', ['--extract', '--no-same-owner', '--file', archive, '--directory', grove]);
  // The archive has the plain modules, and no bundles.
  replaceIn(join(tree, 'usr/bin/seedling-ctl'), /seedling-ctl\.cjs/, 'seedling-ctl.js');
  mkdirSync(join(grove, 'dist/src/helper'));
  symlinkSync('../deploy/helper/seedling-helper.js', join(grove, 'dist/src/helper/seedling-helper.js'));
  writeFileSync(join(tree, 'usr/libexec/seedling-write-caches'), '#!/bin/sh\n');
  useOwnPackaging(tree);
  replaceIn(join(tree, 'DEBIAN/control'), /^Version: .*$/m, `Version: ${released}-1`);
  const packed = join(place, 'released.deb');
  execFileSync('dpkg-deb', ['--root-owner-group', '-Znone', '--build', tree, packed], { stdio: 'ignore' });
  rmSync(tree, { recursive: true });
  return packed;
}

/**
 * Takes the units and maintainer scripts from the release's archive: dpkg also runs the old package's scripts
 * in an upgrade.
 *
 * @param {string} tree
 */
function useOwnPackaging(tree) {
  const own = (/** @type {string} */ path) => readFileSync(join(tree, 'usr/lib/grove/packaging', path));
  for (const script of ['postinst', 'prerm', 'postrm'])
    writeFileSync(join(tree, 'DEBIAN', script), own(`debian/${script}`));
  for (const unit of ['seedlingd.service', 'seedling-helper.service', 'seedling-helper.socket'])
    writeFileSync(join(tree, units, unit), own(unit));
  // That release has no follow socket.
  rmSync(join(tree, units, 'seedling-follow@.socket'));
}

/** @param {string} file @param {RegExp} part @param {string} text */
function replaceIn(file, part, text) {
  writeFileSync(file, readFileSync(file, 'utf8').replace(part, text));
}
