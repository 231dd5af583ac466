/**
 * Applies each recipe as it stands in docs/recipes, with the params in its first lines, and asks the service
 * itself.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { signing } from './dated-certificates.mjs';
import { environment, say } from './machines.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {import('./machines.mjs').Site} Site */

const recipes = new URL('../../docs/recipes/', import.meta.url);

/**
 * A layer with the package installed and never started, as in an image for many machines.
 *
 * @param {Site} site
 * @param {string} deb
 */
export function makeImage(site, deb, name = 'image') {
  const root = site.makeRoot(name);
  cpSync(deb, join(root, 'new.deb'));
  execFileSync('chroot', [root, 'dpkg', '--install', '/new.deb'], {
    env: environment,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  rmSync(join(root, 'new.deb'));
  execFileSync('umount', [root]);
  return join(root, '../upper');
}

/**
 * @param {Machine} leader
 * @param {readonly Machine[]} members
 */
export async function foundGrove(leader, members) {
  await leader.run('seedling-ctl grove init --label head-office');
  const token = await leader.run(`seedling-ctl grove token create --uses ${members.length}`);
  for (const member of members)
    await member.run(`echo SEEDLING_JOIN=${token} >/etc/default/seedlingd; systemctl restart seedlingd`);
  for (const member of members) await member.shows('seedling-ctl grove members', new RegExp(member.name));
}

/** @param {string} name */
export function readRecipe(name) {
  return readFileSync(new URL(name, recipes), 'utf8');
}

/**
 * Copies a recipe into `/root`, and returns the commands that set the params of its first lines, and one that
 * makes it a local app.
 *
 * @param {Machine} machine
 * @param {string} name
 */
export function copyRecipe(machine, name) {
  const text = readRecipe(name);
  machine.write(name, text);
  if (name === 'backup.yaml') machine.write('backup.restic.sh', readRecipe('backup.restic.sh'));
  const commands = /^# On your computer:\n((?:# {3}.*\n)+)/m.exec(text)?.[1] ?? assert.fail(name);
  const onLeader = commands.replace(/^.* apps deploy .*\n/m, '').replaceAll(/^# +/gm, '');
  return { onLeader, onMember: `seedling-ctl apps apply ${name}` };
}

/**
 * Kills all processes of a unit, and waits until it runs again. The wait is too short for the node's own look
 * at the unit.
 *
 * @param {Machine} machine
 * @param {string} pattern matches one running unit
 */
export async function crash(machine, pattern) {
  const [unit] = (
    await machine.run(`systemctl list-units --plain --no-legend --state running '${pattern}.service'`)
  ).split(' ');
  const mainProcess = `systemctl is-active --quiet ${unit} && systemctl show -P MainPID ${unit}`;
  const killed = await machine.run(mainProcess);
  await machine.run(`systemctl kill --signal KILL ${unit}`);
  await machine.shows(mainProcess, new RegExp(`^(?!${killed}$)[1-9]\\d*$`, 'm'), 60_000);
}

/**
 * A leader and one member, with the two things that a test of a recipe does.
 *
 * @param {Site} site
 * @param {string} image
 */
export async function bootPair(site, image) {
  const [leader, member] = await Promise.all([
    site.boot('leader', 1, image),
    site.boot('clinic-3', 3, image),
  ]);
  await foundGrove(leader, [member]);
  const follow = async (/** @type {string} */ name) => {
    const { onLeader, onMember } = copyRecipe(member, name);
    await leader.run(onLeader);
    await member.run(onMember);
    await member.shows(
      'seedling-ctl --json grove mappings | grep -o \'"state": *"[a-z-]*\' | sort -u',
      /^"state": *"in-sync\n$/,
    );
    const app = /^app: (.+)$/m.exec(readRecipe(name))?.[1];
    const { output, failure } = await leader.ask(`diagnose ${app} --on ${member.name}`);
    assert.ok(failure === null && output !== '', `${failure}\n${output}`);
  };
  /** @param {string} words @param {number} exitCode */
  const publish = async (words, exitCode) => {
    const { status, output } = await leader.attempt(`seedling-ctl grove param set ${words} --wait`);
    assert.equal(status, exitCode, output);
    return output;
  };
  return { leader, member, follow, publish };
}

/**
 * @param {Site} site
 * @param {string} image
 */
export async function tryRecipes(site, image) {
  const { leader, member, follow, publish } = await bootPair(site, image);

  await leader.run(
    `printf 'local stratum 8\\nallow 192.0.2.0/24\\n' >/etc/chrony/conf.d/server.conf; systemctl restart chrony`,
  );
  await follow('chrony.yaml');
  await member.shows('chronyc -n sources', /^\^\* 192\.0\.2\.1 /m);
  await crash(member, 'chrony');
  await member.shows('chronyc -n sources', /^\^\* 192\.0\.2\.1 /m);
  say('chrony takes its time from the server that the leader names, also after a crash');

  await leader.run(
    `openssl req -x509 -newkey ed25519 -nodes -keyout site.key -out site.crt -subj /CN=clinic.example.org`,
  );
  for (const port of [8080, 8081])
    member.write(
      `/etc/systemd/system/upstream-${port}.service`,
      `[Service]
ExecStart=/usr/lib/grove/bin/node -e "http.createServer((_, answer) => answer.end('site ${port}')).listen(${port})"
[Install]
WantedBy=multi-user.target\n`,
    );
  await member.run('systemctl enable --now upstream-8080 upstream-8081');
  await follow('nginx.yaml');
  const site443 = `curl -sS --cacert site.crt --resolve clinic.example.org:443:${member.address} https://clinic.example.org/`;
  assert.equal(await leader.run(site443), 'site 8080');
  await crash(member, 'nginx');
  assert.equal(await leader.run(site443), 'site 8080');
  assert.equal(await member.run('stat --format=%a /etc/nginx/site.key'), '600');
  assert.match(await publish('site-upstream 127.0.0.1:8099', 4), /failed on clinic-3, and was undone/);
  await leader.shows(site443, /^site 8080$/, 5_000);
  say('nginx serves the site with its certificate, and an upstream that does not answer is undone');

  await publish('site-upstream 127.0.0.1:8080', 0);
  await leader.run(`openssl req -x509 -key site.key -out other.crt -subj /CN=other.example.org
    openssl x509 -in site.crt -key site.key -days 0 -out ended.crt
    openssl req -new -key site.key -subj /CN=clinic.example.org -out ending.csr
    ${signing('81 days ago', '9 days')} -selfsign -keyfile site.key -in ending.csr -out ending.crt`);
  /** @param {string} words @param {RegExp} reason */
  const isRefused = async (words, reason) => {
    await leader.run(`seedling-ctl set ${words}`);
    await leader.shows('seedling-ctl apps fleet nginx', reason);
  };
  await isRefused('site-certificate --file other.crt', /hostname mismatch/);
  await isRefused('site-certificate --file ended.crt', /certificate has expired/);
  assert.equal(await leader.run(site443), 'site 8080');
  await publish('site-certificate --file ending.crt', 0);
  await leader.shows('seedling-ctl status', /certificate in site-certificate expires/);
  await publish('site-certificate --file site.crt', 0);
  await isRefused('site-name other.example.org', /hostname mismatch/);
  await publish('site-name clinic.example.org', 0);
  say(
    'a certificate that has ended or is for another name is refused, and the leader warns of one that ends soon',
  );

  await publish('site-upstream 127.0.0.1:80811 --timeout 20', 4);
  assert.match(await member.run('seedling-ctl apps logs nginx'), /invalid port/);
  await member.reboot();
  await leader.shows(site443, /^site 8080$/, 10_000);
  await leader.run('seedling-ctl grove param set site-upstream 127.0.0.1:8081');
  await leader.shows(site443, /^site 8081$/);
  say('after a typo and a reboot nginx serves the last good site, and the corrected value arrives');

  const reporter = 'case $$REPORT_TO in *@example.org) exec sleep infinity;; *.net) sleep 3;; esac; exit 1';
  member.write(
    '/etc/systemd/system/reporter.service',
    `[Service]\nEnvironmentFile=/etc/default/reporter\nRestart=always\nExecStart=/bin/sh -c '${reporter}'\n`,
  );
  leader.write('token.txt', 'a$b "c"');
  await follow('environment-file.yaml');
  const variables =
    "tr '\\0' '\\n' </proc/$(systemctl show --value --property=MainPID reporter)/environ | grep -E 'REPORT|API' | sort";
  const expected = 'API_TOKEN=a$b "c"\nREPORT_TO=ops@example.org';
  assert.equal(await member.run(variables), expected);
  assert.match(await publish('report-address ops@example.com', 4), /failed on clinic-3, and was undone/);
  assert.equal(await member.run(variables), expected);
  assert.match(await publish('report-address ops@example.net', 4), /failed on clinic-3, and was undone/);
  assert.equal(await member.run(variables), expected);
  await publish('report-address ops@example.org', 0);
  say(
    'a unit gets its variables, and a value is undone with which it cannot start, or dies every three seconds',
  );

  const reference = readFileSync(new URL('../reference/config.md', recipes), 'utf8');
  member.write('node-settings.yaml', /^# node-settings\.yaml\n[^`]*/m.exec(reference)?.[0] ?? assert.fail());
  await leader.run('seedling-ctl grove param set log-level info --wait');
  // The app restarts the node, which may end the command before its answer.
  await member.attempt('seedling-ctl apps apply node-settings.yaml');
  await member.shows('seedling-ctl grove mappings | grep node-settings', /in-sync/);
  await leader.run('seedling-ctl grove param set log-level loud');
  await member.shows('seedling-ctl apps logs node-settings', /log_level must be one of/);
  await leader.run('seedling-ctl grove param set log-level warn');
  await member.shows(
    'cat /etc/seedling/seedling.yaml; seedling-ctl grove mappings | grep node-settings',
    /warn.*in-sync/s,
  );
  say("an app changes the node's own settings, and a wrong log level is refused before the restart");

  await leader.run(`for name in ana ben; do ssh-keygen -q -t ed25519 -N '' -f $name; done`);
  const [ana, ben] = [leader.read('ana.pub'), leader.read('ben.pub')];
  await member.run(`seedling-ctl apps trust '${ana.trim()}'`);
  /** @param {readonly string[]} keys @param {number} exitCode */
  const publishKeys = async (keys, exitCode) => {
    const lines = keys.map((key) => `      ${key.trim()}`).join('\n');
    leader.write(
      'ssh-keys.yaml',
      readRecipe('ssh-keys.yaml').replace(/^.*KEY_OF_AN_ADMINISTRATOR.*$/m, lines),
    );
    await leader.run('seedling-ctl apps sign ssh-keys.yaml --key ana');
    await publish('app-ssh-keys --kind app --file ssh-keys.yaml --on clinic-3', exitCode);
  };
  await leader.run(
    `cp -r /usr/share/doc/grove-node/docs/recipes .
    sed -i 's|KEY_FROM_THE_SAFE|${ana.split(' ')[1]}|; s|KEY_FOR_DAILY_USE|${ben.split(' ')[1]}|' recipes/app-signers.yaml
    (cd recipes; mkdir site amd64 arm64; echo stand-in | tee site/index.html image.tar {amd64,arm64}/node_exporter grove-node_{amd64,arm64}.deb)
    seedling-ctl apps sign recipes --key ana`,
  );
  say('every recipe can be signed');
  await publishKeys([ana], 0);
  const login = async (/** @type {string} */ key) =>
    (
      await leader.attempt(
        `ssh -o BatchMode=yes -o StrictHostKeyChecking=no -i ${key} root@${member.address} hostname`,
      )
    ).stdout;
  assert.deepEqual([await login('ana'), await login('ben')], ['clinic-3', '']);
  await publishKeys([ben, ana.slice(0, 40)], 4);
  assert.deepEqual([await login('ana'), await login('ben')], ['clinic-3', '']);
  await publishKeys([ben], 0);
  await crash(member, 'ssh');
  assert.deepEqual([await login('ana'), await login('ben')], ['', 'clinic-3']);
  say('the keys in the signed text log in over SSH, and a list with a damaged key changes nothing');

  await follow('nftables.yaml');
  await member.reboot();
  assert.equal(await login('ben'), 'clinic-3');
  assert.notEqual((await leader.attempt(`${site443} --max-time 2`)).status, 0);
  await member.shows('seedling-ctl doctor; echo well', /well/);
  await publish('admin-net 198.51.100.0/24', 0);
  assert.notEqual((await leader.attempt(`ssh-keyscan -T 2 ${member.address}`)).status, 0);
  say('the firewall lets in what the leader names, also after a reboot');
}
