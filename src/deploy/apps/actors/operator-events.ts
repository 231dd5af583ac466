/**
 * Creates the events about apps that operators receive. They name the cause of a change and contain no
 * values.
 */
// g[impl apps.events]

import type { RequestActor } from '../../../node/protocol/types.ts';
import type { DeployEvent } from '../../machine/deploy-events.ts';
import type { AppRow, NewOperation, OperationRow } from '../../ports.ts';
import { type AppAsk, type AppPhase, isUnderWay, type ParamMapping } from '../rules/index.ts';

// g[impl actuation.actor]
/** The actor that is recorded for a change by the grove. */
export function groveActor(groveId: string, seq: number): RequestActor {
  return { kind: 'grove', id: groveId, display: `grove:${seq}` };
}

export function mappingEvent(
  type: 'grove.mapping-created' | 'grove.mapping-removed',
  app: string,
  { appParam, groveParam }: ParamMapping,
  actor: RequestActor | undefined,
): DeployEvent {
  return { type, app, app_param: appParam, grove_param: groveParam, ...(actor && { actor }) };
}

export function paramDeferred(app: string, appParam: string, reason: string) {
  return { type: 'grove.param-deferred', app, app_param: appParam, reason } as const;
}

export function operationStarted(app: string, id: number, operation: NewOperation): DeployEvent {
  const { kind, reason, attempt, generation, groveSeq, changes, actor } = operation;
  return {
    type: 'OperationStarted',
    app,
    operation: id,
    kind,
    reason,
    attempt,
    generation,
    params: changes.map(({ name }) => name),
    seq: groveSeq,
    actor,
  };
}

interface OperationEnding extends Partial<Pick<OperationRow, 'exitCode' | 'signal' | 'durationMs'>> {
  readonly outcome: 'succeeded' | 'failed' | 'interrupted';
  readonly detail: string | null;
}

export function operationFinished(row: OperationRow, ending: OperationEnding): DeployEvent {
  const { app, id, kind, actor } = row;
  const { outcome, exitCode = null, signal = null, durationMs = null, detail } = ending;
  return {
    type: 'OperationFinished',
    app,
    operation: id,
    kind,
    outcome,
    exit_code: exitCode,
    signal,
    duration_ms: durationMs,
    detail,
    actor,
  };
}

/** One `grove.param-applied` for each param of the operation that follows a grove param. */
export function paramsApplied(
  mappings: readonly ParamMapping[],
  { app, changes, actor }: OperationRow,
): DeployEvent[] {
  return changes.flatMap(({ name, seq }): DeployEvent[] => {
    const mapping = mappings.find(({ appParam }) => appParam === name);
    if (mapping === undefined || seq === null) return [];
    const { appParam: app_param, groveParam: grove_param } = mapping;
    return [{ type: 'grove.param-applied', app, app_param, grove_param, source: 'grove', seq, actor }];
  });
}

/** Empty unless the operation has ended an undo. */
export function rolledBack(
  { phase }: AppRow,
  after: AppPhase,
  { app, changes, actor }: OperationRow,
): DeployEvent[] {
  if (phase.is !== 'undoing' || isUnderWay(after)) return [];
  const { step, message: reason } = phase.cause;
  return [{ type: 'AppRolledBack', app, params: changes.map(({ name }) => name), step, reason, actor }];
}

/** Empty unless a hold begins or ends, or an operator resumes a stopped app. */
export function holdEvents(
  before: AppRow,
  { hold }: Pick<AppRow, 'hold'>,
  request: { readonly ask: AppAsk; readonly actor: RequestActor } | undefined,
): DeployEvent[] {
  const app = before.definition.name;
  if (request?.ask.what === 'hold')
    return [
      {
        type: 'AppHeld',
        app,
        until: hold?.until ?? null,
        last_good: request.ask.lastGood,
        actor: request.actor,
      },
    ];
  const hasEnded = before.hold !== null && hold === null;
  if (request?.ask.what !== 'resume') return hasEnded ? [{ type: 'AppResumed', app }] : [];
  return hasEnded || before.phase.is === 'stopped' ? [{ type: 'AppResumed', app, actor: request.actor }] : [];
}
