/** Scenarios with clocks that are wrong. */
import type { PlanAction } from '../plan/index.ts';
import type { Scenario } from './scenario.ts';
import { at, everybody, minute, outage, publishSteps, second } from './steps.ts';

const skewMs = 10 * minute;

export const wrongClocks: readonly Scenario[] = [
  {
    name: 'clocks-off',
    about:
      'Each clock is ten minutes fast, ten minutes slow or right, and some are set while the leader publishes.',
    nodes: 9,
    write: (random, nodes) => {
      const skew = () => random.pick([-skewMs, 0, skewMs]);
      const set = (node: number): PlanAction[] => at(0, { do: 'clock', node, skewMs: skew() });
      const later = (node: number): PlanAction[] =>
        random.chance(0.3) ? at(random.between(second, minute), { do: 'clock', node, skewMs: skew() }) : [];
      return [
        ...everybody(nodes).flatMap(set),
        ...everybody(nodes).flatMap(later),
        ...publishSteps(second, 10, 6 * second),
      ];
    },
  },
  {
    name: 'leader-clock-ahead',
    about:
      'The leader’s clock is ten minutes fast for three minutes of publishing; a member restarts meanwhile.',
    nodes: 7,
    write: (random, nodes) => [
      ...at(0, { do: 'clock', node: 0, skewMs }),
      ...publishSteps(second, 4, 40 * second, 'from the future'),
      ...outage(nodes - 1, minute, minute + 5 * second),
      ...(random.chance(0.5) ? at(3 * minute, { do: 'clock', node: 0, skewMs: 0 }) : []),
      ...publishSteps(3 * minute + second, 1, second, 'the last one'),
    ],
  },
  {
    name: 'leader-clock-behind',
    about: 'The leader’s clock is ten minutes slow: what it publishes looks old, and is taken.',
    nodes: 7,
    write: () => [
      ...at(0, { do: 'clock', node: 0, skewMs: -skewMs }),
      ...publishSteps(second, 4, 10 * second),
    ],
  },
];
