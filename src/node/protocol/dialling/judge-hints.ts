/**
 * Decides which of the addresses that peers send (hints) are worth storing. Hints are unverified, and never
 * affect who is a member.
 */

import { addressesPerPeerMax, peersEntriesMax } from '../limits.ts';
import { isListed } from '../payload/member-list.ts';
import type { PeerEntry } from '../types.ts';
import { type Address, formatAddress, parseAddress } from './address.ts';
import type { Book } from './book.ts';
import { normalisePeerAddress } from './named-address.ts';

export interface HintContext {
  readonly own: string;
  /** The fingerprint of the peer that sent the hints. */
  readonly from: string;
  /** The members' fingerprints, in ascending order. */
  readonly members: readonly string[];
  /** This node's addresses, in canonical form. */
  readonly ownAddresses: readonly string[];
  readonly listensOnLoopback: boolean;
  /** The address book. Most hints repeat an address that it already has, and those are skipped. */
  readonly book: Book;
  /** How many more addresses from this sender may be examined before the next round of dialling. */
  readonly addressesLeft: number;
}

interface JudgedHints {
  /** The addresses that are new to the book, in canonical form and without duplicates. */
  readonly accepted: readonly { readonly fingerprint: string; readonly addresses: readonly string[] }[];
  /**
   * How many entries and addresses of the `peers` message were refused, as unusable or as exceeding a limit.
   */
  readonly refused: number;
  /** How many addresses were examined. */
  readonly looked: number;
}

// g[impl hint.members] g[impl hint.addresses] g[impl hint.flood]
export function judgeHints(entries: readonly PeerEntry[], hintContext: HintContext): JudgedHints {
  const { own, members, book, addressesLeft } = hintContext;
  const accepted = new Map<string, string[]>();
  let looked = 0;
  let refused = Math.max(0, entries.length - peersEntriesMax);
  for (const entry of entries.slice(0, peersEntriesMax)) {
    // Skip entries that are not about another member. If the fingerprint has a row in the address book, there
    // is no need to search the list of members, because only members have rows.
    const row = Object.hasOwn(book, entry.fingerprint) ? book[entry.fingerprint] : undefined;
    if (row === undefined && (entry.fingerprint === own || !isListed(members, entry.fingerprint))) {
      refused += 1;
      continue;
    }
    // g[impl hint.names]
    const names = entry.fingerprint === hintContext.from ? (entry.names ?? []) : [];
    const considered = (names.length === 0 ? entry.addresses : [...names, ...entry.addresses]).slice(
      0,
      Math.min(names.length + addressesPerPeerMax, addressesLeft - looked),
    );
    const fresh = considered.filter((text) => !row?.addresses.some(({ address }) => address === text));
    looked += considered.length;
    refused += names.length + entry.addresses.length - considered.length;
    if (fresh.length === 0) continue;
    const usable = fresh.flatMap((text) =>
      names.includes(text) ? (usableName(text, hintContext) ?? []) : (usableHint(text, hintContext) ?? []),
    );
    refused += fresh.length - usable.length;
    if (usable.length === 0) continue;
    const earlier = accepted.get(entry.fingerprint) ?? [];
    accepted.set(entry.fingerprint, [...new Set([...earlier, ...usable])]);
  }
  return {
    accepted: [...accepted].map(([fingerprint, addresses]) => ({ fingerprint, addresses })),
    refused,
    looked,
  };
}

// g[impl hint.addresses]
/**
 * Whether a node may send this address to its peers. A loopback address is allowed only if the node itself
 * listens on loopback, because it is useful only within one machine.
 */
export function isAdvertisable(address: Address, listensOnLoopback: boolean): boolean {
  return address.kind === 'unicast' || (address.kind === 'loopback' && listensOnLoopback);
}

/**
 * Returns the canonical text of an address that a peer has sent. Returns null if the address cannot be
 * dialled, or is one of this node's own.
 */
function usableHint(text: string, hintContext: HintContext): string | null {
  const address = parseAddress(text);
  if (address === null || !isAdvertisable(address, hintContext.listensOnLoopback)) return null;
  const canonical = formatAddress(address);
  return hintContext.ownAddresses.includes(canonical) ? null : canonical;
}

function usableName(text: string, { ownAddresses }: HintContext): string | null {
  const name = normalisePeerAddress(text);
  return name === null || ownAddresses.includes(name) ? null : name;
}
