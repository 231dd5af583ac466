/** The steps in the life of one link: it opens, its peer greets, addresses pass over it, and it closes. */
import {
  abortReasonText,
  closeCodeName,
  closeCodes,
  isLater,
  isListed,
  parseRevokedReason,
  parseTimestamp,
  renewReason,
  revocationReportsMin,
  revokedReason,
  seqJumpMax,
} from '../../src/node/protocol/index.ts';
import type { PeerEntry, VersionId } from '../../src/node/protocol/types.ts';
import { peerName } from '../actor-of-node.ts';
import type { LinkDialled, LinkRetire, MembersSought, PeersChanged } from '../dial/dial-events.ts';
import type { LinkAccepted, Membership, Publish } from '../events.ts';
import type { SupervisorToTree } from '../gossip-events.ts';
import type {
  CandidateJudged,
  LinksToPeer,
  PeerClosed,
  PeerGreeted,
  PeerHints,
} from '../peer/peer-events.ts';
import { changing, nothing, sending } from '../step.ts';
import {
  doubtOf,
  isAhead,
  type LinkEffect,
  type LinkFacts,
  type LinkRecord,
  type LinkStep,
  membersToDial,
  removalReportersAfter,
} from './links-context.ts';
import type { NodeChanged } from './links-events.ts';
import { endOf } from './subscribers.ts';

/**
 * Records a new link and starts its peer actor. A joining node takes the grove's id and the leader from the
 * invite.
 */
export function greetPeer(context: LinkFacts, event: LinkAccepted | LinkDialled): LinkStep {
  const { linkId, fingerprint, address } = event;
  const direction = event.type === 'link.accepted' ? 'inbound' : 'outbound';
  const link = { linkId, fingerprint, direction, address } as const;
  const order = context.linksMade + 1;
  const record: LinkRecord = {
    ...link,
    order,
    boot: null,
    greetedAt: null,
    retiring: false,
    ...(event.type === 'link.accepted' && event.removal !== undefined ? { removal: event.removal } : {}),
  };
  const { ownFingerprint, boot } = context.input;
  const { groveId = null, leaderFingerprint = '' } = context.membership ?? context.join?.pin ?? {};
  const joins = context.membership === null;
  const input = { ...link, ownFingerprint, boot, groveId, leaderFingerprint, joins };
  return {
    changes: { links: { ...context.links, [linkId]: record }, linksMade: order },
    effects: [
      { do: 'spawn-peer', input },
      {
        do: 'tree',
        event: { type: 'link.opened', linkId, fingerprint, isKnown: isKnownPeer(context, fingerprint) },
      },
    ],
  };
}

/** Whether the peer is linked now, or has been since this process started. */
function isKnownPeer({ links, boots }: LinkFacts, fingerprint: string): boolean {
  return (
    boots[fingerprint] !== undefined || Object.values(links).some((link) => link.fingerprint === fingerprint)
  );
}

/** Closes a link that the node cannot use in its current state. */
export function turnAway(_context: LinkFacts, { linkId }: { readonly linkId: string }): LinkStep {
  const reason = 'this node is in no grove';
  return sending({
    do: 'endpoint',
    event: { type: 'link.reject', linkId, code: closeCodes.unauthorised, reason },
  });
}

export function noteGreeted(context: LinkFacts, event: PeerGreeted): LinkStep {
  const { linkId, boot, at } = event;
  const record = context.links[linkId];
  if (record === undefined) return nothing;
  const claimed = claimOf(event);
  const ahead = isAhead(context, claimed) ? { ahead: claimed } : {};
  const greeted = { ...record, boot, greetedAt: at, ...ahead, ...doubtOf(event) };
  return changing({ links: { ...context.links, [linkId]: greeted } });
}

function claimOf({ seq, termChain }: PeerGreeted): Pick<VersionId, 'seq' | 'termChain'> {
  return termChain === undefined ? { seq } : { seq, termChain };
}

/**
 * Whether the peer is a member or, on a removed node, one of the members that it still dials. Other peers are
 * former members.
 */
function isFellow(context: LinkFacts, fingerprint: string): boolean {
  return isListed(membersToDial(context), fingerprint);
}

/**
 * After a member's greeting: tells operators, the dial loop and the publisher, and sends the known addresses
 * to the peer.
 */
