/**
 * Plumtree's eager push: decides which peers are sent a payload, and whether they get it whole or as a patch.
 */

import { leaderLinksMax } from '../dialling/dial-limits.ts';
import { isListed } from '../payload/member-list.ts';
import { isLater, isSameTermChain } from '../payload/payload-order.ts';
import type { VersionId } from '../types.ts';
import {
  linkOf,
  type Offer,
  type PayloadVerified,
  sameVersion,
  type TreeLink,
  type TreeOutput,
  type TreeState,
} from './tree-state.ts';
import { hasLongPayloads, type Turn } from './tree-turn.ts';

type SendPayload = Extract<TreeOutput, { do: 'send-payload' }>;

// g[impl gossip.relay-before-store]
/**
 * Forwards a verified payload over the eager links, before it is stored. Returns whether the payload was new.
 */
export function pushPayload(turn: Turn, event: PayloadVerified): boolean {
  const { linkId, offer } = event;
  const unlisted = [...new Set([...(turn.state.newest.unlisted ?? []), ...event.membersRemoved])];
  if (!takeOffer(turn, offer)) return false;
  turn.state.delivery = { hash: offer.version.hash, fingerprint: event.fingerprint };
  if (unlisted.length > 0) turn.state.newest = { ...offer, unlisted };
  if (event.fingerprint !== turn.state.fingerprint)
    turn.state.source = linkOf(turn.state, linkId)?.linkId ?? null;
  for (const link of turn.state.links) {
    if (isPushedOver(turn, link, event)) sendNewest(turn, link.linkId);
    else if (staysInGrove(link, event) && hasDelivered(link, event))
      turn.noteHeld(link.linkId, offer.version);
  }
  return true;
}

/**
 * Records `offer` as the newest verified payload. Returns false if the node has already verified this payload
 * or a later one. For example, a payload that could not be stored is verified a second time.
 */
function takeOffer(turn: Turn, offer: Offer): boolean {
  const { version } = turn.state.newest;
  if (isLater(version, offer.version) || sameVersion(offer.version, version)) return false;
  turn.state.newest = offer;
  return true;
}

function isPushedOver(turn: Turn, link: TreeLink, event: PayloadVerified): boolean {
  if (isTakenBack(turn.state, event)) return false;
  return shouldSend(turn, link, 'verified') && staysInGrove(link, event) && !hasDelivered(link, event);
}

// g[impl gossip.fork]
export function settleFork(turn: Turn, linkId: string, version: VersionId): void {
  turn.noteHeld(linkId, version);
  const link = turn.link(linkId);
  if (link !== undefined && shouldSend(turn, link, 'verified')) sendNewest(turn, linkId);
}

// g[impl gossip.revocation]
/**
 * Sends a peer the payload that removes it from the grove. Normally it is sent only if the peer has the
 * preceding version, or has just been sent that version. A peer that had already been removed when the link
 * opened (`isFormer`) gets the payload even if it is further behind.
 */
export function sendRemoval(turn: Turn, linkId: string, version: VersionId, isFormer: boolean): void {
  const link = turn.link(linkId);
  if (link === undefined) return;
  const before = version.seq - 1;
  const follows = link.theirs.seq === before || link.sent?.seq === before;
  const lacksIt = !sameVersion(link.sent, version) && !sameVersion(link.theirs, version);
  if (!lacksIt || !(follows || (isFormer && isLater(version, link.theirs)))) return;
  turn.outputs.push(payloadOutput(link, version));
  turn.edit(link).sent = version;
}

/**
 * Whether to send the newest payload over this link now. A long payload is normally only announced at first,
 * so that the peer does not get several copies. It is sent once the peer grafts the link, or answers the
 * announcement with a hello that shows that it still lacks the payload.
 */
