/** Payloads and reports while publishes follow each other closely. */

import { expect, it } from 'vitest';
import { type Plan, play } from '../../src/simulation/plan/index.ts';
import { isLongRun, variations } from '../long-run.ts';

const burst: Plan = Array.from({ length: 40 }, (_, count) => ({
  at: 3_000 + count * 300,
  do: 'publish',
  value: `${count}`,
}));

/** From `at` on, the link between the leader and node 1 carries nothing and stays open. */
function burstWithSilentLink(at: number): Plan {
  return [
    ...burst,
    { at, do: 'cut-one-way', from: [1], to: [0] },
    { at, do: 'cut-one-way', from: [0], to: [1] },
  ];
}

// g[verify report.burst]
it.each([4, isLongRun ? 40 : 16])(
  '%i nodes report a burst of publishes in few lines, each version within five seconds and the last one soon',
  (nodes) => {
    const { world, violations, traffic } = play({ seed: 1, nodes, warmUp: 1, plan: burst });
    world.close();
    const heardMs = world.spreads.all.slice(1).map(({ publishedAt, reportedAt }) => reportedAt - publishedAt);
    expect([violations, heardMs.length]).toEqual([[], 40]);
    expect(Math.max(...heardMs)).toBeLessThan(5_000);
    expect(heardMs[0]).toBeLessThan(1_500);
    expect(heardMs.at(-1)).toBeLessThan(1_500);
    // A report and its confirmation every second would be 26 lines for each member.
    expect(traffic.reportLines / (nodes - 1)).toBeLessThan(15);
  },
);

// g[verify report.burst]
it.each(variations(6_200, 5_000, 6_600, 7_800))(
  'reports of a burst reach the leader within five seconds when a link of the leader goes silent at %i ms',
  (at) => {
    const { world } = play({ seed: 1, nodes: 16, warmUp: 1, plan: burstWithSilentLink(at) });
    world.close();
    const heardMs = world.spreads.all.slice(1).map(({ publishedAt, reportedAt }) => reportedAt - publishedAt);
    expect(Math.min(...heardMs)).toBeGreaterThan(0);
    expect(Math.max(...heardMs)).toBeLessThan(5_000);
  },
);

// g[verify gossip.burst]
it.each(
  variations(
    { nodes: 3, seed: 2, at: 10_600 },
    { nodes: 4, seed: 1, at: 9_400 },
    { nodes: 4, seed: 2, at: 10_600 },
  ),
)(
  'a member whose eager link goes silent in a burst lags less than three seconds ($nodes nodes, seed $seed)',
  ({ nodes, seed, at }) => {
    const { world } = play({ seed, nodes, warmUp: 1, plan: burstWithSilentLink(at), keepsTrace: true });
    world.close();
    const storedAt = world.trace.records
      .filter(({ node, event }) => node === 'n1' && event === 'stored')
      .map((record) => record.at)
      .slice(1);
    const gapsMs = storedAt.map((moment, index) => moment - (storedAt[index - 1] ?? moment));
    expect(Math.max(...gapsMs)).toBeLessThan(3_000);
    expect(storedAt.at(-1)).toBeGreaterThan(world.spreads.all.at(-1)?.publishedAt ?? Infinity);
  },
);

// g[verify report.step-back]
it('reports do not go to and fro while the leader is off for five seconds', () => {
  const plan: Plan = [
    { at: 0, do: 'stop', node: 0 },
    { at: 5_000, do: 'start', node: 0 },
    { at: 5_200, do: 'publish', value: 'back' },
  ];
  const { world, violations, traffic } = play({ seed: 1, nodes: 28, warmUp: 1, plan });
  world.close();
  expect(violations).toEqual([]);
  // Members that step back again and again send 56 lines each.
  expect(traffic.reportLines / 27).toBeLessThan(46);
});
