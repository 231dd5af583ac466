/**
 * The address book, which holds what a node knows about how to reach each member. Its rows are plain JSON,
 * and are never changed in place.
 *
 * The addresses of a row are in the order in which they are dialled. Configured addresses come first. Next
 * are proven ones, at which a handshake has shown the member's key, with the latest first. Last are hints,
 * which are unverified addresses from peers, with the newest first.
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
 * - `marked`: a peer says that another node has done so.
 * - `source`: the address is known only because an inbound link came from it. It may be a temporary mapping
 *   of a NAT, which accepts no new connections.
 */
type AddressReach = 'dialled' | 'marked' | 'source';

export interface KnownAddress {
  /**
   * The address in canonical form, `ip:port` or `[ip]:port`. An address that is configured, or that the peer
   * advertises, may also be `name:port`.
   */
  readonly address: string;
  readonly source: AddressSource;
  /** True once a handshake at this address has shown the member's fingerprint. */
  readonly proven: boolean;
  /**
   * If the address is a hint, the peer that sent it. Null if that peer is unknown, or if the address is no
   * hint.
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
  /** When a link was last accepted, RFC 3339 UTC. */
  readonly lastConnectedAt: string | null;
  /** When a link to the peer last existed, RFC 3339 UTC. */
  readonly lastSeenAt: string | null;
  readonly phase: DialPhase;
  /** How many dials in a row have failed to give a link. */
  readonly failures: number;
  /**
   * How many links to this member in a row have not lasted for one round of dialling. The current link counts
   * too, until it has lasted that long.
   */
  readonly unsteady: number;
  /** The last error, printable, as operators see it. */
  readonly lastError: string | null;
  /**
   * The running dial is a trade: the node has enough links, and will close another link if this dial
   * succeeds.
   */
  readonly trading: boolean;
  /** The direction of the newest open link to this member, or null if there is no link. */
  readonly direction: 'inbound' | 'outbound' | null;
  /** How many links a linked peer says it has, or null until it has said so. */
  readonly links: number | null;
  /** The member is on a metered line. */
  readonly metered: boolean;
  /**
   * Since the last dial to this member, a peer has sent a new address for it, or has said that one of its
   * addresses can be dialled.
   */
  readonly isFresh: boolean;
  /**
   * Since the link opened, this node has tested with a new connection (a probe) whether the peer can be
   * dialled.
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

/** Builds the book from stored and configured rows. Rows of non-members and invalid addresses are dropped. */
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
 * Records that a handshake at `address` has shown the right fingerprint, and moves the address to the front
 * of the proven ones.
 */
export function proveAddress(
  known: readonly KnownAddress[],
  address: string,
  direction?: 'inbound' | 'outbound' | 'probe',
): readonly KnownAddress[] {
  const canonical = normaliseAddress(address);
  // The address is a host name, as happens behind a proxy, where the node never learns the IP address. So
  // mark the name itself as successfully dialled.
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
 * Returns an address's `reach` after a successful handshake there.
 *
 * If the address is known only as the source of an inbound link, a successful dial proves little. It may have
 * passed through the NAT mapping that the earlier link opened, which other dials cannot use. A successful
 * probe does prove that the address can be dialled, because a probe comes from a new port, which no such
 * mapping lets in.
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
 * Updates the `reach` of a member's known addresses from a hint that a peer has sent. If the member itself
 * lists an address as its own, that address is not a NAT mapping. If it omits an address at which it was
 * seen, that address may be one. Returns `known` itself if nothing changes.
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

/** Whether a dial has reached the member, either from this node or, according to a hint, from another. */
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
 * Whether a dial to the member is likely to be answered. That is so if the member has answered a dial before,
 * if an operator gave its address, or if its link came from an address that no NAT had changed.
 */
export function mayAnswer(row: Pick<SavedRow, 'addresses'> | undefined): boolean {
  const isLikely = ({ source, reach }: SavedRow['addresses'][number]) =>
    source !== 'hint' && reach !== 'source';
  return hasAnswered(row) || row?.addresses.some(isLikely) === true;
}

// g[impl hint.sources]
/**
 * Adds addresses that a peer has sent for a member (hints), and leaves known addresses as they are. A row
 * holds at most four hints. Those that the member sends about itself can push out all others, but any other
 * sender may supply only two of the four.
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
 * When a row has too many hints and the last ones will be dropped, moves the host names to the front. An IP
 * address must not push out a hub's name, because only the name still finds the hub after it has moved.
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
 * Whether the node keeps an address even if dials to it fail or reach another node. It keeps an address that
 * has worked for this node or for a peer, and one that an operator gave. Every host name comes from an
 * operator.
 */
export function isLasting(known: KnownAddress): boolean {
  return known.source !== 'hint' || known.reach === 'marked' || isNamed(known);
}

export function isNamed({ address }: Pick<KnownAddress, 'address'>): boolean {
  return parseNamedAddress(address) !== null;
}

// g[impl dial.merge]
/**
 * Adds addresses from an operator or an invite in front of the known ones, because the earlier addresses may
 * be dead. An address that is already proven keeps its entry, because a configured entry would no longer
 * count as proven after a restart.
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
