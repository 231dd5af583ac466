/** The context of the links actor, and the type of its steps. The context is plain JSON. */
import { isLater, isListed, isSameTermChain } from '../../src/node/protocol/index.ts';
import type { PeerEntry, RequestActor, VersionId } from '../../src/node/protocol/types.ts';
import type { ToDialLoop } from '../dial/dial-events.ts';
import type { JoinPin, LinkReject, Membership, TrustSet } from '../events.ts';
import type { SupervisorToTree } from '../gossip-events.ts';
import type { GroveEvent } from '../grove-events.ts';
import type { PeerInput } from '../peer/peer-context.ts';
import type { LinkEnded, LinkReady, LinksToPeer } from '../peer/peer-events.ts';
import type { ToPublisher } from '../publisher/publisher-events.ts';
import type { Step } from '../step.ts';
import type { ToJoin } from '../supervisor/join-events.ts';

export interface LinkRecord {
  readonly linkId: string;
  readonly fingerprint: string;
  readonly direction: 'inbound' | 'outbound';
  readonly address: string;
  /** Ascends in the order links came up. */
  readonly order: number;
  /** The peer's boot number, once it said hello. */
  readonly boot: string | null;
  /** When the peer's first hello arrived, RFC 3339 UTC. */
  readonly greetedAt: string | null;
  /** The version that the peer's greeting claimed, if it was later than this node's. */
  readonly ahead?: Pick<VersionId, 'seq' | 'termChain'>;
  /** Of a former member: the payload that removed it, if this node has that payload. */
  readonly removal?: VersionId;
  /** The peer's greeting said that the peer may have lost a payload in a crash. */
  readonly recovering?: boolean;
  /**
   * The surplus one of two links to a peer. It closes after a moment, so that lines on their way still
   * arrive.
   */
  readonly retiring: boolean;
}

/** The request that a running join answers. */
export interface JoinInProgress {
  readonly requestId: string;
  readonly actor: RequestActor;
  readonly pin: JoinPin;
  readonly targets: readonly { readonly address: string; readonly fingerprint: string }[];
  /** The invite's leader dials this node, and is let in. */
  readonly leaderDials?: boolean;
  /** The members whose dials a healed node answers. */
  readonly callers?: readonly string[];
  /**
   * The open link of the current attempt; null without one. Links of the previous grove may still be closing.
   */
  readonly linkId: string | null;
}

/** The facts that only the links actor changes. */
export interface LinkMemory {
  readonly links: { readonly [linkId: string]: LinkRecord };
  readonly linksMade: number;
  /** The last boot numbers of each fingerprint, oldest first. */
  readonly boots: { readonly [fingerprint: string]: readonly string[] };
  /** Fingerprints that two processes use, and when each conflict was last seen, RFC 3339 UTC. */
  readonly conflicts: { readonly [fingerprint: string]: string };
  /** The peers that closed a link with the report that this node was removed. */
  readonly revocationReporters: readonly string[];
  /** The addresses that each newly linked peer is sent. */
  readonly peerEntries: readonly PeerEntry[];
  /** The peers of links that failed within the window, once for each failure. */
  readonly linkFailures: readonly string[];
}

/** The node's place in its grove, which the supervisor decides. */
export interface NodeFacts {
  readonly membership: Membership | null;
  readonly revoked: boolean;
  /** Of a removed node: the members of the last payload that listed it. Empty while the node is a member. */
  readonly formerMembers: readonly string[];
  readonly join: JoinInProgress | null;
  /** Whether there is a publisher. */
  readonly publishes: boolean;
}

/** Everything that a step about links reads. */
export interface LinkFacts extends LinkMemory, NodeFacts {
  readonly input: { readonly ownFingerprint: string; readonly boot: string; readonly metered?: boolean };
}

export interface LinksContext extends LinkFacts {
  /** The trust gate as it was last set; null while the transport still refuses everybody. */
  readonly gate: TrustSet | null;
}

export type LinksInput = LinkMemory & Pick<LinkFacts, 'input'>;

export type LinkEffect =
  | { readonly do: 'tree'; readonly event: SupervisorToTree }
  | { readonly do: 'dialLoop'; readonly event: ToDialLoop }
  | { readonly do: 'publisher'; readonly event: ToPublisher }
  | { readonly do: 'join'; readonly event: ToJoin }
  | { readonly do: 'endpoint'; readonly event: TrustSet | LinkReject }
  | { readonly do: 'reports'; readonly event: LinkEnded }
  | { readonly do: 'enrolments'; readonly event: LinkReady | LinkEnded }
  | { readonly do: 'peer'; readonly linkId: string; readonly event: LinksToPeer }
  | { readonly do: 'spawn-peer'; readonly input: PeerInput }
  | { readonly do: 'stop'; readonly id: string }
  | { readonly do: 'forgive-later'; readonly fingerprint: string }
  | { readonly do: 'emit'; readonly event: GroveEvent };

export type LinkStep = Step<LinkMemory & Pick<NodeFacts, 'join'>, LinkEffect>;

export function initialLinksContext(input: LinksInput): LinksContext {
  return {
    membership: null,
    revoked: false,
    formerMembers: [],
    join: null,
    publishes: false,
    gate: null,
    ...input,
  };
}

/** The nodes that are let in during a join, in ascending order. */
export function callersOf(join: JoinInProgress | null): readonly string[] {
  return join?.leaderDials === true ? [join.pin.leaderFingerprint] : (join?.callers ?? []).toSorted();
}

export function membersToDial({ membership, revoked, formerMembers }: LinkFacts): readonly string[] {
  if (membership === null) return [];
  if (!revoked) return membership.members;
  return formerMembers.length > 0 ? formerMembers : [membership.leaderFingerprint];
}

export function isAhead(
  { membership }: Pick<LinkFacts, 'membership'>,
  claimed: LinkRecord['ahead'],
): boolean {
  return (
    membership !== null && claimed !== undefined && isLater({ hash: '', ...claimed }, membership.version)
  );
}

/** A peer greeted with a payload that this node does not have yet. */
export function isCatchingUp(context: LinkFacts): boolean {
  return Object.values(context.links).some(({ ahead }) => isAhead(context, ahead));
}

/** The field that marks a greeting after a crash; no field for other greetings. */
export function doubtOf({ recovering }: Pick<LinkRecord, 'recovering'>): Pick<LinkRecord, 'recovering'> {
  return recovering ? { recovering } : {};
}

// g[impl removal.no-take-over]
/**
 * The members whose report of this node's removal still counts under the next payload. A payload of another
 * leader, or of a new line, lists the node anew. A leader's own next version proves nothing, and drops only
 * the reports of members that it removes.
 */
export function removalReportersAfter(
  { revocationReporters, membership }: Pick<LinkFacts, 'revocationReporters' | 'membership'>,
  next: Membership | null,
): readonly string[] {
  const goesOnLeading =
    membership?.role === 'leader' &&
    next?.role === 'leader' &&
    membership.groveId === next.groveId &&
    isSameTermChain(membership.version, next.version);
  return goesOnLeading ? revocationReporters.filter((reporter) => isListed(next.members, reporter)) : [];
}
