/** Runs the commands of docs/install.md as they stand there, and judges what systemd makes of the package. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { say } from './machines.mjs';
import { tryUpgrades } from './upgrades.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {import('./machines.mjs').Site} Site */
/** @typedef {{ readonly deb: string, readonly archive: string }} Packages */

const root = join(import.meta.dirname, '../..');
const state = 'systemctl show --value --property=ActiveState';

/** The blocks of commands that have not run yet, by heading. */
const blocks = new Map(
  readFileSync(join(root, 'docs/install.md'), 'utf8')
    .split(/^## /m)
    .map((part) => [
      part.split('\n')[0],
      [...part.matchAll(/^```.*\n([\s\S]*?)^```/gm)].map(([, text]) => text),
    ]),
);

/** @param {string} heading */
function nextBlock(heading) {
  return (
    blocks.get(heading)?.shift() ?? assert.fail(`docs/install.md has no further commands under ${heading}`)
  );
}

/**
 * @param {Site} site
 * @param {Packages} packages
 */
export async function tryInstallPage(site, packages) {
  const [leader, member] = await Promise.all([site.boot('head-office', 1), site.boot('clinic-7', 7)]);
  const install = nextBlock('Debian and Ubuntu');
  for (const machine of [leader, member]) machine.receive(packages.deb);
  await Promise.all([leader.run(install), member.run(install)]);
  assert.equal(await member.run('stat --format="%U:%G %a" /var/lib/seedling'), 'seedling:seedling 700');
  const token = (await leader.run(nextBlock('First start'))).split('\n').at(-1) ?? '';
  assert.match(
    await member.run(nextBlock('First start').replace('TOKEN', token)),
    /ntp-server.*192\.0\.2\.1/,
  );
  say('two machines install the package, and the second joins the first');
  const disk = Number(await leader.run("dpkg-query --show --showformat='$''{Installed-Size}' grove-node"));
  const memory = Number(
    await leader.run('ps -o rss= -p $(systemctl show --value --property=MainPID seedlingd)'),
  );
  console.log(
    `measured: ${Math.round(disk / 1_024)} MiB on disk, ${Math.round(memory / 1_024)} MiB of memory`,
  );

  await tryCaches(leader, '/usr');
  await measureCommands(leader);
  await tryCompletions(leader);
  await Promise.all([
    tryUnit(member).then(() => trySandbox(member)),
    tryReplacement(site, leader, packages),
    tryUpgrades(site, packages, nextBlock('Upgrade')),
    tryArchive(site, packages),
  ]);

  const stray = '/usr/lib/grove/dist/src/cli/bundled/of-an-earlier-release.cjs.cache';
  await member.run(`touch ${stray}; dpkg --install grove-node_*_amd64.deb; test ! -e ${stray}`);
  await tryCaches(member, '/usr');

  await leader.run('seedling-ctl grove revoke clinic-7');
  const [remove, purge] = nextBlock('Removal').replaceAll('apt ', 'apt --yes ').trim().split('\n');
  await member.run(
    `${remove}\ntest -e /var/lib/seedling/oi.key; test ! -e /usr/bin/seedlingd; test ! -e /usr/lib/grove; test ! -e /run/seedling-helper.sock`,
  );
  assert.equal(await member.run(`${state} seedlingd`), 'inactive');
  await member.run(
    `${purge}\nfor path in /var/lib/seedling* /etc/seedling/*.yaml /usr/lib/grove; do test ! -e $path; done`,
  );
  assert.doesNotMatch(member.read('/etc/passwd'), /^seedling:/m);
  say('removing the package keeps key and data, and purging deletes them and the user');

  await tryArchiveRemoval(site);
  // The part `two-machines` runs this section.
  blocks.delete('From a clone');
  assert.deepEqual([...blocks.values()].flat(), [], 'every command of docs/install.md has run');
}

/**
 * @param {Machine} machine
 * @param {string} prefix where the package lies
 */
async function tryCaches(machine, prefix) {
  const find = `find ${prefix}/lib/grove -name '*.cache'`;
  assert.equal(await machine.run(`${find} -printf '%u %m\\n' | sort -u`), 'root 644');
  const spy = join(root, 'test/processes/cache-spy.cjs');
  machine.write('/srv/cache-spy.cjs', readFileSync(spy, 'utf8'));
  const asUser = 'cd /; setpriv --reuid=www-data env NODE_OPTIONS=--require=/srv/cache-spy.cjs';
  assert.match(await machine.run(`${asUser} seedling-ctl --version 2>&1`), /^main\.cjs cached$/m);
  say(
    `the installation in ${prefix} compiles the command line for every user, and only root can change that code`,
  );
}

/**
 * Prints the median processor time of daily commands over that of `node -e 0`, which runs in turn with each.
 *
 * @param {Machine} machine a leader
 */
async function measureCommands(machine) {
  const rounds = 11;
  const timed = (/** @type {string} */ command) => `{ time ${command} >/dev/null 2>&1; } 2>&1`;
  for (const words of ['get ntp-server', 'members', 'status', 'set counter $round']) {
    const pair = `${timed('/usr/lib/grove/bin/node -e 0')}; ${timed(`seedling-ctl ${words}`)}`;
    const lines = await machine.run(`TIMEFORMAT='%3U %3S'; for round in $(seq ${rounds}); do ${pair}; done`);
    const seconds = lines
      .split('\n')
      .map((line) => line.split(' ').reduce((sum, one) => sum + Number(one), 0));
    const median = (/** @type {number} */ turn) =>
      Number(seconds.filter((_, index) => index % 2 === turn).sort((a, b) => a - b)[(rounds - 1) / 2]);
    console.log(
      `measured: ${words.split(' ')[0]} takes ${(median(1) / median(0)).toFixed(2)} times node -e 0`,
    );
  }
}

/** @param {Machine} machine */
async function tryCompletions(machine) {
  const bash = `. /usr/share/bash-completion/completions/seedling-ctl; set +e
    COMP_WORDS=(seedling-ctl --data-dir grove grove par) COMP_CWORD=4; _seedling_ctl; echo "\${COMPREPLY[@]}"`;
  assert.deepEqual((await machine.run(bash)).split(' ').sort(), ['param', 'params']);
  assert.match(
    await machine.run(`fish -c "complete -C 'seedling-ctl --data-dir grove grove par'"`),
    /^param\t.*\nparams\t/,
  );
  await machine.run('zsh -n /usr/share/zsh/vendor-completions/_seedling-ctl');
  say('bash, zsh and fish complete its commands');
}

/** @param {Machine} machine */
async function tryUnit(machine) {
  await machine.run(
    'systemctl restart seedlingd; test -e /var/lib/seedling/oi.address; seedling-ctl ping; systemctl reload seedlingd',
  );
  const settings = machine.read('/etc/seedling/seedling.yaml');
  machine.write('/etc/seedling/seedling.yaml', `${settings}lisen: []\n`);
  assert.notEqual((await machine.attempt('systemctl restart seedlingd')).status, 0);
  await machine.shows('journalctl -u seedlingd -p err', /seedling\.yaml.*lisen/);
  for (const command of ['status', 'doctor']) {
    const { output } = await machine.attempt(`seedling-ctl ${command}`);
    assert.match(output, /systemctl start seedlingd.*journalctl -u seedlingd/);
    assert.doesNotMatch(output, /seedlingd --/);
  }
  machine.write('/etc/seedling/seedling.yaml', settings);
  await machine.run('systemctl restart seedlingd');
  say('a restart returns when the node answers, and fails when it refuses its settings');

  const mainPid = 'systemctl show --value --property=MainPID seedlingd';
  const hung = await machine.run(mainPid);
  await machine.run(`kill -STOP ${hung}`);
  await machine.shows('journalctl -u seedlingd', /Watchdog timeout/);
  await machine.shows(`test $(${mainPid}) != ${hung}; ${state} seedlingd`, /^active/);
  say('the watchdog restarts a node that hangs');
}

/** @param {Machine} machine */
async function trySandbox(machine) {
  /** @param {string} name @param {string} fields */
  const apply = (name, fields) => {
    machine.write(
      `/root/${name}.yaml`,
      `app: ${name}\nparams: [{name: text}]\nfollow: {text: ntp-server}\n${fields}\n`,
    );
    return machine.attempt(`seedling-ctl apps apply ${name}.yaml`);
  };
  const file = (/** @type {string} */ target) => `render: [{target: ${target}, template: "{{text}}"}]`;
  const stopped = {
    etc: file('/etc/sign'),
    unit: 'restart: {unit: nginx}',
    signal: 'signal: {pid_file: /run/nginx.pid}',
  };
  for (const [name, fields] of Object.entries(stopped)) {
    await apply(name, fields);
    await machine.shows(`seedling-ctl apps show ${name}`, /sandbox.*`user: root`/);
    await machine.run(`seedling-ctl apps remove ${name}`);
  }
  assert.match((await apply('sign', file('/tmp/sign'))).output, /sandbox.*`user: root`/);
  await apply('sign', `user: root\n${file('/tmp/sign')}`);
  await machine.shows('cat /tmp/sign', /^192\.0\.2\.1$/);
  say('messages name the sandbox and `user: root`, and with that line the app works');

  const as = (/** @type {string} */ user) => `setpriv --reuid=${user} --regid=${user} --clear-groups`;
  machine.write('/srv/own.yaml', 'app: own\nuser: root\non_change: [touch, /etc/taken]\n');
  const own = await machine.attempt(
    `${as('seedling')} seedling-ctl --data-dir /var/lib/seedling apps apply /srv/own.yaml`,
  );
  assert.match(own.output, /only root installs a system app/);
  assert.equal(await machine.run('stat --format="%U %a" /run/seedling-helper.sock'), 'seedling 600');
  const call = { method: 'confirm', id: 'a', app: 'own', values: {}, step: 'probe' };
  const line = `${JSON.stringify({ type: 'call', task: 1, call })}\n`;
  const speak = `const s = net.connect('/run/seedling-helper.sock'); s.write(${JSON.stringify(line)}); s.on('data', (d) => { console.log(String(d)); s.end(); })`;
  machine.write('/srv/speak.js', `const net = require('node:net'); ${speak}`);
  assert.match(
    await machine.run(`${as('seedling')} /usr/lib/grove/bin/node /srv/speak.js`),
    /"refused".*has no system app own/,
  );
  assert.match(
    (await machine.attempt(`${as('www-data')} /usr/lib/grove/bin/node /srv/speak.js`)).output,
    /EACCES/,
  );
  await machine.shows(`${state} seedling-helper`, /^inactive/);
  await machine.run('test ! -e /etc/taken; rm /tmp/sign; seedling-ctl apps run sign');
  await machine.shows('cat /tmp/sign', /^192\.0\.2\.1$/);
  say(
    "only the node's user reaches the helper, and installs nothing; the helper ends when idle, and comes back",
  );
}

/**
 * @param {Site} site
 * @param {Machine} leader
 * @param {Packages} packages
 */
async function tryReplacement(site, leader, { deb }) {
  const [lost, spare] = await Promise.all([site.boot('clinic-8', 8), site.boot('spare', 9)]);
  lost.receive(deb);
  const { token } = JSON.parse(await leader.run('seedling-ctl --json token create'));
  await lost.run(`apt-get install ./grove-node_*_amd64.deb; seedling-ctl join ${token}; mkdir apps`);
  const fields =
    'params: [{name: text}]\nfollow: {text: ntp-server}\nrender: [{target: /etc/sign, template_file: sign.tpl}]';
  lost.write('apps/sign.yaml', `app: sign\nuser: root\n${fields}\n`);
  lost.write('apps/sign.tpl', 'time from {{text}}');
  await lost.run('seedling-ctl apps apply apps');
  await lost.shows('cat /etc/sign', /time from 192\.0\.2\.1/);

  await lost.run('echo "log_level: warn" >>/etc/seedling/seedling.yaml; seedling-ctl backup clinic-7.backup');
  const fingerprint = await lost.run('seedling-ctl fingerprint');
  for (const file of [deb, join(lost.root, 'root/clinic-7.backup')]) spare.receive(file);
  await lost.cutPower();
  await spare.run('apt-get install ./grove-node_*_amd64.deb');
  await spare.run('runuser -u seedling -- ln -s /etc/taken /var/lib/seedling/lock.pid.new');
  assert.doesNotMatch(await spare.run('seedling-ctl restore clinic-7.backup'), /seedlingd --/);
  assert.equal(await spare.run('seedling-ctl fingerprint'), fingerprint);
  await spare.run('test ! -e /etc/taken');
  assert.match(spare.read('/etc/seedling/seedling.yaml'), /log_level: warn/);
  await spare.shows('cat /etc/sign', /time from 192\.0\.2\.1/);
  await spare.shows('seedling-ctl doctor; echo well', /✓ service.*well/s);
  say('a restore on a newly installed machine brings the node, its settings and its system apps back');
}

/**
 * @param {Site} site
 * @param {Packages} packages
 */
async function tryArchive(site, { archive }) {
  const machine = await site.boot('archive', 11);
  machine.receive(archive);
  await machine.run(nextBlock('Other Linux systems'));
  await machine.shows('cat /proc/sys/net/ipv4/tcp_mtu_probing', /^1$/m);
  await tryCaches(machine, '/opt/grove-node-*');
  const fields =
    'params: [{name: text, default_value: hello}]\nrender: [{target: /var/www/sign, template: "{{text}}"}]';
  machine.write('sign.yaml', `app: sign\nuser: www-data\n${fields}\n`);
  await machine.run('chown www-data /var/www; seedling-ctl apps apply sign.yaml');
  await machine.shows('stat --format=%U /var/www/sign; cat /var/www/sign', /^www-data\nhello$/);
  await machine.run(`systemctl stop seedlingd; cp ${basename(archive)} /srv; chown www-data /srv`);
  machine.write('/srv/start.sh', nextBlock('Other Linux systems'));
  await machine.run(
    'systemd-run --unit=by-hand --uid=www-data --working-directory=/srv --setenv=HOME=/srv sh -e start.sh',
  );
  await machine.shows('seedling-ctl --data-dir /srv/seedling-data ping && echo answers', /answers/);
  assert.equal(await machine.run("find /srv -name '*.cache'"), '', 'an archive brings no cache');
  await machine.run('systemctl stop by-hand; systemctl start seedlingd');
  say('the archive runs as a service with system apps, and by hand without root');
}

/** @param {Site} site */
async function tryArchiveRemoval(site) {
  const machine =
    site.machines.find(({ name }) => name === 'archive') ?? assert.fail('the archive was installed');
  await machine.run(nextBlock('Removal'));
  assert.equal(await machine.run(`${state} seedlingd seedling-helper.socket | sort -u | xargs`), 'inactive');
  say('the service of the archive is removed');
}
