/** The open links of a node by id. Machines know links by id only; the code that opens a link adds it here. */
import type { Link } from '../../src/ports/index.ts';

export interface LinkTable {
  put(link: Link): void;
  get(linkId: string): Link | null;
  /** Forgets a closed link. */
  drop(linkId: string): void;
  /** The public keys of the linked peers, as their handshakes proved them. */
  publicKeys(): readonly string[];
  /** Optional, because a program may bring a table of its own. */
  ids?(): readonly string[];
  readonly size: number;
}

export function createLinkTable(): LinkTable {
  const links = new Map<string, Link>();
  return {
    put: (link) => {
      links.set(link.id, link);
    },
    get: (linkId) => links.get(linkId) ?? null,
    drop: (linkId) => {
      links.delete(linkId);
    },
    publicKeys: () => [...links.values()].flatMap(({ publicKey }) => publicKey ?? []),
    ids: () => [...links.keys()],
    get size() {
      return links.size;
    },
  };
}
