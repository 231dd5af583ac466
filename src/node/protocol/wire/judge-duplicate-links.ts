/**
 * Chooses the link that stays when a peer has several. Both nodes run this function and must choose the same
 * link.
 */

export interface PeerLink {
  readonly id: string;
  readonly direction: 'inbound' | 'outbound';
  /** Both nodes have sent their hello over this link. */
  readonly greeted: boolean;
  /** Larger for links that were established later. */
  readonly order: number;
  /**
   * The boot number from the peer's hello, which identifies the peer's process. Null until the hello arrives.
   */
  readonly boot: string | null;
}

interface LinkChoice {
  /** The link to keep, or null if hellos have not been exchanged on any link yet. */
  readonly keep: string | null;
  /** The links to close as `duplicate`, after a grace period in which the peer can reach the same choice. */
  readonly close: readonly string[];
}

// g[impl message.duplicate-links]
/**
 * Chooses which of several links to one peer stays open. Links on which the hellos have not been exchanged
 * yet are left alone.
 *
 * `cloned` means that two processes use the peer's key. In that case the process that linked first keeps its
 * link. Otherwise the two processes would replace each other's link for ever.
 */
export function judgeDuplicateLinks(
  links: readonly PeerLink[],
  ourFingerprint: string,
  theirFingerprint: string,
  { cloned = false }: { readonly cloned?: boolean } = {},
): LinkChoice {
  const greeted = links.filter((link) => link.greeted).sort((left, right) => left.order - right.order);
  // Consider only the links to one process of the peer, identified by its boot number. Normally that is the
  // process behind the newest link, because any earlier process has been killed. If two processes use the
  // peer's key, it is the process behind the oldest link.
  const boot = greeted.at(cloned ? 0 : -1)?.boot;
  const alive = greeted.filter((link) => link.boot === boot);
  // A peer that dials again has given up the link that it dialled before. So in each direction, only the
  // newest link is a candidate.
  const outbound = alive.findLast(({ direction }) => direction === 'outbound');
  const inbound = alive.findLast(({ direction }) => direction === 'inbound');
  const ourClientWins = ourFingerprint < theirFingerprint;
  const keep = ourClientWins ? (outbound ?? inbound) : (inbound ?? outbound);
  return {
    keep: keep?.id ?? null,
    close: greeted.filter((link) => link.id !== keep?.id).map(({ id }) => id),
  };
}
