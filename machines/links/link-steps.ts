/**
 * The steps in the life of one link: the link opens, the peer sends its hello, the two nodes exchange
 * addresses, and the link closes.
 */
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
 * Records a new link and starts its peer actor. The peer actor needs the grove's id and the leader's
 * fingerprint. A joining node has no payload yet, so it takes both from the invite.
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
 * Whether this node treats the peer as a member, rather than as a former member. Normally the payload in
 * force decides that. A node that has itself been removed counts only the nodes that it still dials. If the
 * grove's leader can change, those are the members that it knew before its removal. Otherwise it is only the
 * leader.
 */
function isFellow(context: LinkFacts, fingerprint: string): boolean {
  return isListed(membersToDial(context), fingerprint);
}

/**
 * Handles the first hello of a member on a new link. It tells operators, the dial loop and the publisher
 * about the link, and sends the peer the addresses of other members.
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
  // During a takeover the node does not lead yet, but its publisher already runs and waits to hear which
  // versions the members have.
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
  // This peer may have claimed earlier that this node was removed. It has now accepted a link, so its claim
  // is dropped.
  //
  // But keep the claim if the peer has a newer payload than this node. That payload may be the removal
  // itself, and members greet a removed node too, so the hello proves nothing. If the payload turns out to
  // list this node, the claim is dropped when the payload is applied.
  if (record.ahead !== undefined || !context.revocationReporters.includes(fingerprint))
    return { changes: {}, effects };
  const revocationReporters = context.revocationReporters.filter((reporter) => reporter !== fingerprint);
  return { changes: { revocationReporters }, effects };
}

// g[impl removal.sent-nothing-else] g[impl removal.still-heard]
/**
 * Answers the hello of a former member by sending it the payload that removed it. The link then stays open
 * for a moment, in case the former member has a newer payload to send.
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
 * Makes a new leader publish its state again, with a number above that of a member's version. For example, a
 * member still holds version 1,020 from a leader that has been replaced, while the current leader is at
 * version 1,010. When the two link, the leader publishes a version above 1,020, so that the member's numbers
 * keep rising.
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
  // Do not republish if the current version is only seconds old. Otherwise a member that lies about its
  // version could make the leader publish with every hello.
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
 * Whether this node and the peer have dialled each other, so that there is a second link in the opposite
 * direction. If so, the peer has already received this node's list of addresses over that other link.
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
    // Skip this peer if all the changes are about its own addresses.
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
 * The dial loop has found that the node does not need its link to this peer. A node with a metered connection
 * closes the link at once. Any other node leaves the decision to the broadcast tree, which keeps the link if
 * payloads travel over it.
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
 * Passes on the applier's verdict about a payload, for the link that delivered the payload. Nothing happens
 * if that link has closed in the meantime, for example while a full disk delayed the verdict.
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
 * Whether a link closed in an orderly way, so that it needs no immediate redial. A close is orderly if its
 * code is `ok`, or if the link was the duplicate of another link.
 *
 * There is one exception. If the peer closed the link as a duplicate, but this node has no other link to that
 * peer, the peer must be linked to a clone of this node. A redial then lets the peer detect the clone.
 */
function isOrderly({ by, code, fingerprint }: PeerClosed, others: LinkFacts['links']): boolean {
  if (by === 'transport') return false;
  if (code !== closeCodes.duplicate) return code === closeCodes.ok;
  return by === 'us' || Object.values(others).some((link) => link.fingerprint === fingerprint);
}

/** Describes how a link ended, as a text for operators. */
export function endText({ by, code, reason, aborted }: PeerClosed): string {
  const word = code === null ? 'time-out' : by === 'transport' ? `transport ${code}` : closeCodeName(code);
  const why = aborted === null ? reason : abortReasonText(aborted);
  return why === '' || why === word ? word : `${word}: ${why}`;
}

// g[impl gossip.suspicion]
/**
 * Records that a peer has closed its link with the claim that this node was removed. The node starts to
 * suspect that it really was removed once the leader says so, or two other peers do.
 */
export function hearRevocation(context: LinkFacts, event: PeerClosed): LinkStep {
  const { publishes, membership, input } = context;
  // The leader has handed the grove over to this node, which is now taking over. Ignore claims that this node
  // was removed, so that they do not stop the takeover. That is safe in both possible cases:
  // - The leader's permission for the hand-over (the grant) is still valid. It then outranks the grant of any
  //   standby that has taken over in the meantime.
  // - The leader has withdrawn the grant. The takeover then has no lasting effect anyway.
  const takesHandedOver = publishes && membership?.succession?.next === input.ownFingerprint;
  if (takesHandedOver || !saysRemoved(context, event)) return nothing;
  const reporters = context.revocationReporters.filter((reporter) => reporter !== event.fingerprint);
  return changing({ revocationReporters: [...reporters, event.fingerprint].slice(-revocationReportsMin) });
}

/**
 * Whether the peer has closed the link with a believable claim that this node was removed.
 *
 * The claim names the `seq` of the version that removed this node. If this node already has that `seq` or a
 * higher one, the claim is outdated: either the node was invited again, or that version was discarded.
 *
 * But numbers from different leaders cannot be compared. So if the peer's hello showed that the peer has a
 * newer payload, for example from a later leader, the claim is believed whatever its `seq`.
 */
export function saysRemoved(context: LinkFacts, event: PeerClosed): boolean {
  if (event.by !== 'peer' || event.code !== closeCodes.revoked) return false;
  const { membership, links } = context;
  const removedAt = parseRevokedReason(event.reason);
  if (removedAt === null) return event.fingerprint === membership?.leaderFingerprint;
  return removedAt > (membership?.version.seq ?? 0) || isAhead(context, links[event.linkId]?.ahead);
}

/**
 * Peers may have claimed that this node was removed. When a new payload comes into force, this forgets the
 * claims that the payload disproves.
 */
export function forgetRemovalReports(
  { revocationReporters, membership, join, publishes }: LinkFacts,
  { node }: NodeChanged,
): LinkStep {
  // Right after it has started, the links actor is told the current payload. That payload is not new, so it
  // does not disprove the stored claims that this node was removed.
  const isStarting = membership === null && join === null && !publishes;
  if (isStarting || revocationReporters.length === 0 || node.revoked || node.membership === membership)
    return nothing;
  return changing({
    revocationReporters: removalReportersAfter({ revocationReporters, membership }, node.membership),
  });
}

/**
 * During a takeover, the dial loop sends `members.sought` once it has linked with all reachable members. The
 * event goes to the publisher by way of the links actor, which also tells the publisher each member's
 * version. This ensures that the publisher knows all those versions before it stops waiting.
 */
export function passSought(_context: LinkFacts, event: MembersSought): LinkStep {
  return sending({ do: 'publisher', event });
}
