/**
 * Maintenance windows on a site behind NAT, by the real clock: a change that waits and then runs, and the
 * recipe for security updates.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { Router, say } from './machines.mjs';
import { copyRecipe, foundGrove, readRecipe } from './recipes.mjs';
import { assign } from './units.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {{ readonly leader: Machine, readonly member: Machine }} Pair */

const patiently = '--wait --timeout 5m';

const web = `app: web
user: root
window: quiet-hours
params: [{ name: greeting, required: true }]
follow: { greeting: greeting }
render: [{ target: /etc/nginx/conf.d/web.conf, template: 'server { listen 8080; return 200 {{greeting}}; }' }]
restart: { unit: nginx }
confirm: { command: [curl, -fs, 'localhost:8080'], for: 0s }
`;

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository with unattended-upgrades
 */
export async function tryWindows(site, image, repository) {
  const [leader, member] = await Promise.all([
    site.boot('leader', 1, image),
    site.boot('clinic-3', 3, image, new Router(47)),
  ]);
  await foundGrove(leader, [member]);
  await leader.run(`ssh-keygen -q -t ed25519 -N '' -f signer`);
  await member.run(`seedling-ctl apps trust '${leader.read('signer.pub').trim()}'`);
  await tryWaitingChange({ leader, member });
  cpSync(repository, join(leader.root, 'var/www/html/Tools'), { recursive: true });
  await tryUpdates({ leader, member });
}

/** @param {Pair} pair */
async function tryWaitingChange(pair) {
  const { leader, member } = pair;
  const served = 'curl -fs localhost:8080';
  await openIn(pair, 120);
  await leader.run('seedling-ctl set greeting first');
  await assign(pair, 'web', web, patiently);
  assert.equal(await member.run(served), 'first');
  await waits(leader, 'greeting second');
  await waits(leader, 'greeting third');
  await member.reboot();
  await leader.shows('seedling-ctl status', /web waits for its window quiet-hours/);
  await member.run('sed -i s/first/edited/ /etc/nginx/conf.d/web.conf');
  await member.shows('cat /etc/nginx/conf.d/web.conf', /first/);
  await member.shows('seedling-ctl apps list', /waiting/);
  await member.shows(served, /^first$/);
  say('a change waits for its window, also through a reboot and a repair');

  await member.run('timedatectl set-timezone Asia/Kathmandu');
  const opensAt = await openIn(pair, 2);
  await leader.shows('seedling-ctl status', new RegExp(`${opensAt} \\+05:45`));
  await member.shows(served, /^third$/, 180_000);
  assert.equal(await member.run('date +%H:%M -r /etc/nginx/conf.d/web.conf'), opensAt);
  await leader.run(`seedling-ctl rollout ${patiently}`);
  say('the newest value runs in the first minute of the window, in a time zone that was set meanwhile');
}

