/**
 * The broadcast tree's links: what happens when one opens, brings a hello, is replaced or closes. Plumtree
 * calls this part membership, with its events NeighborUp and NeighborDown.
 */

import { isLater, versionFrom } from '../payload/payload-order.ts';
import type { HelloMessage, PushMode } from '../types.ts';
import { feedsPeer, sendNewest, shouldSend } from './eager-push.ts';
import { announceStored, fullRoundsAfter, noteRepair, sayHello, wasLeftOut } from './lazy-push.ts';
import { askNextAnnouncer, graft, searchForAnnounced, wantAnnouncements } from './tree-repair.ts';
import { isStaying, sameVersion, type TreeEvent, type TreeLink } from './tree-state.ts';
import { noVersion, type Turn } from './tree-turn.ts';

// g[impl gossip.hello]
export function openLink(
  turn: Turn,
  { linkId, fingerprint, isKnown }: Extract<TreeEvent, { type: 'link.opened' }>,
): void {
  const weWant = firstMode(turn, fingerprint, isKnown);
  const link: TreeLink = {
    linkId,
    fingerprint,
    boot: null,
    theirs: noVersion,
    claimedSeq: 0,
    theyWant: 'version',
    weWant,
    isModeUnsent: false,
    beganLazy: weWant === 'hello',
    grafted: false,
    readsPatches: false,
    needsWhole: false,
    sent: null,
    announced: null,
    isNew: true,
    retiring: false,
  };
  turn.change({ links: [...turn.state.links, link] });
  if (isKnown) turn.state.fullRounds = fullRoundsAfter.relink;
  sayHello(turn, linkId);
}

// g[impl gossip.fresh]
/**
 * Chooses whether a new link starts eager or lazy. A link to a new peer starts eager, because that peer may
 * be nearer to the leader. A link to a known peer starts lazy, with three exceptions: the peer is the leader,
 * the peer is this node's current source of payloads, or this node has no source at the moment.
 */
function firstMode(turn: Turn, fingerprint: string, isKnown: boolean): PushMode {
  const source = turn.source()?.fingerprint;
  const mayBeNearer =
    source === undefined || [source, turn.state.claim?.leaderFingerprint].includes(fingerprint);
  return isKnown && !mayBeNearer ? 'hello' : 'version';
}

export function hearGreeting(turn: Turn, linkId: string, hello: HelloMessage): void {
  const link = noteHello(turn, linkId, hello);
  if (link === null) return;
  if (shouldSend(turn, link, 'greeting')) sendNewest(turn, linkId);
  else if (turn.isBehind(link)) searchForAnnounced(turn, linkId, 'over-this-link');
  else announceStored(turn, linkId);
  // g[impl gossip.graft]
  // If no open link delivers payloads to this node, graft this new link, which started lazy.
  if (turn.state.source === null && link.beganLazy && !link.retiring) graft(turn, linkId);
}

// g[impl gossip.announcement]
export function hearHello(turn: Turn, linkId: string, hello: HelloMessage): void {
  const before = turn.link(linkId);
  const link = noteHello(turn, linkId, hello);
  if (before === undefined || link === null) return;
  if (link.theyWant !== before.theyWant) noteRepair(turn);
  if (before.readsPatches && !link.readsPatches) {
    // The peer could not apply the patch that it was sent, so it needs the whole payload.
    turn.edit(link).sent = null;
    if (isLater(turn.state.newest.version, link.theirs)) sendNewest(turn, linkId);
  } else if (asksAgain(turn, link, hello)) {
    // The peer's hello names an older version than the payload that this node has sent it. But the hello and
    // the payload may have crossed on the way, so only announce the payload for now. If the peer's answer
    // still names the older version, the payload is sent again.
    sayHello(turn, linkId);
    turn.update(linkId, { sent: null });
  } else if (shouldSend(turn, link, 'hello')) sendNewest(turn, linkId);
  else if (turn.isBehind(link)) searchForAnnounced(turn, linkId, 'when-asked');
  else if (wasLeftOut(turn, link)) announceStored(turn, linkId);
}

// g[impl gossip.once]
/**
 * Whether the peer seems to need the newest payload again. This node has announced and sent that payload, but
 * the peer's hello asks for payloads and still names an older one.
 */
