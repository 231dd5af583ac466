/**
 * The dial loop's context, and the type of its steps. A step returns changes to the context, and effects to
 * carry out.
 */
import {
  type Book,
  bookFromRows,
  failedDialsSavedMax,
  groupedBy,
  isListed,
  normalisePeerAddresses,
  type PeerTarget,
  type RandomState,
  roundsBetweenAdvertisements,
  type SavedRow,
  savedRow,
  seedRandom,
  unlistedRows,
  unverifiedDialsPerRound,
  type WayIn,
  waysInOfRows,
  withWaysIn,
} from '../../src/node/protocol/index.ts';
import type { ChartStep } from '../step.ts';
import { dialDelays } from './dial-delays.ts';
import type { FromDialLoop } from './dial-events.ts';

export interface DialInput {
  /** This node's fingerprint. */
  readonly fingerprint: string;
  /** The fingerprints of the grove's members in ascending order, including this node. */
  readonly members: readonly string[];
  readonly leads: boolean;
  /** True if the node's Internet connection is metered, so that it should save traffic. */
  readonly metered?: boolean | undefined;
  /** The address book as it was saved. It may include rows of former members. */
  readonly rows: readonly SavedRow[];
  readonly ownAddresses: readonly string[];
  readonly listensOnLoopback: boolean;
  readonly seed: number | string;
  /** The current time, in RFC 3339 UTC. */
  readonly at: string;
}

/** Address changes that wait to be sent to the linked peers in one message. */
export interface UnsentAddresses {
  /** True: send the full list of addresses. False: send the addresses of `members` only. */
  readonly everything: boolean;
  readonly members: readonly string[];
}

export interface DialContext {
  readonly fingerprint: string;
  /** The fingerprints of the grove's members, including this node. */
  readonly members: readonly string[];
  /** This node leads the grove. */
  readonly leads: boolean;
  readonly metered: boolean;
  readonly book: Book;
  /**
   * The address book's rows for nodes that are not members. They are kept because the next version may list
   * these nodes.
   */
  readonly unlisted: Book;
  /**
   * Fallback addresses, newest first: those of removed members, and other addresses that once led into the
   * grove. If the node loses contact with its grove, it connects to them and asks for the current payload.
   */
  readonly waysIn: readonly WayIn[];
  /**
   * A node that has lost contact with its grove goes through its fallback addresses (`waysIn`) again and
   * again. One such pass is a sweep. `sweeps` counts the sweeps since contact was lost, and `sweepMs` is the
   * pause before the next one.
   */
  readonly sweeps: number;
  readonly sweepMs: number;
  /**
   * The random generator for the pauses between sweeps, the passes over the fallback addresses. It is
   * separate from `random`, so that sweeps do not affect which members the node picks to dial.
   */
  readonly sweepRandom: RandomState;
  /** The ids of the open links, by the peer's fingerprint. A peer without a link has no entry. */
  readonly linked: Readonly<Record<string, readonly string[]>>;
  /** This node's addresses in canonical form, including the host names that it advertises. */
  readonly ownAddresses: readonly string[];
  readonly listensOnLoopback: boolean;
  readonly random: RandomState;
  /** The time until the next round, in which the loop counts its links and dials if some are missing. */
  readonly roundMs: number;
  /**
   * True while some members are waiting to be dialled, because the limit of parallel dials has been reached.
   */
  readonly more: boolean;
  readonly unverifiedLeft: number;
  /**
   * How many more dials may fail before the node starts to dial less. This allowance limits the traffic that
   * failed dials cause. Each failed address subtracts one. The value can become negative.
   */
  readonly failedDialsLeft: number;
  /** The number of rounds (periodic checks of the links) since `failedDialsLeft` was last increased. */
  readonly roundsSinceAllowance: number;
  /** The number of rounds (periodic checks of the links) since a new report from the leader last arrived. */
  readonly roundsUnheard: number;
  /**
   * True if the node cannot be sure that its links connect it to the leader. That is the case after a start,
   * after a link has broken, and after the node's hub was removed. The next report from the leader clears the
   * flag.
   */
  readonly isInDoubt: boolean;
  /**
   * True once another member has dialled this node, which shows that this node can be reached from outside.
   * It does not count if this node had dialled that member before, because that dial may have opened the NAT.
   */
  readonly wasDialled: boolean;
  readonly isProbing: boolean;
  /** A node tells its peers how many links it has. This is the number that it sent last. */
  readonly linksAdvertised: number;
  /**
   * For each peer, how many addresses this node has read from that peer's `peers` messages in the current
   * round. The number is capped, which limits the work that one peer can cause.
   */
  readonly hintsLooked: Readonly<Record<string, number>>;
  /** The fingerprints of the address book's rows that have changed since the book was last saved. */
  readonly unsaved: readonly string[];
  readonly roundsSinceAdvertisement: number;
  /**
   * From time to time the node trades one link for another: it dials a new member, and then closes one of its
   * old links. This is the number of rounds until the next trade. If the dial fails, the trade is tried again
   * in the next round.
   */
  readonly roundsToTrade: number;
  /** The address changes that wait to be sent to linked peers, or null if there are none. */
  readonly unsent: UnsentAddresses | null;
  /**
   * Set while this node is taking over as leader and is looking for members to link with. The value is the
   * fingerprint of the old leader. Null at other times.
   */
  readonly replacing: string | null;
  /**
   * The dial loop's idea of the current time: the latest timestamp that it has seen in an event, in RFC 3339
   * UTC.
   */
  readonly at: string;
}

