/**
 * `packages`, `enable`, `confirm.http` and `diagnose: true` with real apt and systemd. The leader's nginx is
 * the mirror and the proxy.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { say } from './machines.mjs';
import { bootPair } from './recipes.mjs';
import { assign } from './units.mjs';

/** @typedef {Awaited<ReturnType<typeof bootPair>>} Pair */

const mirror = '/var/www/html';

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 */
export async function tryDeclared(site, image) {
  const pair = await bootPair(site, image);
  await pair.leader.run(`ssh-keygen -q -t ed25519 -N '' -f signer`);
  await pair.member.run(`seedling-ctl apps trust '${pair.leader.read('signer.pub').trim()}'`);
  pair.member.write('/etc/apt/sources.list', `deb [trusted=yes] http://${pair.leader.address}/ ./\n`);
  pair.member.write('/etc/apt/apt.conf.d/90retries', 'Acquire::Retries "0";\n');
  await tryWholeApp(pair);
  await tryVersions(pair);
  await tryLocks(pair);
  await tryConflict(pair);
  await tryPowerCuts(pair);
  await tryFirstUndo(pair);
  await tryProxy(pair);
}

/** @param {Pair} pair */
async function tryWholeApp(pair) {
  const { leader, member } = pair;
  await member.run('systemctl disable --now nginx; useradd --create-home --base-dir /srv guest');
  member.write(
    'local.yaml',
    'app: local\nuser: root\npackages: [till]\nrender: [{target: /etc/a, template: a}]\n',
  );
  assert.match(await member.run('seedling-ctl apps apply local.yaml --dry-run'), /apt-get install till/);
  await leader.run('seedling-ctl set web-status 200');
  await declare(pair, 'web', {
    params: [{ name: 'status', required: true }],
    follow: { status: 'web-status' },
    packages: ['nginx'],
    render: [
      { target: '/etc/nginx/conf.d/web.conf', template: 'server { listen 8080; return {{status}}; }\n' },
      { target: '/srv/guest/.config/web/start', template: '/', owner: 'guest', make_directory: true },
    ],
    check: ['nginx', '-t'],
    restart: { unit: 'nginx', enable: true },
    confirm: { http: 'http://127.0.0.1:8080/', within: '8s', every: '2s' },
    diagnose: true,
  });
  assert.equal(await stateOf(pair, 'nginx'), 'enabled active');
  assert.equal(await member.run('stat -c %U:%a ~guest/.config{,/web} | xargs'), 'guest:755 guest:755');
  assert.equal(leader.read('/var/log/nginx/access.log'), '');
  const { output } = await leader.ask('diagnose web --on clinic-3');
  assert.match(output, /Started .*Active: active.*nginx\tamd64\t1\..*Avail/s);
  say('an app without shell runs, is enabled and can be diagnosed, and installed packages need no mirror');

  await assert.rejects(leader.run('seedling-ctl set web-status 503 --wait'), /status 503/);
  await member.shows("curl -s -w '%{http_code}' 127.0.0.1:8080", /^200$/);
  await leader.run('seedling-ctl set web-status 200 --wait');
  assert.equal(await stateOf(pair, 'nginx'), 'enabled active');
  say('a value after which the site answers with an error is undone, and the leader names the status');
}

/** @param {Pair} pair */
async function tryVersions(pair) {
  const { member } = pair;
  const till = (/** @type {string} */ version, more = {}) =>
    offer(pair, 'till', version, {
      'etc/till.conf': version,
      'DEBIAN/conffiles': '/etc/till.conf\n',
      ...more,
    });
  await till('1');
  await install(pair, ['till']);
  member.write('/etc/till.conf', 'edited');
  await till('2');
  await install(pair, ['till=2']);
  assert.equal(await installed(pair, 'till'), 'till=2');
  await install(pair, ['till=1']);
  assert.equal(await installed(pair, 'till'), 'till=1');
  assert.equal(member.read('/etc/till.conf'), 'edited');
  say('a named version goes up, from stale lists, and down, and the edited configuration file stays');

  await offer(pair, 'extra', '1');
  const confirm = { http: 'http://127.0.0.1:9/', within: '2s' };
  await assert.rejects(declare(pair, 'shop', { packages: ['till=2', 'extra'], confirm }), /ECONNREFUSED/);
  await member.shows('dpkg -l till', /^ii +till +1 /m);
  assert.equal(await installed(pair, 'extra'), 'extra=1');
  await install(pair, ['till=1']);
  say('an undo brings the earlier version back, and uninstalls nothing');

  await member.run('apt-mark hold till');
  await failsToInstall(pair, ['till=2'], /till has version 1, not 2, and is held/);
  await offer(pair, 'plugin', '1', {}, 'Depends: till (>= 2)\nProvides: addon\n');
  await failsToInstall(pair, ['plugin'], /Depends: till/);
  assert.equal(await installed(pair, 'till plugin'), 'till=1');
  await failsToInstall(pair, ['plu.in'], /Unable to locate package plu\.in/);
  await member.run('apt-mark showhold | grep till; apt-mark unhold till');
  await failsToInstall(pair, ['addon'], /virtual package/);
  say('a hold stays, and neither a pattern nor a virtual package installs another one');

  await till('3', { 'DEBIAN/postinst': '#!/bin/sh\nexit 1\n' });
  await failsToInstall(pair, ['till=3'], /error processing package till/);
  await install(pair, ['till=1']);
  assert.equal(await installed(pair, 'till plugin'), 'till=1');
  say('a version whose script fails is replaced by the earlier one');
}

