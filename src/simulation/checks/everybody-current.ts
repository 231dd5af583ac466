/**
 * Checks that after the last fault every running member gets the leader's newest payload, and that no node
 * lost its membership.
 */
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';

export function everybodyCurrent(): Check {
  return {
    name: 'everybody-current',
    atEnd: (world) => {
      const { version } = world.leader;
      if (version === null) return [{ node: world.leader, detail: 'leads nothing' }];
      return membersBehind(world).map((node) => ({
        node,
        detail: `holds ${node.version?.seq ?? 'nothing'}, the leader ${version.seq}`,
      }));
    },
  };
}

/** Honest members that run and do not hold what the leader holds. */
export function membersBehind(world: World): readonly SimulatedNode[] {
  const { membership } = world.leader.context ?? {};
  if (membership === null || membership === undefined) return world.honest;
  const members = new Set(membership.members);
  return world.honest.filter((node) => {
    if (node.process === null || node.version?.hash === world.leader.version?.hash) return false;
    // A member of a grove that was founded again stays in the old one until an operator moves it.
    const isElsewhere = (node.context?.membership?.groveId ?? membership.groveId) !== membership.groveId;
    return members.has(node.fingerprint) && isIn(node) && !isElsewhere;
  });
}

/**
 * Whether the plan expects the node to be a member at the end. A node that left, or that holds a payload
 * which removes it, returns only through a new join, even if the leader lists it.
 */
function isIn({ version, context, mayBeOutside }: SimulatedNode): boolean {
  if (version === null) return !mayBeOutside;
  return context?.revoked !== true;
}