export function welcomePeer(context: LinkFacts, event: PeerGreeted): LinkStep {
  const { linkId, fingerprint, at } = event;
  const record = context.links[linkId];
  if (record === undefined) return nothing;
  const { membership } = context;
  if (membership !== null && !isFellow(context, fingerprint)) return answerFormer(record, membership);
  const { direction, address } = record;
  const ahead = record.ahead === undefined ? {} : { isAhead: true };
  const effects: LinkEffect[] = [
    { do: 'emit', event: { type: 'grove.peer-connected', fp: fingerprint, direction, address } },
    { do: 'dialLoop', event: { type: 'link.up', linkId, fingerprint, address, direction, at, ...ahead } },
  ];
  const claimed = claimOf(event);
  const leads = context.membership?.role === 'leader';
  // The publisher must hear of the greeting during a takeover too, because it waits for members before the
  // node leads.
  if (leads || context.publishes)
    effects.push({
      do: 'publisher',
      event: { type: 'member.heard', fingerprint, ...claimed, ...doubtOf(event) },
    });
  if (leads) effects.push(...goOnAbove(context, claimed, at));
  if (context.peerEntries.length > 0 && !isCrossing(context, event)) {
    effects.push({ do: 'peer', linkId, event: tellOf(context.peerEntries) });
  }
  // g[impl gossip.suspicion]
  // A greeting withdraws the peer's report of this node's removal, unless the peer is ahead: members greet a
  // removed node too. If the peer's newer payload lists this node again, that payload clears all such
  // reports.
  if (record.ahead !== undefined || !context.revocationReporters.includes(fingerprint))
    return { changes: {}, effects };
  const revocationReporters = context.revocationReporters.filter((reporter) => reporter !== fingerprint);
  return { changes: { revocationReporters }, effects };
}

// g[impl removal.sent-nothing-else] g[impl removal.still-heard]
/**
 * Sends a former member the payload that removed it. The link stays open briefly, so that the peer can send a
 * newer payload.
 */
function answerFormer({ linkId, removal }: LinkRecord, { version }: Membership): LinkStep {
  const reason = revokedReason(version.seq);
  const proof: LinkEffect[] =
    removal === undefined
      ? []
      : [{ do: 'tree', event: { type: 'link.revoked', linkId, version: removal, isFormer: true } }];
  return sending(...proof, {
    do: 'peer',
    linkId,
    event: { type: 'peer.retire', code: closeCodes.revoked, reason },
  });
}

const goOnAboveMs = 10_000;

// g[impl terms.numbers]
/**
 * Makes the leader republish with a higher number when a member greets with a higher `seq` than the leader's,
 * which it got under another chain of terms.
 */
function goOnAbove(
  { input, membership }: LinkFacts,
  claimed: Pick<VersionId, 'seq' | 'termChain'>,
  at: string,
): LinkEffect[] {
  const { seq } = claimed;
  if (membership === null || seq <= membership.version.seq || seq - membership.version.seq > seqJumpMax)
    return [];
  if (isLater({ hash: '', ...claimed }, membership.version)) return [];
  // Rate limit: a member that claims false versions must not make the leader publish at every greeting.
  const ageMs = (parseTimestamp(at) ?? 0) - (parseTimestamp(membership.createdAt) ?? 0);
  if (ageMs < goOnAboveMs) return [];
  const event: Publish = {
    type: 'publish',
    requestId: `above.${seq}`,
    change: { kind: 'republish', above: seq },
    expectSeq: null,
    force: false,
    actor: { kind: 'node', id: input.ownFingerprint, display: 'change of leaders' },
  };
  return [{ do: 'publisher', event }];
}

function tellOf(entries: readonly PeerEntry[]): LinksToPeer {
  return { type: 'peer.say', message: { type: 'peers', entries } };
}

/**
 * Whether this node and the peer dialled each other. If so, the peer's process has already received our
 * addresses over the other link.
 */
function isCrossing({ links }: LinkFacts, { linkId, fingerprint, boot }: PeerGreeted): boolean {
  const direction = links[linkId]?.direction;
  return Object.values(links).some(
    (other) => other.fingerprint === fingerprint && other.boot === boot && other.direction !== direction,
  );
}

// g[impl hint.when]
/** Sends changed addresses to the linked peers, and keeps the full list for peers that link later. */
export function sendPeerNews(context: LinkFacts, { entries, news }: PeersChanged): LinkStep {
  const effects = Object.values(context.links).flatMap(({ linkId, fingerprint, greetedAt }) => {
    // A peer is not sent changes about itself.
    const isNews = news.some((entry) => entry.fingerprint !== fingerprint);
    // g[impl removal.sent-nothing-else]
    if (greetedAt === null || !isNews || !isFellow(context, fingerprint)) return [];
    return { do: 'peer', linkId, event: tellOf(news) } satisfies LinkEffect;
  });
  return { changes: { peerEntries: entries }, effects };
}

export function passHints(_context: LinkFacts, { fingerprint, entries }: PeerHints): LinkStep {
  return sending({ do: 'dialLoop', event: { type: 'hints', from: fingerprint, entries } });
}

// g[impl dial.metered]
/**
 * Offers a surplus link to the tree, which keeps it if it carries payloads. A metered node closes the link in
 * any case.
 */
export function offerSurplus({ input, links }: LinkFacts, { fingerprint }: LinkRetire): LinkStep {
  if (input.metered) {
    const event = { type: 'peer.close' as const, code: closeCodes.ok, reason: 'this node keeps one link' };
    const ofPeer = Object.values(links).filter((link) => link.fingerprint === fingerprint);
    return { changes: {}, effects: ofPeer.map(({ linkId }) => ({ do: 'peer', linkId, event })) };
  }
  return sending({ do: 'tree', event: { type: 'link.surplus', fingerprint } });
}

/**
 * Passes the verdict on a payload to its link, which may have closed while a full disk delayed the judgement.
 */
