/** The supervisor's events and context, and the type of its steps. The context is plain JSON. */

import type { DoneActorEvent, ErrorActorEvent } from 'xstate';
import type { SavedRow } from '../../src/protocol/dialling/book.ts';
import type { PayloadLimits } from '../../src/protocol/limits.ts';
import type { Json, PeerEntry, Refusal, RequestActor, Verdict, Version } from '../../src/protocol/types.ts';
import type { ActuatorToSupervisor, AppRequest, SupervisorToActuator } from '../apps/app-events.ts';
import type { BookSave, DialLoopToSupervisor, SupervisorToDialLoop } from '../dial/dial-events.ts';
import type {
  ApplierToSupervisor,
  DepartDone,
  JoinPin,
  LinkAccepted,
  LinkReject,
  OperatorToSupervisor,
  PublisherToSupervisor,
  RefusedHash,
  RequestSettled,
  Standing,
  SupervisorToApplier,
  TrustSet,
  WorldChanged,
} from '../events.ts';
import type { ReportsInput, SupervisorToTree } from '../gossip-events.ts';
import type { GroveEvent } from '../grove-events.ts';
import type { PeerInput } from '../peer/peer-context.ts';
import type { PeerToSupervisor, SupervisorToPeer } from '../peer/peer-events.ts';
import type { ToPublisher } from '../publisher-machine.ts';
import type { SupervisorToTrial, TrialHappened } from '../trial/trial-events.ts';
import type { JoinToSupervisor, SupervisorToJoin } from './join-events.ts';

export interface SupervisorInput {
  readonly ownFingerprint: string;
  /** The process's boot number, decimal digits below 2^53. */
  readonly boot: string;
  /** What the store holds; null outside a grove. */
  readonly standing: Standing | null;
  readonly revoked: boolean;
  /** Of a node that was removed from a grove whose leader can change: the members of the last payload that listed it. */
  readonly companions?: readonly string[];
  /** The address book as it was saved. */
  readonly book: readonly SavedRow[];
  /** The newest report of each member, as it was saved. */
  readonly reports: ReportsInput['known'];
  /** Payloads refused for good and still remembered. */
  readonly refused: readonly RefusedHash[];
  readonly ownAddresses: readonly string[];
  readonly listensOnLoopback: boolean;
  /** For the dial loop's generator. */
  readonly seed: string;
  /** Now, RFC 3339 UTC. */
  readonly at: string;
  /** Refuse payloads older than five minutes, as the first draft of the protocol did. Off by default. */
  readonly strictTimestampWindow: boolean;
  /** Payloads whose line has more bytes are announced before they are sent. */
  readonly announceFirstBytes?: number;
  /** The node is on a metered line. */
  readonly metered?: boolean;
  /** The process before this one crashed. */
  readonly wasInterrupted?: boolean;
  /** Default: the protocol's. */
  readonly limits?: PayloadLimits;
}

export interface LinkRecord {
  readonly linkId: string;
  readonly fingerprint: string;
  readonly direction: 'inbound' | 'outbound';
  readonly address: string;
  /** Ascends in the order links came up. */
  readonly order: number;
  /** The peer's boot number, once it said hello. */
  readonly boot: string | null;
  /** When it said hello, RFC 3339 UTC. */
  readonly greetedAt: string | null;
  /** The payload that its greeting claimed, if that was later than this node's. */
  readonly ahead?: Pick<Version, 'seq' | 'line'>;
  /** Of a former member: the payload that removed it, if this node has that payload. */
  readonly removal?: Version;
  /** Its greeting said that it may have lost a payload in a crash. */
  readonly recovering?: boolean;
  /** The surplus one of two links to a peer. It closes after a moment, so that lines on their way still arrive. */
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
  /** The open link of the current attempt; null without one. Links of the previous grove may still be closing. */
  readonly linkId: string | null;
}

export interface Departure {
  readonly requestId: string;
  readonly actor: RequestActor;
}

export interface SupervisorContext {
  readonly input: SupervisorInput;
  readonly standing: Standing | null;
  readonly revoked: boolean;
  /** As in the input; empty while the node is a member. */
  readonly companions: readonly string[];
  readonly links: { readonly [linkId: string]: LinkRecord };
  readonly linksMade: number;
  /** The last boot numbers of each fingerprint, oldest first. */
  readonly boots: { readonly [fingerprint: string]: readonly string[] };
  /** Fingerprints that two processes use, and when they last met, RFC 3339 UTC. */
  readonly conflicts: { readonly [fingerprint: string]: string };
  /** Fingerprints that closed a link saying that we are no member any more. */
  readonly revocationVoices: readonly string[];
  /** What the dial loop last saved of each member. */
  readonly book: readonly SavedRow[];
  /** What peers are told about addresses. */
  readonly peerEntries: readonly PeerEntry[];
  readonly join: JoinInProgress | null;
  /** The request that a departure answers. */
  readonly leaving: Departure | null;
  /** Whether there is a publisher. */
  readonly publishes: boolean;
  /** Changes handed to the publisher and not answered. */
  readonly publishing: readonly string[];
  /** The request to take a parked payload that the applier has not answered. */
  readonly accepting: string | null;
  /** Requests about apps handed to the actuator and not answered. */
  readonly appRequests: readonly string[];
  /** Why nothing can be written; null while all is well. */
  readonly degraded: string | null;
  /** Child failures within the window. */
  readonly restarts: number;
  /** The peers of links that failed within the window, once for each failure. */
  readonly linkFailures: readonly string[];
  readonly failure: string | null;
}

