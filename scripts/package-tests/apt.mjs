/**
 * The undo and the repair of packages, and a vendor's repository. The leader's nginx is the mirror and the
 * vendor.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { declare, installed, offer } from './declared.mjs';
import { tryEach } from './machines.mjs';
import { bootPair } from './recipes.mjs';

/** @typedef {Awaited<ReturnType<typeof bootPair>>} Pair */

export const aptPackages = ['postfix'];

const failing = { 'DEBIAN/postinst': '#!/bin/sh\nexit 1\n' };
const reasons = 'seedling-ctl --json members clinic-3';
/** The version of the process that runs. */
const running = 'cat /run/agent/version';
const agent = {
  packages: ['agent'],
  render: [{ target: '/etc/agent.conf', template: 'ours' }],
  restart: { unit: 'agent' },
  confirm: { command: ['grep', '-qvx', '1.2', '/run/agent/version'], within: '4s', every: '2s' },
};

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository with `aptPackages`
 */
export async function tryApt(site, image, repository) {
  const pair = await bootPair(site, image);
  const { leader, member } = pair;
  await leader.run(`ssh-keygen -q -t ed25519 -N '' -f signer`);
  await member.run(`seedling-ctl apps trust '${leader.read('signer.pub').trim()}'`);
  member.write('/etc/apt/sources.list', `deb [trusted=yes] http://${leader.address}/ ./\n`);
  await offerAgent(pair, '1.1');
  await declare(pair, 'agent', agent);
  await tryEach(site, {
    'a package that stops the service and fails to configure is undone, with the first error': () =>
      tryFailingScript(pair),
    'a version that fails its check, or whose trial is aborted, goes back with its library': () =>
      tryVersionBack(pair),
    'the running release is repaired beside a misspelt package, and not restarted for it': () =>
      tryMisspelt(pair),
    'a listed package outlasts autoremove, and a repair installs a removed one': () => tryRemoved(pair),
    'the app says so when the earlier version is gone': () => tryVersionGone(pair),
    'an aborted trial removes the broken package of a new app, and brings back the one that it replaced':
      () => tryNewApp(pair),
    'a dpkg that stays broken is a problem on the leader, which its advice ends': () => tryBrokenDpkg(pair),
    "a vendor's repository and the answers come before the packages, and a rejected source is taken back":
      () => tryVendor(pair, repository),
  });
}

/** @param {Pair} pair */
async function tryFailingScript(pair) {
  await offerAgent(pair, '1.3', failing);
  await assert.rejects(
    declare(pair, 'agent', { ...agent, packages: ['agent=1.3'] }),
    /was undone.*package agent.*exit status 1/s,
  );
  assert.equal(await pair.member.run(`dpkg --audit; ${running}`), '1.1');
  await declare(pair, 'agent', agent);
}

/** @param {Pair} pair */
async function tryVersionBack(pair) {
  const { leader, member } = pair;
  await offerAgent(pair, '1.2');
  await assert.rejects(
    declare(pair, 'agent', { ...agent, packages: ['agent=1.2', 'libagent=1.2'] }),
    /was undone/,
  );
  assert.equal(await member.run(running), '1.1');
  await declare(pair, 'agent', agent);
  await offerAgent(pair, '1.4');
  await declare(pair, 'agent', { ...agent, packages: ['agent=1.4'] }, '--try-on clinic-3');
  await member.shows(running, /^1\.4$/m);
  await leader.run('seedling-ctl trial abort --wait');
  assert.equal(await member.run(running), '1.1');
}

/** @param {Pair} pair */
async function tryMisspelt(pair) {
  const { leader, member } = pair;
  const invocation = () => member.run('systemctl show -p InvocationID agent');
  const before = await invocation();
  await declare(pair, 'agent', { ...agent, packages: ['agent', 'agnet'] }, '');
  await leader.shows(reasons, /agent failed \d+ times/);
  assert.equal(await invocation(), before);
  await member.run('systemctl stop agent; rm /etc/agent.conf');
  await member.shows(`${running} /etc/agent.conf`, /^1\.1\nours$/);
  await leader.shows(reasons, /Unable to locate package agnet/);
  await declare(pair, 'agent', agent);
}

/** @param {Pair} pair */
async function tryRemoved(pair) {
  const { leader, member } = pair;
  await offer(pair, 'tool', '1', { 'usr/bin/tool': '#!/bin/sh\n' });
  await offer(pair, 'kit', '1', {}, 'Depends: tool\n');
  await member.run('apt-get update; apt-get install -y kit');
  const render = [{ target: '/etc/tool.conf', template: '' }];
  await declare(pair, 'tool', { packages: ['tool', 'agent'], render, on_change: ['tool'], confirm: true });
  await member.run('apt-get autoremove -y kit; tool; apt-get remove -y tool; rm /etc/tool.conf');
  await member.shows('dpkg -l tool', /^ii/m);
  await leader.shows('seedling-ctl rollout', /All 2 members are up to date/);
  assert.equal(await installed(pair, 'agent tool'), 'agent=1.1 tool=1');
}

/** @param {Pair} pair */
async function tryVersionGone(pair) {
  const { leader, member } = pair;
  await leader.run('rm /var/www/html/*agent_1.1_*');
  await offerAgent(pair, '1.5');
  const render = [{ target: '/etc/agent.conf', template: 'bad' }];
  const bad = { ...agent, packages: ['agent=1.5'], render, on_change: ['false'] };
  await assert.rejects(declare(pair, 'agent', bad), /agent stays at 1\.5, because apt cannot install 1\.1/);
  assert.equal(member.read('/etc/agent.conf'), 'ours');
  await declare(pair, 'agent', agent);
}

