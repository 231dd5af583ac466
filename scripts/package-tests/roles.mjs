/**
 * Six signed recipes on one machine, which installs their packages with the real apt. Each service is asked
 * itself.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { say } from './machines.mjs';
import { bootPair, copyRecipe, readRecipe } from './recipes.mjs';
import { reachS3, serveS3 } from './s3.mjs';
import { assign } from './units.mjs';

/** @typedef {Awaited<ReturnType<typeof bootPair>>} Pair */

export const rolesPackages = ['postgresql', 'restic', 'jq', 'systemd-timesyncd', 'unattended-upgrades'];
const patiently = '--wait --timeout 9m';

/**
 * Makes a repository for apt with what a clean Debian lacks of these packages, and with chrony. The machines
 * reach no mirror.
 *
 * @param {string} directory
 * @param {string} debian
 * @param {readonly string[]} packages
 */
export function fetchRepository(directory, debian, packages) {
  const unfinished = `${directory}.new`;
  rmSync(unfinished, { recursive: true, force: true });
  for (const part of ['partial', 'lists/partial']) mkdirSync(join(unfinished, part), { recursive: true });
  console.log(`fetching ${packages.join(', ')}`);
  const options = [
    `Dir::Etc::SourceList=${debian}/etc/apt/sources.list`,
    `Dir::Etc::SourceParts=${debian}/etc/apt/sources.list.d`,
    `Dir::State::Status=${debian}/var/lib/dpkg/status`,
    `Dir::State::Lists=${unfinished}/lists`,
    `Dir::Cache=${unfinished}/lists`,
    `Dir::Cache::Archives=${unfinished}`,
    'APT::Install-Recommends=false',
  ].flatMap((option) => ['-o', option]);
  for (const words of [['update'], ['install', '--download-only', ...packages]])
    execFileSync('apt-get', ['-qq', ...options, ...words], { stdio: 'inherit' });
  rmSync(join(unfinished, 'lists'), { recursive: true });
  const archives = join(debian, 'var/cache/apt/archives');
  for (const name of readdirSync(archives).filter((file) => file.startsWith('chrony_')))
    cpSync(join(archives, name), join(unfinished, name));
  writeFileSync(
    join(unfinished, 'Packages'),
    execFileSync('dpkg-scanpackages', ['.'], { cwd: unfinished, stdio: 'pipe' }),
  );
  renameSync(unfinished, directory);
}

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository
 */
export async function tryRoles(site, image, repository) {
  const pair = await bootPair(site, image);
  const { leader, member } = pair;
  cpSync(repository, join(leader.root, 'var/www/html'), { recursive: true });
  member.write('/etc/apt/sources.list', `deb [trusted=yes] http://${leader.address}/ ./\n`);
  leader.write('password.txt', `it's $ecret \\ "1"`);
  await leader.run(`for name in signer ana; do ssh-keygen -q -t ed25519 -N '' -f $name; done`);
  await member.run(`seedling-ctl apps trust '${leader.read('signer.pub').trim()}'`);
  await tryLocks(pair);
  await tryVendorPackage(pair);
  await tryPostgres(pair);
  await tryBackup(pair);

  await give(pair, 'nftables.yaml', patiently);
  await member.reboot();
  await member.shows(query(pair, 'SELECT * FROM visits'), /^42$/m);
  await member.run('systemctl is-active nightly-backup.timer; nft list ruleset | grep "policy drop"');
  await member.shows('chronyc -n sources', /^\^\* 192\.0\.2\.1 /m);
  assert.equal(await logins(pair), 'ana root');
  await leader.run(`seedling-ctl rollout ${patiently}`);
  assert.doesNotMatch(await member.run('journalctl -q -u ssh'), /drop connection/);
  say('all six run after a reboot, and sshd has locked nobody out');

  const { command } = parse(readRecipe('ssh-keys.yaml')).confirm;
  member.write('ssh-health', command.at(-1));
  await member.run('for probe in $(seq 40); do sh ssh-health; done; kill -STOP $(cat /run/sshd.pid)');
  assert.match(await member.run('! sh ssh-health'), /sshd does not answer/);
  await member.run('kill -CONT $(cat /run/sshd.pid); sh ssh-health');
  say("the SSH recipes' health check passes however often it runs, and fails while sshd hangs");
}

