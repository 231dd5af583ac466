/** Power cuts: nodes stop at once and lose the writes that their disks had not flushed. */
import type { PlanAction } from '../plan/index.ts';
import type { SeededRandom } from '../world/seeded-random.ts';
import type { Scenario } from './scenario.ts';
import { at, everybody, followers, minute, publishSteps, second } from './steps.ts';

/** Cuts the power of the leader and of half the members. Each starts again within `withinMs`. */
function cut(random: SeededRandom, nodes: number, time: number, withinMs: number): PlanAction[] {
  const members = random.sample(followers(nodes), Math.ceil((nodes - 1) / 2));
  return [
    ...at(time, { do: 'power-cut', nodes: [0, ...members] }),
    ...members.flatMap((node) => at(time + random.between(second, withinMs), { do: 'start', node })),
  ];
}

export const powerCuts: readonly Scenario[] = [
  /** The whole grove loses power in the middle of a publish. */
  {
    name: 'power-cut',
    about:
      'All nodes lose power at one moment, just after a publish, and start again at moments of their own.',
    nodes: 12,
    write: (random, nodes) => [
      ...publishSteps(0, 3, 2 * second),
      ...at(4 * second + random.between(0, 200), { do: 'power-cut', nodes: everybody(nodes) }),
      ...everybody(nodes).flatMap((node) =>
        at(10 * second + random.between(0, minute), { do: 'start', node }),
      ),
      ...publishSteps(2 * minute, 2, 5 * second, 'after'),
    ],
  },
  {
    name: 'power-cut-leader',
    about:
      'The leader and half of the members lose power at once while it publishes, three times, and it goes on publishing as soon as it is back.',
    nodes: 9,
    write: (random, nodes) =>
      [0, 1, 2].flatMap((round) => {
        const from = round * minute;
        const last = from + 4 * 300;
        const back = last + random.between(second, 10 * second);
        return [
          ...publishSteps(from, 5, 300, `round ${round}`),
          // The cut hits between the last publish and the end of its flushes.
          ...cut(random, nodes, last + random.between(0, 1_200), 10 * second),
          ...at(back + 1_200, { do: 'start', node: 0 }),
          ...publishSteps(back + 1_200, 3, random.pick([1, 500, 5_000]), `after ${round}`),
        ];
      }),
  },
  {
    name: 'power-cut-leader-restored',
    about:
      'The leader and half of the members lose power at once, and the leader starts from a backup: it learns its newest number from the others.',
    nodes: 9,
    nodesMin: 4,
    write: (random, nodes) => [
      ...publishSteps(0, 2, second),
      ...at(3 * second, { do: 'backup', node: 0 }),
      ...publishSteps(4 * second, 5, 300, 'not in the backup'),
      // By this time every member has received the last payload and none has flushed it.
      ...cut(random, nodes, 5_200 + random.between(600, 900), 20 * second),
      ...at(7 * second, { do: 'restore', node: 0, recovers: true }),
      ...at(random.between(7 * second, 20 * second), { do: 'start', node: 0 }),
      ...publishSteps(35 * second, 3, second, 'after'),
    ],
  },
  {
    name: 'power-cut-common-start',
    about:
      'The leader and all members but one lose power just after a publish, and start together. The leader starts from a backup and is asked to publish at once.',
    nodes: 9,
    nodesMin: 4,
    write: (random, nodes) => {
      const off = [0, ...random.sample(followers(nodes), nodes - 2)];
      return [
        ...at(3 * second, { do: 'backup', node: 0 }),
        ...publishSteps(5 * second, 1, second, 'not in the backup'),
        ...at(5 * second + random.between(600, 900), { do: 'power-cut', nodes: off }),
        ...at(7 * second, { do: 'restore', node: 0, recovers: true }),
        ...off.flatMap((node) => at(9 * second, { do: 'start', node })),
        ...publishSteps(9 * second + 10, 3, second, 'after'),
      ];
    },
  },
];
