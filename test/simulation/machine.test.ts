/**
 * The check that judges by a modelled machine finds each step that is left out, in a plan that passes with
 * the step.
 */
import { expect, it } from 'vitest';
import type { DeployPorts } from '../../src/deploy/actors/deploy-ports.ts';
import type { Plan } from '../../src/simulation/plan/index.ts';
import {
  firstShop,
  laterValues,
  modelledMachines,
  publishing,
  type Shop,
} from '../../src/simulation/scenarios/machines.ts';
import { playScenario } from '../../src/simulation/scenarios/play-scenario.ts';
import { at } from '../../src/simulation/scenarios/steps.ts';
import { longRun } from '../long-run.ts';
import { type MachineMistake, machineMistakes } from './planted-machine.ts';

const first = firstShop(false);
const changing = (change: Partial<Shop>) => at(5_000, publishing({ ...first, ...change }));

function findings(
  played: { seed: number; plan?: Plan },
  plant: (ports: DeployPorts) => void = () => {},
  scenario = modelledMachines,
): string {
  const { world, violations } = playScenario(scenario, {
    ...played,
    prepare: (made) => {
      made.mistakes = {
        ports: (_node, ports) => {
          plant(ports);
          return ports;
        },
      };
    },
  });
  world.close();
  return violations.map(({ check, detail }) => `${check}: ${detail}`).join('\n');
}

it.each<[MachineMistake, Plan, string]>([
  ['systemd is not reloaded', changing({ mode: 'wrong' }), 'serves the mode "good-0" in place of "wrong"'],
  [
    'no restart follows on_change unless a file changed',
    changing({ release: 'wrong' }),
    'serves the release "good-0"',
  ],
  [
    'an undo is not checked',
    [
      ...changing({ banner: 'wrong' }),
      ...at(5_000, { do: 'machine-jam', node: 1, ms: 4_000 }),
      ...at(10_000, publishing(first)),
    ],
    'serves nothing',
  ],
  ['nothing is flushed', changing({ runtime: 'good-1' }), 'after a reboot would serve'],
  [
    'a dropped file stays',
    changing({ settingsFile: 1, banner: 'good-1' }),
    'serves the banner "good-0 and good-1"',
  ],
])('a member is found falsely up to date when %s', (mistake, changes, finding) => {
  const played = { seed: 1, plan: [...at(0, { do: 'machine', node: 1 }, publishing(first)), ...changes] };
  expect(findings(played)).toBe('');
  expect(findings(played, machineMistakes[mistake])).toContain(
    `machine-runs-wanted: is called up to date, and ${finding}`,
  );
});

// g[verify change.later-values]
it.each([1, 2, 3])('the scenario of later values finds an undo that drops them, with seed %i', (seed) => {
  const dropLaterValues = ({ changes }: DeployPorts) => {
    const { undo } = changes;
    changes.undo = ({ goodValues, ...request }, handler) =>
      undo({ ...request, values: goodValues ?? request.values }, handler);
  };
  expect(findings({ seed }, undefined, laterValues)).toBe('');
  expect(findings({ seed }, dropLaterValues, laterValues)).toMatch(
    /later-value-stays: .* has lost the later value/,
  );
});

// The first test shows the same with one plan for each mistake.
longRun.it.each(Object.entries(machineMistakes))(
  'the seeds of the scenario find it when %s',
  (_mistake, plant) => {
    const seeds = Array.from({ length: 150 }, (_, index) => index + 1);
    expect(seeds.some((seed) => findings({ seed }, plant).includes('is called up to date'))).toBe(true);
  },
  600_000,
);
