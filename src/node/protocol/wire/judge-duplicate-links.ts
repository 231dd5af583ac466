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
  /**
   * The links to close with the code `duplicate`. They are closed after a grace period, which gives the peer
   * time to make the same choice.
   */
  readonly close: readonly string[];
}

// g[impl message.duplicate-links]
/**
 * Chooses which of several links to one peer stays open. Links on which the hellos have not been exchanged
 * yet are left alone.
 *
 * `cloned` means that two processes use the peer's key. In that case the process that linked first keeps its
 * link. If the newest link won, the two processes would keep replacing each other's link for ever.
 */
export function judgeDuplicateLinks(
  links: readonly PeerLink[],
  ourFingerprint: string,
  theirFingerprint: string,
  { cloned = false }: { readonly cloned?: boolean } = {},
): LinkChoice {
  const greeted = links.filter((link) => link.greeted).sort((left, right) => left.order - right.order);
  // The links may come from different processes of the peer, which have different boot numbers. Consider the
  // links of only one process. Normally choose the process with the newest link, because the peer has
  // restarted and its earlier process is dead. If two running processes use the peer's key, choose the
  // process with the oldest link.
  const boot = greeted.at(cloned ? 0 : -1)?.boot;
  const alive = greeted.filter((link) => link.boot === boot);
  // A node that dials again has given up the link that it dialled before. So only the newest outbound link
  // and the newest inbound link can be kept.
  const outbound = alive.findLast(({ direction }) => direction === 'outbound');
  const inbound = alive.findLast(({ direction }) => direction === 'inbound');
  const ourClientWins = ourFingerprint < theirFingerprint;
  const keep = ourClientWins ? (outbound ?? inbound) : (inbound ?? outbound);
  return {
    keep: keep?.id ?? null,
    close: greeted.filter((link) => link.id !== keep?.id).map(({ id }) => id),
  };
}