export function shouldSend(turn: Turn, link: TreeLink, trigger: 'verified' | 'greeting' | 'hello'): boolean {
  const { version, lineBytes, patch } = turn.state.newest;
  const { theirs, sent, announced } = link;
  if (version.seq === 0 || isLater(theirs, version) || sameVersion(version, theirs)) return false;
  // g[impl gossip.once]
  if (sameVersion(version, sent)) return false;
  // g[impl gossip.fork]
  if (!isLater(version, theirs)) return true;
  // g[impl gossip.joiner]
  if (theirs.seq === 0 && trigger !== 'verified') return true;
  if (link.theyWant !== 'version') return false;
  // g[impl gossip.announce-first]
  const isPatchFirst = trigger === 'verified' && isFirstToHave(turn.state);
  const isPatched = isPatchFirst && patch !== null && patch.base === baseFor(link, version)?.hash;
  if ((isPatched ? patch.lineBytes : lineBytes) <= turn.state.announceFirstBytes) return true;
  if (trigger === 'hello') return link.grafted || (announced !== null && isLater(announced, theirs));
  // g[impl gossip.branch]
  return trigger === 'verified' && (sent !== null || link.grafted);
}

// g[impl removal.sent-nothing-else]
/**
 * Sends the newest payload over a link, but only if the payload lists the peer as a member. It makes no
 * difference which version the peer claims to have.
 */
export function sendNewest(turn: Turn, linkId: string): void {
  const link = turn.link(linkId);
  const { claim, newest } = turn.state;
  if (link === undefined || newest.unlisted?.includes(link.fingerprint)) return;
  if (claim?.members !== undefined && !isListed(claim.members, link.fingerprint)) return;
  const { version } = newest;
  turn.outputs.push(payloadOutput(link, version));
  turn.edit(link).sent = version;
}

function payloadOutput(link: TreeLink, version: VersionId): SendPayload {
  const base = baseFor(link, version);
  const whole = { do: 'send-payload', linkId: link.linkId, version, base: null } as const;
  return base === null ? whole : { ...whole, base: base.hash, baseSeq: base.seq };
}

// g[impl gossip.patch]
/**
 * Returns the base for a patch to `version`, which is the newest payload that the peer has or was sent over
 * this link. Returns null if `version` has to be sent whole.
 */
function baseFor({ readsPatches, theirs, sent }: TreeLink, version: VersionId): VersionId | null {
  const base = sent !== null && isLater(sent, theirs) ? sent : theirs;
  return readsPatches && base.seq > 0 && isLater(version, base) ? base : null;
}

/**
 * Whether the peer gets its payloads from this node over this link. For short payloads, it is enough that the
 * link is eager. Long payloads are at first only announced, even over an eager link. They are sent directly
 * once the peer has grafted the link, or once the link has carried a payload.
 */
export function feedsPeer(turn: Turn, { theyWant, grafted, sent }: TreeLink): boolean {
  return theyWant === 'version' && (!hasLongPayloads(turn.state) || grafted || sent !== null);
}

// g[impl gossip.patch-first]
/**
 * Whether this node is the leader or a hub. Such a node has a new payload before most of its peers, so
 * announcing the payload before sending it would seldom save a duplicate.
 */
function isFirstToHave({ claim, links }: TreeState): boolean {
  return claim?.role === 'leader' || links.length > leaderLinksMax;
}

// g[impl leader.recovery]
/**
 * Whether this node is the leader, and is getting one of its own payloads back from a member. That happens
 * when the leader has lost the payload, for example because it was restored from a backup. The leader does
 * not forward such a payload at once. It stores the payload first, and sends it on with the next round of
 * announcements.
 */
function isTakenBack({ claim, fingerprint }: TreeState, event: PayloadVerified): boolean {
  if (claim?.role !== 'leader' || event.fingerprint === fingerprint) return false;
  return isSameTermChain(event.offer.version, claim.version);
}

/** Whether the peer has said hello, and is not removed from the grove by this payload. */
function staysInGrove({ boot, fingerprint }: TreeLink, { membersRemoved }: PayloadVerified): boolean {
  return boot !== null && !membersRemoved.includes(fingerprint);
}

/**
 * Whether the payload came from this link's peer, over this link or another one. The boot number, which
 * identifies the peer's process, has to match too, because a restarted peer may have lost the payload. If the
 * payload had been parked (held back because its date or number was too far ahead), the boot number is
 * unknown, and only the fingerprint is compared.
 */
function hasDelivered(link: TreeLink, { fingerprint, boot }: PayloadVerified): boolean {
  return fingerprint === link.fingerprint && (boot === null || boot === link.boot);
}
