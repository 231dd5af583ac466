/**
 * Finds the neighbour through which this node's reports travel towards the leader. These functions change no
 * state, so every part of the report relay may call them.
 */
import { leaderLinksMin } from '../dialling/dial-limits.ts';
import { isListed } from '../payload/member-list.ts';
import type { VersionId } from '../types.ts';
import { isLeading, type RelayFacts, type RelayLink } from './relay-part.ts';

/**
 * For each link, the newest version that the peer has sent or announced. The broadcast tree supplies this
 * list.
 */
export type Holdings = readonly { readonly linkId: string; readonly theirs: VersionId }[];

// g[impl report.rank] g[impl report.around]
/**
 * Chooses the link over which this node sends reports towards the leader.
 *
 * The peer must have received the newest report that the leader has flooded. It must also have a lower rank
 * (hop count from the leader) than this node, or the same rank and a lower fingerprint. Every hop therefore
 * makes progress, so the route has no loops and ends at the leader.
 *
 * Peers that have announced the newest version are preferred, because that is a sign of life. The link to a
 * dead peer stays open until the idle time-out, but no new versions are announced over it.
 */
export function nextHopOf(facts: RelayFacts, holdings: Holdings = []): RelayLink | undefined {
  const { membership, rank, fingerprint } = facts;
  if (membership === null || isLeading(facts)) return undefined;
  const direct = leaderLinkOf(facts);
  if (direct?.isSilent === false) return direct;
  const own = { rank: rank ?? 0, fingerprint };
  const nearer = informedLinks(facts).filter((link) => !link.isSilent && isNearer(link, own));
  const isCurrent = (link: RelayLink) =>
    holdings.some(({ linkId, theirs }) => linkId === link.linkId && theirs.seq >= membership.version.seq);
  return nearestOf(nearer.filter(isCurrent)) ?? nearestOf(nearer);
}

/**
 * Returns this node's direct link to the leader, if any. Such a link can exist even if the node's rank (hop
 * count from the leader) is above 1, because it may have opened after the rank was set.
 */
export function leaderLinkOf({ membership, links }: RelayFacts): RelayLink | undefined {
  return links.find((link) => link.fingerprint === membership?.leaderFingerprint);
}

/**
 * Returns the links to members that have the leader's newest report. Only those neighbours know their current
 * rank, which is their hop count from the leader.
 */
export function informedLinks(facts: RelayFacts): readonly RelayLink[] {
  const count = countOf(facts, facts.membership?.leaderFingerprint ?? '');
  return facts.links.filter((one) => one.leaderCount === count && isOfMember(facts, one));
}

// g[impl removal.sent-nothing-else]
/**
 * Whether the peer is still a member of the grove. The link to a removed member may stay open for a moment,
 * but no reports may be sent over it.
 */
export function isOfMember({ membership }: RelayFacts, link: RelayLink): boolean {
  return membership !== null && isListed(membership.members, link.fingerprint);
}

/** Returns the serial number (`count`) of an author's newest known report, or -1 if none is known. */
export function countOf({ known }: RelayFacts, author: string): number {
  return known.get(author)?.report.count ?? -1;
}

/**
 * Estimates how many hops from the leader most members are in a grove of this size. It assumes that the
 * leader has 24 links, and that each member reaches five further members.
 */
export function ranksOf({ membership }: RelayFacts): number {
  const others = Math.max(1, (membership?.members.length ?? 0) - 1);
  return 1 + Math.max(0, Math.ceil(Math.log(others / leaderLinksMin) / Math.log(5)));
}

export function nearestOf([first, ...others]: readonly RelayLink[]): RelayLink | undefined {
  return first && others.reduce((best, link) => (isNearer(link, best) ? link : best), first);
}

function isNearer(link: RelayLink, than: Pick<RelayLink, 'rank' | 'fingerprint'>): boolean {
  return link.rank < than.rank || (link.rank === than.rank && link.fingerprint < than.fingerprint);
}
