/** Sites behind NAT whose disks fail. Nothing is typed on a site to bring it back. */
import assert from 'node:assert/strict';
import { Router, say } from './machines.mjs';
import { foundGrove } from './recipes.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {import('./machines.mjs').Site} Site */

const dataDir = '/var/lib/seedling';

const banner = `app: banner
user: root
params: [{ name: greeting, required: true }]
follow: { greeting: greeting }
render: [{ target: /etc/banner, template: '{{greeting}}' }]
on_first_undo: [touch, /srv/flushed]
confirm: { command: [grep, -qv, wrong, /etc/banner], for: 0s, within: 3s }
`;

const cleaner = `app: cleaner
user: root
on_change: [rm, -f, /var/log/filler]
confirm: false
`;

/**
 * @param {Site} site
 * @param {string} image
 */
export async function tryDestroyedDatabase(site, image) {
  const { leader, member } = await leaderAndSite(site, image, 41);
  member.write('route.json', JSON.stringify({ app: 'route', params: [{ name: 'gateway' }], confirm: false }));
  await member.run('seedling-ctl apps apply route.json');
  await member.shows(`cat ${dataDir}/record.2`, /"route"/);
  await member.run(
    `systemctl kill -s KILL seedlingd; systemctl stop seedlingd; cd ${dataDir}; rm -f grove.db-*; head -c 65536 /dev/urandom >grove.db`,
  );
  await member.cutPower();
  await leader.run('seedling-ctl set greeting second');
  await member.boot();
  await member.shows('cat /etc/banner', /^second$/);
  await leader.shows(`seedling-ctl members ${member.name}`, /lost\s+the\s+local\s+app\s+route/);
  const { members } = await leader.ask('rollout');
  await leader.run(
    members.find((/** @type {{ label: string }} */ { label }) => label === member.name).actions[0].run,
  );
  await leader.run('seedling-ctl rollout --wait --timeout 60');
  say('a site behind NAT whose database is destroyed comes back, and the leader names what it lost');

  assert.equal((await leader.attempt('seedling-ctl set greeting wrong --wait --timeout 60')).status, 4);
  await member.shows('cat /etc/banner', /^second$/);
  await member.run('test ! -e /srv/flushed');
  say('its next bad value is undone to the last good one, without on_first_undo');
}

/**
 * @param {Site} site
 * @param {string} image
 */
export async function tryFullBoot(site, image) {
  site.smallDisk('site-42');
  const { leader, member } = await leaderAndSite(site, image, 42);
  await member.shows(`stat -c %s ${dataDir}/reserve`, /^8388608$/m);
  // The log moves into memory, so that it frees no room on the disk.
  await member.run('systemctl stop seedlingd; journalctl --relinquish-var; rm -rf /var/log/journal');
  assert.match((await member.attempt('cat /dev/zero >/var/log/filler')).output, /No space left/);
  await member.reboot();
  await leader.shows(`seedling-ctl members ${member.name}`, /its\s+disk\s+is\s+full/);
  say('a site that boots with a full disk links, and the leader says what is wrong');

  await assign(leader, member, 'cleaner', cleaner, '');
  await member.shows('ls /var/log/filler', /No such file/);
  await leader.shows('seedling-ctl rollout --wait --timeout 5 && echo followed', /^followed$/m);
  await member.shows(`stat -c %s ${dataDir}/reserve`, /^8388608$/m);
  say('a signed app makes room there, and the site has its reserve again');
}

/**
 * A leader, and a site behind a NAT that runs the signed app `banner`.
 *
 * @param {Site} site
 * @param {string} image
 * @param {number} number of the site and its router
 */
async function leaderAndSite(site, image, number) {
  const leader = await site.boot('office', 40, image);
  const member = await site.boot(`site-${number}`, number + 10, image, new Router(number));
  await leader.run("ssh-keygen -q -t ed25519 -N '' -f signing");
  member.write('signing.pub', leader.read('signing.pub'));
  await member.run('seedling-ctl apps trust signing.pub');
  await foundGrove(leader, [member]);
  await leader.run('seedling-ctl set greeting first --wait --timeout 60');
  await assign(leader, member, 'banner', banner, '--wait --timeout 60');
  assert.equal(member.read('/etc/banner'), 'first');
  return { leader, member };
}

/**
 * @param {Machine} leader
 * @param {Machine} member
 * @param {string} app
 * @param {string} definition
 * @param {string} flags
 */
async function assign(leader, member, app, definition, flags) {
  leader.write(`${app}.yaml`, definition);
  await leader.run(`seedling-ctl apps sign ${app}.yaml --key signing </dev/null`);
  await leader.run(`seedling-ctl set app-${app} --kind app --file ${app}.yaml --on ${member.name} ${flags}`);
}