/** @param {Pair} pair */
async function tryUpdates(pair) {
  const { leader, member } = pair;
  const versions = () => member.run(`dpkg-query -Wf '\${Package}=\${Version} ' game kernel tool`);
  const bootId = () => member.run('cat /proc/sys/kernel/random/boot_id');
  const source = (/** @type {string} */ label) => `deb [trusted=yes] http://${leader.address}/${label} ./\n`;
  member.write(
    '/etc/apt/sources.list',
    ['Debian', 'Debian-Security', 'Vendor', 'Tools'].map(source).join(''),
  );
  const kernels = [1, 2, 3].map((number) => `linux-image-1.0.0-${number}-amd64`);
  await release(leader, 'Vendor', 1, 'game');
  for (const [index, name] of kernels.entries()) await release(leader, 'Debian', index + 1, name);
  await release(leader, 'Debian-Security', 1, 'kernel', 'tool');
  await member.run(`mkdir -p /etc/kernel/postinst.d; apt-get update; apt-get install -y game kernel tool ${kernels.join(' ')}
    apt-mark auto ${kernels.join(' ')}; echo edited >/etc/tool.conf`);
  await release(leader, 'Vendor', 2, 'game');
  await release(leader, 'Debian-Security', 2, 'tool');
  await release(leader, 'Debian', 3, 'tool');
  const firstBoot = await bootId();

  await leader.run(copyRecipe(leader, 'security-updates.yaml').onLeader);
  await openIn(pair, 120);
  await assign(pair, 'security-updates', readRecipe('security-updates.yaml'));
  await leader.shows('seedling-ctl status', /security-updates waits for its window/, 600_000);
  assert.equal(await versions(), 'game=1 kernel=1 tool=1');
  await member.run('! systemctl is-active apt-daily-upgrade.timer');
  await leader.run(`seedling-ctl set quiet-hours always ${patiently}`);
  assert.deepEqual([await versions(), await bootId()], ['game=1 kernel=1 tool=3', firstBoot]);
  assert.equal(member.read('/etc/tool.conf'), 'edited\n');
  assert.doesNotMatch(await member.run(`dpkg -l ${kernels[0]} || true`), /^ii/m);
  say(
    'in its first window, a new machine installs a fix that a point release has superseded, and removes an old kernel',
  );

  await release(leader, 'Debian-Security', 4, 'tool');
  await member.run('apt-mark hold tool');
  await assert.rejects(
    leader.run(`seedling-ctl set update-round second ${patiently}`),
    /failed on clinic-3, and was undone/,
  );
  await leader.shows('seedling-ctl apps fleet security-updates', /left out: tool/);
  await member.run('apt-mark unhold tool');
  await leader.run(`seedling-ctl retry security-updates ${patiently}`);
  assert.equal(await versions(), 'game=1 kernel=1 tool=4');
  say('a security update of a held package fails the round');

  await release(leader, 'Debian-Security', 5, 'tool');
  member.write('/etc/apt/sources.list.d/gone.list', `deb http://${leader.address}/gone stable main\n`);
  await assert.rejects(
    leader.run(`seedling-ctl set update-round gone ${patiently}`),
    /failed on clinic-3, and was undone/,
  );
  await leader.shows('seedling-ctl apps fleet security-updates', /sources of apt failed: http:.*gone/);
  assert.equal(await versions(), 'game=1 kernel=1 tool=5');
  await member.run('rm /etc/apt/sources.list.d/gone.list');
  await leader.run(`seedling-ctl retry security-updates ${patiently}`);
  say('a source that answers 404 is named, and holds up no update');

  await release(leader, 'Debian-Security', 2, 'kernel');
  await Promise.all([
    leader.run(`seedling-ctl set update-round third --try-on clinic-3 --bake 5s --promote --timeout 9m`),
    member.followReboot(),
  ]);
  assert.equal(await versions(), 'game=1 kernel=2 tool=5');
  assert.notEqual(await bootId(), firstBoot);
  assert.doesNotMatch(await member.run('systemctl list-timers'), /run-/);
  say('a new kernel reboots the machine once, and its trial passes');

  await release(leader, 'Debian-Security', 3, 'kernel');
  await member.run('touch /run/slow-dpkg');
  await leader.run('seedling-ctl set update-round fourth');
  await member.shows('ls /run', /in-dpkg/, 300_000);
  const opensAt = await openIn(pair, 120);
  await member.shows('seedling-ctl get quiet-hours', new RegExp(opensAt));
  await member.cutPower();
  await member.boot();
  await leader.shows('seedling-ctl status', /security-updates waits for its window/, 300_000);
  assert.doesNotMatch(await member.run('systemctl list-timers'), /run-/);
  assert.notEqual(await member.run('dpkg --audit'), '');
  await Promise.all([leader.run(`seedling-ctl set quiet-hours always ${patiently}`), member.followReboot()]);
  assert.deepEqual([await versions(), await member.run('dpkg --audit')], ['game=1 kernel=3 tool=5', '']);
  say('after a power cut in dpkg, the round and its reboot wait for the next window');
}

/**
 * Publishes a window of half an hour by the member's own clock, and returns its beginning.
 *
 * @param {Pair} pair
 * @param {number} minutes
 */
async function openIn({ leader, member }, minutes) {
  const hours = await member.run(
    `echo $(date +%H:%M -d '${minutes} min')-$(date +%H:%M -d '${minutes + 30} min')`,
  );
  await leader.run(`seedling-ctl set quiet-hours ${hours}`);
  return hours.slice(0, 5);
}

/**
 * @param {Machine} leader
 * @param {string} words
 */
async function waits(leader, words) {
  const { status, output } = await leader.attempt(`seedling-ctl set ${words} ${patiently}`);
  assert.equal(status, 6, output);
  assert.match(output, /clinic-3 until \w{3} \d{4}-/);
}

/**
 * Adds packages to an archive on the leader's web server. `kernel` runs the hooks that Debian's kernels run.
 *
 * @param {Machine} leader
 * @param {string} label
 * @param {number} version
 * @param {readonly string[]} names
 */
async function release(leader, label, version, ...names) {
  const archive = `/var/www/html/${label}`;
  for (const name of names) {
    leader.write(
      'tree/DEBIAN/control',
      `Package: ${name}\nVersion: ${version}\nArchitecture: all\nMaintainer: nobody\nDescription: for a test\n`,
    );
    leader.write(
      'tree/DEBIAN/postinst',
      `#!/bin/sh\n${name === 'kernel' ? 'run-parts /etc/kernel/postinst.d' : ''}\n`,
    );
    leader.write(
      'tree/DEBIAN/preinst',
      '#!/bin/sh\ntest ! -e /run/slow-dpkg || { touch /run/in-dpkg; sleep 600; }\n',
    );
    leader.write('tree/DEBIAN/conffiles', `/etc/${name}.conf\n`);
    leader.write(`tree/etc/${name}.conf`, `${version}\n`);
    await leader.run(
      `mkdir -p ${archive}; chmod +x tree/DEBIAN/*inst; dpkg-deb --build tree ${archive}; rm -r tree`,
    );
  }
  const cwd = join(leader.root, archive);
  leader.write(
    `${archive}/Packages`,
    execFileSync('dpkg-scanpackages', ['.'], { cwd, stdio: 'pipe', encoding: 'utf8' }),
  );
  await leader.run(`cd ${archive}; . /etc/os-release
    printf 'Origin: Debian\\nCodename: %s\\nLabel: ${label}\\nDate: %s\\nSHA256:\\n %s %s\\n' "$VERSION_CODENAME" "$(date -Ru)" "$(sha256sum Packages | cut -c-64)" "$(wc -c Packages)" >Release`);
}
