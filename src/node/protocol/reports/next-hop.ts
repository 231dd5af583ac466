/**
 * Which neighbour is nearer to the leader. These functions only read the facts of the relay, so all three of
 * its parts use them.
 */
import { leaderLinksMin } from '../dialling/dial-limits.ts';
import { isListed } from '../payload/member-list.ts';
import type { VersionId } from '../types.ts';
import { isLeading, type RelayFacts, type RelayLink } from './relay-part.ts';

/** The newest version that each peer sent or announced, as the broadcast tree knows it. */
export type Holdings = readonly { readonly linkId: string; readonly theirs: VersionId }[];

// g[impl report.rank] g[impl report.around]
/**
 * Chooses the link that takes reports towards the leader. Its peer must have got the leader's newest report
 * with a lower rank than this node, or with the same rank and a lower fingerprint. That order falls with
 * every hop, so the route has no loops and ends at the leader. Peers with the newest version are preferred,
 * because a peer that vanished keeps its link until the idle time-out, but announces nothing.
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

/** The link with the leader, which may be younger than the report that gave this node its rank. */
export function leaderLinkOf({ membership, links }: RelayFacts): RelayLink | undefined {
  return links.find((link) => link.fingerprint === membership?.leaderFingerprint);
}

/** Neighbours that have the leader's newest report, and so know their rank. */
export function informedLinks(facts: RelayFacts): readonly RelayLink[] {
  const count = countOf(facts, facts.membership?.leaderFingerprint ?? '');
  return facts.links.filter((one) => one.leaderCount === count && isOfMember(facts, one));
}

// g[impl removal.sent-nothing-else]
/**
 * Whether the link leads to a present member. A removed member may keep its link for a moment, but gets no
 * reports and is no route to the leader.
 */
export function isOfMember({ membership }: RelayFacts, link: RelayLink): boolean {
  return membership !== null && isListed(membership.members, link.fingerprint);
}

/** The count of an author's newest known report; -1 without a report. */
export function countOf({ known }: RelayFacts, author: string): number {
  return known.get(author)?.report.count ?? -1;
}

/**
 * Estimates the rank of most members in a grove of this size, assuming that the leader has 24 links and each
 * member passes on to five more.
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