function asksAgain(turn: Turn, { sent, announced, theirs }: TreeLink, hello: HelloMessage): boolean {
  const { version } = turn.state.newest;
  const isSent = sameVersion(announced, sent) && sameVersion(version, sent);
  return isSent && hello.push === 'version' && isLater(version, theirs);
}

/** Notes what a hello says about the peer. */
function noteHello(turn: Turn, linkId: string, hello: HelloMessage): TreeLink | null {
  const link = turn.link(linkId);
  if (link === undefined) return null;
  const claimed = versionFrom(hello.line, hello.our_seq, hello.our_payload_hash);
  // A peer may ask for an eager link in any hello. That counts as a graft, an explicit request for payloads,
  // in only two cases:
  // - The link was lazy until now. The peer is then requesting a payload that was announced to it.
  // - The peer repeats its hello with the same version. It does that when it has lost the link that brought
  //   its payloads.
  const isGraft = link.theyWant === 'hello' || (link.boot !== null && link.claimedSeq === claimed.seq);
  const noted = turn.edit(link);
  noted.boot = hello.nonce;
  // A hello names only the payload that the peer has stored. The peer may already have forwarded a newer one
  // to this node before storing it, so never lower the version that it is known to have.
  if (!isLater(link.theirs, claimed)) noted.theirs = claimed;
  noted.claimedSeq = claimed.seq;
  noted.theyWant = hello.push ?? 'version';
  noted.grafted = hello.push === 'version' && (link.grafted || isGraft);
  noted.readsPatches = hello.patches === true;
  return noted;
}

// g[impl gossip.duplicate-links]
export function replaceLink(
  turn: Turn,
  { linkId, keptId, isSameProcess }: Extract<TreeEvent, { type: 'link.replaced' }>,
): void {
  if (turn.link(linkId) === undefined) return;
  turn.update(linkId, { retiring: true });
  if (turn.state.source === linkId) {
    turn.change({ source: keptId });
    graft(turn, keptId);
  }
  if (isSameProcess) wantAnnouncements(turn, linkId);
}

// g[impl gossip.graft]
/**
 * Forgets a link that has closed. If it was the eager link that brought the payloads, another link is grafted
 * at once.
 */
export function forgetClosedLink(turn: Turn, linkId: string): void {
  const gone = turn.link(linkId);
  if (gone === undefined) return;
  const links = turn.state.links.filter((link) => link !== gone);
  const wasSource = linkId === turn.state.source;
  turn.change({ links });
  if (wasSource) {
    noteRepair(turn);
    const staying = links.filter(isStaying);
    const twin = staying.find(({ fingerprint }) => fingerprint === gone.fingerprint);
    // Prefer to graft a link whose peer gets its payloads from elsewhere. A peer that gets them from this
    // node would have nothing new to deliver.
    const other = twin ?? staying.find((link) => !feedsPeer(turn, link)) ?? staying[0];
    turn.change({ source: twin?.linkId ?? null });
    if (other !== undefined) graft(turn, other.linkId);
  }
  const { search } = turn.state;
  if (search === null) return;
  const announcers = search.announcers.filter((announcer) => announcer.linkId !== linkId);
  turn.change({ search: { ...search, announcers } });
  if (search.asked?.linkId === linkId) askNextAnnouncer(turn);
}

// g[impl dial.surplus]
/**
 * The dial loop has more links than it wants, and proposes to close those to this peer. This function closes
 * them, except in two cases:
 * - This node gets its payloads over one of them.
 * - The peer gets its payloads from this node, and an unused link could be closed instead.
 */
export function closeSpareLinks(turn: Turn, fingerprint: string): void {
  const { links, source, search } = turn.state;
  const isSpare = (link: TreeLink) => link.linkId !== source && !feedsPeer(turn, link);
  const offered = links.filter((link) => link.fingerprint === fingerprint);
  if (offered.some(({ linkId }) => linkId === source || linkId === search?.asked?.linkId)) return;
  if (!offered.filter(isStaying).every(isSpare) && links.filter(isStaying).some(isSpare)) return;
  for (const { linkId } of offered) turn.outputs.push({ do: 'close-link', linkId });
}
