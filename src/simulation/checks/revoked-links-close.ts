/** A node that applied a payload which removes a member has no link to it any more, within one round. */
import { isListed } from '../../node/protocol/index.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';

/** The payload that says so, the second the peer has to read it, and the close itself, on a slow link. */
const closedWithinMs = 8_000;

/**
 * What a node stored is believed, not what it reports: a bug that closes nothing may report nothing either.
 */
export function revokedLinksClose(): Check {
  return {
    name: 'revoked-links-close',
    stored: (world, node) => {
      if (node.lies !== null) return;
      const { starts } = node;
      const look = () => {
        const stranger = node.starts === starts ? strangerOf(world, node) : null;
        if (stranger !== null) world.violate('revoked-links-close', node, stranger);
      };
      world.later(closedWithinMs, look, node.number);
    },
    atEnd: (world) => world.findings((node) => strangerOf(world, node)),
  };
}

/** A peer with an open link that the current payload does not list. */
function strangerOf(world: World, node: SimulatedNode): string | null {
  const { process, context } = node;
  const { membership, revoked } = context ?? {};
  if (process === null || membership === null || membership === undefined) return null;
  // A removed node may keep links to its former members: one that accepts it has a payload which lists it
  // again.
  const members =
    revoked === true ? [membership.leaderFingerprint, ...(context?.formerMembers ?? [])] : membership.members;
  for (const link of process.transport.links) {
    const isOpen = link.isAccepted && !link.isOver && !link.isClosing;
    if (!isOpen || isListed(members, link.fingerprint)) continue;
    const other = world.byFingerprint(link.fingerprint);
    // It asks for the payload in force, and is shown out in a moment.
    if (other !== undefined && world.formerMembersMayAsk(node, other)) continue;
    const name = other?.name ?? link.fingerprint;
    return `is still linked to ${name}, which is no member by payload ${membership.version.seq}`;
  }
  return null;
}