/** @param {Pair} pair */
async function tryLocks(pair) {
  const { leader, member } = pair;
  const locks = ['dpkg/lock-frontend', 'apt/lists/lock', '../cache/apt/archives/lock'];
  member.write(
    '/srv/lock.pl',
    `use Fcntl; open(my $file, '>', $ARGV[0]); my $lock = pack('sx30', F_WRLCK);
    fcntl($file, F_SETLKW, $lock) or die; system('systemd-notify --ready'); sleep 600;`,
  );
  for (const [index, lock] of locks.entries()) {
    const name = `patient${index}`;
    await offer(pair, name, '1');
    await member.run(
      `systemd-run -u lock -p Type=notify -p NotifyAccess=all perl /srv/lock.pl /var/lib/${lock}`,
    );
    await install(pair, [name], '');
    await member.shows('systemctl status seedling-helper', /sleep \d/);
    await member.run('systemctl stop lock');
    await leader.run('seedling-ctl rollout --wait');
    assert.equal(await installed(pair, name), `${name}=1`);
  }
  assert.equal(await installed(pair, 'till'), 'till=1');
  say('an installation waits for each of the three locks');
}

/** @param {Pair} pair */
async function tryConflict(pair) {
  const { leader } = pair;
  await offer(pair, 'rival', '1', {}, 'Conflicts: till, extra\n');
  await failsToInstall(pair, ['rival'], /would remove extra, till/);
  await failsToInstall(pair, ['rival', 'till-'], /would remove extra\. /);
  await leader.run('systemctl stop nginx');
  await failsToInstall(pair, ['rival', 'till-', 'extra-'], /Failed to fetch/);
  assert.equal(await installed(pair, 'extra rival till'), 'extra=1 till=1');
  await leader.run('systemctl start nginx; seedling-ctl retry shop');
  await leader.shows('seedling-ctl rollout', /All 2 members are up to date/);
  assert.equal(await installed(pair, 'extra rival till'), 'rival=1');
  say('a conflict removes only the named packages, and only once the mirror is back');
}

/** @param {Pair} pair */
async function tryPowerCuts(pair) {
  const { leader, member } = pair;
  const scripts = ['preinst', 'postinst'];
  const files = scripts.map((name) => [
    `DEBIAN/${name}`,
    `#!/bin/sh\ntest -e /srv/in-${name} || { touch /srv/in-${name}; sleep 600; }\n`,
  ]);
  await offer(pair, 'libslow', '1', Object.fromEntries(files));
  await offer(pair, 'slow', '1', {}, 'Depends: libslow\nConflicts: rival\n');
  await install(pair, ['slow', 'rival-'], '');
  for (const name of scripts) {
    await member.shows('ls /srv', new RegExp(`in-${name}`));
    await member.cutPower();
    await member.boot();
  }
  await leader.shows('seedling-ctl rollout', /All 2 members are up to date/);
  assert.equal(await installed(pair, 'libslow rival slow'), 'libslow=1 slow=1');
  assert.equal(await member.run('dpkg --audit'), '');
  say('after power cuts while dpkg unpacks and configures a dependency, the installation is finished');
}

