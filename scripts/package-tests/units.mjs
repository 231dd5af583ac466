/**
 * What lies between an app's files and its running service: systemd's copy of a unit, dpkg, and the helper's
 * socket.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { say } from './machines.mjs';
import { bootPair } from './recipes.mjs';

/** @typedef {Awaited<ReturnType<typeof bootPair>>} Pair */

const unitFile = '/etc/systemd/system/worker.service';
const dropIn = `${unitFile}.d/queue.conf`;
/**
 * Asks the process, because `systemctl show` prints the loaded unit whatever the process was started with.
 */
const variables =
  "tr '\\0' '\\n' </proc/$(systemctl show -P MainPID worker)/environ | grep -E '^(MODE|QUEUE)=' | sort | xargs";

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 */
export async function tryUnits(site, image) {
  const pair = await bootPair(site, image);
  await pair.leader.run(`ssh-keygen -q -t ed25519 -N '' -f signer`);
  await pair.member.run(`seedling-ctl apps trust '${pair.leader.read('signer.pub').trim()}'`);
  await tryFailingReleases(pair);
  await tryWrittenUnit(pair);
  await tryFailingHelper(pair);
  await tryRetiring(pair);
  await tryRenamedUnit(pair);
  await tryPowerCutInPrepare(pair);
}

/**
 * The running release logs errors that look surer than those of the failing ones, also during their
 * `migrate`.
 *
 * @param {Pair} pair
 */
async function tryFailingReleases({ leader, member }) {
  const unit =
    '[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=bash /srv/till.sh\nRestart=always\nRestartSec=1\nRuntimeDirectory=till\n';
  const till = {
    app: 'till',
    user: 'root',
    render: [
      { target: '/etc/systemd/system/till.service', template: unit },
      { target: '/srv/till.sh', source: 'till.sh' },
    ],
    migrate: ['sleep', '1'],
    restart: { unit: 'till' },
    confirm: { command: ['test', '-e', '/run/till/ready'], within: '8s' },
    tell_leader: true,
    diagnose: true,
  };
  leader.write('till.yaml', JSON.stringify(till));
  const deploy = (/** @type {string} */ program, isTerminal = false) => {
    leader.write('till.sh', program);
    const line = 'seedling-ctl apps deploy till.yaml --key signer --on clinic-3 --yes';
    return leader.run(
      `${isTerminal ? `script -qec '${line}' /dev/null` : line} 2>&1 || echo "ended with $?"`,
    );
  };
  const running = 'touch /run/till/ready; while sleep 0.1; do echo "TypeError: customer $((++n))"; done';
  assert.doesNotMatch(await deploy(running), /ended with/);
  const failing = {
    'no price list': String.raw`printf '\e[33mno price\e[0m list\a\n'; sleep 0.2; exit 1`,
    'tilld: command not found': 'tilld; sleep 0.2; exit 127',
    SEGV: 'kill -SEGV $$',
  };
  for (const isTerminal of [false, true])
    for (const [reason, program] of Object.entries(failing)) {
      const printed = await deploy(program, isTerminal);
      const shown = [...Object.keys(failing), 'customer', 'ended with 4'].filter((one) =>
        printed.includes(one),
      );
      assert.deepEqual(shown, [reason, 'ended with 4'], printed);
      await member.shows('ls /run/till', /^ready$/m);
    }
  assert.doesNotMatch(await deploy('touch /run/till/ready; exec sleep 1d'), /ended with/);
  say('three releases in a row fail, and each deploy shows only its own reason, in a pipe and on a terminal');
}

/** @param {Pair} pair */
async function tryWrittenUnit(pair) {
  const { leader, member, publish } = pair;
  /** @param {string} shell @param {readonly object[]} more */
  const worker = (shell, more = []) => ({
    app: 'worker',
    user: 'root',
    params: [{ name: 'mode', required: true, pattern: '[a-z]+' }],
    follow: { mode: 'worker-mode' },
    prepare: ['mkdir', '-p', `${unitFile}.d`],
    render: [
      {
        target: unitFile,
        template: `[Service]\nEnvironment=MODE={{mode}}\nExecStart=${shell} -c 'exec sleep infinity'\nExecReload=/bin/true\nExecStop=/bin/touch /run/stopped-%N\n[Install]\nWantedBy=multi-user.target\n`,
      },
      ...more,
    ],
    on_change: ['systemctl', 'enable', '--quiet', '--no-reload', 'worker'],
    restart: { unit: 'worker', action: 'reload-or-restart' },
    confirm: { command: ['systemctl', 'is-active', 'worker'], for: '2s', within: '8s' },
  });
  await leader.run('seedling-ctl set worker-mode one');
  await assign(pair, 'worker', JSON.stringify(worker('/bin/sh')), '--wait');
  await publish('worker-mode two', 0);
  assert.equal(await member.run(variables), 'MODE=two');
  say('a changed unit file is in force');

  const wrong = assign(pair, 'worker', JSON.stringify(worker('/bin/shh')), '--wait');
  await assert.rejects(wrong, /failed on clinic-3, and was undone/);
  await member.shows(variables, /^MODE=two$/m, 10_000);
  await member.reboot();
  await member.shows(variables, /^MODE=two$/m, 10_000);
  say('a unit with a mistyped program is undone, and the service starts at the next boot');

  const queue = { target: dropIn, template: '[Service]\nEnvironment=QUEUE=fast\n' };
  await assign(pair, 'worker', JSON.stringify(worker('/bin/sh', [queue])), '--wait');
  assert.equal(await member.run(variables), 'MODE=two QUEUE=fast');
  assert.match(
    await assign(pair, 'worker', JSON.stringify(worker('/bin/sh')), '--wait'),
    /dropped \S+queue\.conf/,
  );
  assert.equal(await member.run(`test ! -e ${dropIn}; ${variables}`), 'MODE=two');
  say('a new drop-in is in force, and one that the definition drops is not');
}

