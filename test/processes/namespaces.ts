/**
 * Several machines on one: network namespaces joined by cables, on which a test can lose what it likes.
 * Nothing outside them is reached or changed.
 */
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';

const execute = promisify(execFile);
const own = ['unshare', '--map-root-user', '--net'];

export interface Machine {
  /** Its address on the cable. */
  readonly ip: string;
  /** The command that runs another one on this machine. */
  readonly enter: readonly string[];
  /**
   * Packets that arrive over the cable and match one of these nftables expressions are lost. Replaces the
   * ones before.
   */
  lose(...packets: readonly string[]): Promise<void>;
  /** Another address on the cable, in place of the one before. */
  move(ip: string): Promise<void>;
  /** Runs a command on this machine. */
  run(...command: readonly string[]): Promise<void>;
}

export interface Cable {
  readonly left: Machine;
  readonly right: Machine;
  close(): void;
}

/** False where this machine allows no network namespaces, or has no nftables. */
export function canSeparate(): boolean {
  const [command = '', ...args] = [...own, 'nft', 'list', 'ruleset'];
  return spawnSync(command, args).status === 0;
}

export async function layCable(): Promise<Cable> {
  const left = await hold(own);
  // Both belong to one user namespace, which may join them.
  const right = await hold([...entering(left), 'unshare', '--net']);
  const [near, far] = [entering(left), entering(right)];
  const peer = ['peer', 'name', 'eth0', 'netns', `${right.pid}`];
  await run(near, 'ip', 'link', 'add', 'eth0', 'type', 'veth', ...peer);
  const machines = [machine(near, '10.30.0.1'), machine(far, '10.30.0.2')] as const;
  for (const { enter, ip } of machines) {
    await run(enter, 'ip', 'address', 'add', `${ip}/24`, 'dev', 'eth0');
    await run(enter, 'ip', 'link', 'set', 'eth0', 'up');
    await run(enter, 'ip', 'link', 'set', 'lo', 'up');
  }
  return {
    left: machines[0],
    right: machines[1],
    close: () => {
      // The kernel removes a namespace with its last process.
      for (const holder of [left, right]) holder.kill('SIGKILL');
    },
  };
}

export interface Internet {
  inPublic(): Promise<Machine>;
  /** With a router of its own, which gives each connection a random port and lets only answers in. */
  behindNat(): Promise<Machine>;
  close(): void;
}

const natRules = `table ip nat {
  chain out { type nat hook postrouting priority 100; oifname "eth0" masquerade fully-random; }
  chain own { type filter hook input priority 0; iifname "eth0" drop; }
  chain through { type filter hook forward priority 0; iifname "eth0" ct state != { established, related } drop; }
}`;

/** Machines around one router, which has no way out. */
export async function layInternet(): Promise<Internet> {
  const core = await hold(own);
  const holders = [core];
  /** A new machine with the address `network`.2, on a cable to its gateway. */
  const plug = async (gateway: readonly string[], network: string): Promise<Machine> => {
    const holder = await hold([...entering(core), 'unshare', '--net']);
    const port = `port${holders.push(holder)}`;
    const shell = (enter: readonly string[], ...lines: readonly string[]) =>
      run(enter, 'sh', '-ec', lines.join('\n'));
    await shell(
      gateway,
      'echo 1 > /proc/sys/net/ipv4/ip_forward',
      `ip link add ${port} type veth peer name eth0 netns ${holder.pid}`,
      `ip address add ${network}.1/24 dev ${port}`,
      `ip link set ${port} up`,
    );
    await shell(
      entering(holder),
      `ip address add ${network}.2/24 dev eth0`,
      'ip link set eth0 up',
      'ip link set lo up',
      `ip route add default via ${network}.1`,
    );
    return machine(entering(holder), `${network}.2`);
  };
  const inPublic = () => plug(entering(core), `198.18.${holders.length}`);
  return {
    inPublic,
    behindNat: async () => {
      const router = await inPublic();
      await router.run('nft', natRules);
      return plug(router.enter, `192.168.${holders.length}`);
    },
    close: () => {
      for (const holder of holders) holder.kill('SIGKILL');
    },
  };
}

function machine(enter: readonly string[], ip: string): Machine {
  return {
    ip,
    enter,
    move: async (next) => {
      await run(enter, 'ip', 'address', 'flush', 'dev', 'eth0');
      await run(enter, 'ip', 'address', 'add', `${next}/24`, 'dev', 'eth0');
    },
    run: (...command) => run(enter, ...command),
    lose: async (...packets) => {
      const rules = packets.map((packet) => `iifname "eth0" ${packet} drop`);
      const chain = ['type filter hook input priority 0;', ...rules].join('\n');
      const table = `table inet cable {}\ndelete table inet cable\ntable inet cable {\nchain input {\n${chain}\n}\n}\n`;
      const [command = '', ...args] = [...enter, 'nft', '-f', '-'];
      const { status, stderr } = spawnSync(command, args, { input: table, encoding: 'utf8' });
      if (status !== 0) throw new Error(`nft: ${stderr}`);
    },
  };
}

function entering({ pid }: ChildProcess): readonly string[] {
  return ['nsenter', '--preserve-credentials', '--user', '--net', '--target', `${pid}`];
}

/** Starts a process that only keeps a network namespace open. */
function hold(command: readonly string[]): Promise<ChildProcess> {
  const [program = '', ...args] = [...command, 'sh', '-c', 'echo ready && exec cat'];
  const holder = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  return new Promise((resolve, reject) => {
    holder.stdout.once('data', () => resolve(holder));
    holder.once('exit', () => reject(new Error('no network namespace')));
  });
}

async function run(enter: readonly string[], ...command: readonly string[]): Promise<void> {
  const [program = '', ...args] = [...enter, ...command];
  await execute(program, args);
}
