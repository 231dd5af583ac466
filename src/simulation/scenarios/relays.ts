/** Scenarios in which members that relay reports to the leader crash. */
import type { PlanAction } from '../plan/index.ts';
import type { Scenario } from './scenario.ts';
import { at, followers, minute, outage, publishSteps, second } from './steps.ts';

const rounds = 6;

export const relaysDie: Scenario = {
  name: 'relays-die',
  about:
    'Most members reach the leader through others only. Some of those are killed around each publish, and the leader hears from everybody else in time.',
  nodes: 16,
  nodesMin: 4,
  write: (random, nodes) => {
    const near = random.sample(followers(nodes), Math.min(nodes - 2, Math.max(2, Math.ceil(nodes / 4))));
    const far = followers(nodes).filter((node) => !near.includes(node));
    return [
      ...at(0, { do: 'cut-one-way', from: [0], to: far }, { do: 'cut-one-way', from: far, to: [0] }),
      ...publishSteps(50 * second, 5, 2 * second, 'before'),
      ...Array.from({ length: rounds }, (_, round): PlanAction[] => {
        const from = (round + 2) * minute;
        const dying = random.sample(near, random.between(1, Math.ceil(near.length / 2)));
        return [
          ...at(from, { do: 'publish', value: `round ${round}`, heardWithinMs: 5 * second }),
          ...dying.flatMap((node) =>
            outage(node, from + random.between(-2 * second, second), from + 10 * second),
          ),
        ];
      }).flat(),
    ];
  },
};
