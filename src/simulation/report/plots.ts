/**
 * Two plots: how each publish of a run reached the nodes over time, and how cost grows with the size of the
 * grove.
 */
import type { Played } from '../plan/play.ts';
import type { ScenarioResult } from './result.ts';
import { plotSvg, type Series } from './svg.ts';

/** A longer run shows its last twelve publishes. */
const curvesMax = 12;
/** Points of one curve: enough for any screen. */
const pointsMax = 200;

/** For each publish, how many nodes have it, over the time since the leader stored the version. */
export function spreadPlot({ world, settledAt }: Played): string {
  const spreads = world.spreads.all.filter(({ publishedAt }) => publishedAt >= settledAt).slice(-curvesMax);
  const series = spreads.map(({ seq, appliedAt, publishedAt }): Series => {
    const times = [...appliedAt]
      .filter((at) => !Number.isNaN(at))
      .map((at) => Math.max(0, at - publishedAt))
      .sort((left, right) => left - right);
    const every = Math.max(1, Math.ceil(times.length / pointsMax));
    const points = times
      .map((at, index): [number, number] => [at, index + 1])
      .filter((_, index) => index % every === 0 || index === times.length - 1);
    return { name: `number ${seq}`, points };
  });
  return plotSvg({
    title: `When each node has the version: ${world.nodes.length} nodes, seed ${world.seed}`,
    subtitle: `Links take ${world.network.conditions.latencyMs} ms on average`,
    x: { label: 'milliseconds since the leader stored the version' },
    y: { label: 'nodes that have the version' },
    series,
  });
}

/** Plots time and message counts against the number of nodes. */
export function growthPlot(results: readonly ScenarioResult[]): string {
  const by = (value: (result: ScenarioResult) => number | null): [number, number][] =>
    results.flatMap((result): [number, number][] => {
      const found = value(result);
      return found === null ? [] : [[result.nodes, found]];
    });
  return plotSvg({
    title: 'How a publish grows with the grove',
    subtitle: 'Time in units of a link’s mean latency; lines received and sent by one node for one publish',
    x: { label: 'nodes', log: true },
    y: { label: 'latencies, or lines' },
    series: [
      { name: 'allowed: log2(n) + 2', points: by(({ summary }) => summary.latencies_allowed), dashed: true },
      { name: 'last node, median', points: by(({ summary }) => summary.all_latencies_median), marked: true },
      { name: 'last node, worst', points: by(({ summary }) => summary.all_latencies_max), marked: true },
      { name: 'lines sent', points: by(({ summary }) => summary.messages_per_node), marked: true },
      { name: 'versions received', points: by(({ summary }) => summary.copies_per_node), marked: true },
    ],
  });
}
