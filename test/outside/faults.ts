/**
 * The faults of a run: what happens to machines and lines, and what operators do to a grove's leaders and
 * members. Faults overlap.
 */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { diskBytes, type Grove, type RealNode } from './nodes.ts';
import { type Chance, nowMs, until } from './time.ts';

const hourMs = 3_600_000;
const skewsMs = [0, 20_000, -20_000, hourMs, -hourMs, 720 * hourMs, -720 * hourMs] as const;

/** Half of the operators accept the risk of cancelling a takeover. */
const accepting = (chance: Chance) =>
  chance.of([{}, { accept: ['cut-off', 'standby-away', 'successor-away'] }]);

/** Each function resolves when its fault has ended. It does nothing if no node is suitable for the fault. */
const faultTable = {
  kill: (faults, chance) => faults.crash(faults.victim(chance), chance.milliseconds(0, 6)),
  pause: (faults, chance) =>
    faults.harm(faults.victim(chance), 'pause', async (node) => {
      node.signal('SIGSTOP');
      // A link times out after 30 seconds.
      await faults.last(chance.milliseconds(1, chance.of([8, 8, 40])));
      node.signal('SIGCONT');
    }),
  partition: (faults, chance) => {
    const { nodes } = faults.grove;
    const [side, bridge] = [[faults.victim(chance), chance.of(nodes)], chance.of(nodes)];
    const outward = faults.leaving(side);
    const both = faults.around(side);
    const bridged = both.filter((line) => !line.includes(bridge));
    const lines = chance.of([both, outward, reversed(outward), bridged]);
    return faults.cut(lines, faults.last(chance.milliseconds(2, chance.of([10, 10, 45]))));
  },
  'full-disk': (faults, chance) =>
    faults.harm(faults.victim(chance), 'full disk', async ({ disk }) => {
      const filler = join(disk, 'filler');
      await writeFile(filler, Buffer.alloc(diskBytes)).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOSPC') throw error;
      });
      await faults.last(chance.milliseconds(4, 15));
      rmSync(filler);
    }),
  clock: async (faults, chance) => {
    const [node, skewMs] = [faults.victim(chance), chance.of(skewsMs)];
    node.record({ kind: 'fault', what: `clock off by ${skewMs / 1_000} s` });
    node.skewClock(skewMs);
  },
  revoke: (faults, chance) =>
    faults.onLeader(chance, async (leader, member) => {
      const { grove } = faults;
      const { fingerprint } = member;
      const members = leader.signed?.payload.members ?? [];
      const label = members.find(({ fp }) => fp === fingerprint)?.label;
      // Clients add the last node to groups, and a revocation would take their marks away.
      if (label === undefined || member === grove.nodes[4] || members.length < grove.nodes.length) return;
      leader.record({ kind: 'fault', what: `revoke n${member.index}` });
      await leader.ask('/grove/revoke', { fingerprint, ...accepting(chance) }, { removes: label });
      await faults.last(chance.milliseconds(8, 30));
      if (!faults.isOver)
        await faults.onLeader(chance, (next) => next.lists(member) || grove.admit(next, member));
    }),
  'hand-over': (faults, chance) =>
    faults.onLeader(chance, (leader, { index, fingerprint }) => {
      leader.record({ kind: 'fault', what: `hand over to n${index}` });
      return leader.ask(
        '/grove/hand-over',
        { member: fingerprint, ...accepting(chance) },
        { successor: fingerprint },
      );
    }),
  standby: (faults, chance) =>
    faults.onLeader(chance, (leader, member) => {
      const step = leader.hasStandby(member) ? 'remove' : 'add';
      leader.record({ kind: 'fault', what: `standby ${step} n${member.index}` });
      return leader.ask(`/grove/standby/${step}`, { member: member.fingerprint, ...accepting(chance) });
    }),
  'take-over': (faults, chance) =>
    faults.depose(chance, async (leader, member) => {
      const { grove } = faults;
      const standby =
        chance.of(grove.nodes.filter((node) => node !== leader && node.hasStandby(node))) ?? member;
      standby.record({ kind: 'fault', what: 'take over' });
      if ((await standby.ask('/grove/take-over', { accept: ['leader-heard'] })) === null) return;
      const next = chance.of(grove.membersOf(standby));
      if (next !== undefined) await standby.ask('/grove/standby/add', { member: next.fingerprint });
    }),
  // A cut-off standby leads for a while and fails. The leader goes on for longer, and withdraws its grant.
  'cancel-takeover': (faults, chance) =>
    faults.onLeader(chance, (leader, member) => {
      const standby = chance.of(faults.grove.nodes.filter((node) => leader.hasStandby(node)));
      if (standby === undefined) return leader.ask('/grove/standby/add', { member: member.fingerprint });
      const cancel = async () => {
        standby.record({ kind: 'fault', what: 'take over, to be cancelled' });
        await standby.ask('/grove/take-over', { although_removed: true, accept: ['leader-heard'] });
        await sleep(chance.milliseconds(2, 5));
        await faults.crash(standby, chance.milliseconds(4, 8));
        await leader.ask('/grove/standby/remove', { member: standby.fingerprint, accept: ['cut-off'] });
      };
      return faults.cut(faults.around([standby]), cancel());
    }),
  'take-back': async (faults, chance) => {
    const leaders = faults.grove.leaders();
    const node = chance.of([...faults.haveLed].filter((former) => !leaders.includes(former)));
    node?.record({ kind: 'fault', what: 'take the grove back' });
    await node?.ask('/grove/take-over', { accept: ['leader-heard'], although_removed: !node.lists(node) });
  },
  recover: (faults, chance) =>
    faults.depose(chance, (_leader, member) => {
      member.record({ kind: 'fault', what: 'recover' });
      return member.ctl('take-over', '--recovery-key', faults.grove.recoveryKey, '--accept=leader-heard');
    }),
  backup: (faults, chance) =>
    faults.harm(faults.victim(chance), 'backup', (node) => node.ctl('backup', node.backup)),
  'restore-leader': (faults, chance) => faults.restore(chance, chance.of(faults.grove.leaders())),
  'restore-member': (faults, chance) =>
    faults.restore(chance, chance.of(faults.grove.nodes.filter((node) => !faults.haveLed.has(node)))),
} satisfies Record<string, (faults: Faults, chance: Chance) => Promise<unknown>>;

