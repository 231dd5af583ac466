/** Scenarios in which the leader is lost, replaced, or comes back. */
import type { PlanAction } from '../plan/index.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import type { Scenario } from './scenario.ts';
import { at, everybody, followers, minute, publishSteps, second } from './steps.ts';

/** Makes nodes 1 and 2 standbys before the first fault. */
const standbys = [
  ...at(0, { do: 'recovery-key' }),
  ...at(second, { do: 'standby', node: 1 }),
  ...at(2 * second, { do: 'standby', node: 2 }),
];

/** Some publishes of one node, which may not be the newest leader. */
function publishesOf(node: number, from: number, count: number, word: string): PlanAction[] {
  return publishSteps(from, count, second, word).map((action) => ({ ...action, node }));
}

/** Splits the nodes at random into two parts, with node 0 and `with0` in the first. */
function split(random: SeededRandom, nodes: number, with0: readonly number[], without0: readonly number[]) {
  const others = followers(nodes).filter((node) => !with0.includes(node) && !without0.includes(node));
  const part = random.sample(others, random.below(others.length + 1));
  return [[0, ...with0, ...part]];
}

export const leaderChanges: readonly Scenario[] = [
  {
    name: 'leader-dies',
    about: 'The leader dies, a standby takes over and publishes; the old leader comes back and follows.',
    nodes: 6,
    nodesMin: 4,
    write: (random) => [
      ...standbys,
      ...publishSteps(3 * second, 2, second, 'old'),
      ...at(8 * second, { do: 'crash', node: 0 }),
      ...at(10 * second + random.below(5_000), { do: 'take-over', node: random.pick([1, 2]) }),
      ...publishSteps(20 * second, 3, 2 * second, 'new'),
    ],
  },
  {
    name: 'leader-both-sides',
    about: 'In a partition the leader goes on, on the small side, and a standby takes over on the other one.',
    nodes: 7,
    nodesMin: 4,
    write: (random, nodes) => [
      ...standbys,
      ...at(5 * second, { do: 'partition', parts: split(random, nodes, [], [1, 2]) }),
      ...publishesOf(0, 6 * second, random.below(12), 'small side'),
      ...at(10 * second, { do: 'take-over', node: 1 }),
      ...publishesOf(1, 12 * second, random.below(6), 'large side'),
      ...(random.chance(0.5) ? at(2 * minute, { do: 'mend' }) : []),
      ...publishSteps(3 * minute, 2, second, 'together'),
    ],
  },
  {
    name: 'standbys-at-once',
    about: 'Two standbys take over at the same time, reachable to each other or not.',
    nodes: 6,
    nodesMin: 4,
    write: (random, nodes) => [
      ...standbys,
      ...at(5 * second, { do: 'crash', node: 0 }),
      ...(random.chance(0.5)
        ? at(6 * second, { do: 'partition', parts: split(random, nodes, [1], [2]) })
        : []),
      ...at(8 * second, { do: 'take-over', node: 1 }),
      ...at(8 * second + random.below(2) * random.below(300), { do: 'take-over', node: 2 }),
      ...publishesOf(1, 9 * second, random.below(4), 'first'),
      ...publishesOf(2, 9 * second, random.below(8), 'second'),
      ...publishSteps(3 * minute, 2, second, 'together'),
    ],
  },
  {
    name: 'grant-taken-back',
    about: 'A standby takes over with a grant that was taken back, and given again, while it heard nothing.',
    nodes: 6,
    nodesMin: 4,
    write: (random, nodes) => [
      ...standbys,
      ...at(5 * second, { do: 'partition', parts: split(random, nodes, [2], [1]) }),
      ...at(6 * second, { do: 'standby', node: 1, off: true }),
      ...(random.chance(0.5) ? at(7 * second, { do: 'standby', node: 1 }) : []),
      ...at(8 * second, { do: 'take-over', node: 1 }),
      ...publishesOf(1, 9 * second, random.below(6), 'with the old grant'),
      ...publishesOf(0, 9 * second, random.below(4), 'leader'),
      ...at(minute, { do: 'mend' }),
      ...publishSteps(2 * minute, 2, second, 'together'),
    ],
  },
  {
    name: 'recoveries-at-once',
    about: 'The recovery key is used on two nodes at once, while the old leader goes on.',
    nodes: 6,
    nodesMin: 4,
    write: (random, nodes) => [
      ...standbys,
      ...(random.chance(0.7)
        ? at(5 * second, { do: 'partition', parts: split(random, nodes, [3], [2]) })
        : []),
      ...at(8 * second, { do: 'take-over', node: 3, recovery: true }),
      ...at(8 * second + random.below(500), { do: 'take-over', node: 2, recovery: true }),
      ...publishesOf(0, 9 * second, random.below(4), 'old'),
      ...publishesOf(3, 9 * second, random.below(4), 'third'),
      ...publishesOf(2, 9 * second, random.below(4), 'second'),
      ...at(minute, { do: 'take-over', node: 0 }),
      ...publishSteps(3 * minute, 2, second, 'together'),
    ],
  },
  {
    name: 'away-for-three-terms',
    about:
      'A member is off while the grove is handed on three times, and the first leader is restored from a backup of before.',
    nodes: 6,
    nodesMin: 5,
    write: (random) => [
      ...standbys,
      ...at(4 * second, { do: 'backup', node: 0 }, { do: 'crash', node: 4 }),
      ...at(5 * second, { do: 'hand-over', node: 1 }),
      ...publishSteps(15 * second, 2, second, 'second term'),
      ...at(20 * second, { do: 'hand-over', node: 2 }),
      ...publishSteps(30 * second, 2, second, 'third term'),
      ...at(35 * second, { do: 'hand-over', node: 3 }),
      ...publishSteps(45 * second, 2, second, 'fourth term'),
      ...(random.chance(0.5)
        ? at(50 * second, { do: 'crash', node: 0 }, { do: 'restore', node: 0 }, { do: 'start', node: 0 })
        : []),
      ...publishesOf(0, 51 * second, 3, 'from the backup'),
      ...at(minute, { do: 'start', node: 4 }),
      ...publishSteps(2 * minute, 2, second, 'together'),
    ],
  },
  {
    name: 'takeover-then-recovery',
    about:
      'The leader revokes a member unheard and dies. It returns after a takeover and a recovery, which a member may have missed that leads by then.',
    nodes: 6,
    nodesMin: 5,
    write: (random) => {
      const missesBoth = random.chance(0.4);
      return [
        ...standbys,
        ...at(4 * second, { do: 'partition', parts: [[0]] }),
        ...at(5 * second, { do: 'revoke', node: 4 }, { do: 'publish', name: 'motd', value: 'lost' }),
        ...publishesOf(0, 6 * second, random.below(3), 'unheard'),
        ...at(9 * second, { do: 'crash', node: 0 }, { do: 'mend' }),
        ...(missesBoth ? at(9 * second, { do: 'crash', node: 3 }) : []),
        ...at(10 * second, { do: 'take-over', node: 1 }),
        ...publishesOf(1, 15 * second, random.below(3), 'second term'),
        ...at(minute, { do: 'take-over', node: random.pick([1, 2]), recovery: true }),
        ...publishSteps(70 * second, random.below(3), second, 'recovered'),
        ...(missesBoth ? at(80 * second, { do: 'start', node: 3 }) : []),
        ...(missesBoth ? at(2 * minute, { do: 'hand-over', node: 3 }) : []),
        ...at(3 * minute, { do: 'start', node: 0 }),
        ...publishSteps(5 * minute, 2, second, 'together'),
      ];
    },
  },
  {
    name: 'two-hand-overs',
    about:
      'The grove is handed to a member that is off, and then to another one. The first member starts behind a cut line.',
    nodes: 6,
    nodesMin: 4,
    write: (random, nodes) => [
      ...at(0, { do: 'crash', node: 1 }),
      ...at(second, { do: 'hand-over', node: 1 }),
      // Node 3 keeps the first hand-over for node 1.
      ...at(5 * second, { do: 'partition', parts: split(random, nodes, [2], [1, 3]) }),
      ...at(6 * second, { do: 'hand-over', node: 1 }),
      ...at(7 * second, { do: 'standby', node: 2 }),
      ...at(8 * second, { do: 'hand-over', node: 2 }),
      ...publishesOf(2, 45 * second, 2, 'second'),
      ...at(50 * second, { do: 'start', node: 1 }),
      ...publishesOf(1, 90 * second, 2, 'first'),
      ...at(2 * minute, { do: 'mend' }),
      ...publishSteps(3 * minute, 2, second, 'together'),
    ],
  },
  {
    name: 'former-leader-again',
    about:
      'A former leader takes the grove back while its successor goes on, and somebody joins with the successor’s invite.',
    nodes: 7,
    nodesMin: 5,
    write: (random, nodes) => ({
      members: nodes - 1,
      plan: [
        ...standbys,
        ...at(5 * second, { do: 'hand-over', node: 1 }),
        ...publishSteps(15 * second, 2, second, 'second term'),
        ...at(18 * second, { do: 'invite', node: nodes - 1 }),
        ...at(20 * second, { do: 'join', node: nodes - 1, through: [1] }),
        ...(random.chance(0.5)
          ? at(25 * second, { do: 'partition', parts: split(random, nodes, [], [1]) })
          : []),
        ...at(26 * second, { do: 'take-over', node: 0 }),
        ...publishesOf(1, 27 * second, random.below(5), 'successor'),
        ...publishesOf(0, 27 * second, random.below(5), 'again'),
        ...publishSteps(3 * minute, 2, second, 'together'),
      ],
    }),
  },
  {
    name: 'grove-of-two',
    about: 'Of two members one takes over, and the leader returns.',
    nodes: 2,
    write: (random) => [
      ...at(0, { do: 'standby', node: 1 }),
      ...at(5 * second, { do: 'crash', node: 0 }),
      ...at(6 * second, { do: 'take-over', node: 1 }),
      ...publishesOf(1, 7 * second, random.below(3), 'alone'),
      ...at(20 * second, { do: 'start', node: 0 }),
      ...publishSteps(minute, 2, second, 'together'),
    ],
  },
  /** Whoever has the leader's key and a copy of its disk does as it likes; the recovery key ends it. */
  {
    name: 'stolen-leader-key',
    about:
      'A thief of the leader’s key names a standby, removes everybody, signs unknown fields and publishes on, before and after a recovery.',
    nodes: 7,
    nodesMin: 5,
    write: (random, nodes) => {
      const stolen = nodes - 1;
      const removal = random.chance(0.7)
        ? at((12 + random.below(6)) * second, { do: 'remove-everybody', node: stolen })
        : [];
      return {
        members: nodes - 1,
        asleep: [stolen],
        mustBeIn: everybody(nodes - 1),
        plan: [
          ...standbys,
          ...at(8 * second, { do: 'crash', node: 0 }, { do: 'steal', node: stolen, from: 0 }),
          ...publishesOf(stolen, 10 * second, random.below(4), 'thief'),
          ...(random.chance(0.5)
            ? at(11 * second, { do: 'name-accomplice', node: stolen, accomplice: 4 })
            : []),
          ...removal,
          ...(random.chance(0.5) ? at(18 * second, { do: 'sign-unknown', node: stolen }) : []),
          ...(random.chance(0.3) ? at(19 * second, { do: 'take-over', node: 1 }) : []),
          // A removed node restarts, and dials its former peers.
          ...(random.chance(0.5) ? at(19 * second, { do: 'crash', node: 4 }, { do: 'start', node: 4 }) : []),
          ...at((20 + random.below(30)) * second, { do: 'take-over', node: 3, recovery: true }),
          ...publishesOf(stolen, minute, random.below(4), 'thief after it'),
          ...at(2 * minute, { do: 'take-over', node: stolen }),
          ...publishSteps(3 * minute, 2, second, 'rescued'),
        ],
      };
    },
  },
  {
    name: 'founded-again',
    about:
      'The leader is lost without a standby. A member founds the grove again, and the others join it, after a join that fails.',
    nodes: 6,
    nodesMin: 4,
    write: (random, nodes) => {
      const others = everybody(nodes).slice(2);
      return {
        mustBeIn: [1, ...others],
        plan: [
          ...publishSteps(0, 2, second, 'old'),
          ...at(3 * second, { do: 'join-instead', node: random.below(nodes), fails: true }),
          ...at(minute, { do: 'crash', node: 0 }),
          ...at(2 * minute, { do: 'found-again', node: 1 }),
          ...others.flatMap((node) =>
            at(2 * minute + random.between(1, 20) * second, { do: 'join-instead', node }),
          ),
          ...publishSteps(3 * minute, 2, second, 'new'),
        ],
      };
    },
  },
];
