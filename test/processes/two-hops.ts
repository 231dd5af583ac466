/**
 * A grove in which some members reach the leader only through others: the leader listens on IPv4 only, the
 * far members on IPv6 only, and those between them on both. A stopped node, a full disk, a failing command
 * and a revocation can be caused on far members.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import type { Rollout } from '../../src/deploy/operate/contract/rollout-results.ts';
import type { Json } from '../../src/node/protocol/types.ts';
import { mountSmallDisk } from './small-disk.ts';
import { askUntil, connectLocally, type Daemon, type Place } from './support.ts';

const [ipv4, ipv6] = ['127.0.0.1:0', '[::1]:0'];
const [nearCount, farCount] = [8, 6];
/** The number of near members to which each far member is linked from the start. */
const waysCount = 3;

export interface TwoHops {
  readonly leader: Daemon;
  /** Linked with the leader and with far members. Labels: `near-1` and so on. */
  readonly near: readonly Daemon[];
  /** Never linked with the leader. Labels: `far-1` and so on. */
  readonly far: readonly Daemon[];
  /**
   * Stops `far-1`, fills the disk of `far-2`, lets a command of `far-3` fail, revokes `far-4` and invites
   * `laptop`, which does not exist. Then publishes a value, and returns the start time of the publish by
   * `performance.now()`.
   */
  makeTrouble(): Promise<number>;
  /**
   * Starts `far-1` again, frees the disk of `far-2` and repairs the command of `far-3`. Then publishes a
   * value too.
   */
  heal(): Promise<number>;
  /** Publishes a value, and returns the start time like the two methods above. */
  publish(value: string): Promise<number>;
  /** The state of each member that is not up to date, by label, as the leader reports it. */
  troubled(): Promise<{ readonly [label: string]: string }>;
  /** The member that hands on the reports of `far-5`, which may know no other way to the leader. */
  relay(): Promise<{ readonly daemon: Daemon; readonly label: string }>;
  /** Ends what `place.clear` does not. */
  close(): Promise<void>;
}

export async function growTwoHops(place: Place, leaderOptions: readonly string[] = []): Promise<TwoHops> {
  const disk = mountSmallDisk(place.directory('far-2'), 4_096);
  const obstacle = join(place.path, 'obstacle');
  const leader = await place.start('leader', { listen: [ipv4], argv: leaderOptions });
  await leader.ask('grove', 'init', '--label', 'leader');
  const client = await connectLocally(leader.dataDir);

  const near = await startSome(place, 'near', nearCount, [ipv4, ipv6]);
  const far = await startSome(place, 'far', farCount, [ipv6]);
  const labelled = new Map([
    ...near.map((daemon, index) => [`near-${index + 1}`, daemon] as const),
    ...far.map((daemon, index) => [`far-${index + 1}`, daemon] as const),
  ]);
  for (const [label, { fingerprint }] of labelled) await leader.ask('grove', 'invite', fingerprint, label);
  for (const member of near)
    await member.ask('grove', 'join', leader.listening[0], leader.fingerprint, leader.fingerprint);
  for (const [index, member] of far.entries()) {
    const [first, ...others] = near.slice(index % (nearCount - waysCount)).slice(0, waysCount) as [
      Daemon,
      ...Daemon[],
    ];
    await member.ask('grove', 'join', first.listening[1] ?? '', first.fingerprint, leader.fingerprint);
    // Members pass on only addresses that they have dialled, and the near ones dial each other over IPv4.
    for (const { fingerprint, listening } of others)
      await member.ask('grove', 'peers', 'add', fingerprint, listening[1] ?? '');
  }
  const [off, , failing, revoked] = far as readonly [Daemon, Daemon, Daemon, Daemon];
  const definition = join(place.path, 'sign.yaml');
  const command = JSON.stringify(['/bin/sh', '-c', 'test ! -e "$0"', obstacle]);
  writeFileSync(
    definition,
    `app: sign\nparams: [{name: text}]\nfollow: {text: greeting}\non_change: ${command}\n`,
  );
  await failing.ask('apps', 'apply', definition);

  async function publish(value: string): Promise<number> {
    const startedAt = performance.now();
    await leader.ask('grove', 'param', 'set', 'greeting', value);
    return startedAt;
  }

  return {
    leader,
    near,
    far,
    makeTrouble: async () => {
      await off.stop();
      // On a full disk the node would find room in its write-ahead log, so that is emptied first.
      const database = new Database(join(place.directory('far-2'), 'grove.db'));
      database.pragma('wal_checkpoint(TRUNCATE)');
      database.close();
      disk.fill();
      writeFileSync(obstacle, '');
      await leader.ask('grove', 'revoke', revoked.fingerprint);
      await leader.ask('grove', 'invite', 'ab'.repeat(32), 'laptop');
      // Larger than the free pages of the SQLite database.
      return publish('kia ora '.repeat(2_000));
    },
    heal: async () => {
      disk.empty();
      rmSync(obstacle);
      await place.start('far-1', { listen: off.listening });
      return publish('tena koutou');
    },
    publish,
    troubled: async () => {
      const answer = await client.request('/grove/rollout');
      if (!answer.ok) throw new Error(answer.reason.message);
      const { members } = answer.value as unknown as Rollout;
      const others = members.filter(({ state }) => state !== 'up-to-date');
      return Object.fromEntries(others.map(({ label, state }) => [label, state]));
    },
    relay: async () => {
      const member = await connectLocally((far[4] as Daemon).dataDir);
      const chosen = await askUntil(member, '/server/debug', nearest, 'a way to the leader').finally(() =>
        member.dispose(),
      );
      const [label = '', daemon] = [...labelled].find(([, { fingerprint }]) => fingerprint === chosen) ?? [];
      return { label, daemon: daemon as Daemon };
    },
    close: async () => {
      await client.dispose();
      disk.unmount();
    },
  };
}

interface ReportsContext {
  readonly fingerprint: string;
  readonly rank: number;
  readonly links: readonly {
    readonly fingerprint: string;
    readonly rank: number;
    readonly leaderCount: number;
  }[];
}

/** The neighbour that is nearest to the leader by the rule `report.rank`. */
function nearest(answer: Json): string | null {
  const { actors } = answer as unknown as {
    readonly actors: readonly { readonly name: string; readonly context: ReportsContext }[];
  };
  const context = actors.find(({ name }) => name === 'reports')?.context;
  if (context === undefined) return null;
  const { links, rank: own, fingerprint: self } = context;
  const newest = Math.max(...links.map(({ leaderCount }) => leaderCount));
  const nearer = links
    .filter(({ leaderCount }) => leaderCount === newest)
    .filter(({ rank, fingerprint }) => rank < own || (rank === own && fingerprint < self))
    .sort((a, b) => a.rank - b.rank || (a.fingerprint < b.fingerprint ? -1 : 1));
  return nearer[0]?.fingerprint ?? null;
}

/** Starts two processes at a time, because the machine has few cores. */
async function startSome(
  place: Place,
  name: string,
  count: number,
  listen: readonly string[],
): Promise<readonly Daemon[]> {
  const daemons: Daemon[] = [];
  while (daemons.length < count) {
    const numbers = [1, 2].map((step) => daemons.length + step).filter((number) => number <= count);
    daemons.push(
      ...(await Promise.all(numbers.map((number) => place.start(`${name}-${number}`, { listen })))),
    );
  }
  return daemons;
}
