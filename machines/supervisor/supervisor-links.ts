/** The supervisor's steps about links: greeting, duplicates, clones, revocation, and the address book. */
import type { SavedRow } from '../../src/protocol/dialling/book.ts';
import {
  abortReasonText,
  closeCodeName,
  closeCodes,
  identityConflictMs,
  isLater,
  isListed,
  judgeBoot,
  judgeDuplicateLinks,
  parseRevokedReason,
  parseTimestamp,
  recordWith,
  revocationVoicesMin,
  revokedReason,
  seqJumpMax,
} from '../../src/protocol/index.ts';
import type { PeerEntry, Version } from '../../src/protocol/types.ts';
import { peerName } from '../actor-of-node.ts';
import { inTurn } from '../changes.ts';
import type {
  BookSave,
  LinkDialled,
  LinkRetire,
  MembershipChanged,
  PeersChanged,
} from '../dial/dial-events.ts';
import type { LinkAccepted, Publish, Standing, TrustSet, WorldChanged } from '../events.ts';
import type {
  PeerCloned,
  PeerClosed,
  PeerGreeted,
  PeerHints,
  SupervisorToPeer,
} from '../peer/peer-events.ts';
import {
  type LinkRecord,
  nothing,
  type SupervisorContext,
  type SupervisorEffect,
  type SupervisorStep,
  toLinks,
} from './supervisor-context.ts';

