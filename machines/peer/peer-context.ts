/** The context of a peer actor, and the type of its steps. */

import type { AbortReason, HelloMessage } from '../../src/node/protocol/types.ts';
import type { ToReports } from '../gossip-events.ts';
import type { ChartStep } from '../step.ts';
import type { LinkEnd, PeerToApplier, PeerToLinks, PeerToTree, PeerToWire } from './peer-events.ts';

export interface PeerInput {
  readonly linkId: string;
  readonly direction: 'inbound' | 'outbound';
  readonly fingerprint: string;
  readonly address: string;
  readonly ownFingerprint: string;
  /** The number that identifies this run of the node's process, in decimal digits. */
  readonly boot: string;
  /** The grove's id. It is null while the node joins a grove whose id it does not know yet. */
  readonly groveId: string | null;
  readonly leaderFingerprint: string;
  /** This node is joining, and waits on this link for the payload that makes it a member. */
  readonly joins: boolean;
}

export interface PeerContext extends PeerInput {
  /** The peer's last hello; null before the greeting. */
  readonly hello: HelloMessage | null;
  readonly aborted: AbortReason | null;
  /**
   * True once `peer.retire` has started the timer that will close the link. Further `peer.retire` events are
   * then ignored. Otherwise each of them would start another timer with the same id, and the extra timers
   * would keep running after the actor has stopped.
   */
  readonly isRetiring: boolean;
  readonly closing: { readonly code: number; readonly reason: string };
  readonly end: (LinkEnd & { readonly at: string | null }) | null;
}

export type PeerEffect =
  | { readonly do: 'say'; readonly event: PeerToWire }
  | { readonly do: 'tell'; readonly event: PeerToLinks }
  | { readonly do: 'tree'; readonly event: PeerToTree }
  | { readonly do: 'reports'; readonly event: ToReports }
  | { readonly do: 'applier'; readonly event: PeerToApplier }
  | { readonly do: 'retire'; readonly code: number; readonly reason: string };

export type PeerStep = ChartStep<PeerContext, PeerEffect>;

export function initialPeerContext(input: PeerInput): PeerContext {
  return {
    hello: null,
    aborted: null,
    isRetiring: false,
    closing: { code: 0, reason: '' },
    end: null,
    ...input,
  };
}