/** @param {Pair} pair */
async function tryNewApp(pair) {
  const { leader, member } = pair;
  const conffile = { 'etc/rival.conf': 'kept', 'DEBIAN/conffiles': '/etc/rival.conf\n' };
  await offer(pair, 'rival', '1', { ...failing, ...conffile }, 'Conflicts: kit\n');
  await member.run('apt-get install -y kit');
  const rival = { packages: ['rival', 'kit-'], confirm: true };
  await assert.rejects(declare(pair, 'rival', rival, '--try-on clinic-3 --promote --wait'), /aborted/);
  await leader.shows('seedling-ctl rollout', /All 2 members are up to date/);
  await member.shows('dpkg -l kit rival', /^ii +kit .*\nrc +rival /m);
  assert.equal(await member.run('dpkg --audit; cat /etc/rival.conf'), 'kept');
}

/** @param {Pair} pair */
async function tryBrokenDpkg(pair) {
  const { leader, member } = pair;
  await member.attempt('apt-get install -y rival');
  await leader.shows('seedling-ctl status', /dpkg has unfinished packages on clinic-3/);
  assert.match(await leader.run('seedling-ctl diagnose --on clinic-3'), /left rival unfinished/);
  await declare(pair, 'mend', { packages: ['rival-'], confirm: true });
  await leader.shows('seedling-ctl status | grep -c unfinished', /^0$/m);
}

/** @param {Pair} pair @param {string} repository */
async function tryVendor(pair, repository) {
  const { leader, member } = pair;
  const url = `http://${leader.address}/vendor`;
  const codename = await member.run('. /etc/os-release; echo $VERSION_CODENAME');
  cpSync(repository, join(leader.root, 'var/www/html/vendor'), { recursive: true });
  const publish = `mkdir -m 700 "$GNUPGHOME"; trap 'gpgconf --kill gpg-agent' EXIT
    for name in vendor other; do gpg --batch --passphrase '' --quick-generate-key $name ed25519; gpg --export $name >root/$name.gpg; done
    gpg --armor --export vendor >root/vendor.asc
    cd var/www/html/vendor; list=main/binary-amd64/Packages; install -D Packages dists/${codename}/$list; cd dists/${codename}
    printf 'Codename: ${codename}\\nDate: %s\\nSHA256:\\n %.64s %s\\n' "$(date -Ru)" "$(sha256sum $list)" "$(wc -c $list)" |
      gpg --local-user vendor --clearsign >InRelease`;
  const env = { ...process.env, GNUPGHOME: '/run/vendor-keys' };
  execFileSync('sh', ['-ec', publish], { cwd: leader.root, env, stdio: 'pipe' });
  const mail = (/** @type {string} */ key) => ({
    repositories: [{ url, components: ['main'], key }],
    debconf: ['postfix postfix/main_mailer_type select Local only'],
    packages: ['postfix'],
    restart: { unit: 'postfix' },
    confirm: true,
  });
  const lists = 'ls /etc/apt/sources.list.d';
  await declare(pair, 'mail', mail('other.gpg'), '');
  await leader.shows(reasons, /not signed.*taken back/);
  await member.shows(lists, /^$/);

  const own = `deb [signed-by=/srv/own.asc] ${url} ${codename} main\n`;
  member.write('/etc/apt/sources.list.d/own.list', own);
  await declare(pair, 'mail', mail('vendor.gpg'), '');
  await leader.shows(reasons, /already, with another Signed-By/);
  await member.shows(lists, /^own.list\n$/);
  assert.equal(member.read('/etc/apt/sources.list.d/own.list'), own);

  await leader.run('systemctl stop nginx');
  await member.run('rm /etc/apt/sources.list.d/own.list');
  await leader.shows(reasons, /Failed to fetch/);
  await leader.run('systemctl start nginx');
  await leader.shows('seedling-ctl rollout', /All 2 members are up to date/, 400_000);
  await member.shows("ss -Hltn4 sport = 25 | awk '{print $4}'", /^127\.0\.0\.1:25\n$/);

  await declare(pair, 'mail', mail('other.gpg'), '');
  await leader.shows(reasons, /taken back/);
  await declare(pair, 'mail', mail('vendor.asc'));
  await member.run('apt-get update --error-on=any');
  await leader.run('ln -s vendor /var/www/html/copy');
  member.write('/etc/apt/sources.list', `deb http://${leader.address}/copy ${codename} main\n`);
  assert.match((await member.attempt('apt-get update')).output, /copy .* is not signed/);
  await declare(pair, 'mail', { confirm: true });
  assert.equal(await member.run(lists), '');
}

/** @param {Pair} pair @param {string} version */
async function offerAgent(pair, version, more = {}) {
  const files = {
    'usr/bin/agent': `#!/bin/sh\necho ${version} >/run/agent/version; exec sleep infinity\n`,
    'usr/lib/systemd/system/agent.service': '[Service]\nExecStart=agent\nRuntimeDirectory=agent\n',
    'DEBIAN/prerm': '#!/bin/sh\nsystemctl stop agent\n',
  };
  await offer(pair, 'libagent', version);
  await offer(pair, 'agent', version, { ...files, ...more }, `Depends: libagent (= ${version})\n`);
}
