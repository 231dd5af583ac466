/**
 * Goes on with the tutorial's grove: a wrong command, a spare key, a new signing key and upgrades of Grove,
 * with no command on a site.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { home, say, until } from './machines.mjs';
import { readRecipe } from './recipes.mjs';
import { save, serves } from './tutorial.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {import('./tutorial.mjs').Fleet} Fleet */

const onTrial = '--on sites --try-on site-1 --bake 5s --promote';

/**
 * @param {Fleet} fleet
 * @param {string} deb
 */
export async function trySignedApps(fleet, deb) {
  const { laptop, server } = fleet;
  // The leader's port is closed, so signed files reach it over SSH.
  await laptop.type(
    "ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; ssh-keyscan server >.ssh/known_hosts",
  );
  server.write(`${home}/.ssh/authorized_keys`, laptop.read(`${home}/.ssh/id_ed25519.pub`));
  await server.type('sudo seedling-ctl unset greeting --on site-2 --wait');
  await tryWrongCommand(fleet);
  await tryNewKey(fleet);
  await tryUpgrades(fleet, deb);
}

/** @param {Fleet} fleet */
async function tryWrongCommand(fleet) {
  const good = fleet.laptop.read(`${home}/web.yaml`);
  const wrong = `${good}on_change: [sh, -c, 'touch /srv/ran; systemctl stop nginx; ngnix']\n`;
  await publish(fleet, wrong, { key: 'apps', exitCode: 4 });
  await serves(fleet, '<h2>Hi</h2>');
  assert.deepEqual(
    fleet.sites.map(({ root }) => existsSync(join(root, 'srv/ran'))),
    [true, false],
  );
  await settles(fleet);
  say('a definition with a wrong command is undone on one site, and never reaches the other');
}

/** @param {Fleet} fleet */
async function tryNewKey(fleet) {
  const { laptop, sites } = fleet;
  for (const name of ['safe', 'new'])
    await laptop.type(`ssh-keygen -q -t ed25519 -N '' -f .ssh/grove-${name}`);
  const keyOf = (/** @type {string} */ name) =>
    laptop.read(`${home}/.ssh/grove-${name}.pub`).split(' ')[1] ?? '';
  /** @param {number} serial @param {string} daily */
  const list = (serial, daily) =>
    readRecipe('app-signers.yaml')
      .replace('# serial 1', `# serial ${serial}`)
      .replace('KEY_FROM_THE_SAFE', keyOf('safe'))
      .replace('KEY_FOR_DAILY_USE', keyOf(daily));
  const withOnlyKey = { key: 'apps', flags: '--on sites' };
  await publish(fleet, list(1, 'apps').replace('safe ssh-', 'spare ssh-'), withOnlyKey);
  await publish(fleet, list(2, 'apps'), withOnlyKey);
  say('sites that began with one key get a spare key');

  const atOnce = { key: 'safe', flags: '--on sites' };
  await publish(fleet, list(3, 'new'), atOnce);
  await publish(fleet, list(2, 'apps'), { key: 'safe', flags: '--on sites --timeout 20', exitCode: 4 });
  await fleet.server.shows('seedling-ctl --json members site-1', /lower serial number/);
  for (const machine of sites) assert.ok(!machine.read('/etc/seedling/app-signers').includes(keyOf('apps')));
  await publish(fleet, list(3, 'new'), atOnce);

  const web = laptop.read(`${home}/web.yaml`);
  assert.match(
    await publish(fleet, web.replaceAll('h2>', 'h4>'), {
      key: 'apps',
      flags: `${onTrial} --accept untrusted-signer`,
      exitCode: 4,
    }),
    /trust/,
  );
  await serves(fleet, '<h2>Hi</h2>');
  await settles(fleet);
  await publish(fleet, web.replaceAll('h2>', 'h3>'));
  await serves(fleet, '<h3>Hi</h3>');
  say('a signing key is replaced: the sites take the new key, and refuse the old key and the old list');
}

/**
 * @param {Fleet} fleet
 * @param {string} deb
 */
