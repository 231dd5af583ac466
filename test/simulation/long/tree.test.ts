/**
 * The broadcast tree under broken links stays shallow and sends few redundant copies. `TREE_SEEDS` in the
 * environment plays more groves.
 */
import { expect, it } from 'vitest';
import { noFaults, play, standardPlan } from '../../../src/simulation/plan/index.ts';
import { resultOf } from '../../../src/simulation/report/result.ts';
import { variations } from '../../long-run.ts';

const nodes = 60;
const latencyMs = 40;
const seeds = Array.from({ length: Number(process.env.TREE_SEEDS ?? '') || 1 }, (_, index) => index + 1);

// g[verify gossip.swap] g[verify gossip.graft]
// The tests of the pure broadcast tree prove when a node swaps or grafts a link.
it.each(seeds)('a tree whose links keep breaking does not grow deeper with each (seed %i)', (seed) => {
  const plan = standardPlan({ ...noFaults, seed, nodes, publishes: 20, breakLinks: 0.05 });
  const played = play({ seed, nodes, warmUp: 1, conditions: { latencyMs }, plan });
  const { summary, publishes, violations } = resultOf(played, { scenario: null, wallMs: 0, rssBytes: 0 });
  played.world.close();
  expect(violations).toEqual([]);
  const slowest = Math.max(...publishes.map(({ all_ms }) => all_ms ?? Number.POSITIVE_INFINITY)) / latencyMs;
  expect(slowest).toBeLessThanOrEqual(summary.latencies_allowed);
  expect(summary.copies_per_node).toBeLessThanOrEqual(1.3);
});

// g[verify gossip.burst]
// With seed 3 a member asks a peer that crashed just after its announcement, and waits `treeTimes.answer` for
// it. `bursts.test.ts` loses a link during a burst in a small grove.
it.each(variations(5, 6))(
  'members behind a crashed node get each payload of a burst in time (seed %i)',
  (seed) => {
    const plan = standardPlan({ ...noFaults, seed, nodes: 100, publishes: 20, crashes: 5 });
    const played = play({ seed, nodes: 100, warmUp: 1, conditions: { latencyMs }, plan });
    const { summary, violations } = resultOf(played, { scenario: null, wallMs: 0, rssBytes: 0 });
    played.world.close();
    expect(violations).toEqual([]);
    expect(summary.all_latencies_max).toBeLessThanOrEqual(summary.latencies_allowed);
  },
);

// g[verify gossip.pull]
// The tests of the pure broadcast tree prove when a node asks for a payload.
it.each(seeds)('a long payload is asked of nobody while the tree is about to bring it (seed %i)', (seed) => {
  // Its list of members alone makes the payload a long one, and every link carries payloads, since none was
  // pruned.
  const plan = standardPlan({ ...noFaults, seed, nodes: 120, publishes: 1 });
  const played = play({ seed, nodes: 120, warmUp: 1, conditions: { latencyMs }, plan });
  const { summary, publishes } = resultOf(played, { scenario: null, wallMs: 0, rssBytes: 0 });
  played.world.close();
  expect(publishes.map(({ reached }) => reached)).toEqual([120]);
  expect(summary.copies_per_node).toBeLessThanOrEqual(1.1);
});
