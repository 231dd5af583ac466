/**
 * The address book, which holds what a node knows about how to reach each member. It has one row per member.
 * The rows are plain JSON, and are never changed in place.
 *
 * A row lists its addresses in the order in which they are dialled:
 * 1. Configured addresses.
 * 2. Proven addresses, at which a handshake has shown the member's key. The latest comes first.
 * 3. Hints, which are unverified addresses that peers have sent. The newest comes first.
 */

import { namesPerPeerMax } from '../limits.ts';
import { recordWith } from '../reports/by-fingerprint.ts';
import { normaliseAddress } from './address.ts';
import {
  configuredPerPeerMax,
  hintsPerPeerFromOneMax,
  hintsPerPeerMax,
  sourcesPerPeerMax,
  verifiedPerPeerMax,
} from './dial-limits.ts';
import { normalisePeerAddress, parseNamedAddress } from './named-address.ts';

type AddressSource = 'configured' | 'verified' | 'hint';

/**
 * What is known about whether an address can be dialled.
 * - `dialled`: this node has dialled the address, and reached the member.
 * - `marked`: a peer says that some node has dialled the address, and reached the member.
 * - `source`: the address is known only because an inbound link came from it. It may be a temporary NAT
 *   mapping, which accepts no new connections.
 */
type AddressReach = 'dialled' | 'marked' | 'source';

export interface KnownAddress {
  /**
   * The address in canonical form, `ip:port` or `[ip]:port`. It may also be `name:port` if it was configured,
   * or if the member advertises that name for itself.
   */
  readonly address: string;
  readonly source: AddressSource;
  /** True once a handshake at this address has shown the member's fingerprint. */
  readonly proven: boolean;
  /**
   * If the address is an unverified one from a peer (a hint), this is the fingerprint of that peer. It is
   * null for all other addresses, and for a hint whose sender is unknown.
   */
  readonly from: string | null;
  /** Absent if nothing is known about whether the address can be dialled. */
  readonly reach?: AddressReach;
}

/**
 * How far a dial to a member has got. `dialling` means that an attempt is running. `settling` means that the
 * handshake is done, but the peer has not accepted the link yet. `resting` is the back-off after a failure.
 */
type DialPhase = 'idle' | 'dialling' | 'settling' | 'resting';

export interface BookRow {
  readonly addresses: readonly KnownAddress[];
  /** When a link to this member was last established, in RFC 3339 UTC. */
  readonly lastConnectedAt: string | null;
  /** When a link to the peer last existed, RFC 3339 UTC. */
  readonly lastSeenAt: string | null;
  readonly phase: DialPhase;
  /** How many dials in a row have failed to give a link. */
  readonly failures: number;
  /**
   * The number of consecutive short-lived links to this member. Each new link adds one. The count is reset
   * when a link is still open at the start of a round of dialling.
   */
  readonly unsteady: number;
  /** The last error with this member, as printable text for operators. */
  readonly lastError: string | null;
  /**
   * True if the running dial is meant to replace a link (a trade). The node already has enough links, and
   * will close another one if this dial succeeds.
   */
  readonly trading: boolean;
  /** The direction of the newest open link to this member, or null if there is no link. */
  readonly direction: 'inbound' | 'outbound' | null;
  /** How many links a linked peer says it has, or null until it has said so. */
  readonly links: number | null;
  /** True if the member's internet connection is metered, so that its traffic should be kept low. */
  readonly metered: boolean;
  /**
   * True if there is a new reason to dial this member. Since the last dial, a peer has sent a new address for
   * it, or has said that one of its addresses can be dialled.
   */
  readonly isFresh: boolean;
  /**
   * True if this node has already tested whether the peer can be dialled, since the current link opened. The
   * test (a probe) is a separate, new connection.
   */
  readonly isProbed: boolean;
}

/** The address book, keyed by fingerprint. Members without a known address have no row. */
export type Book = Readonly<Record<string, BookRow>>;

/** A row of the address book as the store keeps it. */
export interface SavedRow {
  readonly fingerprint: string;
  readonly addresses: readonly Pick<KnownAddress, 'address' | 'source' | 'reach'>[];
  readonly lastConnectedAt: string | null;
  readonly lastSeenAt: string | null;
}

export const emptyRow: BookRow = {
  addresses: [],
  lastConnectedAt: null,
  lastSeenAt: null,
  phase: 'idle',
  failures: 0,
  unsteady: 0,
  lastError: null,
  trading: false,
  direction: null,
  links: null,
  metered: false,
  isFresh: false,
  isProbed: false,
};

/**
 * Builds the address book from stored and configured rows. It drops invalid addresses, and the rows of nodes
 * that are not members.
 */
export function bookFromRows(rows: readonly SavedRow[], isMember: (fingerprint: string) => boolean): Book {
  const book: Record<string, BookRow> = {};
  for (const row of rows) {
    if (!isMember(row.fingerprint)) continue;
    const known = row.addresses.flatMap(({ address, source, reach }): KnownAddress[] => {
      const canonical = source === 'verified' ? normaliseAddress(address) : normalisePeerAddress(address);
      return canonical === null
        ? []
        : [withReach({ address: canonical, source, proven: source === 'verified', from: null }, reach)];
    });
    const { lastConnectedAt, lastSeenAt } = row;
    book[row.fingerprint] = { ...emptyRow, addresses: arrange(known), lastConnectedAt, lastSeenAt };
  }
  return book;
}