/** @param {Pair} pair */
async function tryFirstUndo(pair) {
  const { leader, member } = pair;
  const template = '[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n';
  const sshd = [{ target: '/etc/ssh/sshd_config.d/site.conf', template: 'Port 2222\n' }];
  member.write('/srv/linked.service', template);
  const cases = [
    { unit: 'sshd', render: sshd, setUp: 'systemctl enable --now ssh' },
    { unit: 'ssh', render: sshd, setUp: 'systemctl disable ssh' },
    { unit: 'linked', render: [], setUp: 'systemctl link /srv/linked.service' },
    { unit: 'fresh', render: [{ target: '/etc/systemd/system/fresh.service', template }], setUp: 'true' },
  ];
  for (const { unit, render, setUp } of cases) {
    await member.run(setUp);
    const links = 'find /etc/systemd/system -type l | sort';
    const before = [await stateOf(pair, unit), await member.run(links)];
    const command = [
      'sh',
      '-c',
      `ls /etc/systemd/system/multi-user.target.wants >>/run/tried-${unit}; false`,
    ];
    const app = { render, restart: { unit, enable: true }, confirm: { command, within: '2s' } };
    await assert.rejects(declare(pair, unit, app), /was undone/);
    assert.match(
      await member.run(`cat /run/tried-${unit}`),
      new RegExp(`^${unit.replace('sshd', 'ssh')}.service`, 'm'),
    );
    // An app that has never worked goes on trying its change.
    await leader.run(`seedling-ctl unset app-${unit} --on clinic-3`);
    await member.shows(`seedling-ctl apps list | grep -c '^${unit}'`, /^0$/m);
    assert.deepEqual([await stateOf(pair, unit), await member.run(links)], before);
    assert.match(await leader.run(`ssh-keyscan -t ed25519 ${member.address}`), /ssh-ed25519/);
  }
  say(
    'a first undo leaves a running sshd running, stops the units that it started, and restores their enablement',
  );
}

/** @param {Pair} pair */
async function tryProxy(pair) {
  const { leader, member } = pair;
  // The password is also a part of the package's name, which must still be found.
  const basic = Buffer.from('site:faraway').toString('base64');
  leader.write(
    '/etc/nginx/conf.d/proxy.conf',
    `server { listen 3128; root ${mirror}; if ($http_proxy_authorization != "Basic ${basic}") { return 407; } }\n`,
  );
  await leader.run('systemctl restart nginx');
  await offer(pair, 'faraway-maps', '1');
  member.write('/etc/apt/sources.list', 'deb [trusted=yes] http://mirror.invalid/ ./\n');
  await member.run(`echo http_proxy=http://site:faraway@${leader.address}:3128 >>/etc/default/seedlingd
    systemctl restart seedlingd`);
  await leader.shows('seedling-ctl rollout', /All 2 members are up to date/);
  await install(pair, ['faraway-maps']);
  assert.equal(await installed(pair, 'faraway-maps'), 'faraway-maps=1');
  await declare(pair, 'maps', {
    user: 'guest',
    prepare: { command: ['curl', '-fsvI', 'http://mirror.invalid/Packages'], proxy: true },
    confirm: ['sh', '-c', '! env | grep -i _proxy'],
  });
  const shown = JSON.stringify(await member.ask('apps show maps'));
  assert.match(shown, /Basic \[secret\]/);
  assert.doesNotMatch(shown, /faraway/);
  say('packages and a command of another user download through a proxy, whose password is hidden');
}

/**
 * Builds a package, and adds it to the mirror.
 *
 * @param {Pair} pair
 * @param {string} name
 * @param {string} version
 * @param {{ readonly [path: string]: string }} files
 */
export async function offer({ leader }, name, version, files = {}, relations = '') {
  const tree = `${name}-${version}`;
  const control = `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: nobody\n${relations}Description: test\n`;
  for (const [path, text] of Object.entries({ ...files, 'DEBIAN/control': control }))
    leader.write(`${tree}/${path}`, text);
  await leader.run(`chmod -R 755 ${tree}; dpkg-deb --build ${tree} ${mirror}`);
  const index = execFileSync('dpkg-scanpackages', ['--multiversion', '.'], {
    cwd: join(leader.root, mirror),
    stdio: 'pipe',
  });
  leader.write(`${mirror}/Packages`, index.toString());
}

/** @param {Pair} pair @param {string} app @param {object} fields */
export function declare(pair, app, fields, flags = '--wait --timeout 3m') {
  return assign(pair, app, JSON.stringify({ app, user: 'root', ...fields }), flags);
}

/** @param {Pair} pair @param {readonly string[]} packages @param {string} [flags] */
function install(pair, packages, flags) {
  return declare(pair, 'shop', { packages, confirm: true }, flags);
}

/**
 * `--wait` would go on waiting, because the member tries again.
 *
 * @param {Pair} pair
 * @param {readonly string[]} packages
 * @param {RegExp} reason
 */
async function failsToInstall(pair, packages, reason) {
  await install(pair, packages, '');
  await pair.leader.shows('seedling-ctl --json members clinic-3', reason, 60_000);
}

/** @param {Pair} pair @param {string} names */
export function installed({ member }, names) {
  return member.run(`dpkg -l ${names} | awk '/^.i / {print $2 "=" $3}' | xargs`);
}

/** @param {Pair} pair @param {string} unit */
function stateOf({ member }, unit) {
  return member.run(`echo $(systemctl is-enabled ${unit}) $(systemctl is-active ${unit})`);
}
