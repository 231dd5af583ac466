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
  /** The link's serial number: a link that opened later has a higher one. */
  readonly order: number;
  /** The number that identifies the peer's current process. Null until the peer has sent its hello. */
  readonly boot: string | null;
  /** When the peer's first hello arrived, RFC 3339 UTC. */
  readonly greetedAt: string | null;
  /** The version that the peer's greeting claimed, if it was later than this node's. */
  readonly ahead?: Pick<VersionId, 'seq' | 'termChain'>;
  /**
   * Set if the peer is a former member: the version that removed the peer, provided that this node has its
   * payload.
   */
  readonly removal?: VersionId;
  /** The peer's greeting said that the peer may have lost a payload in a crash. */
  readonly recovering?: boolean;
  /**
   * True for the surplus link of two links to one peer. It closes only after a moment, so that lines in
   * flight still arrive.
   */
  readonly retiring: boolean;
}

/** A running join, with the request that it has to answer. */
export interface JoinInProgress {
  readonly requestId: string;
  readonly actor: RequestActor;
  readonly pin: JoinPin;
  readonly targets: readonly { readonly address: string; readonly fingerprint: string }[];
  /** True if the invite says that the leader will dial this node. The trust gate then admits the leader. */
  readonly leaderDials?: boolean;
  /**
   * Set if the node rejoins after rebuilding its database: the members from which it accepts inbound links.
   */
  readonly callers?: readonly string[];
  /**
   * The id of the join's open link, or null if it has none. Links of the previous grove may still be closing,
   * and this id keeps their events out of the join.
   */
  readonly linkId: string | null;
}

/** The facts that only the links actor changes. */
export interface LinkMemory {
  readonly links: { readonly [linkId: string]: LinkRecord };
  readonly linksMade: number;
  /**
   * For each peer's fingerprint, the boot numbers of its latest hellos, oldest first. A boot number
   * identifies a process, so these reveal two processes that use one key.
   */
  readonly boots: { readonly [fingerprint: string]: readonly string[] };
  /** Fingerprints that two processes use, and when each conflict was last seen, RFC 3339 UTC. */
  readonly conflicts: { readonly [fingerprint: string]: string };
  /** The peers that closed a link with the report that this node was removed. */
  readonly revocationReporters: readonly string[];
  /** The addresses that each newly linked peer is sent. */
  readonly peerEntries: readonly PeerEntry[];
  /** The peer's fingerprint for each recent failure of a peer actor. A peer appears once for each failure. */
  readonly linkFailures: readonly string[];
}

/** The node's state of membership. The supervisor decides it, and sends it to the links actor. */
export interface NodeFacts {
  readonly membership: Membership | null;
  readonly revoked: boolean;
  /**
   * On a removed node, the members of the last payload that listed this node. Empty while the node is a
   * member.
   */
  readonly formerMembers: readonly string[];
  readonly join: JoinInProgress | null;
  /** Whether the publisher is running. */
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

/** Whether some peer has greeted with a payload that this node does not have yet. */
export function isCatchingUp(context: LinkFacts): boolean {
  return Object.values(context.links).some(({ ahead }) => isAhead(context, ahead));
}

/**
 * Returns `{ recovering: true }` for a peer that may have lost a payload in a crash, and an empty object
 * otherwise.
 */
export function doubtOf({ recovering }: Pick<LinkRecord, 'recovering'>): Pick<LinkRecord, 'recovering'> {
  return recovering ? { recovering } : {};
}

// g[impl removal.no-take-over]
/**
 * Returns the members whose report of this node's removal still counts once `next` is in force. Normally a
 * new payload that lists this node disproves all such reports. But if this node was the leader and has
 * published `next` itself in the same term, the payload proves nothing. Then only the reports of members that
 * it removes are dropped.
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
