#!/usr/bin/env node
/**
 * `npm run test:packages`: builds the packages, and tries the one for x64 on machines that boot a real
 * systemd. They have a network of their own, so nothing reaches another machine, and port 7891 may be taken
 * here.
 *
 * It needs root, and on Debian for x64:
 *   apt-get install debootstrap systemd-container iproute2 nftables curl dpkg-dev gnupg lintian
 *   binutils-aarch64-linux-gnu libstdc++6-arm64-cross libatomic1-arm64-cross qemu-user-static
 * The parts `roles` and `restore` also need rclone 1.65 or newer on the PATH, as a static program. Debian's
 * is too old; conda-forge has one. The first run fetches Debian, which is kept in
 * node_modules/.cache/packages.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { readContainerfile } from './containerfile.mjs';
import { downloadNode, NodeUnreachable } from './node-release.mjs';
import { aptPackages, tryApt } from './package-tests/apt.mjs';
import { tryBadDays } from './package-tests/bad-days.mjs';
import { tryCarriedUpgrade } from './package-tests/carried-upgrade.mjs';
import { tryCrashes } from './package-tests/crashes.mjs';
import { tryDeclared } from './package-tests/declared.mjs';
import { tryFiles } from './package-tests/files.mjs';
import { tryFirewall } from './package-tests/firewall.mjs';
import { tryFirstHour } from './package-tests/first-hour.mjs';
import { followModules, followPackages, tryFollowing } from './package-tests/following.mjs';
import { livePackages, tryGoingLive } from './package-tests/going-live.mjs';
import { tryInstallPage } from './package-tests/install-page.mjs';
import { tryListedValues } from './package-tests/listed-values.mjs';
import { Site, say } from './package-tests/machines.mjs';
import { tryFullDisk, tryStaticAddress, tryWireGuard } from './package-tests/network.mjs';
import { tryNotifier } from './package-tests/notifier.mjs';
import { tryOneOff } from './package-tests/one-off.mjs';
import { tryOneSite } from './package-tests/one-site.mjs';
import { tryOrder } from './package-tests/order.mjs';
import { tryReadme } from './package-tests/readme.mjs';
import { fetchModules, realModules, realPackages, tryReal } from './package-tests/real.mjs';
import { makeImage, tryRecipes } from './package-tests/recipes.mjs';
import { tryRestore } from './package-tests/restore.mjs';
import { fetchRepository, rolesPackages, tryRoles } from './package-tests/roles.mjs';
import { tryRun } from './package-tests/run.mjs';
import { findRclone } from './package-tests/s3.mjs';
import { tryServiceLog } from './package-tests/service-log.mjs';
import { trySignedApps } from './package-tests/signed-apps.mjs';
import { trySites } from './package-tests/sites.mjs';
import { tryDestroyedDatabase, tryFaultsOfDisk, tryFullBoot } from './package-tests/storage.mjs';
import { tryTutorial } from './package-tests/tutorial.mjs';
import { tryTwoMachines } from './package-tests/two-machines.mjs';
import { tryUnits } from './package-tests/units.mjs';
import { webModules, webPackages, webParts } from './package-tests/web.mjs';
import { tryWindows } from './package-tests/windows.mjs';

const usage = `npm run test:packages -- [--packages DIR] [--released FILE] [--debian 13] [PART...]
  --packages DIR   try these packages, and build none
  --released FILE  upgrade from this package of 0.16.0 (default: one that is made from test/released)
  --debian 13      the release of the machines: 12 (default) or 13
  lint             lintian has no errors
  install          every command of docs/install.md, the unit, the sandbox, and the upgrade from the last release
  readme           the README's app, judged by nginx
  two-machines     a grove and a local app without root, as in docs/install.md and docs/apps.md
  tutorial         every command of docs/tutorial.md; then a new signing key, and upgrades of Grove
  first-hour       docs/tutorial.md, deploying.md and web-apps.md in a row, at a terminal, without a warning that they do not announce
  bad-days         a signing key is replaced while a site is off, and the leader's upgrade goes back
  recipes          the recipes for services, judged by those
  lists            the recipes for an exporter and for users, with broken versions on trial
  roles            six recipes on one machine, with PostgreSQL and a backup; apt's locks, and a vendor's package
  order            PostgreSQL and its client through rotations, releases, a hold and a rollback, with the seconds of failed logins
  follow           docs/following.md behind NAT: Python, Node and a container through a rotation, a bad flag and upgrades of Grove
  units            a unit that an app writes and retires, a failing helper, power cuts in prepare
  service-log      releases that fail in each step show their own cause, and no line of the running release
  declared         packages with real apt on its bad days, a proxy, and the undo of enable
  apt              packages that break, are undone and repaired; a vendor's repository, and debconf
  files            carried files behind NAT: a bad program, a power cut, a full disk, a healing, a restore and a takeover
  real             software from Debian and npm through releases, migrations and undos, and every command of docs/deploying.md
  upgrade          upgrades from 0.16.0 and from this build with a carried package, and one that goes back
  web              the recipes web-service, web-site and https: the next six parts
  web-releases     good and bad releases under load, migrations and power cuts
  web-https        two apps by name under load, with a worker and a timer, through releases and certificates
  web-certbot      a public server's own certificates from Pebble, under load, through changes of names and renewals
  web-php          Slim, WordPress and a static site
  web-failures     each failed release shows its own cause, and so does a reload that nginx ignores
  going-live       the steps of docs/web-apps.md behind NAT, and its renewal job against Pebble
  one-off          the recipe one-off, and new services with the names of packages
  crashes          nginx and the web recipes' services are killed
  windows          behind NAT: a change that waits for its window, and security updates with a reboot
  wireguard        the recipe for WireGuard
  address          the recipe for a static address
  full-disk        a full disk during the undo of a firewall
  healing          a site behind NAT whose database is destroyed
  full-boot        a site that boots with a full disk
  disk-faults      a database of root's, a block that is zeroed under a leader, and a purge
  notifier         the service's messages at a receiver on loopback
  one-site         restart and diagnose through a hub, between two NATs; Restart and Resume on the page, in Chromium
  run              commands behind NAT: a group, a dump of PostgreSQL and its restore, and a restart of Grove
  restore          a site behind NAT takes the new backup recipe, fails a night, dies and is replaced, as in docs/operating/members.md
  sites            the inventory, a hand edit, a hold, a pinned site and a low disk, from the leader
  firewall         ten members that one value cuts off
  container        the entry point of the Containerfile
  arm              the programs for 64-bit Arm, under emulation`;
const allParts = [
  'lint',
  'install',
  'readme',
  'two-machines',
  'tutorial',
  'first-hour',
  'bad-days',
  'recipes',
  'lists',
  'roles',
  'order',
  'follow',
  'units',
  'service-log',
  'declared',
  'apt',
  'files',
  'real',
  ...Object.keys(webParts),
  'going-live',
  'one-off',
  'crashes',
  'upgrade',
  'windows',
  'wireguard',
  'address',
  'full-disk',
  'healing',
  'full-boot',
  'disk-faults',
  'notifier',
  'one-site',
  'run',
  'restore',
  'sites',
  'firewall',
  'container',
  'arm',
];

const root = join(import.meta.dirname, '..');
/** @type {{ readonly [version: string]: string }} */
const releases = { 12: 'bookworm', 13: 'trixie' };
/**
 * What the package depends on, the shells whose completions are tried, systemd, and the services of the
 * recipes.
 */
