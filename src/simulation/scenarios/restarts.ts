/** Nodes that start together, or that stop, by a clean shutdown or a crash, and start again. */
import type { PlanAction } from '../plan/index.ts';
import type { Scenario } from './scenario.ts';
import { at, everybody, followers, hour, minute, outage, publishSteps, second } from './steps.ts';

export const rollingRestarts: Scenario = {
  name: 'rolling-restarts',
  about: 'One node after the other is stopped and started again, the leader too, while the leader publishes.',
  nodes: 10,
  write: (random, nodes) => [
    ...random.sample(everybody(nodes), nodes).flatMap((node, index): PlanAction[] => {
      const from = index * 6 * second;
      const how = random.chance(0.5) ? 'stop' : 'crash';
      return outage(node, from, from + 2 * second + random.between(second, 4 * second), how);
    }),
    ...publishSteps(second, nodes, 6 * second),
  ],
};

export const leaderAwayForAWeek: Scenario = {
  name: 'leader-away-for-a-week',
  about:
    'The leader is switched off for seven days, members restart meanwhile, and it publishes when it is back.',
  nodes: 5,
  write: (random, nodes) => {
    const back = 7 * 24 * hour;
    const restarts = followers(nodes).flatMap((node): PlanAction[] => {
      const from = random.between(hour, back - hour);
      return outage(node, from, from + minute);
    });
    return [
      ...publishSteps(0, 1, second, 'before'),
      ...at(second, { do: 'stop', node: 0 }),
      ...restarts,
      ...at(back, { do: 'start', node: 0 }),
      ...publishSteps(back + 10 * second, 2, 5 * second, 'after'),
    ];
  },
};

/** Every machine of the grove is switched on within a second, and the leader publishes soon after. */
export const coldStart: Scenario = {
  name: 'cold-start',
  about: 'Every node starts at once, and the leader publishes three times.',
  nodes: 12,
  write: () => publishSteps(0, 3, 5 * second),
};
