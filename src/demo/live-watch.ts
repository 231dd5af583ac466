/** Reports changes that the user makes while the nodes run, each when the last node has it. */
import type { DemoNode } from './demo-node.ts';
import type { Applied } from './event-watch.ts';

/** Changes that some nodes still lack; a node that skipped one never reports it. */
const unfinishedMax = 64;

export function createLiveWatch(
  nodesCount: number,
  show: (seq: number, paramsChanged: readonly string[], ms: number) => void,
) {
  const unfinished = new Map<number, Map<DemoNode, Applied>>();
  let isLive = false;
  return {
    /** Starts the reports. Before that, the demo reports its own changes. */
    begin: () => {
      isLive = true;
    },
    note: (node: DemoNode, applied: Applied) => {
      if (!isLive) return;
      const { seq, at } = applied;
      const nodes = unfinished.getOrInsertComputed(seq, () => new Map()).set(node, applied);
      const [oldest] = unfinished.keys();
      if (unfinished.size > unfinishedMax && oldest !== undefined) unfinished.delete(oldest);
      if (nodes.size < nodesCount) return;
      unfinished.delete(seq);
      const all = [...nodes.values()];
      // Each node names only the params that changed for itself.
      const names = new Set(all.flatMap(({ paramsChanged }) => paramsChanged));
      show(seq, [...names], at - Math.min(...all.map((one) => one.at)));
    },
  };
}
