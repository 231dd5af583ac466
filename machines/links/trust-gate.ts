/**
 * The trust gate decides which nodes may open a link to this node. This file sets the gate for each state of
 * the links actor, and closes the open links that a new state does not allow.
 */

import { closeCodes, leavingReason } from '../../src/node/protocol/index.ts';
import type { Membership, TrustSet } from '../events.ts';
import { nothing, sending, together } from '../step.ts';
import { callersOf, type LinkEffect, type LinkFacts, type LinkStep } from './links-context.ts';
import type { NodeChanged } from './links-events.ts';

/**
 * Builds the setting that says who may connect to this node while it is a member. If the grove's leader can
 * change, former members may connect too. They may have been removed wrongly, by somebody who had stolen the
 * leader's key.
 */
function trustOf({ members, version, succession }: Membership): TrustSet {
  const trust = { type: 'trust.set' as const, members, seq: version.seq };
  return succession === undefined ? trust : { ...trust, admitsFormer: true };
}

// g[impl membership.trust] g[impl gossip.revocation]
/**
 * Allows connections from the members of the payload in force. If that payload removes linked members, their
 * links are first closed with the reason that they were removed.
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
 * Sets who may connect during a join. The leader may connect if the invite says that it will dial this node.
 * If the node is rejoining after it has rebuilt its database, the members that it knew before may connect.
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
 * Sets who may connect to a revoked node. Only the leader may, because the leader dials the node when it
 * invites the node again.
 */
export function trustLeader({ membership }: LinkFacts): LinkStep {
  if (membership === null) return nothing;
  return setGate({ members: [membership.leaderFingerprint], seq: membership.version.seq, farewell: notNow });
}

// g[impl terms.removed] g[impl removal.still-heard]
/**
 * Sets who may connect to this node after it was removed from a grove whose leader can change.
 *
 * A thief who stole the leader's key may have published the removal, and a newer payload may undo it. So this
 * node accepts links from the members that it knew, and dials them every ten minutes. It also accepts members
 * that were removed earlier, because the thief may have removed them too.
 */
export function trustFormerMembers({ formerMembers, membership }: LinkFacts): LinkStep {
  if (formerMembers.length === 0) return nothing;
  return setGate({ members: formerMembers, seq: membership?.version.seq ?? 0, admitsFormer: true });
}

// g[impl gossip.stopping]
/**
 * Refuses all new links while the node is stopping. The refusal says that the node is stopping, so that a
 * member that dials now does not conclude that it was removed.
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