/**
 * The real dpkg and apt hold their locks until the recipe has been seen to wait for each.
 *
 * @param {Pair} pair
 */
async function tryLocks(pair) {
  const { leader, member } = pair;
  await leader.run(
    `printf 'local stratum 8\\nallow 192.0.2.0/24\\n' >/etc/chrony/conf.d/server.conf; systemctl restart chrony`,
  );
  // An ordinary Debian has systemd-timesyncd, with which chrony conflicts.
  await member.run(
    'apt-get update; apt-get install -y systemd-timesyncd; apt-get clean; rm -r /var/lib/apt/lists/*',
  );
  const hold = (/** @type {string} */ name) =>
    `touch /run/holds-${name}; while test -e /run/holds-${name}; do sleep 1; done`;
  member.write('busy/DEBIAN/control', controlOf('busy'));
  member.write('busy/DEBIAN/postinst', `#!/bin/sh\n${hold('dpkg')}\n`);
  await member.run(`chmod +x busy/DEBIAN/postinst; dpkg-deb --build busy
    systemd-run apt-get update -o 'APT::Update::Pre-Invoke::=${hold('lists')}'; systemd-run --same-dir dpkg --install busy.deb`);
  await member.shows('echo /run/holds-*', /dpkg.*lists/);
  await give(pair, 'chrony.yaml', '');
  for (const name of ['dpkg', 'lists']) {
    await member.shows("pgrep -fx 'sleep 3'", /\d/);
    // Wait for the running `sleep 3` to exit, or the next round would mistake it for a wait for the next
    // lock.
    await member.run(`rm /run/holds-${name}; while pgrep -x dpkg; do sleep 1; done
      for pause in $(pgrep -fx 'sleep 3'); do tail --pid=$pause -f /dev/null; done`);
  }
  await leader.run(`seedling-ctl rollout ${patiently}`);
  await member.shows('chronyc -n sources', /^\^\* 192\.0\.2\.1 /m);
  const logs = await member.run('seedling-ctl apps logs chrony');
  assert.match(logs, /Could not get lock \/var\/lib\/apt\/lists/);
  assert.doesNotMatch(logs, /packages: /);
  say('the recipe waits for the locks of dpkg and apt, and chrony replaces systemd-timesyncd');
}

/** @param {Pair} pair */
async function tryVendorPackage(pair) {
  const { leader, member } = pair;
  member.write('driver/DEBIAN/control', `${controlOf('driver')}Depends: library-of-the-vendor\n`);
  await member.run('dpkg-deb --build driver; dpkg --install --force-depends driver.deb');
  await give(pair, 'users.yaml', patiently);
  const keys = readRecipe('ssh-keys.yaml').replace(/ssh-ed25519 KEY_OF.*/, leader.read('ana.pub').trim());
  await assign(pair, 'ssh-keys', keys, patiently);
  assert.equal(await logins(pair), 'ana root');
  await give(pair, 'postgresql.yaml', '');
  await member.shows('seedling-ctl apps logs postgresql', /driver : Depends: library-of-the-vendor/);
  assert.match(await member.run('dpkg -s driver'), /install ok installed/);
  say(
    "a vendor's package with an unmet dependency stays, and stops only the recipe that has to install something",
  );
  // The recipe's further tries take the lock.
  await member.shows('dpkg --purge driver', /Removing driver/);
}

