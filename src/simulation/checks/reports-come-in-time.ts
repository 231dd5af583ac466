/**
 * What a leader has to know a few seconds after a publish: that each member which it can reach over open
 * links has the payload. A plan says for which of its publishes that is checked, because it is impossible
 * during some faults.
 */
import { reportsKnownTo } from '../world/known-reports.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';

export const reportsComeInTime = 'reports-come-in-time';

/** Looks at the leader's reports `withinMs` from now. */
export function expectReports(world: World, withinMs: number): void {
  const { leader } = world;
  const atPublish = reachable(world);
  world.later(withinMs, () => {
    const known = reportsKnownTo(leader);
    const seq = leader.version?.seq ?? 0;
    for (const node of reachable(world)) {
      if (!atPublish.has(node) || node.version?.seq !== seq) continue;
      const reported = known.get(node.fingerprint)?.report.seq;
      if (reported !== seq)
        world.violate(reportsComeInTime, leader, `has not heard that ${node.name} holds ${seq}`);
    }
  });
}

/** Honest running nodes with a way to the leader over open links between such nodes. */
export function reachable(world: World): ReadonlySet<SimulatedNode> {
  const found = new Set([world.leader]);
  const runs = ({ process, lies }: SimulatedNode) => process !== null && lies === null;
  for (const node of found) {
    for (const { isOver, way, other } of node.process?.transport.links ?? []) {
      const peer = world.node(other.host.node);
      if (!isOver && !other.isOver && !way.blocked && !other.way.blocked && runs(peer)) found.add(peer);
    }
  }
  found.delete(world.leader);
  return found;
}