const included =
  'libatomic1,zsh,fish,systemd,systemd-sysv,dbus,iproute2,sudo,curl,openssl,openssh-server,openssh-client,chrony,nginx-light,nftables,procps,wireguard-tools,wireguard-go,iputils-ping';
/** Debian's libraries for 64-bit Arm, which emulated programs load. */
const armLibraries = '/usr/aarch64-linux-gnu';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  // `isolated` names the directory of the run, for this script's second start.
  options: {
    packages: { type: 'string' },
    released: { type: 'string' },
    debian: { type: 'string', default: '12' },
    isolated: { type: 'string' },
  },
});
const named = positionals.flatMap((part) => (part === 'web' ? Object.keys(webParts) : part));
if (named.some((part) => !allParts.includes(part))) fail(usage);
const parts = named.length === 0 ? allParts : named;
const release = releases[options.debian] ?? fail(usage);
const cleanDebian = cacheOf(included);
const rolesRepository = cacheOf([included, ...rolesPackages].join());
const aptRepository = cacheOf([included, ...aptPackages].join());
const realRepository = cacheOf([included, ...realPackages].join());
const followRepository = cacheOf([included, ...followPackages].join());
const liveRepository = cacheOf([included, ...livePackages].join());
const webRepository = cacheOf([included, ...webPackages].join());