/** Another link: greet the peer on it. While joining, with what the invite says instead of a standing. */
export function greetPeer(context: SupervisorContext, event: LinkAccepted | LinkDialled): SupervisorStep {
  const { linkId, fingerprint, address } = event;
  const direction = event.type === 'link.accepted' ? ('inbound' as const) : ('outbound' as const);
  const order = context.linksMade + 1;
  const record: LinkRecord = {
    linkId,
    fingerprint,
    direction,
    address,
    order,
    boot: null,
    greetedAt: null,
    retiring: false,
    ...(event.type === 'link.accepted' && event.removal !== undefined ? { removal: event.removal } : {}),
  };
  const { ownFingerprint, boot } = context.input;
  const { groveId = null, leaderFingerprint = '' } = context.standing ?? context.join?.pin ?? {};
  const joins = context.standing === null;
  const input = {
    linkId,
    fingerprint,
    direction,
    address,
    ownFingerprint,
    boot,
    groveId,
    leaderFingerprint,
    joins,
  };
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

/** The peer is linked, or was since this process started. */
function isKnownPeer({ links, boots }: SupervisorContext, fingerprint: string): boolean {
  return (
    boots[fingerprint] !== undefined || Object.values(links).some((link) => link.fingerprint === fingerprint)
  );
}

/** Closes a link that the node cannot use in its current state. */
export function turnAway(
  _context: SupervisorContext,
  { linkId }: { readonly linkId: string },
): SupervisorStep {
  const reason = 'this node is in no grove';
  return {
    changes: {},
    effects: [
      { do: 'endpoint', event: { type: 'link.reject', linkId, code: closeCodes.unauthorised, reason } },
    ],
  };
}

export function noteGreeted(context: SupervisorContext, event: PeerGreeted): SupervisorStep {
  const { linkId, boot, at } = event;
  const record = context.links[linkId];
  if (record === undefined) return nothing;
  const claimed = claimOf(event);
  const ahead = isAhead(context, claimed) ? { ahead: claimed } : {};
  const greeted = { ...record, boot, greetedAt: at, ...ahead, ...doubtOf(event) };
  return { changes: { links: { ...context.links, [linkId]: greeted } }, effects: [] };
}

function claimOf({ seq, line }: PeerGreeted): Pick<Version, 'seq' | 'line'> {
  return line === undefined ? { seq } : { seq, line };
}

function isAhead({ standing }: SupervisorContext, claimed: LinkRecord['ahead']): boolean {
  return standing !== null && claimed !== undefined && isLater({ hash: '', ...claimed }, standing.version);
}

/** A peer greeted with a payload that this node does not have yet. */
export function isCatchingUp(context: SupervisorContext): boolean {
  return Object.values(context.links).some(({ ahead }) => isAhead(context, ahead));
}

/** A member of the grove or, on a removed node, a peer that the node goes on asking. Other peers are former members. */
function isFellow(context: SupervisorContext, fingerprint: string): boolean {
  return isListed(membersToDial(context), fingerprint);
}

/** The field that marks a greeting after a crash; no field for other greetings. */
export function doubtOf({ recovering }: Pick<LinkRecord, 'recovering'>): Pick<LinkRecord, 'recovering'> {
  return recovering ? { recovering } : {};
}

/** What follows a greeting between members: others hear of it, the peer hears our addresses. */
export function welcomePeer(context: SupervisorContext, event: PeerGreeted): SupervisorStep {
  const { linkId, fingerprint, at } = event;
  const record = context.links[linkId];
  if (record === undefined) return nothing;
  const { standing } = context;
  if (standing !== null && !isFellow(context, fingerprint)) return answerFormer(record, standing);
  const { direction, address } = record;
  const ahead = record.ahead === undefined ? {} : { isAhead: true };
  const effects: SupervisorEffect[] = [
    { do: 'emit', event: { type: 'grove.peer-connected', fp: fingerprint, direction, address } },
    { do: 'dialLoop', event: { type: 'link.up', linkId, fingerprint, address, direction, at, ...ahead } },
  ];
  const claimed = claimOf(event);
  const leads = context.standing?.role === 'leader';
  // A node that takes over waits for reports before it leads.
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
  // Members greet a removed node too. If this one lists the node again, its payload comes next and withdraws every voice.
  if (record.ahead !== undefined) return { changes: {}, effects };
  const revocationVoices = context.revocationVoices.filter((voice) => voice !== fingerprint);
  return { changes: { revocationVoices }, effects };
}

const goOnAboveMs = 10_000;

// g[impl terms.numbers]
/**
 * Members that followed other terms may be at a higher number than the leader, whose next payload is to be above it.
 */
function goOnAbove(
  { input, standing }: SupervisorContext,
  claimed: Pick<Version, 'seq' | 'line'>,
  at: string,
): SupervisorEffect[] {
  const { seq } = claimed;
  if (standing === null || seq <= standing.version.seq || seq - standing.version.seq > seqJumpMax) return [];
  if (isLater({ hash: '', ...claimed }, standing.version)) return [];
  // A member that makes numbers up must not have the leader publish each time it greets.
  const ageMs = (parseTimestamp(at) ?? 0) - (parseTimestamp(standing.createdAt) ?? 0);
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

function tellOf(entries: readonly PeerEntry[]): SupervisorToPeer {
  return { type: 'peer.say', message: { type: 'peers', entries } };
}

/**
 * Whether both nodes dialled each other. Then the same process received our addresses over the other link already.
 */
function isCrossing({ links }: SupervisorContext, { linkId, fingerprint, boot }: PeerGreeted): boolean {
  const direction = links[linkId]?.direction;
  return Object.values(links).some(
    (other) => other.fingerprint === fingerprint && other.boot === boot && other.direction !== direction,
  );
}

// g[impl gossip.clone]
export function judgeBoots(
  context: SupervisorContext,
  { fingerprint, boot, at }: PeerGreeted,
): SupervisorStep {
  const { history, conflict } = judgeBoot(context.boots[fingerprint] ?? [], boot);
  const changes = { boots: recordWith(ofMembers(context, context.boots), [[fingerprint, history]]) };
  if (!conflict) return { changes, effects: [] };
  const noted = noteConflict(context, { fingerprint, at });
  return { changes: inTurn(changes, noted.changes), effects: noted.effects };
}

// g[impl gossip.clone]
/** Two processes use one key: told once, and again when they meet anew after a while. */
export function noteConflict(
  context: SupervisorContext,
  { fingerprint, at }: Pick<PeerCloned, 'fingerprint' | 'at'>,
): SupervisorStep {
  const conflicts = { ...ofMembers(context, context.conflicts), [fingerprint]: at };
  return {
    changes: { conflicts },
    effects: isCloned(context, fingerprint, at)
      ? []
      : [{ do: 'emit', event: { type: 'grove.identity-conflict', fp: fingerprint } }],
  };
}

/** Whether two processes with this key met lately. */
function isCloned({ conflicts }: SupervisorContext, fingerprint: string, at: string): boolean {
  const met = parseTimestamp(conflicts[fingerprint] ?? '');
  return met !== null && (parseTimestamp(at) ?? 0) - met < identityConflictMs;
}

/** Drops entries of former members once there are more entries than members, which bounds the size. */
function ofMembers<Known>(
  { standing }: SupervisorContext,
  byFingerprint: { readonly [fingerprint: string]: Known },
): { readonly [fingerprint: string]: Known } {
  const members = standing?.members ?? [];
  if (Object.keys(byFingerprint).length <= members.length) return byFingerprint;
  const known = Object.entries(byFingerprint);
  return Object.fromEntries(known.filter(([fingerprint]) => isListed(members, fingerprint)));
}

// g[impl gossip.duplicate-links]
export function settleDuplicates(
  context: SupervisorContext,
  { fingerprint, at }: PeerGreeted,
): SupervisorStep {
  // A retiring link does not compete: the peer may have closed it already.
  const isOfPeer = (link: LinkRecord) => link.fingerprint === fingerprint && !link.retiring;
  const links = Object.values(context.links).filter(isOfPeer);
  if (links.length < 2) return nothing;
  const judged = links.map(({ linkId, direction, order, boot, greetedAt }) => {
    return { id: linkId, direction, order, boot, greeted: greetedAt !== null };
  });
  const cloned = isCloned(context, fingerprint, at);
  const { keep, close } = judgeDuplicateLinks(judged, context.input.ownFingerprint, fingerprint, { cloned });
  const kept = context.links[keep ?? ''];
  if (kept === undefined) return nothing;
  const code = closeCodes.duplicate;
  const reason = 'the other link to this peer is kept';
  const surplus = links.filter(({ linkId }) => close.includes(linkId));
  return {
    changes: {
      links: {
        ...context.links,
        ...Object.fromEntries(surplus.map((link) => [link.linkId, { ...link, retiring: true }])),
      },
    },
    effects: surplus.flatMap(({ linkId, boot }): SupervisorEffect[] => [
      {
        do: 'tree',
        event: { type: 'link.replaced', linkId, keptId: kept.linkId, isSameProcess: boot === kept.boot },
      },
      { do: 'peer', linkId, event: { type: 'peer.retire', code, reason } },
    ]),
  };
}

export function forgetLink(context: SupervisorContext, event: PeerClosed): SupervisorStep {
  const { linkId, fingerprint } = event;
  const record = context.links[linkId];
  if (record === undefined) return nothing;
  const { [linkId]: _gone, ...links } = context.links;
  const reason = endText(event);
  const effects: SupervisorEffect[] = [
    { do: 'stop', id: peerName(linkId) },
    { do: 'tree', event: { type: 'link.gone', linkId } },
  ];
  if (event.greeted)
    effects.push({ do: 'emit', event: { type: 'grove.peer-disconnected', fp: fingerprint, reason } });
  if (event.greeted || record.direction === 'outbound') {
    const { greeted } = event;
    const down = {
      type: 'link.down' as const,
      linkId,
      fingerprint,
      greeted,
      error: !isOrderly(event, links),
      reason,
    };
    effects.push({ do: 'dialLoop', event: event.at === null ? down : { at: event.at, ...down } });
  }
  return { changes: { links }, effects };
}

// g[impl gossip.suspicion]
/**
 * A peer reports that this node was removed. The report of the leader counts alone, otherwise two peers are needed.
 */
export function hearRevocation(context: SupervisorContext, event: PeerClosed): SupervisorStep {
  if (!saysRemoved(context, event)) return nothing;
  const voices = context.revocationVoices.filter((voice) => voice !== event.fingerprint);
  return {
    changes: { revocationVoices: [...voices, event.fingerprint].slice(-revocationVoicesMin) },
    effects: [],
  };
}

/**
 * A report with a payload number that this node already has is outdated, because that payload lists the node or was
 * replaced. Numbers of other terms say nothing, so a peer that greeted with later terms is always believed.
 */
export function saysRemoved(context: SupervisorContext, event: PeerClosed): boolean {
  if (event.by !== 'peer' || event.code !== closeCodes.revoked) return false;
  const { standing, links } = context;
  const removedAt = parseRevokedReason(event.reason);
  if (removedAt === null) return event.fingerprint === standing?.leaderFingerprint;
  return removedAt > (standing?.version.seq ?? 0) || isAhead(context, links[event.linkId]?.ahead);
}

export function isSuspected({ revocationVoices, standing }: SupervisorContext): boolean {
  const leader = standing?.leaderFingerprint ?? '';
  return revocationVoices.length >= revocationVoicesMin || revocationVoices.includes(leader);
}

export function suspect(_context: SupervisorContext, on: boolean): SupervisorStep {
  return { changes: {}, effects: [{ do: 'dialLoop', event: { type: 'revocation.suspected', on } }] };
}

// g[impl dial.metered]
/** The tree keeps a link that carries payloads. A metered node closes it all the same. */
export function offerSurplus(
  { input, links }: SupervisorContext,
  { fingerprint }: LinkRetire,
): SupervisorStep {
  if (input.metered) {
    const event = { type: 'peer.close' as const, code: closeCodes.ok, reason: 'this node keeps one link' };
    const ofPeer = Object.values(links).filter((link) => link.fingerprint === fingerprint);
    return { changes: {}, effects: ofPeer.map(({ linkId }) => ({ do: 'peer', linkId, event })) };
  }
  return { changes: {}, effects: [{ do: 'tree', event: { type: 'link.surplus', fingerprint } }] };
}

export function closeLinks(context: SupervisorContext, code: number, reason: string): SupervisorStep {
  return { changes: {}, effects: toLinks(context, { type: 'peer.close', code, reason }) };
}

export function passHints(_context: SupervisorContext, { fingerprint, entries }: PeerHints): SupervisorStep {
  return { changes: {}, effects: [{ do: 'dialLoop', event: { type: 'hints', from: fingerprint, entries } }] };
}

// g[impl dial.own-addresses]
export function passWorldChange(
  { input }: SupervisorContext,
  { what, ownAddresses }: WorldChanged,
): SupervisorStep {
  const clockMoved: SupervisorEffect = { do: 'applier', event: { type: 'clock.moved' } };
  if (what === 'clock') return { changes: {}, effects: [clockMoved] };
  const { listensOnLoopback } = input;
  return {
    // A restarted dial loop begins with these addresses.
    changes: { input: { ...input, ownAddresses } },
    effects: [
      clockMoved,
      { do: 'dialLoop', event: { type: 'addresses.changed', ownAddresses, listensOnLoopback } },
      { do: 'dialLoop', event: { type: 'wake' } },
    ],
  };
}

// g[impl hint.when]
/** Sends changed addresses to the linked peers, and keeps the full list for peers that link later. */
export function tellPeers(context: SupervisorContext, { entries, news }: PeersChanged): SupervisorStep {
  const effects = Object.values(context.links).flatMap(({ linkId, fingerprint, greetedAt }) => {
    // A peer is not sent changes about itself.
    const isNews = news.some((entry) => entry.fingerprint !== fingerprint);
    // g[impl removal.sent-nothing-else]
    if (greetedAt === null || !isNews || !isFellow(context, fingerprint)) return [];
    return { do: 'peer', linkId, event: tellOf(news) } satisfies SupervisorEffect;
  });
  return { changes: { peerEntries: entries }, effects };
}

export function trustNobody(context: SupervisorContext): SupervisorStep {
  return { changes: {}, effects: [{ do: 'endpoint', event: nobodyTrusted(context) }] };
}

// g[impl membership.return]
/** A revoked node accepts links of the leader only, which dials it when it is invited again. */
export function trustLeader({ standing }: SupervisorContext): SupervisorStep {
  if (standing === null) return nothing;
  const { leaderFingerprint, version } = standing;
  const event = {
    type: 'trust.set' as const,
    ...{ members: [leaderFingerprint], seq: version.seq },
    farewell: { code: closeCodes.ok, reason: 'this node takes no links now' },
  };
  return { changes: {}, effects: [{ do: 'endpoint', event }] };
}

// g[impl terms.removed] g[impl removal.still-heard]
/**
 * A removed node accepts links of its former fellow members and dials them every ten minutes, because one of them
 * may have a newer payload. So may a member that a thief removed before this node.
 */
export function trustCompanions({ companions, standing }: SupervisorContext): SupervisorStep {
  if (companions.length === 0) return nothing;
  const seq = standing?.version.seq ?? 0;
  const event = { type: 'trust.set' as const, members: companions, seq, admitsFormer: true };
  return { changes: {}, effects: [{ do: 'endpoint', event }] };
}

export function askCompanions({ companions }: SupervisorContext): SupervisorStep {
  return {
    changes: {},
    effects: [
      { do: 'dialLoop', event: { type: 'membership.changed', members: companions } },
      { do: 'dialLoop', event: { type: 'revocation.suspected', on: true } },
    ],
  };
}

// g[impl removal.sent-nothing-else] g[impl removal.still-heard]
/** A former member is sent the payload that removed it. Its link stays for a moment, in which it can send a newer one. */
function answerFormer({ linkId, removal }: LinkRecord, { version }: Standing): SupervisorStep {
  const reason = revokedReason(version.seq);
  const proof: SupervisorEffect[] =
    removal === undefined
      ? []
      : [{ do: 'tree', event: { type: 'link.revoked', linkId, version: removal, isFormer: true } }];
  return {
    changes: {},
    effects: [
      ...proof,
      { do: 'peer', linkId, event: { type: 'peer.retire', code: closeCodes.revoked, reason } },
    ],
  };
}

// g[impl gossip.stopping]
/**
 * Closes the trust gate of a stopping node with its own close reason. Members that dial now must not conclude that
 * they were removed.
 */
export function receiveNobody(context: SupervisorContext): SupervisorStep {
  const event = { ...nobodyTrusted(context), farewell };
  return { changes: {}, effects: [{ do: 'endpoint', event }] };
}

const farewell = { code: closeCodes.shuttingDown, reason: 'this node stops' };

function nobodyTrusted({ standing }: SupervisorContext): TrustSet {
  return { type: 'trust.set', members: [], seq: standing?.version.seq ?? 0 };
}

/** Closes every link of a stopping node. */
export function closeForGood(context: SupervisorContext): SupervisorStep {
  return closeLinks(context, farewell.code, farewell.reason);
}

/** Nobody is dialled any more. */
export function restDialling(_context: SupervisorContext): SupervisorStep {
  return { changes: {}, effects: [{ do: 'dialLoop', event: { type: 'membership.changed', members: [] } }] };
}

// g[impl membership.return]
/**
 * A revoked node without companions dials only the leader, because the leader always knows a new invitation. The pauses
 * between its dials grow with each refusal.
 */
export function dialLeader(context: SupervisorContext): SupervisorStep {
  const members = membersToDial(context);
  return { changes: {}, effects: [{ do: 'dialLoop', event: { type: 'membership.changed', members } }] };
}

/** Whom the dial loop may dial, and whether it needs the many links of a leader. */
export function membershipOf({ members, role }: Standing): MembershipChanged {
  const event = { type: 'membership.changed' as const, members };
  return role === 'leader' ? { ...event, leads: true } : event;
}

export function membersToDial({ standing, revoked, companions }: SupervisorContext): readonly string[] {
  if (standing === null) return [];
  if (!revoked) return standing.members;
  return companions.length > 0 ? companions : [standing.leaderFingerprint];
}

/**
 * Makes the applier drop its waiting payloads. The node keeps the stored payload, because only a newer payload can end
 * the revocation.
 */
export function restApplier({ standing }: SupervisorContext): SupervisorStep {
  const lost: SupervisorEffect = { do: 'applier', event: { type: 'standing.lost' } };
  if (standing === null) return { changes: {}, effects: [lost] };
  return { changes: {}, effects: [lost, { do: 'applier', event: { type: 'standing.changed', standing } }] };
}

/**
 * Ends that call for no redial at once: both sides agreed, or there is another link. Without one the link that was kept
 * leads to another process with our key, and the peer learns that when we come back.
 */
function isOrderly({ by, code, fingerprint }: PeerClosed, others: SupervisorContext['links']): boolean {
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

/** Rows go to the disk, and the latest of each member is kept at hand. */
export function saveBook({ book, standing, companions }: SupervisorContext, event: BookSave): SupervisorStep {
  const saved = new Set(event.rows.map(({ fingerprint }) => fingerprint));
  const others = book.filter(({ fingerprint }) => !saved.has(fingerprint));
  return {
    changes: { book: boundedBook([...others, ...event.rows], standing, companions) },
    effects: [{ do: 'bookkeeper', event }],
  };
}

const formerRowsMax = 64;

/** The rows of current members, and those of the former members that were met last: they may be invited again. */
export function boundedBook(
  rows: readonly SavedRow[],
  standing: Standing | null,
  companions: readonly string[] = [],
): readonly SavedRow[] {
  const members = companions.length > 0 ? companions : (standing?.members ?? []);
  const isMember = ({ fingerprint }: SavedRow) => isListed(members, fingerprint);
  const former = rows.filter((row) => !isMember(row) && row.lastConnectedAt !== null);
  if (former.length <= formerRowsMax) return rows.filter((row) => isMember(row) || former.includes(row));
  const metAt = ({ lastConnectedAt }: SavedRow) => lastConnectedAt ?? '';
  const latest = former
    .toSorted((left, right) => (metAt(left) < metAt(right) ? 1 : -1))
    .slice(0, formerRowsMax);
  return [...rows.filter(isMember), ...latest];
}
