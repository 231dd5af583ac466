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
 * Tells the broadcast tree not to request the payload with this hash for `forMs`, because it was refused.
 * `forMs` is null for a parked payload, which is already stored and is never requested again.
 */
export type PayloadRefused = {
  readonly type: 'payload.refused';
  readonly hash: string;
  readonly forMs: number | null;
};

export type ToTree = Exclude<TreeEvent, Pick<PayloadRefused, 'type'>> | PayloadRefused;

/** Events from the supervisor: opened and closed links, and the results of judging payloads. */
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

// Wire → reports.
/** A link has delivered reports, which are not verified yet. */
export type ReportsHeard = {
  readonly type: 'reports.heard';
  readonly linkId: string;
  readonly message: ReportsMessage;
};

/**
 * The events that the reports actor gets from other actors: changes of links, and of the facts that the node
 * reports.
 */
/** The peer's hello was refused, because its program is too old. */
export interface PeerTooOld {
  readonly type: 'peer.too-old';
  readonly fingerprint: string;
}

export type ToReports =
  | LinkEnded
  | PeerTooOld
  | Exclude<RelayEvent, { type: 'reports.verified' | 'report.made' | 'peer.refused' | `${RelayTimer}.due` }>;
