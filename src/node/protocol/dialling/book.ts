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
 * Whether an address can be dialled. `dialled`: a dial of this node reached the member there. `marked`: a
 * hint says that a dial did. `source`: it is known only as the source of an inbound link, and may be the
 * mapping of a NAT.
 */
type AddressReach = 'dialled' | 'marked' | 'source';

export interface KnownAddress {
  /**
   * Canonical text, `ip:port` or `[ip]:port`; one that is configured or that the peer advertises may be
   * `name:port`.
   */
  readonly address: string;
  readonly source: AddressSource;
  /** True once a handshake there showed the right fingerprint. */
  readonly proven: boolean;
  /** The peer that sent a hint; null when unknown, and for every other source. */
  readonly from: string | null;
  /** Absent: nothing is known. */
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
  /** Dials in a row that gave no link. */
  readonly failures: number;
  /** Number of consecutive links that closed before they lasted one round, the current link included. */
  readonly unsteady: number;
  /** The last error, printable, as operators see it. */
  readonly lastError: string | null;
  /** The dial under way is to replace another link. */
  readonly trading: boolean;
  /** Who dialled the newest link that is up; null without one. */
  readonly direction: 'inbound' | 'outbound' | null;
  /** The links that a linked peer says it has; null until the peer reports a count. */
  readonly links: number | null;
  /** The member is on a metered line. */
  readonly metered: boolean;
  /** A hint brought a new address or a mark since the last dial. */
  readonly isFresh: boolean;
  /** This node has probed the peer since the link came up. */
  readonly isProbed: boolean;
}

/** By fingerprint. Members without a known address have no row. */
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
/** A handshake at `address` showed the right fingerprint: it goes to the front of the proven ones. */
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
 * A dial to the source of a recent link passes that link's NAT mapping, and so proves nothing about other
 * dials. A probe comes from a new port, which no mapping lets in.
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
 * Updates the `reach` of known addresses from a hint. An address that the member names itself is no NAT
 * mapping, and a proven one that it leaves out may be one. Returns `known` itself when nothing changes.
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

/** A dial has reached the member: one of this node, or of another as a hint says. */
export function hasAnswered(row: Pick<SavedRow, 'addresses'> | undefined): boolean {
  return hasReach(row, 'dialled') || hasReach(row, 'marked');
}

// g[impl hint.marks]
/** A mark is passed on only for an address that this node has proven. */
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
 * Takes hints in: the peer's own word about itself replaces what others said; anybody else may hold two of
 * its four places. Known addresses stay what they are.
 */
export function addHints(
  known: readonly KnownAddress[],
  hints: { readonly addresses: readonly string[]; readonly from: string; readonly isThePeer: boolean },
): readonly KnownAddress[] {
  const { from, isThePeer } = hints;
  let result = known;
  // The last one added stands first: backwards keeps the sender's order.
  for (const address of hints.addresses.toReversed()) {
    if (result.some((candidate) => candidate.address === address)) continue;
    const fromThem = result.filter((candidate) => candidate.source === 'hint' && candidate.from === from);
    const surplus = isThePeer || fromThem.length < hintsPerPeerFromOneMax ? undefined : fromThem.at(-1);
    const kept = result.filter((candidate) => candidate !== surplus);
    result = arrange(namesFirst([{ address, source: 'hint', proven: false, from }, ...kept]));
  }
  return result;
}

/** Where hints are too many, no IP address may push out the name by which a hub is found after a move. */
function namesFirst(known: readonly KnownAddress[]): readonly KnownAddress[] {
  const hints = known.filter(({ source }) => source === 'hint');
  return hints.length <= hintsPerPeerMax
    ? known
    : [...hints.filter(isNamed).slice(0, namesPerPeerMax), ...known];
}

// g[impl dial.wrong-address]
/** Forgets the hints among the addresses at which another key answered. */
export function forgetAddresses(
  known: readonly KnownAddress[],
  wrong: readonly string[],
): readonly KnownAddress[] {
  return known.filter((candidate) => isLasting(candidate) || !wrong.includes(candidate.address));
}

/**
 * The address has worked, for this node or for a peer, or an operator gave it, as every name. No answer from
 * it makes a node forget it.
 */
export function isLasting(known: KnownAddress): boolean {
  return known.source !== 'hint' || known.reach === 'marked' || isNamed(known);
}

export function isNamed({ address }: Pick<KnownAddress, 'address'>): boolean {
  return parseNamedAddress(address) !== null;
}

// g[impl dial.merge]
/**
 * Takes in addresses from an operator or an invite, the newest word first: who says where a member is now may
 * do so because the earlier addresses are dead. A proven one stays what it is: on disk that is worth more.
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
 * Puts addresses in dialling order, each once, every kind within its own bound: none pushes another kind out.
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
