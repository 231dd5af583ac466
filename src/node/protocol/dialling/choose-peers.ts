/**
 * Selects the addresses of members that a node sends to its peers. It sends its own addresses first. Of other
 * members it sends only addresses that it has proven by a handshake, or that the member itself has
 * advertised.
 */

import { type Drawn, type RandomState, shuffle } from '../crypto/random.ts';
import { addressesPerPeerMax, namesPerPeerMax, peersEntriesMax } from '../limits.ts';
import type { PeerEntry } from '../types.ts';
import { parseAddress } from './address.ts';
import { type Book, type BookRow, isMarkShared, mayAnswer } from './book.ts';
import { isAdvertisable } from './judge-hints.ts';
import { isNamedAddress } from './named-address.ts';

interface PeersView {
  readonly book: Book;
  readonly linked: Readonly<Record<string, unknown>>;
  readonly own: {
    readonly fingerprint: string;
    readonly addresses: readonly string[];
    /**
     * What the node says about itself: how many links it has, whether its line is metered, and whether it can
     * be dialled.
     */
    readonly says?: Pick<PeerEntry, 'links' | 'metered' | 'dialled'>;
  };
  readonly listensOnLoopback: boolean;
  /** The present time as far as the dial loop knows it from its events, in RFC 3339 UTC. */
  readonly at: string;
  readonly random: RandomState;
}

// g[impl hint.tell]
/**
 * Chooses at most 64 entries of 4 addresses each: this node, its linked peers, and then others at random, so
 * that different nodes name different members. Members that are known to answer dials come first and those
 * behind NAT last, because a hub has more peers than fit in the list.
 */
export function choosePeers(view: PeersView): Drawn<readonly PeerEntry[]> {
  const { book, linked, own } = view;
  const known = Object.keys(book);
  const isLinked = (fingerprint: string) => linked[fingerprint] !== undefined;
  const [others, random] = shuffle(
    known.filter((fingerprint) => !isLinked(fingerprint)),
    view.random,
  );
  const all = [...known.filter(isLinked), ...others];
  const ranks = all.map((name) => [isMarkShared(book[name]), mayAnswer(book[name]), true].indexOf(true));
  const ordered = [0, 1, 2].flatMap((rank) => all.filter((_, index) => ranks[index] === rank));
  return [peerEntriesOf(view, [own.fingerprint, ...ordered]), random];
}

/** The address entries of these members, in order, as many as fit one `peers` message. */
export function peerEntriesOf(view: PeersView, fingerprints: readonly string[]): readonly PeerEntry[] {
  const entries: PeerEntry[] = [];
  for (const fingerprint of fingerprints) {
    if (entries.length === peersEntriesMax) break;
    const entry = entryOf(view, fingerprint);
    if (entry !== null) entries.push(entry);
  }
  return view.own.says?.metered ? entriesForMetered(entries, view.own.fingerprint) : entries;
}

// g[impl hint.metered]
/**
 * Reduces a list of address entries to those that are worth sending over a metered line: the sender's own
 * entry, and those of members that can be dialled.
 */
export function entriesForMetered(entries: readonly PeerEntry[], sender: string): readonly PeerEntry[] {
  return entries.filter(({ fingerprint, dialled }) => dialled === true || fingerprint === sender);
}

function entryOf(
  { book, linked, own, listensOnLoopback, at }: PeersView,
  fingerprint: string,
): PeerEntry | null {
  const isOurs = fingerprint === own.fingerprint;
  const row = book[fingerprint];
  const isLinked = linked[fingerprint] !== undefined;
  const isHere = isOurs || isLinked;
  const lastSeen = isHere ? at : (row?.lastSeenAt ?? row?.lastConnectedAt ?? null);
  const known = isOurs
    ? own.addresses
    : [...provenAddresses(row), ...(isLinked ? ownWordOf(fingerprint, row) : [])];
  if (lastSeen === null) return null;
  const addresses = tellable(known, listensOnLoopback);
  // g[impl hint.names]
  const names = isOurs ? own.addresses.filter(isNamedAddress).slice(0, namesPerPeerMax) : [];
  // An entry without addresses is left out, except for this node's own, which still tells the peer how many
  // links this node has.
  if (addresses.length + names.length === 0 && !(isOurs && own.says !== undefined)) return null;
  const says = isOurs
    ? own.says
    : {
        ...(isMarkShared(row) && { dialled: true as const }),
        ...(row?.metered && { metered: true as const }),
      };
  return { fingerprint, addresses, ...(names.length === 0 ? {} : { names }), last_seen: lastSeen, ...says };
}

// g[impl hint.no-mappings]
/**
 * Returns a member's proven addresses, except those that may be NAT mappings. If those were shared, two
 * members behind NAT could link through each other's mapping, and each would mistake the other for a hub that
 * any node can dial.
 */
function provenAddresses(row: BookRow | undefined): readonly string[] {
  return (
    row?.addresses.flatMap(({ address, proven, reach }) => (proven && reach !== 'source' ? [address] : [])) ??
    []
  );
}

/**
 * Returns the unproven addresses that the peer advertises for itself. They are worth passing on: this node
 * cannot prove an address of an IP version that it lacks, but that address may be the only one that other
 * nodes can dial.
 */
function ownWordOf(fingerprint: string, row: BookRow | undefined): readonly string[] {
  return (
    row?.addresses.flatMap(({ address, proven, from }) =>
      !proven && from === fingerprint ? [address] : [],
    ) ?? []
  );
}

function tellable(addresses: readonly string[], listensOnLoopback: boolean): readonly string[] {
  const all = addresses.filter((text) => {
    const address = parseAddress(text);
    return address !== null && isAdvertisable(address, listensOnLoopback);
  });
  // If there are both IPv4 and IPv6 addresses, include at least one of each. Otherwise the many addresses of
  // container bridges could crowd out the only address that a site with just the other IP version can dial.
  const other = all.findIndex((text) => text.startsWith('[') !== all[0]?.startsWith('['));
  const last = Math.max(other, addressesPerPeerMax - 1);
  return all.filter((_, index) => index < addressesPerPeerMax - 1 || index === last);
}
