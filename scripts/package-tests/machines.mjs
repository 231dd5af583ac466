/**
 * Machines for the tests of the packages: each boots systemd with `systemd-nspawn` from a Debian of its own,
 * in a network namespace on one bridge. The caller has its own network and mounts, so nothing reaches another
 * machine.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';

export const environment = {
  PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
  HOME: '/root',
  // The checks match whole sentences and rows.
  COLUMNS: '1000',
  DEBIAN_FRONTEND: 'noninteractive',
};
/** Of the user who types the commands of the README and the tutorial. */
export const home = '/srv/ana';
/** What that user types when a terminal's output ends with such a question. */
const answers = new Map([
  [/\[y\/N\] $/, 'y'],
  [/Enter .*passphrase.*: $/, 'correct horse'],
]);
const commandMsMax = 600_000;
const pollMs = 1_000;
/** Version 2 alone, or beside the hierarchy in which systemd tracks processes. */
const cgroupRoots = existsSync('/sys/fs/cgroup/cgroup.controllers')
  ? ['/sys/fs/cgroup']
  : ['/sys/fs/cgroup/systemd', '/sys/fs/cgroup/unified'].filter((path) => existsSync(path));

export class Site {
  /** @type {Machine[]} */
  machines = [];

  /**
   * @param {string} debian the clean Debian, which is never written
   * @param {string} place for everything that the machines write
   */
  constructor(debian, place) {
    this.debian = debian;
    this.place = place;
    execFileSync('mount', ['-t', 'tmpfs', 'none', '/run']);
    ip('link set lo up', 'link add site type bridge', 'link set site up');
  }

  /**
   * A new root directory. With `base`, it starts with the current files of `base`.
   *
   * @param {string} name
   * @param {string} [base]
   */
  makeRoot(name, base) {
    const [root = '', upper, work] = ['root', 'upper', 'work'].map((part) => join(this.place, name, part));
    for (const directory of [root, upper, work]) mkdirSync(String(directory), { recursive: true });
    const lower = [...(base === undefined ? [] : [base]), this.debian].join(':');
    execFileSync('mount', [
      '-t',
      'overlay',
      '-o',
      // A machine's `sync` would otherwise wait for the whole disk of the real machine.
      `volatile,lowerdir=${lower},upperdir=${upper},workdir=${work}`,
      'none',
      root,
    ]);
    const [onDisk, dataDir] = [join(this.place, name, 'data'), join(root, 'var/lib/seedling')];
    if (existsSync(onDisk)) {
      // An overlay writes with the rights of root, so the node would get root's part of a small disk.
      execFileSync('cp', ['--archive', `${dataDir}/.`, onDisk]);
      execFileSync('mount', ['--bind', onDisk, dataDir]);
    }
    return root;
  }

  /**
   * @param {string} name
   * @param {number} number the end of its address, in 192.0.2.0/24 or in the network of its router
   * @param {string} [base]
   * @param {Router} [router]
   */
  async boot(name, number, base, router) {
    const machine = new Machine(name, number, this.makeRoot(name, base), router);
    machine.write('/etc/hostname', `${name}\n`);
    machine.write('/etc/hosts', `127.0.0.1 localhost ${name}\n`);
    machine.write('/etc/machine-id', `${number.toString(16).padStart(32, 'a')}\n`);
    machine.write('/etc/resolv.conf', '');
    // chrony must not set the clock, which is that of the real machine, and has no pool to ask.
    machine.write('/etc/default/chrony', 'DAEMON_OPTS="-x"\n');
    machine.write('/etc/systemd/system/chrony.service.d/container.conf', '[Unit]\nConditionCapability=\n');
    machine.write(
      '/etc/chrony/chrony.conf',
      machine.read('/etc/chrony/chrony.conf').replace(/^pool .*$/m, ''),
    );
    this.machines.push(machine);
    await machine.boot();
    return machine;
  }

