/** A node trusts, for gossip, exactly the members of the payload in force. */
import type { SupervisorContext as Context } from '../../../machines/supervisor/supervisor-context.ts';
import { memoized } from '../../node/protocol/index.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';

export function trustIsMembership(): Check {
  const looked = new Map<
    number,
    { members: readonly string[]; changes: number; starts: number; state: string }
  >();
  return {
    name: 'trust-is-membership',
    afterChange: (world, node) => {
      const { process, context } = node;
      if (process === null || context === null) return null;
      const state = lifeOf(node);
      // Leaving and stopping nodes have closed their gate. A joining node dials and accepts no links.
      if (!['member', 'revoked', 'removed', 'outside'].includes(state)) return null;
      const members = trustedBy(state, context);
      const changes = process.transport.trustChanges;
      const before = looked.get(node.number);
      const isAsBefore =
        before?.changes === changes && before.starts === node.starts && before.state === state;
      if (isAsBefore && before.members === members) return null;
      looked.set(node.number, { members, changes, starts: node.starts, state });
      // A payload that changes a param lists whom the one before listed.
      return isAsBefore && isSameList(before.members, members) ? null : compare(world, node, members);
    },
  };
}

const nobody: readonly string[] = [];

function trustedBy(state: string, { membership, revoked, formerMembers }: Context): readonly string[] {
  if (state === 'member' && !revoked) return membership?.members ?? nobody;
  // A node removed from a grove with standbys accepts its former fellow members, any other revoked one the
  // leader.
  return state === 'revoked' && membership !== null ? [membership.leaderFingerprint] : formerMembers;
}

function isSameList(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((fingerprint, index) => fingerprint === others[index]);
}

/** The top state of the node's life. */
function lifeOf(node: SimulatedNode): string {
  const value = node.process?.system.supervisor.getSnapshot().value ?? 'gone';
  return typeof value === 'string' ? value : (Object.keys(value)[0] ?? '');
}

/** Most nodes share one list of members. */
const setOf = memoized((members: readonly string[]) => new Set(members));

function compare(world: World, node: SimulatedNode, members: readonly string[]): string | null {
  const { process } = node;
  if (process === null) return null;
  const listed = setOf(members);
  for (const other of world.nodes) {
    const trusts = process.transport.trusts(other.fingerprint);
    if (trusts && !listed.has(other.fingerprint) && !world.formerMembersMayAsk(node, other))
      return `trusts ${other.name}, which is no member`;
    if (!trusts && listed.has(other.fingerprint)) return `does not trust ${other.name}, which is a member`;
  }
  return null;
}
