/** The dial loop's context, and the type of its steps: changes of the context, and effects to carry out. */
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
import type { Step } from '../step.ts';
import { dialDelays } from './dial-delays.ts';
import type { FromDialLoop } from './dial-events.ts';

export interface DialInput {
  /** This node's fingerprint. */
  readonly fingerprint: string;
  /** The fingerprints of the grove's members in ascending order, including this node. */
  readonly members: readonly string[];
  readonly leads: boolean;
  /** The node is on a metered line. */
  readonly metered?: boolean | undefined;
  /** The address book as it was saved, with the rows of former members. */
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
  /** The grove's members, ourselves included. */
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
   * The addresses of removed members and other old addresses, newest first. A node that has lost contact with
   * its grove asks at them for the current payload.
   */
  readonly waysIn: readonly WayIn[];
  /**
   * A sweep is one pass in which the node asks at the addresses in `waysIn`. These are the number of sweeps
   * since the node lost contact with its grove, and the pause before the next one.
   */
  readonly sweeps: number;
  readonly sweepMs: number;
  /**
   * The random generator for the pauses between sweeps. It is separate from `random`, so that sweeps do not
   * affect which members the node picks to dial.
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
  /** True while more peers are waiting to be dialled than the limit of parallel dials allows. */
  readonly more: boolean;
  readonly unverifiedLeft: number;
  /**
   * The allowance for failed dials: how many more addresses may fail before the node dials less, to save
   * traffic. It is negative when the allowance is overdrawn.
   */
  readonly failedDialsLeft: number;
  /** Rounds since `failedDialsLeft` last grew. */
  readonly roundsSinceAllowance: number;
  /** The number of rounds since a new report from the leader last arrived. */
  readonly roundsUnheard: number;
  /**
   * True if the node cannot be sure that its links lead to the leader: no report from the leader has arrived
   * since the node started, or since a link broke.
   */
  readonly isInDoubt: boolean;
  /**
   * True once a member has dialled this node without an earlier dial in the other direction having opened the
   * NAT. It shows that this node can be reached from outside.
   */
  readonly wasDialled: boolean;
  readonly isProbing: boolean;
  /** The link count that this node last sent to its peers. */
  readonly linksAdvertised: number;
  /**
   * For each peer, how many addresses from its `peers` messages have been examined since the last round. The
   * count limits the work that one peer can cause.
   */
  readonly hintsLooked: Readonly<Record<string, number>>;
  /** Rows that changed since the book was last saved. */
  readonly unsaved: readonly string[];
  readonly roundsSinceAdvertisement: number;
  /**
   * From time to time the node trades a link: it dials another member, and then closes one of its old links.
   * This is the number of rounds until the next trade. A failed trade is repeated in the next round.
   */
  readonly roundsToTrade: number;
  /** The address changes that wait to be sent to linked peers, or null if there are none. */
  readonly unsent: UnsentAddresses | null;
  /**
   * The fingerprint of the leader that this node is replacing, while its takeover waits for members. Null at
   * other times.
   */
  readonly replacing: string | null;
  /** The latest timestamp that an event carried, RFC 3339 UTC. */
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
   * Dials these members, or any members that are due if `fingerprints` is null. It is ignored while the node
   * suspects that it was revoked.
   */
  | { readonly do: 'want'; readonly fingerprints: readonly string[] | null }
  | { readonly do: 'save-later' | 'save-never' | 'advertise-later' | 'want-round' | 'stop-probe' }
  | { readonly do: 'send'; readonly event: FromDialLoop };

export type DialStep = Step<DialContext, DialEffect>;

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
    // Start the counter at its limit, so that the first round sends peers the full address list. Peers that
    // linked before that round were sent no addresses.
    roundsSinceAdvertisement: roundsBetweenAdvertisements,
    roundsToTrade: 0,
    unsent: null,
    replacing: null,
    at,
  };
}

/**
 * Marks rows of the address book as unsaved. The first unsaved row starts a timer, at whose end all of them
 * are saved together.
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
 * Groups the targets into one address-book row for each node, and keeps the order of that node's addresses.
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