export type DialEffect =
  | { readonly do: 'dial'; readonly fingerprint: string; readonly targets: readonly PeerTarget[] }
  | { readonly do: 'stop-dial'; readonly fingerprint: string }
  | { readonly do: 'ask' | 'stop-asking'; readonly address: string }
  | { readonly do: 'probe'; readonly target: PeerTarget }
  | { readonly do: 'rest'; readonly fingerprint: string; readonly delayMs: number; readonly retry: boolean }
  | { readonly do: 'await-acceptance'; readonly fingerprint: string }
  | { readonly do: 'stop-waiting'; readonly fingerprint: string }
  /**
   * Asks the loop to dial these members if links are missing. If `fingerprints` is null, the loop chooses the
   * members itself. The request is ignored while peers say that this node is revoked.
   */
  | { readonly do: 'want'; readonly fingerprints: readonly string[] | null }
  | { readonly do: 'save-later' | 'save-never' | 'advertise-later' | 'want-round' | 'stop-probe' }
  | { readonly do: 'send'; readonly event: FromDialLoop };

export type DialStep = ChartStep<DialContext, DialEffect>;

export function initialDialContext(input: DialInput): DialContext {
  const { fingerprint, members, leads, listensOnLoopback, at } = input;
  const isUnlisted = (peer: string) => members.length > 0 && peer !== fingerprint && !isListed(members, peer);
  const unlisted = unlistedRows(bookFromRows(input.rows, isUnlisted));
  return {
    fingerprint,
    members,
    leads,
    metered: input.metered ?? false,
    book: bookFromRows(input.rows, (peer) => peer !== fingerprint && isListed(members, peer)),
    unlisted,
    waysIn: withWaysIn([], waysInOfRows(unlisted)),
    sweeps: 0,
    sweepMs: dialDelays.sweepInterval,
    sweepRandom: seedRandom(`${input.seed} sweeps`),
    linked: {},
    ownAddresses: normalisePeerAddresses(input.ownAddresses),
    listensOnLoopback,
    random: seedRandom(input.seed),
    roundMs: dialDelays.roundInterval,
    more: false,
    unverifiedLeft: unverifiedDialsPerRound,
    failedDialsLeft: failedDialsSavedMax,
    roundsSinceAllowance: 0,
    roundsUnheard: 0,
    isInDoubt: true,
    wasDialled: false,
    isProbing: false,
    linksAdvertised: 1,
    hintsLooked: {},
    unsaved: [],
    // A peer that links before the dial loop's first round gets no addresses at that time. So start this
    // counter at its limit, which makes the first round send the full address list to all peers.
    roundsSinceAdvertisement: roundsBetweenAdvertisements,
    roundsToTrade: 0,
    unsent: null,
    replacing: null,
    at,
  };
}

/**
 * Marks rows of the address book as unsaved. The first unsaved row starts a timer, and all unsaved rows are
 * saved together when it fires.
 */
export function remember(context: DialContext, fingerprints: readonly string[]): DialStep {
  const unsaved = [...new Set([...context.unsaved, ...fingerprints])];
  return { changes: { unsaved }, effects: context.unsaved.length === 0 ? [{ do: 'save-later' }] : [] };
}

// g[impl dial.saved]
export function saveBook(context: DialContext): DialStep {
  const rows = context.unsaved.flatMap((fingerprint) => {
    const row = context.book[fingerprint];
    return row === undefined ? [] : [savedRow(fingerprint, row)];
  });
  const save: DialEffect[] = rows.length === 0 ? [] : [{ do: 'send', event: { type: 'book.save', rows } }];
  return { changes: { unsaved: [] }, effects: [{ do: 'save-never' }, ...save] };
}

/**
 * Converts a list of addresses into rows for the address book, one row for each node. A node's addresses keep
 * their order.
 */
export function configuredRows(targets: readonly PeerTarget[]): readonly SavedRow[] {
  return [...groupedBy(targets, ({ fingerprint }) => fingerprint)].map(([fingerprint, ofNode]) => {
    const addresses = ofNode.map(({ address }) => ({ address, source: 'configured' as const }));
    return { fingerprint, addresses, lastConnectedAt: null, lastSeenAt: null };
  });
}

export function isOther(context: DialContext, fingerprint: string): boolean {
  return fingerprint !== context.fingerprint && isListed(context.members, fingerprint);
}