/** @param {Pair} pair */
async function tryFailingHelper({ leader, member }) {
  const fault = '/run/systemd/system/seedling-helper.service.d/fault.conf';
  await member.run(`mkdir -p $(dirname ${fault}); printf '[Service]\\nExecStartPre=/bin/test -e /run/fixed\\n' >${fault}
    systemctl daemon-reload; systemctl stop seedling-helper.service`);
  await leader.run('seedling-ctl set worker-mode three');
  // Several times, because systemd also limits how often it upholds a unit.
  await member.shows(
    "journalctl -q -u seedling-helper.socket | grep -c 'trigger-limit-hit'",
    /^([3-9]|\d\d+)$/m,
  );
  await member.run('touch /run/fixed');
  await member.shows(variables, /^MODE=three$/m);
  say("the helper's socket comes back by itself after systemd has closed it, and the waiting change runs");
}

/** @param {Pair} pair */
async function tryRetiring(pair) {
  const { leader, member } = pair;
  const manual = readFileSync(new URL('../../docs/releasing.md', import.meta.url), 'utf8');
  await member.run('rm -f /run/stopped-worker');
  const retired = /^# retired\.yaml\n[^`]*/m.exec(manual)?.[0] ?? assert.fail();
  await assign(pair, 'worker', retired.replaceAll('shop', 'worker'), '--wait');
  await leader.run('seedling-ctl unset app-worker --on clinic-3');
  await member.shows('seedling-ctl --json apps list | grep -c worker', /^0$/m);
  assert.equal(
    await member.run("pgrep -fx 'sleep infinity' || find /etc/systemd/system -name worker.service"),
    '',
  );
  await member.run('test -e /run/stopped-worker');
  say('a service is retired from the leader as the manual says, with its ExecStop');
}

/**
 * As with containers, the workload is outside the unit, and only `ExecStop` ends it. That command needs
 * another file of the app.
 *
 * @param {Pair} pair
 */
async function tryRenamedUnit(pair) {
  /** @param {string} name @param {string} healthCheck */
  const rename = (name, healthCheck) => {
    const unit = `[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=touch /run/workload-${name}\nExecStop=sh /etc/${name}.down\n`;
    const render = [
      { target: `/etc/${name}.down`, template: `rm /run/workload-${name}\n` },
      { target: `/etc/systemd/system/${name}.service`, template: unit },
    ];
    const confirm = { command: [healthCheck], within: '8s' };
    const app = { app: 'shop', user: 'root', render, check: ['true'], restart: { unit: name }, confirm };
    return assign(pair, 'shop', JSON.stringify(app), '--wait');
  };
  await rename('first', 'true');
  await rename('second', 'true');
  assert.equal(await pair.member.run('echo /run/workload-*'), '/run/workload-second');
  await assert.rejects(rename('third', 'false'), /failed on clinic-3, and was undone/);
  await pair.member.shows('echo /run/workload-*', /^\/run\/workload-second$/m, 10_000);
  await rename('second', 'true');
  say('a unit that a definition drops or an undo deletes ends its workload first');
}

/**
 * A `prepare` installs a package whose scripts wait for the test.
 *
 * @param {Pair} pair
 */
async function tryPowerCutInPrepare(pair) {
  const { leader, member } = pair;
  // A power cut leaves the package unconfigured, or half installed.
  const prepare =
    "prepare: [sh, -c, 'dpkg --configure -a; apt-get update && apt-get install -y --fix-broken --reinstall slow']\n";
  member.write(
    'slow/DEBIAN/control',
    'Package: slow\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: waits\n',
  );
  member.write('slow/usr/bin/slow', '#!/bin/sh\n');
  const scripts = ['preinst', 'postinst'];
  for (const name of scripts)
    member.write(
      `slow/DEBIAN/${name}`,
      `#!/bin/sh\ntest -e /srv/in-${name} || { touch /srv/in-${name}; sleep 600; }\n`,
    );
  member.write('/etc/apt/sources.list', 'deb [trusted=yes] file:/srv/packages ./\n');
  await member.run(
    'chmod +x slow/DEBIAN/*inst slow/usr/bin/slow; mkdir /srv/packages; dpkg-deb --build slow /srv/packages',
  );
  const index = execFileSync('dpkg-scanpackages', ['.'], {
    cwd: join(member.root, 'srv/packages'),
    stdio: 'pipe',
  });
  member.write('/srv/packages/Packages', index.toString());

  await assign(pair, 'slow', `app: slow\nuser: root\n${prepare}confirm: {command: [slow]}\n`);
  for (const name of scripts) {
    await member.shows('ls /srv', new RegExp(`in-${name}`));
    await member.cutPower();
    await member.boot();
  }
  await member.shows('dpkg -s slow', /Status: install ok installed/);
  await leader.shows('seedling-ctl rollout', /All 2 members are up to date/);
  assert.equal(await member.run('dpkg --audit'), '');
  say('after power cuts while dpkg unpacks and configures, prepare finishes the installation');
}

/**
 * Signs a definition and publishes it for the member. Returns what `apps sign` printed.
 *
 * @param {Pick<Pair, 'leader'>} pair
 * @param {string} app
 * @param {string} text
 */
export async function assign({ leader }, app, text, flags = '') {
  leader.write(`${app}.yaml`, text);
  const signed = await leader.run(`seedling-ctl apps sign ${app}.yaml --key signer`);
  await leader.run(`seedling-ctl set app-${app} --kind app --file ${app}.yaml --on clinic-3 ${flags}`);
  return signed;
}
