/**
 * What the supervisor's oracle remembers between two events, and the types that the files of this model
 * share.
 */
import type { EventFrom } from 'xstate';
import type { Membership } from '../../../machines/events.ts';
import type { Pair } from '../../machines/supervisor/with-links.ts';
import type { Happening } from '../model.ts';

export type SupervisorMachine = Pair;
export type SupervisorEvent = EventFrom<SupervisorMachine>;
export type Step = Happening<SupervisorEvent>;

export type Life =
  | 'outside'
  | 'founding'
  | 'joining'
  | 'following'
  | 'leading'
  | 'revoked'
  | 'leaving'
  | 'stopping'
  | 'failed'
  | 'healing'
  | 'stopped';

export interface Link {
  readonly fingerprint: string;
  readonly direction: 'inbound' | 'outbound';
  /** Open links to the same peer that are older than this one. */
  readonly elders: readonly string[];
  readonly greeted: boolean;
  /** The peer's boot number, once it said hello. */
  readonly boot: string | null;
  /** The surplus link of two to one peer: it was told to close. */
  readonly retiring: boolean;
}

export interface DaemonActor {
  /** In a row. */
  readonly failures: number;
  readonly isPaused: boolean;
}

export interface SupervisorMemory {
  /** Null while the daemon has added none. */
  readonly daemonActor: DaemonActor | null;
  readonly life: Life;
  readonly membership:
    | (Pick<Membership, 'members' | 'role' | 'leaderFingerprint'> & { readonly seq: number })
    | null;
  readonly revoked: boolean;
  /** Requests that are not answered yet. */
  readonly open: readonly string[];
  readonly links: { readonly [linkId: string]: Link };
  /** The open link of the running join. */
  readonly joinLink: string | null;
  /** Whose key two processes may use: the one linked first may stay then. */
  readonly clones: readonly string[];
  /** The fingerprints that the endpoint was last told to accept. */
  readonly trusted: readonly string[];
  /** Peers that said the node was removed. */
  readonly reporters: readonly string[];
  readonly restarts: number;
  readonly beginsAgain: boolean;
  /** How often the supervisor has begun again since its restarts were last forgiven. */
  readonly beginnings: number;
  /** Of links, by the peer. */
  readonly linkFailures: { readonly [fingerprint: string]: number };
  readonly degraded: boolean;
  /** The address book is saved, while stopping. */
  readonly flushed: boolean;
}