export type FaultName = keyof typeof faultTable;
export const faultNames = Object.keys(faultTable) as readonly FaultName[];

/** One direction between two nodes. */
type Line = readonly [from: RealNode, to: RealNode];

export class Faults {
  readonly grove: Grove;
  readonly haveLed = new Set<RealNode>();
  /** Set when the run is over. Lasting faults then end early. */
  isOver = false;
  readonly #cuts = new Set<readonly Line[]>();
  readonly #harmed = new Set<RealNode>();

  constructor(grove: Grove) {
    this.grove = grove;
  }

  async inject(name: FaultName, chance: Chance): Promise<void> {
    for (const leader of this.grove.leaders()) this.haveLed.add(leader);
    await faultTable[name](this, chance);
  }

  last(durationMs: number): Promise<unknown> {
    return until(() => this.isOver, durationMs);
  }

  /** Any node, and a leader three times as often. */
  victim(chance: Chance): RealNode {
    const leaders = this.grove.leaders();
    return chance.of([...this.grove.nodes, ...leaders, ...leaders]);
  }

  /** Calls `work` with a leader and one of its members. */
  async onLeader(chance: Chance, work: (leader: RealNode, member: RealNode) => unknown): Promise<void> {
    const leader = chance.of(this.grove.leaders());
    const member = leader && chance.of(this.grove.membersOf(leader));
    if (leader !== undefined && member !== undefined) await work(leader, member);
  }

