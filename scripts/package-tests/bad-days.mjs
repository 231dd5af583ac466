/**
 * A signing key is replaced while one site is off and another is set up, and the upgrade of the leader goes
 * back.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { say, until } from './machines.mjs';
import { readRecipe } from './recipes.mjs';
import { carryPackage, packageOf, repack } from './signed-apps.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {import('./machines.mjs').Site} Site */

const listPath = '/etc/seedling/app-signers';

/**
 * @param {Site} site
 * @param {string} image
 * @param {string} deb
 */
export async function tryBadDays(site, image, deb) {
  const [leader, off, fresh] = await Promise.all([
    site.boot('leader', 1, image),
    site.boot('off', 3, image),
    site.boot('fresh', 4, image),
  ]);
  await leader.run(`seedling-ctl init --label leader
    for name in safe stolen new; do ssh-keygen -q -t ed25519 -N '' -f $name; done
    printf '# serial 1\\nsafe %s\\ndaily %s\\n' "$(cat safe.pub)" "$(cat stolen.pub)" >list-1
    printf '# serial 2\\nsafe %s\\ndaily %s\\n' "$(cat safe.pub)" "$(cat new.pub)" >list-2
    seedling-ctl apps trust list-1`);
  await off.run((await leader.ask('token create --signer list-1')).line);
  await tryNewKey(leader, off, fresh);
  await tryDowngrade(leader, deb);
}

/**
 * @param {Machine} leader
 * @param {Machine} off
 * @param {Machine} fresh
 */
async function tryNewKey(leader, off, fresh) {
  const stolen = leader.read('stolen.pub').split(' ')[1] ?? '';
  const trustsStolen = (/** @type {Machine} */ machine) => machine.read(listPath).includes(stolen);
  const publishList = (/** @type {string} */ list, flags = '') =>
    publish(
      leader,
      readRecipe('app-signers.yaml').replace(/template: \|\n(?: {6}.*\n)+/, `template_file: ${list}\n`),
      'safe',
      flags,
    );
  await leader.shows('seedling-ctl apps signers', /off +current +list 1/);
  await off.cutPower();
  await publishList('list-2');
  await leader.shows('seedling-ctl status', /Other keys are trusted on off\./);
  assert.match((await leader.ask('token create --signer list-1')).notes.join(), /retired key/);
  say('the leader names the site that is off and still trusts the stolen key, and warns of the older list');

  await fresh.run((await leader.ask('token create --signer list-2')).line);
  await leader.shows('seedling-ctl apps signers', /fresh +current +list 2/);
  await publishList('list-1', '--on fresh');
  await fresh.shows('seedling-ctl status', /lower serial number/);
  assert.ok(!trustsStolen(fresh));
  await leader.run('seedling-ctl unset app-signers --on fresh');
  say('a site that is set up with list 2 refuses list 1');

  await off.boot();
  await leader.shows('seedling-ctl apps signers', /off +current +list 2/);
  await leader.shows('seedling-ctl rollout --wait --all && echo settled', /settled\n$/);
  assert.deepEqual([leader, off, fresh].map(trustsStolen), [false, false, false]);
  assert.doesNotMatch(JSON.stringify(await leader.ask('grove status')), /signers-differ/);
  say('the site that was off takes the new list, and no machine trusts the stolen key');
}

/**
 * @param {Machine} leader
 * @param {string} deb
 */
async function tryDowngrade(leader, deb) {
  const before = packageOf(leader);
  /** @param {number} number @param {{ readonly [script: string]: string }} lines */
  const upgrade = async (number, lines) => {
    const { version, file } = repack(join(leader.root, 'srv'), deb, number, lines);
    await publish(leader, carryPackage([leader], '/root', file), 'new', '--on leader');
    return version;
  };
  const showsCause = (/** @type {RegExp} */ cause) =>
    leader.shows('seedling-ctl --json members leader', cause, 300_000);
  const { id } = await leader.ask('token create');
  await leader.run(`seedling-ctl keys authorise ${'ab'.repeat(32)} ci`);
  const changes = ['revoke off', 'keys revoke ci', `token withdraw ${id}`, 'recovery-key create grove.key'];

  await publish(leader, carryPackage([leader], '/root', deb), 'new', '--on leader --wait --timeout 5m');
  say('the recipe for upgrades succeeds on a machine that needs no upgrade');
  const broken = await upgrade(1, { 'usr/bin/seedlingd': 'export SEEDLING_LISTEN=127.0.0.1:7891' });
  await until(
    'the new package is installed',
    async () => packageOf(leader) === `installed ${broken}`,
    300_000,
  );
  await leader.shows('seedling-ctl status', /may still go back/);
  for (const words of changes) {
    const { status, output } = await leader.attempt(`seedling-ctl ${words}`);
    assert.equal(status, 1, output);
    assert.match(output, /may still go back to its earlier data until \d{4}-/);
  }
  assert.ok(!existsSync(join(leader.root, 'root/grove.key')));
  await showsCause(/had no steady link/);
  assert.equal(packageOf(leader), before);
  say('a leader whose upgrade may go back accepts no change, says until when, and then names the cause');

  for (const words of changes) await leader.run(`seedling-ctl ${words}`);
  await upgrade(2, { 'DEBIAN/postinst': 'echo the group seedling is missing >&2; exit 1' });
  await showsCause(/the group seedling is missing/);
  assert.equal(packageOf(leader), before);
  const newer = await upgrade(3, {});
  await until('the upgrade is done', async () => packageOf(leader) === `installed ${newer}`, 300_000);
  await leader.shows('seedling-ctl set greeting Upgraded && echo accepted', /accepted\n$/);
  assert.equal(packageOf(leader), `installed ${newer}`);
  assert.doesNotMatch(
    JSON.stringify([await leader.ask('members'), await leader.ask('keys list')]),
    /"label":"(off|ci)"/,
  );
  assert.equal((await leader.ask('token list')).at(-1).state, 'withdrawn');
  assert.notEqual((await leader.ask('standby list')).recovery_key, null);
  say('what the leader has accepted outlives a second rollback, and an upgrade that works');
}

/**
 * @param {Machine} leader
 * @param {string} definition
 * @param {string} key
 * @param {string} flags
 */
function publish(leader, definition, key, flags) {
  const app = /^app: (.*)$/m.exec(definition)?.[1];
  leader.write(`${app}.yaml`, definition);
  return leader.run(`seedling-ctl apps sign ${app}.yaml --key ${key}
    seedling-ctl set app-${app} --kind app --file ${app}.yaml ${flags}`);
}
