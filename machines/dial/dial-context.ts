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
  /** Old addresses at which a node that is cut off asks for the current payload, newest first. */
  readonly waysIn: readonly WayIn[];
  /** The number of sweeps over `waysIn` since the node was cut off, and the pause before the next sweep. */
  readonly sweeps: number;
  readonly sweepMs: number;
  /**
   * The random generator for sweeps. It is separate from `random`, so that sweeps do not change which members
   * the node dials.
   */
  readonly sweepRandom: RandomState;
  /** The ids of the open links, by the peer's fingerprint. A peer without a link has no entry. */
  readonly linked: Readonly<Record<string, readonly string[]>>;
  /** This node's addresses in canonical form, including the host names that it advertises. */
  readonly ownAddresses: readonly string[];
  readonly listensOnLoopback: boolean;
  readonly random: RandomState;
  /** How long the current round lasts. */
  readonly roundMs: number;
  /** True while more peers are waiting to be dialled than the limit of parallel dials allows. */
  readonly more: boolean;
  readonly unverifiedLeft: number;
  /**
   * How many more dials of single addresses may fail before the node saves traffic. It is negative when this
   * allowance is overdrawn.
   */
  readonly failedDialsLeft: number;
  /** Rounds since `failedDialsLeft` last grew. */
  readonly roundsSinceAllowance: number;
  /** Rounds since the last new report of the leader. */
  readonly roundsUnheard: number;
  /** True if the node has had no report from the leader since it started or since a link broke. */
  readonly isInDoubt: boolean;
  /** A member has dialled this node without the help of a NAT mapping. */
  readonly wasDialled: boolean;
  readonly isProbing: boolean;
  /** The link count that this node last sent to its peers. */
  readonly linksAdvertised: number;
  /** For each peer, how many of the addresses that it sent have been examined since the last round. */
  readonly hintsLooked: Readonly<Record<string, number>>;
  /** Rows that changed since the book was last saved. */
  readonly unsaved: readonly string[];
  readonly roundsSinceAdvertisement: number;
  /**
   * The number of rounds until the node next trades one of its links for a link to another member. A failed
   * trade is repeated in the next round.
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
    // The first round sends the full address list, because links that came up before it were greeted without
    // addresses.
    roundsSinceAdvertisement: roundsBetweenAdvertisements,
    roundsToTrade: 0,
    unsent: null,
    replacing: null,
    at,
  };
}

/** Marks rows as unsaved. The first changed row starts the timer that saves all rows together. */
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