export function passVerdict(context: LinkFacts, event: CandidateJudged): LinkStep {
  const { linkId, outcome } = event;
  if (context.links[linkId] === undefined) return nothing;
  switch (outcome.kind) {
    case 'duplicate':
      return toTree({ type: 'payload.copied', linkId, seq: outcome.seq });
    case 'forked':
      return toTree({ type: 'payload.forked', linkId, version: outcome.version });
    case 'refused':
    case 'parked':
      return sending({ do: 'peer', linkId, event });
    default:
      return nothing;
  }
}

function toTree(event: SupervisorToTree): LinkStep {
  return sending({ do: 'tree', event });
}

export function forgetLink(context: LinkFacts, event: PeerClosed): LinkStep {
  const { linkId, fingerprint } = event;
  const record = context.links[linkId];
  if (record === undefined) return nothing;
  const { [linkId]: _gone, ...links } = context.links;
  const reason = endText(event);
  const effects: LinkEffect[] = [{ do: 'stop', id: peerName(linkId) }, ...endOf(record, event)];
  if (event.greeted)
    effects.push({ do: 'emit', event: { type: 'grove.peer-disconnected', fp: fingerprint, reason } });
  if (event.greeted || record.direction === 'outbound') {
    const { greeted } = event;
    const isRenewed = record.direction === 'outbound' && event.by === 'us' && event.reason === renewReason;
    const down = {
      type: 'link.down' as const,
      linkId,
      fingerprint,
      greeted,
      error: !isOrderly(event, links),
      ...(event.by === 'peer' && event.code === closeCodes.revoked && { saysRevoked: true }),
      ...(isRenewed && { isRenewed }),
      reason,
    };
    effects.push({ do: 'dialLoop', event: event.at === null ? down : { at: event.at, ...down } });
  }
  return { changes: { links }, effects };
}

/**
 * Whether a closed link needs no immediate redial: it closed with `ok`, or as the duplicate of another link.
 * If the peer closed a duplicate and this node has no other link to it, the peer kept a link to a clone of
 * this node. A redial lets it detect the clone.
 */
function isOrderly({ by, code, fingerprint }: PeerClosed, others: LinkFacts['links']): boolean {
  if (by === 'transport') return false;
  if (code !== closeCodes.duplicate) return code === closeCodes.ok;
  return by === 'us' || Object.values(others).some((link) => link.fingerprint === fingerprint);
}

/** How a link ended, in words for events and for an operator. */
export function endText({ by, code, reason, aborted }: PeerClosed): string {
  const word = code === null ? 'time-out' : by === 'transport' ? `transport ${code}` : closeCodeName(code);
  const why = aborted === null ? reason : abortReasonText(aborted);
  return why === '' || why === word ? word : `${word}: ${why}`;
}

// g[impl gossip.suspicion]
/**
 * Records a peer's report that this node was removed. The node suspects its removal after a report from the
 * leader, or after reports from two other peers.
 */
export function hearRevocation(context: LinkFacts, event: PeerClosed): LinkStep {
  const { publishes, membership, input } = context;
  // A hand-over to this node continues despite reports of its removal. Either its grant has the best rank, or
  // the grant was withdrawn and the takeover loses anyway.
  const takesHandedOver = publishes && membership?.succession?.next === input.ownFingerprint;
  if (takesHandedOver || !saysRemoved(context, event)) return nothing;
  const reporters = context.revocationReporters.filter((reporter) => reporter !== event.fingerprint);
  return changing({ revocationReporters: [...reporters, event.fingerprint].slice(-revocationReportsMin) });
}

/**
 * Whether the peer closed the link with a report of this node's removal that still counts. A report is
 * outdated if this node already has a payload with the reported number, because that payload lists the node
 * or was replaced. Numbers from different terms cannot be compared, so a peer that greeted with later terms
 * is always believed.
 */
export function saysRemoved(context: LinkFacts, event: PeerClosed): boolean {
  if (event.by !== 'peer' || event.code !== closeCodes.revoked) return false;
  const { membership, links } = context;
  const removedAt = parseRevokedReason(event.reason);
  if (removedAt === null) return event.fingerprint === membership?.leaderFingerprint;
  return removedAt > (membership?.version.seq ?? 0) || isAhead(context, links[event.linkId]?.ahead);
}

/** Forgets the reports of this node's removal that a new payload outdates. */
export function forgetRemovalReports(
  { revocationReporters, membership, join, publishes }: LinkFacts,
  { node }: NodeChanged,
): LinkStep {
  // A links actor that has just started keeps the reports of removal that were stored with the current
  // payload.
  const isStarting = membership === null && join === null && !publishes;
  if (isStarting || revocationReporters.length === 0 || node.revoked || node.membership === membership)
    return nothing;
  return changing({
    revocationReporters: removalReportersAfter({ revocationReporters, membership }, node.membership),
  });
}

/**
 * `members.sought` passes through the links actor, so that it reaches the publisher after the greeting of the
 * last member.
 */
export function passSought(_context: LinkFacts, event: MembersSought): LinkStep {
  return sending({ do: 'publisher', event });
}
