/** The dial loop's context, and the type of its steps: changes of the context, and effects to carry out. */
import {
  type Book,
  bookFromRows,
  type DialTarget,
  failedDialsSavedMax,
  isListed,
  normalisePeerAddresses,
  type RandomState,
  roundsBetweenTellings,
  type SavedRow,
  seedRandom,
  unverifiedDialsPerRound,
} from '../../src/protocol/index.ts';
import { inTurn } from '../changes.ts';
import { dialDelays } from './dial-delays.ts';
import type { DialLoopToSupervisor } from './dial-events.ts';

export interface DialInput {
  /** Our own. */
  readonly fingerprint: string;
  /** The grove's members, ourselves included, ascending. */
  readonly members: readonly string[];
  readonly leads: boolean;
  /** The node is on a metered line. */
  readonly metered?: boolean | undefined;
  /** The address book as it was saved, with what is configured. */
  readonly rows: readonly SavedRow[];
  readonly ownAddresses: readonly string[];
  readonly listensOnLoopback: boolean;
  readonly seed: number | string;
  /** Now, RFC 3339 UTC. */
  readonly at: string;
}

/** Address changes that linked peers will be told together. */
export interface Untold {
  /** True: tell everything. False: tell the addresses of `members` only. */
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
  /** Ids of the links that are up, by fingerprint of the peer; absent means none. */
  readonly linked: Readonly<Record<string, readonly string[]>>;
  /** Canonical text; advertised names are among them. */
  readonly ownAddresses: readonly string[];
  readonly listensOnLoopback: boolean;
  readonly random: RandomState;
  /** How long the current round lasts. */
  readonly roundMs: number;
  /** More peers should be dialled than the limit of parallel dials allows. */
  readonly more: boolean;
  readonly unverifiedLeft: number;
  /** Addresses that may still fail; negative when overdrawn. */
  readonly failedDialsLeft: number;
  /** Rounds since `failedDialsLeft` last grew. */
  readonly roundsSinceAllowance: number;
  /** Rounds since the last new report of the leader. */
  readonly roundsUnheard: number;
  /** A link broke, or the node started, and no report of the leader has come since. */
  readonly isInDoubt: boolean;
  /** A member has dialled this node without the help of a NAT mapping. */
  readonly wasDialled: boolean;
  /** A probe of a peer is under way. */
  readonly isProbing: boolean;
  /** The links that this node last told its peers that it has. */
  readonly linksTold: number;
  /** Addresses looked at since the last round, by sender. */
  readonly hintsLooked: Readonly<Record<string, number>>;
  /** Rows that changed since the book was last saved. */
  readonly unsaved: readonly string[];
  readonly roundsSinceTelling: number;
  /** Rounds until the next trade of a link. A failed trade is repeated in the next round. */
  readonly roundsToTrade: number;
  /** Null: linked peers know what we do. */
  readonly untold: Untold | null;
  /** While a takeover waits for members: the leader that it replaces. */
  readonly replacing: string | null;
  /** The latest moment any event told, RFC 3339 UTC. */
  readonly at: string;
}

export type DialEffect =
  | { readonly do: 'dial'; readonly fingerprint: string; readonly targets: readonly DialTarget[] }
  | { readonly do: 'stop-dial'; readonly fingerprint: string }
  | { readonly do: 'probe'; readonly target: DialTarget }
  | { readonly do: 'rest'; readonly fingerprint: string; readonly delayMs: number; readonly retry: boolean }
  | { readonly do: 'await-acceptance'; readonly fingerprint: string }
  | { readonly do: 'stop-waiting'; readonly fingerprint: string }
  /** Dial these, or whoever waits, if this is a time to dial. */
  | { readonly do: 'want'; readonly fingerprints: readonly string[] | null }
  | { readonly do: 'save-later' | 'save-never' | 'tell-later' | 'want-round' | 'stop-probe' }
  | { readonly do: 'send'; readonly event: DialLoopToSupervisor };

export interface DialStep {
  readonly changes: Partial<DialContext>;
  readonly effects: readonly DialEffect[];
}

export const nothing: DialStep = { changes: {}, effects: [] };

export function initialContext(input: DialInput): DialContext {
  const { fingerprint, members, leads, listensOnLoopback, at } = input;
  return {
    fingerprint,
    members,
    leads,
    metered: input.metered ?? false,
    book: bookFromRows(input.rows, (peer) => peer !== fingerprint && isListed(members, peer)),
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
    linksTold: 1,
    hintsLooked: {},
    unsaved: [],
    // The first round tells everything, because links that came up before it were greeted without addresses.
    roundsSinceTelling: roundsBetweenTellings,
    roundsToTrade: 0,
    untold: null,
    replacing: null,
    at,
  };
}

/** Marks rows as unsaved. The first changed row starts the timer that saves all rows together. */
export function remember(context: DialContext, fingerprints: readonly string[]): DialStep {
  const unsaved = [...new Set([...context.unsaved, ...fingerprints])];
  return { changes: { unsaved }, effects: context.unsaved.length === 0 ? [{ do: 'save-later' }] : [] };
}

export function isOther(context: DialContext, fingerprint: string): boolean {
  return fingerprint !== context.fingerprint && isListed(context.members, fingerprint);
}

/** One step after another: later changes win, effects keep their order. */
export function join(...steps: readonly DialStep[]): DialStep {
  return {
    changes: inTurn(...steps.map(({ changes }) => changes)),
    effects: steps.flatMap(({ effects }) => effects),
  };
}