  /**
   * Gives the machine that will be booted under this name a disk that a test can fill: an ext4 with its
   * default options. Returns the file with its blocks.
   *
   * @param {string} name
   */
  smallDisk(name, roomMiB = 200) {
    const [disk, device] = [join(this.place, name), join(this.place, `${name}.ext4`)];
    mkdirSync(disk, { recursive: true });
    // Below 512 MiB, mkfs has other defaults.
    execFileSync('mkfs.ext4', ['-q', device, '600M']);
    execFileSync('mount', ['-o', 'loop', device, disk]);
    execFileSync('fallocate', ['--length', `${600 - roomMiB}M`, join(disk, 'ballast')]);
    mkdirSync(join(disk, 'data'));
    return device;
  }

  /** The names of the machines can be used again afterwards. */
  async powerOff() {
    const machines = this.machines.splice(0);
    await Promise.all(machines.map((machine) => machine.cutPower()));
    for (const { root } of machines) {
      execFileSync('umount', ['--lazy', root]);
      for (const part of ['upper', 'work', 'data'])
        rmSync(join(root, '..', part), { recursive: true, force: true });
    }
  }
}

/** A NAT with random ports, between the bridge and a private network. It lets in only answers. */
export class Router {
  /** @param {number} number the end of its public address */
  constructor(number) {
    this.space = `router${number}`;
    this.network = `10.0.${number}`;
    this.bridge = `lan${number}`;
    ip(`netns add ${this.space}`, `link add ${this.bridge} type bridge`, `link set ${this.bridge} up`);
    for (const [side, bridge, address] of [
      ['outer', 'site', `192.0.2.${number}`],
      ['inner', this.bridge, `${this.network}.1`],
    ])
      ip(
        `link add ${side}${number} type veth peer ${side} netns ${this.space}`,
        `link set ${side}${number} master ${bridge} up`,
        `-n ${this.space} address add ${address}/24 dev ${side}`,
        `-n ${this.space} link set ${side} up`,
      );
    const rules = `table ip router {
      chain leaving { type nat hook postrouting priority srcnat; oifname outer masquerade random; }
      chain arriving { type filter hook prerouting priority filter; iifname outer ct state new drop; }
    }`;
    const setUp = 'echo 1 >/proc/sys/net/ipv4/ip_forward; nft "$0"';
    execFileSync('nsenter', [`--net=/run/netns/${this.space}`, 'sh', '-ec', setUp, rules]);
  }

  /**
   * The page that a browser in the private network gets, or the error.
   *
   * @param {string} url
   */
  fetch(url) {
    const argv = [`--net=/run/netns/${this.space}`, 'curl', '-fsS', '--max-time', '10', url];
    const { stdout, stderr } = spawnSync('nsenter', argv, { env: environment, encoding: 'utf8' });
    return (stdout + stderr).trim();
  }
}

/** @typedef {{ readonly script: string, readonly output: string }} Shown */

export class Machine {
  /** @type {import('node:child_process').ChildProcess | null} */
  #nspawn = null;
  #init = '';
  #boots = 0;
  /** @type {Shown[] | null} */
  #screen = null;

  /**
   * @param {string} name
   * @param {number} number
   * @param {string} root
   * @param {Router} [router]
   */
  constructor(name, number, root, router) {
    this.name = name;
    this.number = number;
    this.router = router;
    this.address = `${router?.network ?? '192.0.2'}.${number}`;
    this.root = root;
  }