type JoinDone = DoneActorEvent<Refusal, 'join'>;
type PeerDone = DoneActorEvent<unknown, `peer.${string}`>;
type ChildBroke = ErrorActorEvent<unknown, string>;

export type SupervisorEvent =
  | PeerToSupervisor
  | ApplierToSupervisor
  | PublisherToSupervisor
  | TrialHappened
  | ActuatorToSupervisor
  | AppRequest
  | DialLoopToSupervisor
  | LinkAccepted
  | WorldChanged
  | OperatorToSupervisor
  | DepartDone
  | JoinToSupervisor
  | JoinDone
  | PeerDone
  | ChildBroke
  | { readonly type: 'restart.forgiven' }
  | { readonly type: 'take-over.due' }
  | { readonly type: 'link.forgiven'; readonly fingerprint: string }
  | { readonly type: 'book.flushed' };

/** The node stops working because too many of its actors failed. */
export type NodeFailed = { readonly type: 'node.failed'; readonly detail: string };
export type SupervisorEmitted = GroveEvent | RequestSettled | NodeFailed;

export type ServiceName =
  | 'endpoint'
  | 'applier'
  | 'tree'
  | 'reports'
  | 'replaced'
  | 'probes'
  | 'enrolments'
  | 'dialLoop'
  | 'bookkeeper'
  | 'publisher'
  | 'trial'
  | 'paramActuator';

export type SupervisorEffect =
  | { readonly do: 'applier'; readonly event: SupervisorToApplier }
  | { readonly do: 'tree'; readonly event: SupervisorToTree }
  | { readonly do: 'dialLoop'; readonly event: SupervisorToDialLoop }
  | { readonly do: 'publisher'; readonly event: ToPublisher }
  | { readonly do: 'trial'; readonly event: SupervisorToTrial }
  | { readonly do: 'join'; readonly event: SupervisorToJoin }
  | { readonly do: 'paramActuator'; readonly event: SupervisorToActuator }
  | { readonly do: 'endpoint'; readonly event: TrustSet | LinkReject }
  | { readonly do: 'bookkeeper'; readonly event: BookSave }
  | { readonly do: 'peer'; readonly linkId: string; readonly event: SupervisorToPeer }
  | { readonly do: 'spawn-peer'; readonly input: PeerInput }
  | { readonly do: 'spawn-service'; readonly name: ServiceName }
  | { readonly do: 'stop'; readonly id: string }
  /** A failure of a child, or of a link to the given peer. */
  | { readonly do: 'forgive-later'; readonly fingerprint?: string }
  | { readonly do: 'emit'; readonly event: SupervisorEmitted };

export interface SupervisorStep {
  readonly changes: Partial<SupervisorContext>;
  readonly effects: readonly SupervisorEffect[];
}

export const nothing: SupervisorStep = { changes: {}, effects: [] };

/** Steps of one event that do not build on each other's changes. */
export function inSequence(...steps: readonly SupervisorStep[]): SupervisorStep {
  const changes = {};
  let effects: SupervisorStep['effects'] = [];
  for (const step of steps) {
    Object.assign(changes, step.changes);
    effects = effects.concat(step.effects);
  }
  return { changes, effects };
}

export function initialContext(input: SupervisorInput): SupervisorContext {
  return {
    input,
    standing: input.standing,
    revoked: input.revoked,
    companions: input.companions ?? [],
    links: {},
    linksMade: 0,
    boots: {},
    conflicts: {},
    revocationVoices: [],
    book: input.book,
    peerEntries: [],
    join: null,
    leaving: null,
    publishes: false,
    publishing: [],
    accepting: null,
    appRequests: [],
    degraded: null,
    restarts: 0,
    linkFailures: [],
    failure: null,
  };
}

/** Answers a request. */
export function settle(
  requestId: string,
  verdict: Verdict<{ readonly [key: string]: Json }, Refusal>,
): SupervisorEffect {
  return { do: 'emit', event: { type: 'request.settled', requestId, verdict } };
}

/** Sends the event to every link except the given ones. */
export function toLinks(
  context: SupervisorContext,
  event: SupervisorToPeer,
  except: readonly string[] = [],
): SupervisorEffect[] {
  return Object.keys(context.links)
    .filter((linkId) => !except.includes(linkId))
    .map((linkId) => ({ do: 'peer', linkId, event }));
}
