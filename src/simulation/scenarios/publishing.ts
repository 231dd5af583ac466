/** Scenarios in which the leader publishes often, or large payloads. */
import type { Scenario } from './scenario.ts';
import { at, minute, publishSteps, second } from './steps.ts';

export const publishStorm: Scenario = {
  name: 'publish-storm',
  about: 'The leader publishes a hundred times, faster than versions cross the grove.',
  nodes: 15,
  write: (random) => ({
    fillerBytes: random.pick([0, 6_000, 30_000]),
    plan: publishSteps(0, 100, random.pick([1, 20, 150])),
  }),
};

/** The links are too slow: a newer payload arrives before the previous one has left the send queue. */
export const starvedLinks: Scenario = {
  name: 'starved-links',
  about: 'Every node can send 64 kbit a second only, and a version has forty thousand bytes.',
  nodes: 10,
  write: (random) => ({
    fillerBytes: 40_000,
    plan: [
      ...at(0, { do: 'conditions', bytesPerMs: 8 }),
      ...publishSteps(second, 6, random.pick([500, 5_000, 20_000])),
      ...at(4 * minute, { do: 'publish', value: 'the last one' }),
    ],
  }),
};
