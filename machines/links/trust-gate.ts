/**
 * Which nodes may open a link in each state of the links actor, and which open links close when the state
 * changes.
 */

import { closeCodes, leavingReason } from '../../src/node/protocol/index.ts';
import type { Membership, TrustSet } from '../events.ts';
import { nothing, sending, together } from '../step.ts';
import { callersOf, type LinkEffect, type LinkFacts, type LinkStep } from './links-context.ts';
import type { NodeChanged } from './links-events.ts';

/**
 * The trust gate of a member. In a grove whose leader can change, the gate admits former members too, because
 * a thief of the leader's key may have removed them wrongly.
 */
function trustOf({ members, version, succession }: Membership): TrustSet {
  const trust = { type: 'trust.set' as const, members, seq: version.seq };
  return succession === undefined ? trust : { ...trust, admitsFormer: true };
}

// g[impl membership.trust] g[impl gossip.revocation]
/**
 * Sets the trust gate to the members of the payload in force. Removed members are told of their removal
 * before the gate shuts them out.
 */
export function followMembers(
  { links, membership }: LinkFacts,
  { membersRemoved = [] }: NodeChanged,
): LinkStep {
  if (membership === null) return nothing;
  const event = { type: 'peer.revoke' as const, version: membership.version };
  const revoked = Object.values(links)
    .filter(({ fingerprint }) => membersRemoved.includes(fingerprint))
    .map(({ linkId }): LinkEffect => ({ do: 'peer', linkId, event }));
  return sending(...revoked, { do: 'endpoint', event: trustOf(membership) });
}

/**
 * Sets the trust gate during a join. It admits the invite's leader if the invite says that the leader dials.
 * If the node rejoins after rebuilding its database, it admits the members that the node knew before.
 */
export function trustInviter({ join }: LinkFacts): LinkStep {
  const members = callersOf(join);
  if (members.length === 0) return nothing;
  return setGate({ members, seq: 0, farewell: notNow });
}

const notNow = { code: closeCodes.ok, reason: 'this node takes no links now' };

export function closeJoin(context: LinkFacts): LinkStep {
  const closed = closeLinks(context, closeCodes.ok, 'the join was given up');
  return callersOf(context.join).length > 0 ? together(closed, trustNobody(context)) : closed;
}

export function closeRevoked(context: LinkFacts): LinkStep {
  return closeLinks(context, closeCodes.ok, 'this node was revoked');
}

/** Closes all links of a node that leaves its grove, and forgets what it knew of the grove's peers. */
export function closeLeaving(context: LinkFacts): LinkStep {
  const { effects } = closeLinks(context, closeCodes.ok, leavingReason);
  return { changes: { revocationReporters: [], peerEntries: [], boots: {}, conflicts: {} }, effects };
}

export function trustNobody({ membership }: LinkFacts): LinkStep {
  return setGate({ members: [], seq: membership?.version.seq ?? 0 });
}

// g[impl membership.return]
/**
 * Sets the trust gate of a revoked node. It admits only the leader, which dials the node after inviting it
 * again.
 */
export function trustLeader({ membership }: LinkFacts): LinkStep {
  if (membership === null) return nothing;
  return setGate({ members: [membership.leaderFingerprint], seq: membership.version.seq, farewell: notNow });
}

// g[impl terms.removed] g[impl removal.still-heard]
/**
 * Sets the trust gate of a node that was removed from a grove whose leader can change. The node accepts links
 * from its former fellow members, and dials them every ten minutes, because one of them may have a newer
 * payload that undoes the removal. It also admits members that were removed earlier, because a thief of the
 * leader's key may have removed them too.
 */
export function trustFormerMembers({ formerMembers, membership }: LinkFacts): LinkStep {
  if (formerMembers.length === 0) return nothing;
  return setGate({ members: formerMembers, seq: membership?.version.seq ?? 0, admitsFormer: true });
}

// g[impl gossip.stopping]
/**
 * Closes the trust gate of a stopping node. Members that dial now are refused with the reason that the node
 * stops, so that they do not conclude that they were removed.
 */
export function receiveNobody({ membership }: LinkFacts): LinkStep {
  return setGate({ members: [], seq: membership?.version.seq ?? 0, farewell });
}

export const farewell = { code: closeCodes.shuttingDown, reason: 'this node stops' };

function setGate(gate: Omit<TrustSet, 'type'>): LinkStep {
  return sending({ do: 'endpoint', event: { type: 'trust.set', ...gate } });
}

/** Closes every link of a stopping node. */
export function closeForGood(context: LinkFacts): LinkStep {
  return closeLinks(context, farewell.code, farewell.reason);
}

function closeLinks({ links }: LinkFacts, code: number, reason: string): LinkStep {
  const event = { type: 'peer.close', code, reason } as const;
  return { changes: {}, effects: Object.keys(links).map((linkId) => ({ do: 'peer', linkId, event })) };
}
