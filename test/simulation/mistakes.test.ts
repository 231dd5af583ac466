/** One actor throws, or one call of the store fails, at each step of the grove's main operations. */
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { simulate } from '../../src/simulation/index.ts';
import { type Plan, play } from '../../src/simulation/plan/index.ts';
import { variations } from '../long-run.ts';

/** The mistake is planted at this time, directly before the operation. */
const at = 2_000;
const stepsMax = 500;

// Events are still on their way to a failed actor, and XState warns of each.
beforeEach(() => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
});

// With two nodes each has one link, and no other peer brings a lost version again.
describe.each(variations(2, 3))('%i nodes come to rest', (nodes) => {
  const member = nodes - 1;
  const join: Plan = [
    { at, do: 'invite', node: member },
    { at: at + 100, do: 'join', node: member, through: [0] },
  ];

  describe.each<[string, Plan, number]>([
    ['a publish', [{ at, do: 'publish', value: 'new' }], nodes],
    ['a hand-over', [{ at, do: 'hand-over', node: member }], nodes],
    ['a join', join, nodes - 1],
    ['a revocation', [{ at, do: 'revoke', node: member }], nodes],
  ])('after a mistake at any step of %s', (_operation, plan, members) => {
    // g[verify membership.supervision] g[verify membership.reread]
    it.each([
      ['an actor of the leader throws', { do: 'throw', node: 0, actor: '' }],
      ['an actor of the member throws', { do: 'throw', node: member, actor: '' }],
      ['a call of the leader’s store fails', { do: 'store-error', node: 0 }],
      ['a call of the member’s store fails', { do: 'store-error', node: member }],
    ] as const)('%s', (_title, mistake) => {
      const stuck: string[] = [];
      let after = 0;
      for (; after < stepsMax; after += 1) {
        const planned = [{ at, ...mistake, after }, ...plan];
        const { world, violations } = play({ seed: 1, nodes, members, keepsTrace: true, plan: planned });
        const happened = world.trace.records.find(({ event }) => event === 'mistake');
        world.close();
        if (happened === undefined) break;
        for (const { check, node, detail } of violations)
          stuck.push(`step ${after}, ${happened.detail}: ${check}: ${node} ${detail}`);
      }
      expect(stuck).toEqual([]);
      expect(after).toBeGreaterThan(0);
      expect(after).toBeLessThan(stepsMax);
    });
  });
});

it.each([
  { at, do: 'throw', node: 0, actor: 'applier', after: 0 },
  { at, do: 'store-error', node: 0, after: 0 },
])('simulate() refuses the step $do', (step) => {
  expect(() => simulate({ seed: 1, nodes: 2, plan: [step as never] })).toThrow(/only grove-sim plays/);
});