  /** A leader is killed, cut off or left running, and a moment later another node takes the grove. */
  depose(chance: Chance, takeOver: (leader: RealNode, member: RealNode) => unknown): Promise<void> {
    return this.onLeader(chance, (leader, member) => {
      const side = [leader, chance.of(this.grove.nodes)];
      const lose = chance.of<() => unknown>([
        () => this.crash(leader, chance.milliseconds(10, 30)),
        () => this.cut(this.around(side), this.last(chance.milliseconds(10, 40))),
        () => {},
      ]);
      return Promise.all([lose(), sleep(chance.milliseconds(1, 4)).then(() => takeOver(leader, member))]);
    });
  }

  /** A node has only one fault of its process or disk at a time. */
  async harm(node: RealNode | undefined, what: string, work: (node: RealNode) => unknown): Promise<void> {
    if (node === undefined || this.#harmed.has(node)) return;
    this.#harmed.add(node);
    node.record({ kind: 'fault', what });
    await work(node);
    node.record({ kind: 'fault-ended', what });
    this.#harmed.delete(node);
  }

  crash(victim: RealNode, downMs: number): Promise<void> {
    return this.harm(victim, 'kill', async (node) => {
      await node.kill();
      await this.last(downMs);
      await node.start();
    });
  }

  /**
   * Restores the node from its backup. It then reaches all nodes, no node, or up to two members that have
   * missed the last seconds.
   */
  restore(chance: Chance, victim: RealNode | undefined): Promise<void> {
    return this.harm(victim, 'restore', async (node) => {
      const company = chance.of(['all', 'nobody', 'stale', 'stale']);
      const drawn = [chance.of(this.grove.nodes), chance.of(this.grove.nodes)];
      const stale = company === 'stale' ? drawn.filter((other) => other !== node) : [];
      await this.cut(
        this.around(stale),
        sleep(chance.milliseconds(0, 4)).then(() => node.kill()),
      );
      const comeBack = async () => {
        rmSync(node.dataDir, { recursive: true });
        if (!(await node.ctl('restore', node.backup)))
          throw new Error(`n${node.index} could not be restored`);
        const beganMs = nowMs();
        node.record({ kind: 'restored' });
        await node.start();
        if (company === 'all') return;
        if (stale.length > 0) {
          await this.last(chance.milliseconds(10, 55));
          return;
        }
        // A lone leader answers after 30 seconds, so this cut outlasts the run if need be.
        await sleep(chance.milliseconds(35, 45));
        node.record({ kind: 'restored-alone', beganMs });
      };
      await this.cut(company === 'all' ? [] : this.around([node, ...stale]), comeBack());
    });
  }

  /** Drops all packets on these lines until `lasting` resolves. */
  async cut(lines: readonly Line[], lasting: Promise<unknown>): Promise<void> {
    const [node] = lines[0] ?? [];
    const what = `cut ${lines.map(([from, to]) => `${from.index}>${to.index}`).join(' ')}`;
    node?.record({ kind: 'fault', what });
    this.#cuts.add(lines);
    this.#applyCuts();
    await lasting;
    this.#cuts.delete(lines);
    this.#applyCuts();
    node?.record({ kind: 'fault-ended', what });
  }

  /** The lines from `side` to the other nodes. */
  leaving(side: readonly RealNode[]): Line[] {
    const others = this.grove.nodes.filter((node) => !side.includes(node));
    return side.flatMap((from) => others.map((to): Line => [from, to]));
  }

  around(side: readonly RealNode[]): Line[] {
    return [...this.leaving(side), ...reversed(this.leaving(side))];
  }

  #applyCuts(): void {
    const rules = [...this.#cuts].flat().map(([from, to]) => `ip saddr ${from.ip} ip daddr ${to.ip} drop;`);
    const chain = `chain input { type filter hook input priority 0; ${rules.join(' ')} }`;
    execFileSync('nft', [`table ip cuts {}; delete table ip cuts; table ip cuts { ${chain}; }`]);
  }
}

function reversed(lines: readonly Line[]): Line[] {
  return lines.map(([from, to]) => [to, from]);
}
