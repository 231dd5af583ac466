/**
 * The input and the events of two actors: the broadcast tree, which spreads payloads, and the actor that
 * relays the members' reports. Their logic is in `actors/gossip`.
 */
import type { TreeEvent } from '../src/node/protocol/gossip/tree-state.ts';
import type {
  RelayEvent,
  RelayMembership,
  RelayState,
  RelayTimer,
} from '../src/node/protocol/reports/report-relay.ts';
import type { ReportsMessage } from '../src/node/protocol/types.ts';
import type { Membership } from './events.ts';
import type { LinkEnded } from './peer/peer-events.ts';

export interface TreeInput {
  readonly ownFingerprint: string;
  readonly boot: string;
  readonly announceFirstBytes?: number | undefined;
  readonly membership: Membership | null;
  /** True if the node's previous process crashed. */
  readonly wasInterrupted?: boolean | undefined;
}

/**
 * Tells the broadcast tree that the payload with this hash was refused. The tree then does not request that
 * payload from peers for `forMs` milliseconds. If the payload was parked for later, `forMs` is null, and the
 * tree never requests the payload again because the store already has it.
 */
export type PayloadRefused = {
  readonly type: 'payload.refused';
  readonly hash: string;
  readonly forMs: number | null;
};

export type ToTree = Exclude<TreeEvent, Pick<PayloadRefused, 'type'>> | PayloadRefused;

/**
 * The events that the supervisor and the links actor send to the broadcast tree: links that have opened or
 * closed, and verdicts on received payloads.
 */
export type SupervisorToTree = Exclude<
  ToTree,
  { type: 'link.greeted' | 'link.heard' | 'patch.unreadable' | 'refusal.forgotten' | `${string}.due` }
>;

export interface ReportsInput {
  readonly ownFingerprint: string;
  /** The node's membership, or null outside a grove. */
  readonly membership: RelayMembership | null;
  readonly known: RelayState['known'];
}

// A link's wire actor sends the following events to the reports actor.
/** A link has delivered reports, which are not verified yet. */
export type ReportsHeard = {
  readonly type: 'reports.heard';
  readonly linkId: string;
  readonly message: ReportsMessage;
};

/** This node has refused a peer's hello, because the peer runs a release of Grove that is too old. */
export interface PeerTooOld {
  readonly type: 'peer.too-old';
  readonly fingerprint: string;
}

/**
 * The events that the reports actor gets from other actors. They tell it when links open or close, and when
 * a fact in this node's report changes.
 */
export type ToReports =
  | LinkEnded
  | PeerTooOld
  | Exclude<RelayEvent, { type: 'reports.verified' | 'report.made' | 'peer.refused' | `${RelayTimer}.due` }>;
