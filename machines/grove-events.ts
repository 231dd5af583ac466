/**
 * The events that operators can subscribe to. Their names are stable, and they never contain values of
 * params. The supervisor emits them; the event log adds an id and a time, stores them and streams them.
 */
import type { RequestActor } from '../src/node/protocol/types.ts';

interface GroveEventShapes {
  /** A payload came over a link and its signature is good. */
  'grove.payload-received': { peer_fp: string; seq: number };
  /** A payload is stored and in force. */
  'grove.payload-applied': { seq: number; params_changed: readonly string[]; members_changed: boolean };
  /**
   * A payload from a peer was refused, or was parked for later because its date or `seq` is too far ahead.
   */
  'grove.payload-rejected': { peer_fp: string; reason: string };
  /** A change an operator asked for was refused. */
  'grove.publish-rejected': { reason: string; current_bytes?: number; cap_bytes?: number };
  /** A link to a member is up: both nodes have sent their hello. */
  'grove.peer-connected': { fp: string; direction: 'inbound' | 'outbound'; address: string };
  /** A link to a member has closed. */
  'grove.peer-disconnected': { fp: string; reason: string };
  /** A payload removed a member. */
  'grove.member-revoked': { fp: string };
  /** The leader signed two payloads under one number. */
  'grove.fork-detected': { seq: number; hashes: readonly string[]; peer_fp: string };
  /** Two processes use the same node key, for example because a machine was cloned. */
  'grove.identity-conflict': { fp: string };
  /** The leader asked this node to retry its failed apps. */
  'grove.retry-asked': { seq: number; app: string | null; param: string | null };
  /** The leader asked this node to restart an app. */
  'grove.restart-asked': { seq: number; app: string };
  /** The leader asked this node to resume an app whose changes and repairs were on hold. */
  'grove.resume-asked': { seq: number; app: string };
  /**
   * The program that embeds this node has refused new values for its configuration. The program's reason may
   * quote a value, so the reason goes only to the log and not into this event.
   */
  'grove.config-refused': { app: string; params: readonly string[] };
  /**
   * This node is the leader and was restored from a backup. A member has now sent back a newer payload, which
   * this node had published after the backup was made.
   */
  'grove.leader-state-recovered': { seq: number };
  /**
   * Another member now leads the grove. `set_aside` counts the payloads that this node had applied but that
   * are missing from the new leader's history.
   */
  'grove.leader-replaced': { leader_fp: string; old_leader_fp: string; seq: number; set_aside: number };
  /** This node became a member. */
  'grove.joined': { grove_id: string; leader_fp: string; seq: number };
  /** This node left its grove. */
  'grove.left': { grove_id: string };
  /** A payload could not be written; the previous one stays in force. */
  'grove.store-degraded': { detail: string };
  /**
   * When the node started, it found and repaired damage in these `parts` of its stored grove. If a payload
   * was lost, `lost_seq` is its number, and other members have to send it again.
   */
  'grove.store-repaired': { parts: readonly string[]; seq: number; lost_seq: number | null };
  /** The database was damaged, and was made anew from the node's recovery file. */
  'grove.store-healed': { detail: string };
  /** A payload has been stored after earlier writes had failed. */
  'grove.store-recovered': Record<never, never>;
}

/**
 * Any event for operators, whether it comes from the node itself or from a layer above it, such as the apps.
 */
export interface AnyOperatorEvent {
  readonly type: string;
  readonly actor?: RequestActor;
  readonly [field: string]: unknown;
}

/** Turns `Shapes`, a table from event types to their fields, into a union of events. */
export type OperatorEvent<Shapes> = {
  [Type in keyof Shapes]: { readonly type: Type; readonly actor?: RequestActor } & Readonly<Shapes[Type]>;
}[keyof Shapes];

export type GroveEvent = OperatorEvent<GroveEventShapes>;