async function tryUpgrades(fleet, deb) {
  const { server, sites } = fleet;
  const [tried] = sites;
  /** @param {number} number @param {{ readonly [script: string]: string }} firstLines */
  const carry = (number, firstLines = {}) => {
    const { version, file } = repack(fleet.served, deb, number, firstLines);
    return { version, recipe: carryPackage([fleet.laptop, server], home, file) };
  };
  const newer = carry(1);
  const runsNewer = async (/** @type {string} */ greeting) => {
    // A new node that links can report its failure before the unit has gone back.
    const running = join(tried.root, 'var/lib/grove-upgrade/running');
    await until('the upgrade ends', async () => !existsSync(running), 300_000);
    await settles(fleet);
    for (const machine of sites) assert.equal(packageOf(machine), `installed ${newer.version}`);
    await server.type(`sudo seedling-ctl set greeting ${greeting} --wait --all`);
    await serves(fleet, `<h3>${greeting}</h3>`);
  };
  await publish(fleet, newer.recipe);
  await runsNewer('Upgraded');
  say('Grove is upgraded to a newer package, on one site first');

  const damage = 'echo damaged >/var/lib/seedling/grove.db; rm -f /var/lib/seedling/oi.key';
  const faults = {
    'damages its data and does not start': { 'usr/bin/seedlingd': `${damage}; exit 1` },
    'starts and does not link': { 'usr/bin/seedlingd': 'export SEEDLING_LISTEN=127.0.0.1:7891' },
    'links and cannot run system apps': { 'usr/libexec/seedling-helper': 'sleep 5; exit 1' },
  };
  for (const [index, [fault, lines]] of Object.entries(faults).entries()) {
    const broken = carry(2 + index, lines);
    await publish(fleet, broken.recipe, { exitCode: 4 });
    await runsNewer(`Back${index}`);
    assert.deepEqual(
      sites.map((machine) => machine.read('/var/log/dpkg.log').includes(broken.version)),
      [true, false],
    );
    say(`a site comes back by itself from a package that ${fault}`);
  }

  const slow = carry(9, {
    'DEBIAN/postinst': `${damage}; touch /srv/installing; sleep 600`,
  });
  const cutPower = async () => {
    await until('dpkg is at work', async () => existsSync(join(tried.root, 'srv/installing')), 300_000);
    await tried.cutPower();
    assert.equal(packageOf(tried), `half-configured ${slow.version}`);
    await tried.boot();
  };
  await Promise.all([publish(fleet, slow.recipe, { exitCode: 4 }), cutPower()]);
  await runsNewer('Restarted');
  say('a site comes back by itself from a power cut in the middle of dpkg');
}

/**
 * Signs a definition on the laptop, publishes it on the leader, and returns what the wait for it printed.
 *
 * @param {Fleet} fleet
 * @param {string} definition
 */
async function publish({ laptop, server }, definition, { key = 'new', flags = onTrial, exitCode = 0 } = {}) {
  const app = /^app: (.*)$/m.exec(definition)?.[1];
  await save(laptop, 'next.yaml', definition);
  await laptop.type(`seedling-ctl apps sign next.yaml --key .ssh/grove-${key}; scp next.yaml* server:`);
  const command = `sudo seedling-ctl set app-${app} --kind app --file next.yaml ${flags} --wait`;
  return (await server.type(command, exitCode)).output;
}

/** @param {Fleet} fleet */
function settles({ server }) {
  return server.shows('seedling-ctl rollout --wait --all && echo settled', /settled\n$/);
}

/**
 * Puts the package into a directory of each machine, and returns the recipe that carries it from there.
 *
 * @param {readonly Machine[]} machines the one that signs, and the one that publishes
 * @param {string} directory
 * @param {string} file
 */
export function carryPackage(machines, directory, file) {
  for (const { root } of machines) cpSync(file, join(root, directory, 'grove-node.deb'));
  return readRecipe('upgrade-grove.yaml')
    .replace(/source: .*/, 'source: grove-node.deb')
    .replace(/(install, \S+)\]/, '$1, --link-within, "60", --link-for, "5"]');
}

/**
 * Writes the package under a higher version into a directory.
 *
 * @param {string} directory
 * @param {string} deb
 * @param {number} number is added to the version
 * @param {{ readonly [script: string]: string }} firstLines to put at the start of the package's scripts
 */
export function repack(directory, deb, number, firstLines) {
  const tree = join(directory, 'tree');
  /** @param {string} path @param {RegExp} part @param {string} text */
  const replace = (path, part, text) =>
    writeFileSync(join(tree, path), readFileSync(join(tree, path), 'utf8').replace(part, text));
  const version = `${execFileSync('dpkg-deb', ['--field', deb, 'Version'], { encoding: 'utf8' }).trim()}.${number}`;
  execFileSync('dpkg-deb', ['--raw-extract', deb, tree]);
  replace('DEBIAN/control', /^Version: .*$/m, `Version: ${version}`);
  for (const [script, line] of Object.entries(firstLines)) replace(script, /\n/, `\n${line}\n`);
  const file = join(directory, `grove-node_${version}_amd64.deb`);
  execFileSync('dpkg-deb', ['--root-owner-group', '-Zzstd', '-z1', '--build', tree, file], { stdio: 'pipe' });
  rmSync(tree, { recursive: true });
  return { version, file };
}

/** @param {Machine} machine */
export function packageOf({ root }) {
  const query = [`--admindir=${root}/var/lib/dpkg`, '--status', 'grove-node'];
  const status = execFileSync('dpkg-query', query, { encoding: 'utf8' });
  return [/^Status: .* (.*)$/m, /^Version: (.*)$/m].map((field) => field.exec(status)?.[1]).join(' ');
}
