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
  /** The boot number in the peer's hello, or null until that hello has come. */
  readonly boot: string | null;
}

interface LinkChoice {
  /** The link to use; null while none is greeted. */
  readonly keep: string | null;
  /** The links to close as `duplicate`, after a grace period in which the peer can reach the same choice. */
  readonly close: readonly string[];
}

// g[impl message.duplicate-links]
/**
 * Chooses among the greeted links, and leaves the others alone. `cloned` says that two processes use the
 * peer's key. The process that was linked first then stays, because otherwise the two would replace each
 * other's link for ever.
 */
export function judgeDuplicateLinks(
  links: readonly PeerLink[],
  ourFingerprint: string,
  theirFingerprint: string,
  { cloned = false }: { readonly cloned?: boolean } = {},
): LinkChoice {
  const greeted = links.filter((link) => link.greeted).sort((left, right) => left.order - right.order);
  // A link with an earlier boot number leads to a process that was killed.
  const boot = greeted.at(cloned ? 0 : -1)?.boot;
  const alive = greeted.filter((link) => link.boot === boot);
  // A peer that dials again has given up the link it dialled before, so the newest of each direction counts.
  const outbound = alive.findLast(({ direction }) => direction === 'outbound');
  const inbound = alive.findLast(({ direction }) => direction === 'inbound');
  const ourClientWins = ourFingerprint < theirFingerprint;
  const keep = ourClientWins ? (outbound ?? inbound) : (inbound ?? outbound);
  return {
    keep: keep?.id ?? null,
    close: greeted.filter((link) => link.id !== keep?.id).map(({ id }) => id),
  };
}