if (options.isolated === undefined) await prepare();
else await test(options.isolated);

/** Builds what the test needs, and runs the test with a network, mounts and processes of its own. */
async function prepare() {
  if (process.getuid?.() !== 0) fail('run it as root: it boots machines in directories of its own');
  const hasArm = parts.includes('arm');
  const hasS3 = parts.includes('roles') || parts.includes('restore');
  const programs = [
    'debootstrap',
    'systemd-nspawn',
    'dpkg-deb',
    'unshare',
    'nsenter',
    'mkfs.ext4',
    'ip',
    'nft',
    'curl',
    'dpkg-scanpackages',
    ...(parts.includes('apt') ? ['gpg', 'gpg-agent'] : []),
    ...(parts.includes('lint') ? ['lintian'] : []),
  ];
  const missing = [
    ...[...programs, ...(hasArm ? ['qemu-aarch64-static'] : [])].filter(
      (name) => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0,
    ),
    ...(hasArm ? [`${armLibraries}/lib/libatomic.so.1`] : []).filter((file) => !existsSync(file)),
    ...(hasS3 && findRclone() === undefined ? ['rclone 1.65 or newer'] : []),
  ];
  if (missing.length > 0) fail(`this needs ${missing.join(', ')}`);
  if (!existsSync(cleanDebian)) {
    const unfinished = `${cleanDebian}.new`;
    rmSync(unfinished, { recursive: true, force: true });
    mkdirSync(unfinished, { recursive: true });
    console.log(`fetching Debian ${release}`);
    execFileSync('debootstrap', ['--variant=minbase', `--include=${included}`, release, unfinished], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    renameSync(unfinished, cleanDebian);
  }
  /** @type {readonly [directory: string, packages: readonly string[], users: readonly string[]][]} */
  const repositories = [
    [rolesRepository, rolesPackages, ['roles', 'order', 'windows', 'run', 'restore']],
    [realRepository, realPackages, ['real']],
    [followRepository, followPackages, ['follow']],
    [webRepository, webPackages, Object.keys(webParts)],
    [liveRepository, livePackages, ['first-hour', 'going-live', 'one-off', 'crashes']],
    [aptRepository, aptPackages, ['apt']],
  ];
  for (const [directory, packages, users] of repositories)
    if (users.some((part) => parts.includes(part)) && !existsSync(directory))
      fetchRepository(directory, cleanDebian, packages);
  // Not /tmp, which may be in memory.
  const out = mkdtempSync('/var/tmp/grove-packages-');
  try {
    if (options.packages === undefined) await buildPackages(out, hasArm ? ['x64', 'arm64'] : ['x64']);
    if (parts.includes('real') || parts.includes('first-hour')) fetchModules(out, realModules);
    if (parts.includes('follow')) fetchModules(out, followModules);
    if (parts.includes('web-releases')) fetchModules(out, webModules);
    const own = ['--net', '--mount', '--mount-proc', '--pid', '--fork', '--kill-child'];
    const again = [
      import.meta.filename,
      '--isolated',
      out,
      '--debian',
      options.debian,
      '--packages',
      resolve(options.packages ?? out),
      ...(options.released === undefined ? [] : ['--released', options.released]),
      ...parts,
    ];
    process.exitCode =
      spawnSync('unshare', [...own, process.execPath, ...again], { stdio: 'inherit' }).status ?? 1;
  } finally {
    rmSync(out, { recursive: true, force: true });
  }
}

/**
 * Where the archive of Node's makers cannot be fetched, the packages are test builds.
 *
 * @param {string} out
 * @param {readonly import('./node-release.mjs').Processor[]} processors
 */
async function buildPackages(out, processors) {
  const flags = ['--revision', '2', '--out', out, ...processors.flatMap((name) => ['--arch', name])];
  try {
    for (const processor of processors) await downloadNode(processor);
  } catch (error) {
    if (!(error instanceof NodeUnreachable)) throw error;
    console.log(`${error.message}\nmaking a test build instead`);
    flags.push('--test-build');
  }
  execFileSync(process.execPath, [join(root, 'scripts/package.mjs'), ...flags], { stdio: 'inherit' });
}

/** @param {string} out */
async function test(out) {
  process.umask(0o022);
  const [deb, archive] = [packageEnding('_amd64.deb'), packageEnding('-x64.tar.gz')];
  const site = new Site(cleanDebian, out);
  const image = makeImage(site, deb);
  /** @type {{ readonly [part: string]: () => unknown }} */
  const tests = {
    lint: () => {
      execFileSync('lintian', ['--allow-root', '--fail-on', 'error', '--display-level', '=error', deb], {
        stdio: 'inherit',
      });
      say('lintian has no errors');
    },
    install: () => tryInstallPage(site, { deb, archive }),
    readme: () => tryReadme(site, image),
    'two-machines': () => tryTwoMachines(site, image),
    tutorial: async () => trySignedApps(await tryTutorial(site, deb), deb),
    'first-hour': () => tryFirstHour(site, deb, liveRepository),
    'bad-days': () => tryBadDays(site, image, deb),
    recipes: () => tryRecipes(site, image),
    lists: () => tryListedValues(site, image),
    roles: () => tryRoles(site, image, rolesRepository),
    order: () => tryOrder(site, image, rolesRepository),
    follow: () => tryFollowing(site, image, followRepository, deb),
    units: () => tryUnits(site, image),
    'service-log': () => tryServiceLog(site, image),
    declared: () => tryDeclared(site, image),
    apt: () => tryApt(site, image, aptRepository),
    files: () => tryFiles(site, image),
    real: () => tryReal(site, image, realRepository),
    ...Object.fromEntries(
      Object.entries(webParts).map(([part, run]) => [part, () => run(site, image, webRepository)]),
    ),
    'going-live': () => tryGoingLive(site, image, liveRepository),
    'one-off': () => tryOneOff(site, image, liveRepository),
    crashes: () => tryCrashes(site, image, liveRepository),
    upgrade: () => tryCarriedUpgrade(site, deb, options.released),
    windows: () => tryWindows(site, image, rolesRepository),
    wireguard: () => tryWireGuard(site, image),
    address: () => tryStaticAddress(site, image),
    'full-disk': () => tryFullDisk(site, image),
    healing: () => tryDestroyedDatabase(site, image),
    'full-boot': () => tryFullBoot(site, image),
    'disk-faults': () => tryFaultsOfDisk(site, image),
    notifier: () => tryNotifier(site, image),
    'one-site': () => tryOneSite(site, image),
    run: () => tryRun(site, image, rolesRepository),
    restore: () => tryRestore(site, image, rolesRepository),
    sites: () => trySites(site, image),
    firewall: () => tryFirewall(site, image),
    container: () => tryContainer(site.makeRoot('container', image)),
    arm: () => tryArm(out),
  };
  for (const part of parts) {
    try {
      const startedMs = performance.now();
      await tests[part]?.();
      console.log(`${part} passed in ${Math.round((performance.now() - startedMs) / 1_000)} s`);
    } catch (error) {
      for (const machine of site.machines) {
        const { output } = await machine.attempt("journalctl -q -n 15 -u 'seedling*' -u grove-upgrade");
        console.error(`the log of ${machine.name}:\n${output}`);
      }
      throw error;
    } finally {
      await site.powerOff();
    }
  }
}

/** @param {string} packages the names of those that are kept there */
function cacheOf(packages) {
  const mark = createHash('sha256').update(packages).digest('hex').slice(0, 8);
  return join(root, 'node_modules/.cache/packages', `${release}-${mark}`);
}

/** @param {string} ending */
function packageEnding(ending) {
  const directory = options.packages ?? '';
  const name = readdirSync(directory).find((file) => file.endsWith(ending));
  assert.ok(name, `a package ends in ${ending}`);
  return join(directory, name);
}

/**
 * Runs the programs of the package for 64-bit Arm under emulation.
 *
 * @param {string} out
 */
async function tryArm(out) {
  const tree = join(out, 'arm64');
  execFileSync('dpkg-deb', ['--extract', packageEnding('_arm64.deb'), tree]);
  const grove = join(tree, 'usr/lib/grove');
  const { bin, version } = JSON.parse(readFileSync(join(grove, 'package.json'), 'utf8'));
  const emulated = ['qemu-aarch64-static', '-L', armLibraries, join(grove, 'bin/node')];
  const run = (/** @type {string} */ program, /** @type {readonly string[]} */ ...argv) => {
    const [qemu = '', ...words] = [...emulated, join(grove, bin[program]), ...argv];
    return execFileSync(qemu, words, { encoding: 'utf8' }).trim();
  };
  assert.equal(run('seedlingd', '--version'), version);
  assert.equal(run('seedling-ctl', '--version'), version);
  const [emulator = '', ...words] = emulated;
  execFileSync(emulator, [...words, join(grove, 'dist/src/cli/write-caches.js')]);
  const spy = ['--require', join(root, 'test/processes/cache-spy.cjs')];
  const spied = spawnSync(emulator, [...words, ...spy, join(grove, bin['seedling-ctl']), '--version']);
  assert.match(String(spied.stderr), /^main\.cjs cached$/m);
  assert.match(run('grove-sim', '--help'), /^Usage: grove-sim/);
  const data = join(out, 'arm64-data');
  const node = await start([
    ...emulated,
    join(grove, bin.seedlingd),
    '--data-dir',
    data,
    '--listen',
    '127.0.0.1:0',
  ]);
  await node.stop();
  assert.ok(existsSync(join(data, 'grove.db')));
  say('the programs for 64-bit Arm run under emulation, and its node opens its database');
}

/**
 * The command that runs another one in a directory as a user there.
 *
 * @param {string} debian
 * @param {string} owner
 * @param {readonly string[]} command
 */
function within(debian, owner, command) {
  return ['chroot', `--userspec=${owner}`, debian, ...command];
}

/**
 * Starts a node and waits for its ready line.
 *
 * @param {readonly string[]} command
 * @param {{ readonly [name: string]: string }} env
 * @returns {Promise<{ readonly stop: () => Promise<void> }>}
 */
function start(command, env = {}) {
  const [program = '', ...argv] = command;
  const child = spawn(program, argv, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', ...env },
  });
  let log = '';
  child.stderr.on('data', (part) => {
    log += part;
  });
  const exited = new Promise((resolve) => child.once('exit', resolve));
  const stop = async () => {
    child.kill('SIGTERM');
    assert.equal(await exited, 0, log);
  };
  return new Promise((resolve, reject) => {
    void exited.then((code) => reject(new Error(`seedlingd ended with ${code}: ${log}`)));
    createInterface({ input: child.stdout }).once('line', () => resolve({ stop }));
  });
}

/**
 * Runs what the Containerfile names in this Debian, which has the package as a container would.
 *
 * @param {string} debian
 */
async function tryContainer(debian) {
  execFileSync('mount', ['-t', 'proc', 'proc', join(debian, 'proc')]);
  const file = readFileSync(join(root, 'packaging/Containerfile'), 'utf8');
  const { user, environment, entrypoint, healthCheck } = readContainerfile(file);
  const owner = `${user}:${user}`;
  const isHealthy = () => {
    const [program = '', ...argv] = within(debian, owner, ['sh', '-c', healthCheck]);
    return spawnSync(program, argv, { env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', ...environment } })
      .status;
  };
  const node = await start(within(debian, owner, entrypoint), environment);
  assert.equal(isHealthy(), 0);
  await node.stop();
  assert.equal(isHealthy(), 1);
  say('the entry point of the container serves a node, and its health check tells whether it runs');
}

/**
 * @param {string} problem
 * @returns {never}
 */
function fail(problem) {
  console.error(`test:packages: ${problem}`);
  process.exit(1);
}