/** @param {Pair} pair */
async function tryPostgres(pair) {
  const { leader, member, publish } = pair;
  const connections = query(pair, 'SHOW max_connections');
  await member.shows(connections, /^50$/m, 600_000);
  await leader.shows('seedling-ctl rollout', /All 2 members are up to date/);
  await member.run(query(pair, 'CREATE TABLE visits AS SELECT 42'));
  assert.equal(await member.run('stat --format=%U /etc/postgresql/grove.conf'), 'postgres');
  assert.match(await publish('db-connections 99999999 --timeout 40', 4), /check exited/);
  assert.match(await publish('db-connections 1', 4), /failed on clinic-3, and was undone/);
  await member.shows(connections, /^50$/m);
  await publish('db-connections 20', 0);
  assert.equal(await member.run(connections), '20');
  say(
    'one app installs and configures PostgreSQL, refuses an invalid setting, and undoes one that stops the server',
  );
}

/** @param {Pair} pair */
async function tryBackup(pair) {
  const { leader, member, publish } = pair;
  member.write('/srv/notes', 'precious');
  await serveS3(leader, 'clinic-3');
  reachS3(member, leader);
  await give(pair, 'backup.yaml', patiently);
  await member.run('test -e /var/lib/nightly-backup/succeeded');
  const recipe = readRecipe('backup.yaml');
  for (const [right, wrong] of Object.entries({ ' /home': ' --exlude=/home', ' /srv\n': ' /svr\n' })) {
    await assert.rejects(
      assign(pair, 'backup', recipe.replace(right, wrong), patiently),
      /failed on clinic-3, and was undone/,
    );
    await leader.shows('seedling-ctl apps fleet backup', new RegExp(wrong.trim().replace(/=.*/, '')));
  }
  await assign(pair, 'backup', recipe, patiently);
  await member.shows('ls /var/lib/nightly-backup', /succeeded/, 300_000);
  say('a backup with a misspelt flag or path is undone');

  assert.match(
    await publish('backup-password "not-the-0ne-Of-the-repository"', 4),
    /failed on clinic-3, and was undone/,
  );
  const lastGood = '$(/usr/local/sbin/backup-restic list | tail -n 1 | cut -c -8)';
  assert.equal(await member.run(`/usr/local/sbin/backup-restic dump ${lastGood} /srv/notes`), 'precious');
  await publish('backup-password --file password.txt', 0);
  await publish('backup-time 03:15', 0);
  assert.match(await member.run('systemctl show -P NextElapseUSecRealtime nightly-backup.timer'), / 03:/);
  say('a backup reaches its server, its timer follows the leader, and a wrong password is undone');

  await leader.run('mv /srv/s3/backups/clinic-3 /srv/away; systemctl restart s3');
  await member.run('! systemctl start nightly-backup');
  await leader.shows('seedling-ctl apps fleet backup', /unhealthy/, 300_000);
  await leader.run('mv /srv/away /srv/s3/backups/clinic-3; systemctl restart s3');
  await member.run("cd /var/lib/nightly-backup; test ! -e succeeded; touch -d '61 minutes ago' begun cause");
  await member.shows('ls /var/lib/nightly-backup', /succeeded/, 300_000);
  say('the leader sees a backup that has failed, which is tried again after an hour');
}

/**
 * Sets the params that a recipe's first lines name, checks it, and publishes it for the member.
 *
 * @param {Pair} pair
 * @param {string} name
 * @param {string} flags
 */
async function give(pair, name, flags) {
  await pair.leader.run(`${copyRecipe(pair.leader, name).onLeader}seedling-ctl check ${name}`);
  const text = readRecipe(name);
  await assign(pair, /^app: (.*)/m.exec(text)?.[1] ?? assert.fail(), text, flags);
}

/**
 * The command with which a client in the member's network asks the database.
 *
 * @param {Pair} pair
 * @param {string} sql
 */
function query({ leader, member }, sql) {
  const password = leader.read('password.txt').replaceAll("'", `'\\''`);
  return `PGPASSWORD='${password}' psql -Atw -h ${member.address} -U app -c '${sql}'`;
}

/** @param {Pair} pair */
function logins({ leader, member }) {
  return leader.run(`for user in ana root; do
    ssh -n -o BatchMode=yes -o StrictHostKeyChecking=no -i ana $user@${member.address} whoami
  done | xargs`);
}

/** @param {string} name */
function controlOf(name) {
  return `Package: ${name}\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: for a test\n`;
}
