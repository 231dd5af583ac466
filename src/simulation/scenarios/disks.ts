/** Scenarios with full or slow disks. */
import type { PlanAction } from '../plan/index.ts';
import type { Scenario } from './scenario.ts';
import { at, everybody, minute, outage, publishSteps, second } from './steps.ts';

export const fullDisks: Scenario = {
  name: 'full-disks',
  about: 'Some disks are full for a while, the leader’s too, and some of these nodes restart meanwhile.',
  nodes: 9,
  write: (random, nodes) => {
    const full = random.sample(everybody(nodes), Math.ceil(nodes / 2));
    return [
      ...publishSteps(0, 12, 5 * second),
      ...full.flatMap((node): PlanAction[] => {
        const from = random.between(0, 20 * second);
        const restarts = random.chance(0.3) ? outage(node, from + 5 * second, from + 8 * second) : [];
        return [
          ...at(from, { do: 'full-disk', node, full: true }),
          ...restarts,
          ...at(from + random.between(10 * second, 40 * second), { do: 'full-disk', node, full: false }),
        ];
      }),
      ...at(2 * minute, { do: 'publish', value: 'the last one' }),
    ];
  },
};

export const slowDisks: Scenario = {
  name: 'slow-disks',
  about:
    'Each disk takes another time for a commit, up to three seconds, while the leader publishes every second.',
  nodes: 9,
  write: (random, nodes) => [
    ...everybody(nodes).flatMap((node) =>
      at(0, { do: 'slow-disk', node, commitMs: random.pick([0, 20, 400, 3_000]) }),
    ),
    ...publishSteps(second, 15, second),
  ],
};
