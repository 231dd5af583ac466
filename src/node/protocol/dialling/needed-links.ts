/** Decides how many links a node needs, and which links it must keep open because a peer depends on them. */
import { membersMax } from '../limits.ts';
import { type Book, type BookRow, hasReach } from './book.ts';
import { leaderLinksMax, leaderLinksMin, linksMax, linksMin, meshMembersMax } from './dial-limits.ts';

export interface LinksView {
  /** Fingerprints of all members of the grove, ourselves included. */
  readonly members: readonly string[];
  /** The open links, keyed by the peer's fingerprint. A peer without a link has no entry. */
  readonly linked: Readonly<Record<string, unknown>>;
  /** This node leads the grove. */
  readonly leads: boolean;
  readonly book?: Book;
  /** True if this node's internet connection is metered, so that its traffic should be kept low. */
  readonly metered?: boolean;
}

/**
 * Whether the node links to every other member (a full mesh). It does so in a small grove, unless its
 * connection is metered.
 */
export function isMesh(view: { readonly members: readonly unknown[]; readonly metered?: boolean }): boolean {
  return view.members.length <= meshMembersMax && view.metered !== true;
}

/**
 * Whether the node should look for more peers to dial, because it has too few links. In a full mesh this is
 * always true.
 */
export function missesLinks(view: LinksView): boolean {
  return isMesh(view) || countedLinks(view).length < linkBounds(view).enough;
}

// g[impl dial.leader] g[impl dial.metered]
/**
 * Returns how many links the node should have in a grove that is too large for a full mesh. It dials until it
 * has `enough` links, and closes surplus links when it has more than `most`.
 */
export function linkBounds({ leads, metered }: LinksView): {
  readonly enough: number;
  readonly most: number;
} {
  if (metered) return { enough: 1, most: 1 };
  return leads ? { enough: leaderLinksMin, most: leaderLinksMax } : { enough: linksMin, most: linksMax };
}

// g[impl dial.dependants]
/**
 * Returns the peers whose links this node may close. These are the peers that do not depend on their link to
 * this node to stay connected to the grove.
 */
export function spareLinks(view: LinksView): readonly string[] {
  return Object.keys(view.linked).filter((fingerprint) => !dependsOnUs(view, view.book?.[fingerprint]));
}

// g[impl dial.dependants]
/**
 * Returns the peers whose links count when the node decides whether it has enough links.
 *
 * An inbound link does not count if the peer depends on it, for example because the peer has too few links.
 * But every peer has too few links just after it starts, and so seems to depend on all of them. A new link
 * therefore always counts until the next round of dialling.
 */
export function countedLinks(view: LinksView): readonly string[] {
  return Object.keys(view.linked).filter((fingerprint) => {
    const row = view.book?.[fingerprint];
    return row?.direction !== 'inbound' || row.unsteady > 0 || !dependsOnUs(view, row);
  });
}

/**
 * Whether the node has too few links, not counting the inbound links that peers depend on to stay connected.
 * `missesLinks` is similar, but counts such links while they are new. The difference matters on a hub that
 * has just started, because all its links are new.
 */
export function missesOwnLinks(view: LinksView): boolean {
  const own = Object.keys(view.linked).filter((fingerprint) => {
    const row = view.book?.[fingerprint];
    return row?.direction !== 'inbound' || !dependsOnUs(view, row);
  });
  return isMesh(view) || own.length < linkBounds(view).enough;
}

/**
 * Whether the peer depends on its link to this node, so that the link must stay open. Normally a peer depends
 * on the link if it has too few links. If this node's connection is metered, fewer peers qualify: only a peer
 * that has dialled this node and has no other link.
 */
function dependsOnUs({ metered }: LinksView, row: BookRow | undefined): boolean {
  if (row === undefined || (metered && row.direction !== 'inbound')) return false;
  if (row.links !== null) return row.links < (metered ? 2 : linksMin);
  // The peer has not said how many links it has. Assume that it depends on this link if it seems to be behind
  // NAT. A link to a peer behind NAT is usually inbound, but can be outbound too. A restarted hub can dial
  // the peer through the NAT mapping that the peer's earlier link left open.
  return (row.direction === 'inbound' || hasReach(row, 'source')) && !hasReach(row, 'dialled');
}

// g[impl hint.links]
/**
 * Returns the number of links that a node reports to its peers. The number is rounded to one of three values:
 * 1 for a single link, 2 for too few links, and `linksMin` for enough.
 *
 * A node cannot easily replace a lost link if no peer has dialled it and some of its own dials fail. It then
 * reports at most 2, whatever the real number is. Its peers then assume that it needs their links, and keep
 * them open.
 */
export function linksToAdvertise(view: LinksView & { readonly wasDialled: boolean }): number {
  const count = Object.keys(view.linked).length;
  if (count <= 1) return 1;
  const isFew = count < linksMin || (!view.wasDialled && knowsSilentMembers(view));
  return isFew ? 2 : linksMin;
}

/** Whether there is a member that this node has tried to dial, but has never reached. */
export function knowsSilentMembers({ book = {} }: Pick<LinksView, 'book'>): boolean {
  return Object.values(book).some((row) => row.failures > 0 && !hasReach(row, 'dialled'));
}

/**
 * A node accepts one inbound link for each member, plus this many. The extra ones are for links that replace
 * older links, and for nodes that are joining.
 */
const inboundLinksSpare = 256;
/** The highest value that an operator may give for the limit of inbound links. */
export const inboundLinksSettingMax = membersMax + inboundLinksSpare;

// g[impl dial.hub-bound]
/**
 * Returns the limit of inbound links that applies when this peer connects. There is room for every member,
 * unless the operator has set a lower limit. The operator's limit never keeps the leader out, because a hub
 * without a link to the leader is of no use to its peers.
 */
export function inboundLinksMaxFor(
  fingerprint: string,
  grove: { readonly members: readonly string[]; readonly leaderFingerprint: string } | null,
  setting = inboundLinksSettingMax,
): number {
  const most = (grove?.members.length ?? 0) + inboundLinksSpare;
  return fingerprint === grove?.leaderFingerprint ? most : Math.min(most, setting);
}
