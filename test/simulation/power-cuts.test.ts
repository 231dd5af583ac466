/** The writes that a power cut removes from the disks of simulated nodes. */
import { expect, it } from 'vitest';
import { type Plan, play } from '../../src/simulation/plan/index.ts';

/**
 * Three nodes, of which the leader and one member lose power so long after a publish: the numbers on their
 * disks.
 */
function leftAfter(waitMs: number, ...before: Plan): { readonly leader: number; readonly member: number } {
  const left = { leader: 0, member: 0 };
  const plan: Plan = [
    ...before,
    { do: 'publish', value: 'new', at: 5_000 },
    { do: 'power-cut', nodes: [0, 1], at: 5_000 + waitMs },
    { do: 'start', node: 1, at: 5_000 + waitMs },
    { do: 'start', node: 0, at: 8_000 + waitMs },
  ];
  const { world, violations } = play({
    seed: 1,
    nodes: 3,
    plan,
    keepsTrace: true,
  });
  for (const { event, node, detail } of world.trace.records) {
    if (event === 'off') left[node === 'n0' ? 'leader' : 'member'] = Number(detail.slice('seq='.length));
  }
  expect(violations).toEqual([]);
  expect(world.node(1).version).toEqual(world.leader.version);
  world.close();
  return left;
}

it("loses the last second of a member's writes and none of the leader's", () => {
  expect(leftAfter(900)).toEqual({ leader: 2, member: 1 });
  expect(leftAfter(1_200)).toEqual({ leader: 2, member: 2 });
});

it('takes more when the process of the member died before it could flush', () => {
  const plan: Plan = [
    { do: 'publish', value: 'old', at: 0 },
    { do: 'crash', node: 1, at: 500 },
  ];
  expect(leftAfter(0, ...plan)).toEqual({ leader: 3, member: 1 });
});

it('takes nothing a second after the killed member has started again', () => {
  const plan: Plan = [
    { do: 'publish', value: 'old', at: 0 },
    { do: 'crash', node: 1, at: 500 },
    { do: 'start', node: 1, at: 1_000 },
  ];
  expect(leftAfter(0, ...plan)).toEqual({ leader: 3, member: 2 });
});
