/** Sites behind NAT whose disks fail. Nothing is typed on a site to bring it back. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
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
confirm: { command: [test, '!', -e, /var/log/filler], for: 0s }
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
  await leader.shows('seedling-ctl status', /lost\s+nothing/);
  await member.run('seedling-ctl apps show route');
  await leader.run('seedling-ctl rollout --wait --timeout 60');
  say('a site behind NAT whose database is destroyed comes back with its local app');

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
  await fillDisk(member, '/var/log/filler');
  await member.reboot();
  await leader.shows(`seedling-ctl members ${member.name}`, /its\s+disk\s+is\s+full/);
  await member.shows('seedling-ctl status', /uses\s+its\s+reserved\s+space/);
  say('a site that boots with a full disk links and answers commands, and the leader says what is wrong');

  await member.cutPower();
  await member.boot();
  await fillDisk(member, '/var/log/filler');
  await leader.run('seedling-ctl set greeting second');
  await member.shows('cat /etc/banner', /^second$/);
  await member.run('seedling-ctl ping');
  say('after a power cut on that disk, an app still writes its file');

  // Simulate a growing log file that consumes the space that the node frees.
  await member.run(`truncate --size=0 ${dataDir}/reserve`);
  await fillDisk(member, '/var/log/filler');
  await assign(leader, member, 'cleaner', cleaner, '');
  await member.shows('ls /var/log/filler', /No such file/);
  await leader.shows('seedling-ctl rollout --wait --timeout 5 && echo followed', /^followed$/m);
  await member.shows(`stat -c %s ${dataDir}/reserve`, /^8388608$/m);
  await member.shows('seedling-ctl backup site.backup && echo saved', /^saved$/m);
  await assertNoHealing(leader, member);
  say('a signed app makes room there without one free block, and the site has its reserve again');
}

/**
 * @param {Site} site
 * @param {string} image
 */
export async function tryFaultsOfDisk(site, image) {
  const disk = site.smallDisk('office-43');
  const { leader, member } = await leaderAndSite(site, image, 43);
  await member.run(`systemctl stop seedlingd; chown root ${dataDir}/grove.db; systemctl start seedlingd`);
  await leader.run('seedling-ctl set greeting second');
  await leader.shows(`seedling-ctl members ${member.name}`, /wrong\s+owner/);
  await member.shows('seedling-ctl status', /grove\.db\s+\(EACCES\)/);
  await assertNoHealing(leader, member);
  await member.run(`chown seedling ${dataDir}/grove.db`);
  await member.shows('cat /etc/banner', /^second$/);
  await assertNoHealing(leader, member);
  say('a database that belongs to root is reported as that, and is not healed');

  const doctor = async () => (await leader.attempt('seedling-ctl doctor')).output;
  await leader.run(`systemctl restart seedlingd; sync -f ${dataDir}`);
  assert.doesNotMatch(await doctor(), /damaged/);
  const block = execFileSync('debugfs', ['-R', 'bmap /data/grove.db 1', disk], {
    encoding: 'utf8',
    stdio: 'pipe',
  });
  execFileSync('dd', [
    'if=/dev/zero',
    `of=${disk}`,
    'bs=4k',
    `seek=${block.trim()}`,
    'count=1',
    'conv=notrunc',
    'status=none',
  ]);
  assert.match(await doctor(), /grove\.db\s+is\s+damaged/);
  say("doctor finds a block that was zeroed under a running leader and the kernel's cache");

  const unit = '/etc/systemd/system/grove-upgrade.service';
  member.write(unit, '[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n');
  await member.run('systemctl enable grove-upgrade; mkdir /var/lib/grove-upgrade; dpkg --purge grove-node');
  assert.equal(await member.run("find /etc /var/lib -name 'grove-upgrade*' -o -name 'app-signers*'"), '');
  say('a purge leaves no list of signers, and nothing of an upgrade');
}

/**
 * Root fills a small disk to its last block. ext4 has some blocks again when it has written its cache.
 *
 * @param {Machine} machine
 * @param {string} path
 */
export async function fillDisk(machine, path) {
  const fill = `for size in 1M 4k 4k; do dd if=/dev/zero bs=$size >>${path} || sync -f ${dataDir}; done`;
  assert.match((await machine.attempt(fill)).output, /No space left/);
}

/**
 * @param {Machine} leader
 * @param {Machine} member
 */
async function assertNoHealing(leader, member) {
  assert.doesNotMatch(
    JSON.stringify([await leader.ask('grove status'), await leader.ask('rollout')]),
    /healed/,
  );
  await member.run(`test ! -e ${dataDir}/damaged`);
}

/**
 * A leader, and a site behind a NAT that runs the signed app `banner`.
 *
 * @param {Site} site
 * @param {string} image
 * @param {number} number of the site and its router
 */
async function leaderAndSite(site, image, number) {
  const leader = await site.boot(`office-${number}`, 40, image);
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
export async function assign(leader, member, app, definition, flags) {
  leader.write(`${app}.yaml`, definition);
  await leader.run(`seedling-ctl apps sign ${app}.yaml --key signing </dev/null`);
  await leader.run(`seedling-ctl set app-${app} --kind app --file ${app}.yaml --on ${member.name} ${flags}`);
}
