/**
 * The check `no-ok-is-undone`. The scenarios about leaders and backups show that it is quiet for each cause
 * that excuses a loss.
 */
import { expect, it } from 'vitest';
import { noOkIsUndone } from '../../src/simulation/checks/no-ok-is-undone.ts';
import { type Plan, play } from '../../src/simulation/plan/index.ts';
import { at, minute, publishSteps, second } from '../../src/simulation/scenarios/steps.ts';
import type { Check } from '../../src/simulation/world/world.ts';

/**
 * Plants a disk that goes back by itself: the plan restores it, and this hides the restore from the check.
 */
const hidesRestores: Check = {
  name: 'hides-restores',
  stored: (world) => {
    for (const node of world.nodes) node.disksLost = 0;
  },
};

/** None of these steps caused a later loss. */
const harmless: Plan = [
  ...at(0, { do: 'standby', node: 1 }, { do: 'standby', node: 1, off: true }),
  ...at(second, { do: 'revoke', node: 4 }, { do: 'power-cut', nodes: [0] }, { do: 'start', node: 0 }),
];

/** The leader forgets what it did in `before`, and does `after` while it is cut off from nodes 1 and 3. */
function forgetting(before: Plan, after: Plan): Plan {
  return [
    ...harmless,
    ...at(minute, { do: 'backup', node: 0 }, { do: 'partition', parts: [[2]] }),
    ...before,
    ...at(90 * second, { do: 'crash', node: 0 }, { do: 'restore', node: 0 }, { do: 'mend' }),
    ...at(91 * second, { do: 'partition', parts: [[0, 2]] }, { do: 'start', node: 0 }),
    ...after,
    ...at(4 * minute, { do: 'mend' }),
  ];
}

function failedChecks(plan: Plan, ...planted: readonly Check[]): readonly string[] {
  const { world, violations } = play({ seed: 3, nodes: 5, plan, checks: [...planted, noOkIsUndone()] });
  world.close();
  return [...new Set(violations.map(({ check }) => check))];
}

it('reports a leader that forgets a change and publishes others, unless its disk was restored', () => {
  const plan = forgetting(
    publishSteps(61 * second, 1, second),
    publishSteps(130 * second, 2, second, 'other'),
  );
  expect(failedChecks(plan, hidesRestores)).toEqual(['no-ok-is-undone']);
  expect(failedChecks(plan)).toEqual([]);
});

it('reports two leaders that were both handed the grove', () => {
  const plan = forgetting(
    [...at(61 * second, { do: 'crash', node: 1 }, { do: 'hand-over', node: 1 })],
    [...at(130 * second, { do: 'hand-over', node: 2 }), ...at(3 * minute, { do: 'start', node: 1 })],
  );
  expect(failedChecks(plan, hidesRestores)).toEqual(['no-ok-is-undone']);
});
