/** The dial loop's context, and the type of its steps: changes of the context, and effects to carry out. */
import {
  type Book,
  bookFromRows,
  type DialTarget,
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
  readonly book: Book;
  /** Links that are up, by fingerprint of the peer; absent means none. */
  readonly linked: Readonly<Record<string, number>>;
  /** Canonical text; advertised names are among them. */
  readonly ownAddresses: readonly string[];
  readonly listensOnLoopback: boolean;
  readonly random: RandomState;
  /** How long the current round lasts. */
  readonly roundMs: number;
  /** More peers should be dialled than the limit of parallel dials allows. */
  readonly more: boolean;
  readonly unverifiedLeft: number;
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
  | { readonly do: 'rest'; readonly fingerprint: string; readonly delayMs: number; readonly retry: boolean }
  | { readonly do: 'await-acceptance'; readonly fingerprint: string }
  | { readonly do: 'stop-waiting'; readonly fingerprint: string }
  /** Dial these, or whoever waits, if this is a time to dial. */
  | { readonly do: 'want'; readonly fingerprints: readonly string[] | null }
  | { readonly do: 'save-later' | 'save-never' | 'tell-later' | 'want-round' }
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
    book: bookFromRows(input.rows, (peer) => peer !== fingerprint && isListed(members, peer)),
    linked: {},
    ownAddresses: normalisePeerAddresses(input.ownAddresses),
    listensOnLoopback,
    random: seedRandom(input.seed),
    roundMs: dialDelays.roundInterval,
    more: false,
    unverifiedLeft: unverifiedDialsPerRound,
    hintsLooked: {},
    unsaved: [],
    // The first round tells.
    roundsSinceTelling: roundsBetweenTellings,
    roundsToTrade: 0,
    untold: null,
    replacing: null,
    at,
  };
}

/** One step after another: later changes win, effects keep their order. */
export function join(...steps: readonly DialStep[]): DialStep {
  return {
    changes: inTurn(...steps.map(({ changes }) => changes)),
    effects: steps.flatMap(({ effects }) => effects),
  };
}
