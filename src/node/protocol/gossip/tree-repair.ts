/**
 * Plumtree's repair and optimisation of the tree. When a payload was announced but does not arrive, a node
 * searches for it: it grafts the links of the announcing peers, one after another. A node also prunes a link
 * that brings a second copy, and swaps its eager link for a lazy one that proves quicker.
 */

import { announcersMax, refusedPayloadsMax } from '../limits.ts';
import { isLater } from '../payload/payload-order.ts';
import type { PushMode, VersionId } from '../types.ts';
import { noteRepair, sayHello } from './lazy-push.ts';
import {
  type Announcer,
  type Coming,
  isStaying,
  type Search,
  sameVersion,
  type TreeLink,
  treeTimes,
} from './tree-state.ts';
import type { Turn } from './tree-turn.ts';

// g[impl gossip.pull]
export function searchForAnnounced(turn: Turn, linkId: string, ifEager: Coming): void {
  const { refused, search, newest } = turn.state;
  const link = turn.link(linkId);
  if (link === undefined) return;
  const { theirs: version } = link;
  // g[impl gossip.refused]
  if (!isLater(version, newest.version) || refused.includes(version.hash)) return;
  const comes = comingOver(turn, linkId, link, ifEager);
  // g[impl gossip.ask-one]
  // The peers that announced a payload are asked for it in turn, and a peer that announces again goes to the
  // end of the queue. So a peer that keeps announcing without sending cannot block the others.
  const others = search?.announcers.filter((announcer) => announcer.linkId !== linkId) ?? [];
  const announcers = [...others, { linkId, version, comes }].slice(0, announcersMax);
  const wanted = search !== null && !isLater(version, search.wanted) ? search.wanted : version;
  turn.change({ search: { wanted, announcers, asked: search?.asked ?? null } });
  if (search?.asked !== undefined && search.asked !== null) return;
  if (comes === 'when-asked') askNextAnnouncer(turn);
  else if (search === null) turn.outputs.push({ do: 'wait', timer: 'search', ms: treeTimes.search });
}

function comingOver(turn: Turn, linkId: string, { weWant }: TreeLink, ifEager: Coming): Coming {
  const { source } = turn.state;
  const comes = weWant === 'version' ? ifEager : 'over-another';
  if (source === null) return comes === 'over-another' ? 'when-asked' : comes;
  return comes === 'when-asked' && linkId !== source ? 'over-either' : comes;
}

export function askNextAnnouncer(turn: Turn): void {
  const { search } = turn.state;
  if (search === null) return;
  const [next, ...announcers] = search.announcers;
  if (next === undefined) {
    stopSearch(turn);
    return;
  }
  const asked = { ...next, linkId: stayingTwin(turn, next.linkId) };
  turn.change({ search: { ...search, asked, announcers } });
  noteRepair(turn);
  graft(turn, asked.linkId);
  turn.outputs.push({ do: 'wait', timer: 'search', ms: treeTimes.answer });
}

/**
 * Returns the id of the given link, unless that link is about to close as a duplicate. In that case, returns
 * the id of the remaining link to the same process.
 */
function stayingTwin(turn: Turn, linkId: string): string {
  const link = turn.link(linkId);
  if (link?.retiring !== true) return linkId;
  const isTwin = (other: TreeLink) =>
    other.fingerprint === link.fingerprint && other.boot === link.boot && isStaying(other);
  return turn.state.links.find(isTwin)?.linkId ?? linkId;
}

export function endSearch(turn: Turn, arrived: VersionId): void {
  const { search } = turn.state;
  if (search === null) return;
  const announcers = search.announcers.filter(({ version }) => isLater(version, arrived));
  if (!isLater(search.wanted, arrived)) {
    const nearer = nearerThanSender(search, arrived);
    stopSearch(turn);
    if (nearer !== undefined) swap(turn, nearer.linkId);
    return;
  }
  turn.change({ search: { ...search, announcers } });
  // A payload has arrived, but a newer one was announced meanwhile, so request that one next.
  if (search.asked !== null && announcers.length > 0) askNextAnnouncer(turn);
}

export function stopSearch(turn: Turn): void {
  if (turn.state.search === null) return;
  turn.change({ search: null });
  turn.outputs.push({ do: 'stop-waiting', timer: 'search' });
}

