/** Inspected nodes run on XState's interpreter and all others on direct steps. Whole groves behave the same on both. */
import { expect, it } from 'vitest';
import { scenarioNamed } from '../../src/simulation/scenarios/index.ts';
import { playScenario } from '../../src/simulation/scenarios/play-scenario.ts';
import type { WorldInspector } from '../../src/simulation/world/simulated-node.ts';

it.each(['everything', 'leader-dies', 'liars-usurp'])(
  'the scenario %s has the same trace with and without an inspector',
  (name) => {
    const scenario = scenarioNamed(name);
    if (scenario === undefined) throw new Error(`there is no scenario ${name}`);
    const hashWith = (inspector: WorldInspector | null) => {
      const { world, hash } = playScenario(scenario, {
        seed: 1,
        prepare: (prepared) => {
          prepared.inspector = inspector;
        },
      });
      world.close();
      return hash;
    };
    expect(hashWith(null)).toBe(hashWith({ of: () => () => {} }));
  },
);
