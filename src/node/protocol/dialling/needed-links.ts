/** Which links a node needs, and which of its links its peers depend on. */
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
  /** This node is on a metered line. */
  readonly metered?: boolean;
}

/** In a small grove all members are linked with each other. */
export function isMesh(view: { readonly members: readonly unknown[]; readonly metered?: boolean }): boolean {
  return view.members.length <= meshMembersMax && view.metered !== true;
}

/** Whether links are missing, so that `planDials` may find a peer to dial. */
export function missesLinks(view: LinksView): boolean {
  return isMesh(view) || countedLinks(view).length < linkBounds(view).enough;
}

// g[impl dial.leader] g[impl dial.metered]
/**
 * A node of a larger grove dials until it has `enough` links, and closes surplus links when it has more than
 * `most`.
 */
export function linkBounds({ leads, metered }: LinksView): {
  readonly enough: number;
  readonly most: number;
} {
  if (metered) return { enough: 1, most: 1 };
  return leads ? { enough: leaderLinksMin, most: leaderLinksMax } : { enough: linksMin, most: linksMax };
}

// g[impl dial.dependants]
/** The peers whose links this node may close. */
export function spareLinks(view: LinksView): readonly string[] {
  return Object.keys(view.linked).filter((fingerprint) => !dependsOnUs(view, view.book?.[fingerprint]));
}

// g[impl dial.dependants]
/**
 * Returns the peers whose links count when the node decides whether it has enough links. A peer that dialled
 * this node and depends on the link is left out, but only from the next round of dialling on. The delay is
 * needed because every node that has just started has too few links, and so seems to depend on them for a
 * moment.
 */
export function countedLinks(view: LinksView): readonly string[] {
  return Object.keys(view.linked).filter((fingerprint) => {
    const row = view.book?.[fingerprint];
    return row?.direction !== 'inbound' || row.unsteady > 0 || !dependsOnUs(view, row);
  });
}

/**
 * Whether the node has too few links, not counting inbound links from peers that depend on it. This differs
 * from `missesLinks` on a hub that has just started, where many such links are so new that `countedLinks`
 * still includes them.
 */
export function missesOwnLinks(view: LinksView): boolean {
  const own = Object.keys(view.linked).filter((fingerprint) => {
    const row = view.book?.[fingerprint];
    return row?.direction !== 'inbound' || !dependsOnUs(view, row);
  });
  return isMesh(view) || own.length < linkBounds(view).enough;
}

/**
 * Whether the peer depends on its link to this node, so that the link must stay open. If this node is on a
 * metered line, that is so only when the peer dialled it and has no other link.
 */
function dependsOnUs({ metered }: LinksView, row: BookRow | undefined): boolean {
  if (row === undefined || (metered && row.direction !== 'inbound')) return false;
  if (row.links !== null) return row.links < (metered ? 2 : linksMin);
  // The peer has not said how many links it has, so assume that it depends on this link if it seems to be
  // behind NAT. Even an outbound link can lead to such a peer, because a restarted hub can dial through the
  // NAT mapping of the peer's earlier link.
  return (row.direction === 'inbound' || hasReach(row, 'source')) && !hasReach(row, 'dialled');
}

// g[impl hint.links]
/**
 * Returns the number of links that a node tells its peers it has. The number is rounded to one of three
 * values, which mean one link, too few links, and enough links. A node that is never dialled, and some of
 * whose own dials fail, cannot easily replace a link. It never says that it has enough, so that its peers
 * keep its links open.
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
 * How many inbound links a node accepts beyond one for each member. They are for links that replace others,
 * and for nodes that join.
 */
const inboundLinksSpare = 256;
/** The highest value of the option that limits inbound links. */
export const inboundLinksSettingMax = membersMax + inboundLinksSpare;

// g[impl dial.hub-bound]
/**
 * This peer's link is accepted while the node has fewer inbound links than the returned number. There is room
 * for every member, unless the operator has set a lower limit. That limit never applies to the leader,
 * because a hub without a link to the leader serves nobody.
 */
export function inboundLinksMaxFor(
  fingerprint: string,
  grove: { readonly members: readonly string[]; readonly leaderFingerprint: string } | null,
  setting = inboundLinksSettingMax,
): number {
  const most = (grove?.members.length ?? 0) + inboundLinksSpare;
  return fingerprint === grove?.leaderFingerprint ? most : Math.min(most, setting);
}
