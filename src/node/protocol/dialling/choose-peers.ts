/**
 * Chooses which addresses a node sends to its peers. Its own addresses come first. For other members, it
 * sends an address only if it has proven the address by a handshake, or if the member itself has advertised
 * it.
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
     * What the node tells its peers about itself: how many links it has, whether its internet connection is
     * metered, and whether it can be dialled.
     */
    readonly says?: Pick<PeerEntry, 'links' | 'metered' | 'dialled'>;
  };
  readonly listensOnLoopback: boolean;
  /** The current time in RFC 3339 UTC, taken from the latest event that the dial loop received. */
  readonly at: string;
  readonly random: RandomState;
}

// g[impl hint.tell]
/**
 * Chooses the entries of a `peers` message: at most 64 members, with up to 4 addresses each. A hub knows more
 * members than fit, so the order matters. This node comes first, then the members that are known to answer
 * dials, and members behind NAT last. Within each group, linked peers come first. Members without a link
 * follow in random order, so that different nodes name different members.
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

/**
 * Builds the address entries for these members in the given order, and stops when a `peers` message is full.
 */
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
 * Shortens a list of address entries for a metered connection. It keeps only the sender's own entry, and the
 * entries of members that can be dialled.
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
  // Leave out an entry that has no addresses. This node's own entry is an exception, because it also tells
  // the peer how many links this node has.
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
 * Returns the addresses at which a handshake has shown the member's key, except those that may be NAT
 * mappings. If such mappings were passed on, two members behind NAT could link through them. Each would then
 * mistake the other for a hub that any node can dial.
 */
function provenAddresses(row: BookRow | undefined): readonly string[] {
  return (
    row?.addresses.flatMap(({ address, proven, reach }) => (proven && reach !== 'source' ? [address] : [])) ??
    []
  );
}

/**
 * Returns the addresses that a peer advertises for itself, and that this node has not verified. They are
 * still worth passing on. For example, a node without IPv6 can never verify the peer's IPv6 address, although
 * that may be the only address that other nodes can dial.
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
  // If there are both IPv4 and IPv6 addresses, include at least one of each. Otherwise the many IPv4
  // addresses of container bridges could crowd out the member's only IPv6 address. A site without IPv4 would
  // then be unable to dial the member.
  const other = all.findIndex((text) => text.startsWith('[') !== all[0]?.startsWith('['));
  const last = Math.max(other, addressesPerPeerMax - 1);
  return all.filter((_, index) => index < addressesPerPeerMax - 1 || index === last);
}