  get #cgroups() {
    return cgroupRoots.map((root) => join(root, `${basename(dirname(dirname(this.root)))}-${this.name}`));
  }

  /** The file of the present network namespace, for `nsenter --net`. */
  get network() {
    return `/run/netns/${this.name}-${this.#boots}`;
  }

  /** Each start has a new network namespace, so no rule and no connection outlives a reboot. */
  async boot() {
    this.#boots += 1;
    const [space, port] = [`${this.name}-${this.#boots}`, `port${this.number}`];
    const mac = `02:00:00:00:00:${this.number.toString(16).padStart(2, '0')}`;
    ip(
      `netns add ${space}`,
      `link add ${port} type veth peer eth0 address ${mac} netns ${space}`,
      `link set ${port} master ${this.router?.bridge ?? 'site'} up`,
    );
    ip(
      `-n ${space} address add ${this.address}/24 dev eth0`,
      `-n ${space} link set eth0 up`,
      `-n ${space} link set lo up`,
    );
    if (this.router !== undefined) ip(`-n ${space} route add default via ${this.router.network}.1`);
    for (const cgroup of this.#cgroups) mkdirSync(cgroup);
    const enter = this.#cgroups.map((cgroup) => `echo $$ >${cgroup}/cgroup.procs`).join('; ');
    const options = [
      '--boot',
      '--register=no',
      '--keep-unit',
      '--link-journal=no',
      '--resolv-conf=off',
      '--console=pipe',
    ];
    const own = [
      `--machine=${this.name}`,
      `--directory=${this.root}`,
      `--network-namespace-path=/run/netns/${space}`,
    ];
    const log = join(this.root, '../console.log');
    const output = openSync(log, 'a');
    const argv = [
      '-ec',
      `${enter}; exec "$@"`,
      'sh',
      'systemd-nspawn',
      ...options,
      '--capability=CAP_NET_ADMIN',
      ...own,
    ];
    // As on a real machine, root may set the kernel's options of its network, which is this namespace alone.
    const env = { ...process.env, SYSTEMD_NSPAWN_API_VFS_WRITABLE: 'network' };
    const nspawn = spawn('sh', argv, { env, stdio: ['ignore', output, output] });
    this.#nspawn = nspawn;
    await until(`${this.name} boots`, async () => {
      assert.equal(nspawn.exitCode, null, readFileSync(log, 'utf8'));
      this.#init =
        readFileSync(`/proc/${nspawn.pid}/task/${nspawn.pid}/children`, 'utf8').trim().split(' ').at(-1) ??
        '';
      return (
        this.#init !== '' &&
        /^(running|degraded)$/.test((await this.attempt('systemctl is-system-running')).stdout)
      );
    });
  }

  async reboot() {
    const ended = once(/** @type {import('node:events').EventEmitter} */ (this.#nspawn), 'exit');
    await this.attempt('systemctl poweroff');
    await ended;
    await this.cutPower();
    await this.boot();
  }

  /**
   * Boots the machine again once it has rebooted by itself, at which `systemd-nspawn --keep-unit` ends with
   * 133.
   */
  async followReboot() {
    await until(`${this.name} reboots`, async () => this.#nspawn?.exitCode === 133, commandMsMax / 2);
    await this.cutPower();
    await this.boot();
  }

  async cutPower() {
    const nspawn = this.#nspawn;
    if (nspawn === null) return;
    this.#nspawn = null;
    if (nspawn.exitCode === null) {
      process.kill(Number(this.#init || nspawn.pid), 'SIGKILL');
      await once(nspawn, 'exit');
    }
    ip(`link delete port${this.number}`, `netns delete ${this.name}-${this.#boots}`);
    for (const cgroup of this.#cgroups) removeCgroup(cgroup);
  }

  /**
   * Runs a script as root in `/root`.
   *
   * @param {string} script
   */
  async attempt(script, answersQuestions = false) {
    const argv = ['--target', this.#init, '--mount', '--uts', '--ipc', '--net', '--pid', '--root', '--wd'];
    const child = spawn('nsenter', [...argv, 'bash', '-ec', `cd /root; ${script}`], {
      env: environment,
      stdio: [answersQuestions ? 'pipe' : 'ignore', 'pipe', 'pipe'],
      timeout: commandMsMax,
    });
    const said = { stdout: '', stderr: '' };
    for (const name of /** @type {const} */ (['stdout', 'stderr']))
      child[name]?.on('data', (part) => {
        said[name] += part;
        for (const [question, answer] of answers)
          if (answersQuestions && question.test(said[name])) child.stdin?.write(`${answer}\n`);
      });
    const [status] = await once(child, 'close');
    return { status, stdout: said.stdout.trim(), output: said.stdout + said.stderr };
  }

  /**
   * Returns what the script printed, and throws when it fails.
   *
   * @param {string} script
   */
  async run(script) {
    const { status, stdout, output } = await this.attempt(script);
    assert.equal(status, 0, `${this.name}$ ${script}\n${output}`);
    return stdout;
  }

  /**
   * Runs a script as the user `ana` in her home, and throws when it ends with another exit code.
   *
   * @param {string} script
   */
  async type(script, exitCode = 0) {
    const quoted = `'${script.replaceAll("'", `'\\''`)}'`;
    // Without a terminal, a question such as that for a passphrase gets an empty answer.
    const ended = await (this.#screen === null
      ? this.attempt(`cd ~ana; setsid --wait runuser -u ana -- bash -ec ${quoted}`)
      : this.#attemptAtTerminal(quoted));
    this.#screen?.push({ script, output: ended.output });
    assert.equal(ended.status, exitCode, `${this.name}$ ${script}\n${ended.output}`);
    return ended;
  }

  /**
   * From now on, `type` runs at a terminal, where the user agrees to each question.
   *
   * @param {Shown[]} screen gets each script with its output
   */
  useTerminal(screen) {
    this.#screen = screen;
  }

  /** @param {string} quoted a script, as one word of the shell */
  async #attemptAtTerminal(quoted) {
    const terminal = `env TERM=xterm TYPED=${quoted} script -qec 'bash -ec "$TYPED"' /dev/null`;
    const { status, output } = await this.attempt(`cd ~ana; runuser -u ana -- ${terminal}`, true);
    const text = stripVTControlCharacters(output).replace(/\r+\n?/g, '\n');
    return { status, stdout: text.trim(), output: text };
  }

  /** @param {string} path */
  modifiedMs(path) {
    return statSync(this.#outside(path)).mtimeMs;
  }

  /** @param {string} words of `seedling-ctl` */
  async ask(words) {
    return JSON.parse(await this.run(`seedling-ctl --json ${words}`));
  }

  /**
   * Runs a script again and again, until it prints what is expected.
   *
   * @param {string} script
   * @param {RegExp} expected
   * @param {number} [withinMs]
   */
  async shows(script, expected, withinMs) {
    let output = '';
    const check = async () => {
      ({ output } = await this.attempt(script));
      return expected.test(output);
    };
    await until(() => `${this.name}$ ${script}\nprints ${expected}, and not:\n${output}`, check, withinMs);
  }

  /** @param {string} path */
  read(path) {
    return readFileSync(this.#outside(path), 'utf8');
  }

  /**
   * @param {string} path
   * @param {string} text
   */
  write(path, text) {
    mkdirSync(dirname(this.#outside(path)), { recursive: true });
    writeFileSync(this.#outside(path), text);
  }

  /** @param {string} file is copied into `/root` */
  receive(file) {
    cpSync(file, this.#outside(basename(file)));
  }

  /** @param {string} path in the machine; a relative one lies in `/root` */
  #outside(path) {
    return join(this.root, resolve('/root', path));
  }
}

/**
 * @param {string | (() => string)} what
 * @param {() => Promise<boolean>} check
 */
export async function until(what, check, withinMs = 120_000) {
  const deadline = performance.now() + withinMs;
  while (!(await check())) {
    if (performance.now() > deadline)
      assert.fail(
        `not within ${Math.round(withinMs / 1_000)} s: ${typeof what === 'string' ? what : what()}`,
      );
    await pause(pollMs);
  }
}

/**
 * Runs the steps in turn, also after one has failed, and then throws if any has.
 *
 * @param {Site} site
 * @param {{ readonly [title: string]: () => Promise<void> }} steps
 */
export async function tryEach(site, steps) {
  const failed = [];
  for (const [title, step] of Object.entries(steps)) {
    try {
      await step();
      say(title);
    } catch (error) {
      failed.push(title);
      console.error(`FAILED: ${title}\n${error instanceof Error ? error.stack : error}`);
      for (const machine of site.machines)
        console.error(
          `the status of ${machine.name}:\n${(await machine.attempt('seedling-ctl status')).output}`,
        );
    }
  }
  assert.deepEqual(failed, []);
}

/** @param {string} text */
export function say(text) {
  console.log(`ok: ${text}`);
}

/** @param {readonly string[]} commands */
function ip(...commands) {
  for (const command of commands) execFileSync('ip', command.split(' '));
}

/** @param {string} path */
function removeCgroup(path) {
  for (const entry of readdirSync(path, { withFileTypes: true }))
    if (entry.isDirectory()) removeCgroup(join(path, entry.name));
  rmdirSync(path);
}