export function savedRow(fingerprint: string, row: BookRow): SavedRow {
  return {
    fingerprint,
    addresses: row.addresses.map(({ address, source, reach }) =>
      reach === undefined ? { address, source } : { address, source, reach },
    ),
    lastConnectedAt: row.lastConnectedAt,
    lastSeenAt: row.lastSeenAt,
  };
}

export function changeRow(book: Book, fingerprint: string, changes: Partial<BookRow>): Book {
  return recordWith(book, [[fingerprint, { ...(book[fingerprint] ?? emptyRow), ...changes }]]);
}

// g[impl hint.proven]
/**
 * Records that a handshake at `address` has shown the member's fingerprint. The address becomes the first of
 * the member's proven addresses.
 */
export function proveAddress(
  known: readonly KnownAddress[],
  address: string,
  direction?: 'inbound' | 'outbound' | 'probe',
): readonly KnownAddress[] {
  const canonical = normaliseAddress(address);
  // `address` is a host name here, and not an IP address. That happens behind a proxy, where this node never
  // learns which IP address it reached. So mark the host name as successfully dialled.
  if (canonical === null)
    return direction === 'outbound' && known.some((named) => named.address === address)
      ? known.map((named) => (named.address === address ? withReach(named, 'dialled') : named))
      : known;
  const earlier = known.find((candidate) => candidate.address === canonical);
  const source = earlier?.source === 'configured' ? 'configured' : 'verified';
  const others = known.filter((candidate) => candidate !== earlier);
  const reach = direction === undefined ? earlier?.reach : reachAfter(earlier, direction);
  const all = [withReach({ address: canonical, source, proven: true, from: null }, reach), ...others];
  const stale = all.filter((candidate) => candidate.reach === 'source').slice(sourcesPerPeerMax);
  return arrange(all.filter((candidate) => !stale.includes(candidate)));
}

// g[impl dial.reach]
/**
 * Returns the new `reach` of an address (what is known about whether it can be dialled), after a handshake at
 * that address has succeeded.
 *
 * Suppose that the address is known only because an inbound link came from it. Then a successful dial proves
 * little, because the dial may have used the NAT mapping that the inbound link opened. Other nodes cannot use
 * that mapping. A probe is a test connection from a new local port, so it cannot use the mapping either. A
 * successful probe therefore proves that the address can be dialled.
 */
function reachAfter(
  earlier: KnownAddress | undefined,
  direction: 'inbound' | 'outbound' | 'probe',
): AddressReach | undefined {
  if (direction === 'probe') return 'dialled';
  if (direction === 'outbound') return earlier?.reach === 'source' ? 'source' : 'dialled';
  return earlier === undefined ? 'source' : earlier.reach;
}

// g[impl hint.marks]
/**
 * A peer has sent a list of one member's addresses. This function uses the list to update each known
 * address's `reach`, which says whether the address can be dialled.
 * - If the peer says that the member can be dialled, the listed addresses become `marked`.
 * - If the member sent the list itself, the listed addresses no longer count as NAT mappings.
 * - If the member sent the list itself and left out an address at which this node saw it, that address now
 *   counts as a possible NAT mapping.
 *
 * Returns the same array `known` if nothing changes.
 */
export function markAddresses(
  known: readonly KnownAddress[],
  hint: { readonly addresses: readonly string[]; readonly isThePeer: boolean; readonly dialled: boolean },
): readonly KnownAddress[] {
  const marked = known.map((candidate) => {
    const { address, source, reach } = candidate;
    if (reach === 'dialled' || reach === 'marked') return candidate;
    if (!hint.addresses.includes(address)) {
      const isLeftOut = hint.isThePeer && hint.addresses.length > 0 && source === 'verified';
      return isLeftOut && reach === undefined ? withReach(candidate, 'source') : candidate;
    }
    if (hint.dialled) return withReach(candidate, 'marked');
    return hint.isThePeer && reach === 'source' ? withReach(candidate, undefined) : candidate;
  });
  return marked.every((candidate, index) => candidate === known[index]) ? known : marked;
}

function withReach({ reach: _, ...known }: KnownAddress, reach: AddressReach | undefined): KnownAddress {
  return reach === undefined ? known : { ...known, reach };
}

export function hasReach(row: Pick<SavedRow, 'addresses'> | undefined, reach: AddressReach): boolean {
  return row?.addresses.some((known) => known.reach === reach) === true;
}

/**
 * Whether the member is known to have answered a dial, either from this node or, as a peer reports, from
 * another node.
 */
export function hasAnswered(row: Pick<SavedRow, 'addresses'> | undefined): boolean {
  return hasReach(row, 'dialled') || hasReach(row, 'marked');
}

