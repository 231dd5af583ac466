/** Enrolment tokens in simulated groves, with and without a planted mistake. */
import { expect, it } from 'vitest';
import { type Plan, play } from '../../src/simulation/plan/index.ts';
import type { World } from '../../src/simulation/world/world.ts';

function played(ending: Plan, prepare: (world: World) => void = () => {}) {
  const plan: Plan = [
    { at: 0, do: 'token', token: 'a', uses: 2, seconds: 600 },
    { at: 1_000, do: 'enrol', node: 3, token: 'a' },
    ...ending,
    { at: 120_000, do: 'enrol', node: 4, token: 'a' },
  ];
  const { world, violations } = play({ seed: 5, nodes: 5, members: 3, plan, prepare });
  const members = world.nodes.filter(({ onDisk }) => onDisk !== null).length;
  world.close();
  return { members, found: violations.map(({ check }) => check) };
}

it('lets machines in with a valid token', () => {
  expect(played([])).toEqual({ members: 5, found: [] });
});

// g[verify enrolment.leader-only]
it('lets no machine in with a token of a leader that handed over and leads again', () => {
  const ending: Plan = [
    { at: 20_000, do: 'hand-over', node: 1 },
    { at: 60_000, do: 'hand-over', node: 0 },
  ];
  expect(played(ending)).toEqual({ members: 4, found: [] });
});

it('finds a leader whose disk forgets a withdrawal', () => {
  const forget = (world: World) => {
    world.leader.store.enrolments.withdraw = () => {};
  };
  expect(played([{ at: 20_000, do: 'withdraw-token', token: 'a' }], forget).found).toEqual([
    'ended-tokens-stay-ended',
  ]);
});
