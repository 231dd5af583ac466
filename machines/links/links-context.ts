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
import type { ChartStep } from '../step.ts';
import type { ToJoin } from '../supervisor/join-events.ts';

export interface LinkRecord {
  readonly linkId: string;
  readonly fingerprint: string;
  readonly direction: 'inbound' | 'outbound';
  readonly address: string;
  /** The link's serial number: a link that opened later has a higher one. */
  readonly order: number;
  /**
   * The peer's boot number, which changes each time its process starts. Null until the peer has sent its
   * hello.
   */
  readonly boot: string | null;
  /** When the peer's first hello arrived, RFC 3339 UTC. */
  readonly greetedAt: string | null;
  /**
   * The version that the peer named in its first hello. Set only if that version was newer than this node's.
   */
  readonly ahead?: Pick<VersionId, 'seq' | 'termChain'>;
  /**
   * Set if the peer is a former member, and this node still has the payload that removed the peer. The value
   * identifies that payload.
   */
  readonly removal?: VersionId;
  /**
   * True if the peer's first hello said that the peer has crashed, and so may have lost its newest payload.
   */
  readonly recovering?: boolean;
  /**
   * True if this link is about to be closed, because there is another link to the same peer. It stays open
   * for a moment, so that messages in flight still arrive.
   */
  readonly retiring: boolean;
}

/** A join that is in progress. It includes the operator's request, which is answered when the join ends. */
export interface JoinInProgress {
  readonly requestId: string;
  readonly actor: RequestActor;
  readonly pin: JoinPin;
  readonly targets: readonly { readonly address: string; readonly fingerprint: string }[];
  /**
   * True if the invite says that the leader will dial this node. The node then accepts an inbound link from
   * the leader.
   */
  readonly leaderDials?: boolean;
  /**
   * Set only if the node is rejoining after it has rebuilt its database. These are the members that may dial
   * in.
   */
  readonly callers?: readonly string[];
  /**
   * The id of the link that the join uses, or null if it has none. Only events with this id are passed to the
   * join, because links of the node's previous grove may still be closing.
   */
  readonly linkId: string | null;
}

/**
 * The state that the links actor owns: the table of open links, and what it remembers about peers. No other
 * actor changes it.
 */
export interface LinkMemory {
  readonly links: { readonly [linkId: string]: LinkRecord };
  readonly linksMade: number;
  /**
   * For each peer, the boot numbers from its latest hellos, oldest first. A boot number identifies one
   * process, so this history reveals when two processes use the same key.
   */
  readonly boots: { readonly [fingerprint: string]: readonly string[] };
  /**
   * The fingerprints of keys that two processes were seen using. Each maps to the time when that was last
   * seen, in RFC 3339 UTC.
   */
  readonly conflicts: { readonly [fingerprint: string]: string };
  /** The peers that have closed a link with the claim that this node was removed from the grove. */
  readonly revocationReporters: readonly string[];
  /** The list of members' addresses that this node sends to each newly linked peer. */
  readonly peerEntries: readonly PeerEntry[];
  /**
   * One entry for each recent failure of a peer actor. The entry is the peer's fingerprint, so a peer can
   * appear several times.
   */
  readonly linkFailures: readonly string[];
}

/**
 * Where the node stands in its grove, for example as a member, joining or revoked. The supervisor owns these
 * facts, and sends them to the links actor.
 */
export interface NodeFacts {
  readonly membership: Membership | null;
  readonly revoked: boolean;
  /**
   * Empty unless this node was removed from a grove whose leader can change. In that case, these are the
   * members in the last payload that still listed this node.
   */
  readonly formerMembers: readonly string[];
  readonly join: JoinInProgress | null;
  /** Whether the publisher is running. */
  readonly publishes: boolean;
}

/** All the state that the steps of the links actor can read. */
export interface LinkFacts extends LinkMemory, NodeFacts {
  readonly input: { readonly ownFingerprint: string; readonly boot: string; readonly metered?: boolean };
}

export interface LinksContext extends LinkFacts {
  /**
   * The last setting of the trust gate, which decides who may connect to this node. Null until the first
   * setting, and until then every connection is refused.
   */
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

export type LinkStep = ChartStep<LinkMemory & Pick<NodeFacts, 'join'>, LinkEffect>;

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

/** The fingerprints of the nodes that may dial this node during a join, in ascending order. */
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

/** Whether this node still lacks a newer payload that a linked peer named in its first hello. */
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
 * Some members may have claimed that this node was removed. Returns the members whose claim still counts once
 * the payload `next` is in force.
 *
 * Normally a new payload that lists this node disproves all of the claims. But if this node is the leader and
 * continues its term, it has signed `next` itself, so being listed there proves nothing. The claims then
 * stay, except those of members that `next` removes.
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
