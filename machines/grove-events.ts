/**
 * The events that operators can subscribe to. Their names are stable, and they never contain values of params. The
 * supervisor emits them; the event log adds an id and a time, stores them and streams them.
 */
import type { RequestActor } from '../src/protocol/types.ts';

interface GroveEventShapes {
  /** A payload came over a link and its signature is good. */
  'grove.payload-received': { peer_fp: string; seq: number };
  /** A payload is stored and in force. */
  'grove.payload-applied': { seq: number; params_changed: readonly string[]; members_changed: boolean };
  /** A payload that came over a link was refused or parked. */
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
  /** Two processes use one key. */
  'grove.identity-conflict': { fp: string };
  /** The leader asked this node to retry its failed apps. */
  'grove.retry-asked': { seq: number; app: string | null; param: string | null };
  /** The leader asked this node to restart an app. */
  'grove.restart-asked': { seq: number; app: string };
  /** The leader asked this node to end the hold of an app. */
  'grove.resume-asked': { seq: number; app: string };
  /** A leader restored from a backup learned of newer payloads of its own. */
  'grove.leader-state-recovered': { seq: number };
  /** Another member leads the grove. `set_aside`: payloads that were in force here and that the grove went on without. */
  'grove.leader-replaced': { leader_fp: string; old_leader_fp: string; seq: number; set_aside: number };
  /** This node became a member. */
  'grove.joined': { grove_id: string; leader_fp: string; seq: number };
  /** This node left its grove. */
  'grove.left': { grove_id: string };
  /** A payload could not be written; the previous one stays in force. */
  'grove.store-degraded': { detail: string };
  /** Parts of the stored grove were damaged when the node started. `lost_seq`: a payload that members have to send again. */
  'grove.store-repaired': { parts: readonly string[]; seq: number; lost_seq: number | null };
  /** The database was damaged, and was made anew from the node's record. */
  'grove.store-healed': { detail: string };
  /** Writing works again. */
  'grove.store-recovered': Record<never, never>;
  /** A change is on trial. `trial` is the version that began it. Only the leader has the events of trials. */
  'grove.trial-started': { trial: number; bake_secs: number; promotes: boolean };
  /** Every member of the trial confirmed it again after the bake time. */
  'grove.trial-passed': { trial: number };
  /** The trial waits for an operator. */
  'grove.trial-paused': { trial: number; reason: string };
  /** An operator resumed the trial, or the leader took a displaced one up again, and its bake time begins anew. */
  'grove.trial-resumed': { trial: number; bake_secs: number };
  /** A wave joined the trial, which has `members_count` members now, and its bake time begins anew. */
  'grove.trial-widened': { trial: number; members_count: number };
  /** Version `seq` gives the change to every member. */
  'grove.trial-promoted': { trial: number; seq: number };
  /** Version `seq` drops the change. */
  'grove.trial-aborted': { trial: number; seq: number; reason: string };
  /** A param of an app follows a grove param from now on. */
  'grove.mapping-created': { app: string; app_param: string; grove_param: string };
  /** A param of an app follows nothing any more; its value stays. */
  'grove.mapping-removed': { app: string; app_param: string; grove_param: string };
  /** An app param has the value of the grove param that it follows, and any operation for that value has succeeded. */
  'grove.param-applied': {
    app: string;
    app_param: string;
    grove_param: string;
    source: 'grove';
    seq: number;
  };
  /** An app param does not yet have the value of the grove param that it follows. */
  'grove.param-deferred': { app: string; app_param: string; reason: string };
  /** An app was created. */
  AppRegistered: { app: string; generation: number };
  /** The definition of an app changed; `fields` names the changed fields. */
  AppChanged: { app: string; fields: readonly string[] };
  /** A change of an app has passed its probation. */
  AppConfirmed: { app: string; generation: number };
  /** A change of an app was undone; `step` is the one that failed. */
  AppRolledBack: { app: string; params: readonly string[]; step: string; reason: string };
  /** The regular health check of an app has failed three times in a row. */
  AppUnhealthy: { app: string; reason: string };
  /** The health check of an unhealthy app has passed. */
  AppHealthy: { app: string };
  /** On the leader: a member reports an app as unhealthy. */
  'grove.app-unhealthy': { fp: string; app: string };
  /** On the leader: a member reports that app as healthy again. */
  'grove.app-healthy': { fp: string; app: string };
  /** An operator holds an app; `until` is null for a hold without an end. */
  AppHeld: { app: string; until: string | null; last_good: boolean };
  /** The hold of an app has ended. */
  AppResumed: { app: string };
  /** An app was removed. */
  AppDeregistered: { app: string };
  /** A param of an app has another value. */
  ParamSet: { app: string; param: string; generation: number };
  /** The value of an app's param was removed, and its default applies. */
  ParamUnset: { app: string; param: string; generation: number };
  /** Something is run for an app. */
  OperationStarted: {
    app: string;
    operation: number;
    kind: 'install' | 'on_change';
    reason: string;
    attempt: number;
    generation: number;
    params: readonly string[];
    seq: number | null;
  };
  /** An operation succeeded, failed, or was interrupted by the end of the node. */
  OperationFinished: {
    app: string;
    operation: number;
    kind: 'install' | 'on_change';
    outcome: 'succeeded' | 'failed' | 'interrupted';
    exit_code: number | null;
    signal: string | null;
    duration_ms: number | null;
    detail: string | null;
  };
}

type GroveEventType = keyof GroveEventShapes;

export type GroveEvent = {
  [Type in GroveEventType]: { readonly type: Type; readonly actor?: RequestActor } & Readonly<
    GroveEventShapes[Type]
  >;
}[GroveEventType];

export const groveEventTypes: readonly GroveEventType[] = [
  'grove.payload-received',
  'grove.payload-applied',
  'grove.payload-rejected',
  'grove.publish-rejected',
  'grove.peer-connected',
  'grove.peer-disconnected',
  'grove.member-revoked',
  'grove.fork-detected',
  'grove.identity-conflict',
  'grove.retry-asked',
  'grove.restart-asked',
  'grove.resume-asked',
  'grove.leader-state-recovered',
  'grove.leader-replaced',
  'grove.joined',
  'grove.left',
  'grove.store-degraded',
  'grove.store-recovered',
  'grove.store-repaired',
  'grove.store-healed',
  'grove.trial-started',
  'grove.trial-passed',
  'grove.trial-paused',
  'grove.trial-resumed',
  'grove.trial-widened',
  'grove.trial-promoted',
  'grove.trial-aborted',
  'grove.mapping-created',
  'grove.mapping-removed',
  'grove.param-applied',
  'grove.param-deferred',
  'AppRegistered',
  'AppChanged',
  'AppConfirmed',
  'AppRolledBack',
  'AppUnhealthy',
  'AppHealthy',
  'grove.app-unhealthy',
  'grove.app-healthy',
  'AppHeld',
  'AppResumed',
  'AppDeregistered',
  'ParamSet',
  'ParamUnset',
  'OperationStarted',
  'OperationFinished',
];
