/**
 * The address book: what a node knows about reaching each member. Rows are plain JSON and never changed in
 * place. The addresses of a row stand in the order they are dialled in: configured, then proven ones (the
 * latest proof first), then hints (the newest first).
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
 * What is known about whether an address can be dialled. `dialled` means that a dial of this node reached the
 * member there, and `marked` that a hint says another node's dial did. `source` means that the address is
 * known only as the source of an inbound link, and may be the mapping of a NAT.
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
  /** The peer that sent a hint; null when unknown, and for every other source. */
  readonly from: string | null;
  /** Absent if nothing is known about whether the address can be dialled. */
  readonly reach?: AddressReach;
}

/**
 * `dialling`: an attempt is running. `settling`: the handshake is done and the peer has not accepted the link
 * yet. `resting`: the back-off after a failure.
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
  /** Number of consecutive links that closed before they lasted one round, the current link included. */
  readonly unsteady: number;
  /** The last error, printable, as operators see it. */
  readonly lastError: string | null;
  /** The running dial is a trade, so its link will replace another link. */
  readonly trading: boolean;
  /** The direction of the newest open link to this member, or null if there is no link. */
  readonly direction: 'inbound' | 'outbound' | null;
  /** How many links a linked peer says it has, or null until it has said so. */
  readonly links: number | null;
  /** The member is on a metered line. */
  readonly metered: boolean;
  /**
   * Since the last dial, a hint has brought a new address, or has marked an address as one that can be
   * dialled.
   */
  readonly isFresh: boolean;
  /** This node has probed the peer since the link came up. */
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
  // Behind a proxy the node never learns the IP address of a name.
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
 * Returns an address's `reach` after a handshake there. A dial to the source address of a recent link passes
 * through that link's NAT mapping, so it does not prove that other dials would work. A probe does prove it,
 * because it comes from a new port, which no mapping lets in.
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
 * Updates the `reach` of known addresses from a hint. An address that the member names itself is not a NAT
 * mapping, while a proven address that it leaves out may be one. Returns `known` itself if nothing changes.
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
 * Whether this node tells its peers that the member can be dialled. It does so only for an address that it
 * has proven itself.
 */
export function isMarkShared(row: Pick<BookRow, 'addresses'> | undefined): boolean {
  return (
    row?.addresses.some(({ proven, reach }) => proven && (reach === 'dialled' || reach === 'marked')) === true
  );
}

/**
 * The member has answered a dial, an operator gave its address, or a link came from an address that no NAT
 * changed.
 */
export function mayAnswer(row: Pick<SavedRow, 'addresses'> | undefined): boolean {
  const isLikely = ({ source, reach }: SavedRow['addresses'][number]) =>
    source !== 'hint' && reach !== 'source';
  return hasAnswered(row) || row?.addresses.some(isLikely) === true;
}

// g[impl hint.sources]
/**
 * Adds hinted addresses of a member, and leaves known addresses as they are. The member's own hints can push
 * out all others, while any other sender may fill only two of the four places for hints.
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
 * Moves host names to the front when there are too many hints. An IP address must not push out the name by
 * which a hub is found after it has moved.
 */
function namesFirst(known: readonly KnownAddress[]): readonly KnownAddress[] {
  const hints = known.filter(({ source }) => source === 'hint');
  return hints.length <= hintsPerPeerMax
    ? known
    : [...hints.filter(isNamed).slice(0, namesPerPeerMax), ...known];
}

// g[impl dial.wrong-address]
/** Forgets the `wrong` addresses, at which another key answered, unless they are lasting ones. */
export function forgetAddresses(
  known: readonly KnownAddress[],
  wrong: readonly string[],
): readonly KnownAddress[] {
  return known.filter((candidate) => isLasting(candidate) || !wrong.includes(candidate.address));
}

/**
 * Whether the node keeps an address whatever happens when it dials there. It does if the address has worked
 * for this node or for a peer, or if an operator gave it, which is true of every host name.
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
 * be dead. An address that is already proven keeps its entry, which is worth more when it is stored.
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
