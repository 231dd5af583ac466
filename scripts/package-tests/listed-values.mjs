/**
 * The recipes for an exporter and for users: checked without a node, signed, and given a broken version on
 * trial.
 */
import assert from 'node:assert/strict';
import { say } from './machines.mjs';
import { copyRecipe, crash, foundGrove } from './recipes.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {import('./machines.mjs').Site} Site */

const onTrial = '--try-on site-1 --bake 3s --promote --wait';

/**
 * @param {Site} site
 * @param {string} image
 */
export async function tryListedValues(site, image) {
  const [leader, first, second] = await Promise.all([
    site.boot('leader', 1, image),
    site.boot('site-1', 3, image),
    site.boot('site-2', 4, image),
  ]);
  const sites = [first, second];
  await foundGrove(leader, sites);
  await leader.run(`for name in signer ana ben; do ssh-keygen -q -t ed25519 -N '' -f $name; done
    seedling-ctl group add sites site-1 site-2`);
  for (const machine of sites)
    await machine.run(`seedling-ctl apps trust '${leader.read('signer.pub').trim()}'`);
  await tryExporter(leader, sites);
  await tryUsers(leader, sites);
}

/**
 * @param {Machine} leader
 * @param {readonly Machine[]} sites
 */
async function tryExporter(leader, sites) {
  await leader.run(copyRecipe(leader, 'node-exporter.yaml').onLeader);
  writeExporter(leader, '1.8.2');
  await assign(leader, 'node-exporter');
  const allRun = async (/** @type {string} */ version) => {
    for (const { address } of sites)
      await leader.shows(
        `curl -sS http://${address}:9100/metrics`,
        new RegExp(`version="${version}".*\\n# .* --collector.systemd --collector.processes`),
      );
  };
  await allRun('1.8.2');
  for (const machine of sites) await crash(machine, 'node-exporter');
  await allRun('1.8.2');
  say('the exporter runs as it was signed, with the collectors that the leader names');

  const publish = `seedling-ctl apps sign node-exporter.yaml --key signer; seedling-ctl apply settings.yaml ${onTrial}`;
  writeExporter(leader, 'broken');
  const { status, output } = await leader.attempt(publish);
  assert.equal(status, 4, output);
  assert.match(output, /aborted/);
  await allRun('1.8.2');
  await leader.shows('seedling-ctl rollout --wait && echo settled', /^settled$/m);
  say('a trial aborts a program that does not start');

  writeExporter(leader, '1.9.1');
  await leader.run(publish);
  await allRun('1.9.1');
  await sites[0]?.reboot();
  await allRun('1.9.1');
  say('a good version is promoted, and runs after a reboot');
}

/**
 * The machines reach no other network, so a small server with the exporter's port and metric stands in for
 * each release. The version `broken` ends at once.
 *
 * @param {Machine} machine
 * @param {string} version
 */
export function writeExporter(machine, version) {
  const metrics = `node_exporter_build_info{goversion="go1.22",version="${version}"} 1\\n# `;
  const server = `require('http').createServer((_, answer) => answer.end('${metrics}' + process.argv.slice(2).join(' '))).listen(9100)`;
  machine.write(
    'amd64/node_exporter',
    version === 'broken' ? '#!/bin/false\n' : `#!/usr/lib/grove/bin/node\n${server}\n`,
  );
  machine.write('arm64/node_exporter', 'for another processor');
}

/**
 * @param {Machine} leader
 * @param {readonly Machine[]} sites
 */
async function tryUsers(leader, sites) {
  // Most logins below are meant to fail, for which the sshd of Debian 13 would lock the leader out. That of
  // Debian 12 lacks the option.
  const exempt = `PerSourcePenaltyExemptList=${leader.address}`;
  for (const machine of sites)
    await machine.run(`if sshd -t -o ${exempt}; then echo ${exempt} >/etc/ssh/sshd_config.d/exempt.conf; fi`);
  await leader.run(copyRecipe(leader, 'users.yaml').onLeader);
  await assign(leader, 'users');
  const [ana, ben] = [leader.read('ana.pub').trim(), leader.read('ben.pub').trim()];
  /** Who gets in on each site, as `USER:KEY`. */
  const logins = () =>
    Promise.all(
      sites.map(({ address }) =>
        leader.run(`for user in ana ben root; do for key in ana ben; do
          ssh -n -o BatchMode=yes -o StrictHostKeyChecking=no -i $key $user@${address} "echo \\$USER:$key" 2>/dev/null || true
        done; done | xargs`),
      ),
    );
  /** @param {readonly object[]} users @param {number} exitCode */
  const publish = async (users, exitCode) => {
    leader.write('list.json', JSON.stringify({ users }));
    const { status, output } = await leader.attempt(`seedling-ctl apply list.json ${onTrial}`);
    assert.equal(status, exitCode, output);
    await leader.shows('seedling-ctl rollout --wait && echo settled', /^settled$/m);
    return output;
  };
  assert.deepEqual(await logins(), ['ana:ana', 'ana:ana']);
  say('a listed user logs in with her key');

  assert.match(await publish([{ name: 'ben', keys: [ben.slice(0, 40)] }], 4), /ben has a damaged key/);
  assert.match(
    await publish([{ name: 'root', keys: [ben] }], 4),
    /root is an account that this app did not make/,
  );
  assert.deepEqual(await logins(), ['ana:ana', 'ana:ana']);
  say('a trial aborts a list with a damaged key, and one that names root');

  const sleepers = () =>
    Promise.all(sites.map((machine) => machine.run('ps -C tail -o user= | sort | xargs')));
  for (const machine of sites)
    await machine.run(
      `useradd carl; for name in ana carl; do systemd-run --uid=$name tail -f /dev/null; done`,
    );
  await publish([{ name: 'ana', keys: [] }], 0);
  assert.deepEqual(await sleepers(), ['ana carl', 'ana carl']);
  await publish([{ name: 'ben', keys: [ana, ben] }], 0);
  assert.deepEqual(await sleepers(), ['carl', 'carl']);
  say("a leaver's processes end, and not those of a user without keys or of another account");
  assert.deepEqual(await logins(), ['ben:ana ben:ben', 'ben:ana ben:ben']);
  say('a new user logs in with each of his keys, and a user who left the list does not');
}

/**
 * Checks the recipe with the grove's values, and then signs it and gives it to the sites.
 *
 * @param {Machine} leader
 * @param {string} app
 */
function assign(leader, app) {
  return leader.run(`seedling-ctl export | sed '/^groups:/,$d' >settings.yaml
    echo 'groups: {sites: {set: {app-${app}: {kind: app, file: ${app}.yaml}}}}' >>settings.yaml
    seedling-ctl check settings.yaml
    seedling-ctl apps sign ${app}.yaml --key signer
    seedling-ctl apply settings.yaml --wait --timeout 5m`);
}
