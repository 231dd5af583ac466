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
 * Chooses the push mode for a new link. Links to new peers start eager, since a new peer may be nearer to the
 * leader. Links to known peers start lazy.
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
  // Every link that delivered payloads is closed, so the first new link is grafted.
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
    // The peer's hello may have crossed the payload on its way. So announce again: a hello that answers this
    // announcement proves that the payload is still missing.
    sayHello(turn, linkId);
    turn.update(linkId, { sent: null });
  } else if (shouldSend(turn, link, 'hello')) sendNewest(turn, linkId);
  else if (turn.isBehind(link)) searchForAnnounced(turn, linkId, 'when-asked');
  else if (wasLeftOut(turn, link)) announceStored(turn, linkId);
}

// g[impl gossip.once]
/**
 * The peer wants whole payloads and claims an older one than we announced and sent, so it needs the payload
 * again.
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
  // A hello that wants payloads is a graft if the link was lazy, or if the hello claims nothing new. The peer
  // then asks for what was announced, or has lost the link that brought its payloads.
  const isGraft = link.theyWant === 'hello' || (link.boot !== null && link.claimedSeq === claimed.seq);
  const noted = turn.edit(link);
  noted.boot = hello.nonce;
  // A hello claims stored payloads only. The peer may already have sent a newer payload before storing it.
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
    // Graft a link whose peer receives its payloads from another node, if there is one. The other peers may
    // depend on this node.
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
 * Closes surplus links to this peer, unless payloads travel over them and no other link could replace them.
 */
export function closeSpareLinks(turn: Turn, fingerprint: string): void {
  const { links, source, search } = turn.state;
  const isSpare = (link: TreeLink) => link.linkId !== source && !feedsPeer(turn, link);
  const offered = links.filter((link) => link.fingerprint === fingerprint);
  if (offered.some(({ linkId }) => linkId === source || linkId === search?.asked?.linkId)) return;
  if (!offered.filter(isStaying).every(isSpare) && links.filter(isStaying).some(isSpare)) return;
  for (const { linkId } of offered) turn.outputs.push({ do: 'close-link', linkId });
}