// g[impl hint.marks]
/**
 * Whether this node tells its peers that the member can be dialled. It does so only if an address of the
 * member is known to answer dials, and this node has itself seen the member's key at that address.
 */
export function isMarkShared(row: Pick<BookRow, 'addresses'> | undefined): boolean {
  return (
    row?.addresses.some(({ proven, reach }) => proven && (reach === 'dialled' || reach === 'marked')) === true
  );
}

/**
 * Whether a dial to the member is likely to be answered. That is the case if the member has answered a dial
 * before, if an operator gave its address, or if it has connected from an address that is not a NAT mapping.
 */
export function mayAnswer(row: Pick<SavedRow, 'addresses'> | undefined): boolean {
  const isLikely = ({ source, reach }: SavedRow['addresses'][number]) =>
    source !== 'hint' && reach !== 'source';
  return hasAnswered(row) || row?.addresses.some(isLikely) === true;
}

// g[impl hint.sources]
/**
 * Adds unverified addresses (hints) that a peer has sent for a member. Addresses that are already known stay
 * as they are. At most four hints are kept for each member. All four may come from the member itself, but at
 * most two from any other single peer.
 */
export function addHints(
  known: readonly KnownAddress[],
  hints: { readonly addresses: readonly string[]; readonly from: string; readonly isThePeer: boolean },
): readonly KnownAddress[] {
  const { from, isThePeer } = hints;
  let result = known;
  // Each address is added at the front, so going backwards keeps the sender's order.
  for (const address of hints.addresses.toReversed()) {
    if (result.some((candidate) => candidate.address === address)) continue;
    const fromThem = result.filter((candidate) => candidate.source === 'hint' && candidate.from === from);
    const surplus = isThePeer || fromThem.length < hintsPerPeerFromOneMax ? undefined : fromThem.at(-1);
    const kept = result.filter((candidate) => candidate !== surplus);
    result = arrange(namesFirst([{ address, source: 'hint', proven: false, from }, ...kept]));
  }
  return result;
}

/**
 * Moves the host names to the front of a member's addresses, if there are too many unverified addresses
 * (hints). The hints at the end of the list are about to be dropped, and a hub's host name must not be among
 * them. If the hub moves to another machine, it can be found only by that name.
 */
function namesFirst(known: readonly KnownAddress[]): readonly KnownAddress[] {
  const hints = known.filter(({ source }) => source === 'hint');
  return hints.length <= hintsPerPeerMax
    ? known
    : [...hints.filter(isNamed).slice(0, namesPerPeerMax), ...known];
}

// g[impl dial.wrong-address]
/**
 * Forgets the `wrong` addresses, at which a node with another key answered. Addresses for which `isLasting`
 * is true are kept anyway.
 */
export function forgetAddresses(
  known: readonly KnownAddress[],
  wrong: readonly string[],
): readonly KnownAddress[] {
  return known.filter((candidate) => isLasting(candidate) || !wrong.includes(candidate.address));
}

/**
 * Whether an address is kept even if dials to it fail, or reach a different node. An address is kept if it
 * has worked for this node or for a peer, or if an operator gave it. Host names are always kept, because
 * every host name was configured by an operator.
 */
export function isLasting(known: KnownAddress): boolean {
  return known.source !== 'hint' || known.reach === 'marked' || isNamed(known);
}

export function isNamed({ address }: Pick<KnownAddress, 'address'>): boolean {
  return parseNamedAddress(address) !== null;
}

// g[impl dial.merge]
/**
 * Adds addresses that an operator or an invite has given. They go in front of the known addresses, which may
 * be dead. If a handshake has already proven one of them, that address stays `verified`, and does not become
 * `configured`. After a restart, only `verified` addresses still count as proven.
 */
export function addConfigured(
  known: readonly KnownAddress[],
  addresses: readonly string[],
): readonly KnownAddress[] {
  const given = addresses.flatMap((text): KnownAddress[] => {
    const address = normalisePeerAddress(text);
    if (address === null) return [];
    const earlier = known.find((candidate) => candidate.address === address);
    const reach = earlier?.reach === 'source' ? undefined : earlier?.reach;
    return [
      withReach(
        earlier?.proven ? earlier : { address, source: 'configured', proven: false, from: null },
        reach,
      ),
    ];
  });
  return arrange([...given, ...known]);
}

// g[impl dial.bounds] g[impl hint.separate]
/**
 * Puts addresses in dialling order, and drops duplicates. Configured, verified and hinted addresses each have
 * their own limit, so that one kind never pushes another out.
 */
function arrange(known: readonly KnownAddress[]): readonly KnownAddress[] {
  if (known.length <= 1) return known;
  const seen = new Set<string>();
  const result: KnownAddress[] = [];
  const take = (source: AddressSource, max: number) => {
    const start = result.length;
    for (const candidate of known) {
      if (result.length - start === max) return;
      if (candidate.source !== source || seen.has(candidate.address)) continue;
      seen.add(candidate.address);
      result.push(candidate);
    }
  };
  take('configured', configuredPerPeerMax);
  take('verified', verifiedPerPeerMax);
  take('hint', hintsPerPeerMax);
  return result;
}