export function noteRefusedPayload(turn: Turn, hash: string): void {
  const { refused, search } = turn.state;
  turn.change({
    refused: [...refused.filter((known) => known !== hash), hash].slice(-refusedPayloadsMax),
  });
  if (search === null) return;
  const announcers = search.announcers.filter(({ version }) => version.hash !== hash);
  const wanted = announcers.reduce<VersionId | null>(newerOf, null);
  if (search.wanted.hash !== hash) turn.change({ search: { ...search, announcers } });
  else if (wanted === null) stopSearch(turn);
  else {
    turn.change({ search: { ...search, wanted, announcers } });
    if (search.asked !== null) askNextAnnouncer(turn);
  }
}

// g[impl gossip.prune]
/**
 * Handles a duplicate payload by making the link that brought it lazy. The link stays eager if the next
 * payload is expected over it.
 */
export function prune(turn: Turn, linkId: string, seq: number): void {
  const { links, source, newest } = turn.state;
  const link = turn.link(linkId);
  if (link === undefined) return;
  const twins = links.filter(({ fingerprint }) => fingerprint === link.fingerprint);
  // The peer has sent this payload, so it has it. There may be two links to the peer's process, and this one
  // may close soon, so record the fact on both. Otherwise this node would not learn it over the remaining
  // link, because a peer does not announce a payload that it has already sent.
  if (seq === newest.version.seq)
    for (const twin of twins) if (twin.boot === link.boot) turn.noteHeld(twin.linkId, newest.version);
  // Never prune the link over which the next payload is expected. Do not prune while there are two links to
  // the same peer either. They carry every payload twice, but one of them closes soon.
  if (linkId === source || twins.length > 1) return;
  noteRepair(turn);
  wantAnnouncements(turn, linkId);
}

// g[impl gossip.swap]
/**
 * Swaps the roles of two links, after a lazy link announced a payload before the eager link delivered it. The
 * lazy link becomes eager, and the slower link becomes lazy. Nothing changes if the slower link leads to the
 * leader.
 */
function swap(turn: Turn, linkId: string): void {
  const { source, claim } = turn.state;
  const nearer = turn.link(linkId);
  const further = turn.source();
  if (nearer === undefined || further === undefined || source === null || nearer.retiring) return;
  if ([nearer.fingerprint, claim?.leaderFingerprint].includes(further.fingerprint)) return;
  turn.change({ source: linkId });
  noteRepair(turn);
  wantLater(turn, linkId, 'version');
  wantLater(turn, source, 'hello');
}

export function askForWhole(turn: Turn, linkId: string): void {
  const link = turn.link(linkId);
  if (link === undefined) return;
  turn.update(linkId, { needsWhole: true, weWant: 'version' });
  sayHello(turn, linkId);
  turn.update(linkId, { needsWhole: false });
}

export function graft(turn: Turn, linkId: string): void {
  turn.update(linkId, { weWant: 'version' });
  sayHello(turn, linkId);
}

export function wantAnnouncements(turn: Turn, linkId: string): void {
  const link = turn.link(linkId);
  if (link === undefined || (link.weWant === 'hello' && !link.isModeUnsent)) return;
  turn.update(linkId, { weWant: 'hello' });
  sayHello(turn, linkId);
}

/**
 * Changes whether this node wants the link to be eager or lazy, without sending a hello now. The next round
 * of announcements sends that hello, even if the peer already knows which payload this node has.
 */
function wantLater(turn: Turn, linkId: string, push: PushMode): void {
  const link = turn.link(linkId);
  if (link === undefined || link.weWant === push) return;
  turn.update(linkId, { weWant: push, isModeUnsent: true });
}

// g[impl gossip.swap]
/**
 * Finds a link that seems quicker than the one that delivered the payload, because its announcement came
 * before the delivery. If this node grafted a link to request the payload, only the grafted link is
 * considered. Otherwise the result is the first lazy link that announced the payload.
 *
 * An eager link that announced the payload but was never grafted does not count. It would only announce the
 * next long payload too, instead of sending it.
 */
function nearerThanSender({ asked, announcers }: Search, arrived: VersionId): Announcer | undefined {
  const ways: readonly Coming[] = asked === null ? ['over-another'] : ['over-another', 'over-either'];
  const known = asked === null ? announcers : [asked];
  return known.find(({ version, comes }) => sameVersion(version, arrived) && ways.includes(comes));
}

function newerOf(newest: VersionId | null, { version }: Announcer): VersionId {
  return newest !== null && !isLater(version, newest) ? newest : version;
}
