/**
 * Plans a change of an app, made by an operator or caused by a new grove value: which values are set, whether
 * a command has to run, and which mapped params cannot take their value.
 */

import {
  isParamKind,
  isSecretKind,
  plainValue,
  refuse,
  refuseWithSteps,
  run,
  say,
  step,
} from '../../../node/protocol/index.ts';
import type { Param, Refusal, Result } from '../../../node/protocol/types.ts';
import type { AppFacts } from './app-phase.ts';
import { appValueProblem } from './app-safety.ts';
import type {
  AppDefinition,
  AppParam,
  AppValues,
  HookReason,
  NamedValue,
  ParamChange,
  ParamMapping,
  PendingRunReason,
} from './app-types.ts';
import { operationSteps } from './operation-steps.ts';

/**
 * A param's value, the generation that set it, and the value that the last successful `on_change` received.
 */
export interface HeldValue {
  readonly value: string | null;
  readonly appliedValue: string | null;
  readonly generation: number;
  /** Why a secret value cannot be decrypted; absent when it can. */
  readonly unreadable?: string;
}

/** An app as it is, its values readable. */
export interface HeldApp
  extends Pick<
    AppFacts,
    'definition' | 'installed' | 'generation' | 'appliedGeneration' | 'attempts' | 'pendingRun'
  > {
  /** The newest values were undone, so the app runs with its last good ones, whatever `attempts` says. */
  readonly isPutBack?: boolean;
  /** The app has files, and no run has written them for good yet. */
  readonly isUnwritten?: boolean;
  /** Of params that were ever set. */
  readonly values: { readonly [name: string]: HeldValue };
  readonly mappings: readonly (ParamMapping & { readonly appliedSeq: number | null })[];
}

/** The value of a grove param for an app. */
export interface GroveValue extends Param {
  /** Why this node cannot open a secret, to end a sentence that begins with the param. */
  readonly unreadable?: string;
  /** The leader will publish the key that this node lacks. */
  readonly isKeyAwaited?: boolean;
}

/** A bound param whose grove param changed; null: it is unset now. */
export interface WaitingValue extends ParamMapping {
  readonly pendingSeq: number;
  readonly groveValue: GroveValue | null;
}

export type AppRequestChange =
  | { readonly kind: 'set'; readonly name: string; readonly value: string }
  | { readonly kind: 'unset'; readonly name: string }
  /** Run `on_change` and all other steps of a change. */
  | { readonly kind: 'run' }
  | {
      readonly kind: 'map';
      readonly appParam: string;
      readonly groveParam: string;
      readonly groveValue: (GroveValue & { readonly seq: number }) | null;
    };

/** The decided change of an app: what is stored, and what has to run afterwards. */
export interface AppPlan {
  /** A new mapping, to be followed from `progress`. */
  readonly map: ParamMapping | null;
  /** Values that differ from those held. */
  readonly values: readonly NamedValue[];
  readonly generation: number;
  /** Nothing has to run, so the current values count as delivered to the app. */
  readonly isApplied: boolean;
  readonly progress: readonly {
    readonly appParam: string;
    readonly appliedSeq: number;
    readonly misfit: string | null;
  }[];
  readonly run: PlannedRun | null;
}

interface PlannedRun {
  readonly reason: HookReason;
  readonly attempt: number;
  /** The newest payload number among the grove changes in this plan. */
  readonly groveSeq: number | null;
  readonly changes: readonly ParamChange[];
}

/** One value to set, and what asked for it. */
interface WantedValue extends NamedValue {
  readonly seq: number | null;
}

// g[impl actuation.one-path] g[impl actuation.once-per-payload]
export function planChange(
  app: HeldApp,
  waiting: readonly WaitingValue[],
  request: AppRequestChange | null,
  more: AppPlan['values'] = [],
): Result<AppPlan, Refusal> {
  const asked = request === null || request.kind === 'run' ? null : judgeRequest(app, request);
  const pendingRun = request?.kind === 'run' ? 'run' : app.pendingRun;
  if (asked !== null && !asked.ok) return asked;
  const judged = waiting.map((value) => ({ value, misfit: waitingProblem(app.definition, value) }));
  // g[impl mapping.unset]
  const wishes: WantedValue[] = [
    ...judged.flatMap(({ value, misfit }): WantedValue[] =>
      misfit === null
        ? [{ name: value.appParam, value: value.groveValue?.value ?? null, seq: value.pendingSeq }]
        : [],
    ),
    ...(asked === null || asked.value === null ? [] : [asked.value]),
    ...more.map((wanted) => ({ ...wanted, seq: null })),
  ];
  // g[impl apps.same-value]
  const values = wishes.filter(
    ({ name, value }) =>
      value !== (app.values[name]?.value ?? null) || app.values[name]?.unreadable !== undefined,
  );
  const generation = app.generation + (values.length > 0 ? 1 : 0);
  const after = withValues(app, values, generation);
  const progress = judged.map(({ value: { appParam, pendingSeq }, misfit }) => {
    return { appParam, appliedSeq: pendingSeq, misfit };
  });
  const mapped = request?.kind === 'map' ? request : null;
  if (mapped?.groveValue != null) {
    const { appParam, groveParam, groveValue } = mapped;
    const misfit =
      asked?.value === null ? `the value of the param ${groveParam} ${groveValue.unreadable}` : null;
    progress.push({ appParam, appliedSeq: groveValue.seq, misfit });
  }
  const differing = undeliveredChanges(hasGoodValuesBack(app) ? { ...after, attempts: 0 } : after);
  // g[impl apps.defaults]
  const changes = differing.length === 0 && app.isUnwritten === true ? undeliveredValues(after) : differing;
  const hasNews = (changes.length > 0 || pendingRun !== null) && isRunFor(after.definition);
  const runs = after.installed && hasNews && missingValues(after.definition, after.values).length === 0;
  const seqs = seqOfParams(app, progress);
  return {
    ok: true,
    value: {
      map: mapped === null ? null : { appParam: mapped.appParam, groveParam: mapped.groveParam },
      values: values.map(({ name, value }) => ({ name, value })),
      generation,
      isApplied: after.installed && !hasNews && (generation > app.appliedGeneration || pendingRun !== null),
      progress,
      run: runs
        ? {
            reason: reasonOf(request, values, app.attempts === 0 ? pendingRun : null),
            attempt: app.attempts + 1,
            groveSeq: newestSeq(changes, seqs),
            changes,
          }
        : null,
    },
  };
}

// g[impl apps.defaults]
/** What the app runs with: the values set, else the defaults. */
export function effectiveValues(
  definition: AppDefinition,
  values: { readonly [name: string]: { readonly value: string | null } },
): AppValues {
  return Object.fromEntries(
    definition.params.map(({ name, default_value }) => [name, values[name]?.value ?? default_value]),
  );
}

// g[impl apps.required]
/** Required params without a value and a default: nothing runs without them. */
export function missingValues(
  definition: AppDefinition,
  values: { readonly [name: string]: Pick<HeldValue, 'value' | 'unreadable'> },
): string[] {
  const effective = effectiveValues(definition, values);
  return definition.params
    .filter(({ name, required }) => required && effective[name] === null && !isUnreadable(values[name]))
    .map(({ name }) => name);
}

// g[impl apps.runs]
/**
 * The changes that `on_change` has not received yet. After a failed operation they include all of its params,
 * also a param that has its old value again, because the failed command may have used the other value.
 */
export function undeliveredChanges(app: HeldApp): ParamChange[] {
  return undeliveredValues(app).filter(
    ({ old_value, new_value }) => app.attempts > 0 || old_value !== new_value,
  );
}

/** Every param that was set since the last success, also to its default or to its old value. */
function undeliveredValues({ definition, values, appliedGeneration }: HeldApp): ParamChange[] {
  return definition.params.flatMap(({ name, default_value }): ParamChange[] => {
    const held = values[name];
    if (held === undefined || held.generation <= appliedGeneration) return [];
    const old_value = held.appliedValue ?? default_value;
    const new_value = held.value ?? default_value;
    return [{ name, old_value, new_value }];
  });
}

// g[impl change.back-to-good]
/**
 * False when the undone values were the last good ones themselves: they have failed since, so they have to
 * run again.
 */
function hasGoodValuesBack(app: HeldApp): boolean {
  return app.isPutBack === true && undeliveredChanges({ ...app, attempts: 0 }).length > 0;
}

/** Something is run when a param of this app changes. */
export function isRunFor(definition: AppDefinition): boolean {
  // g[impl signed.every-step]
  // A signed app without steps still has to pass its checks, and to delete the files that it has dropped.
  return definition.signed !== undefined || operationSteps(definition, 'on_change').length > 0;
}

/** A lost secret is no missing value: what needs it fails and says so, rather than wait in silence. */
function isUnreadable(held: Pick<HeldValue, 'unreadable'> | undefined): boolean {
  return held?.unreadable !== undefined;
}

/** Null: the param is mapped, and keeps its value until the key of the secret comes. */
function judgeRequest(
  app: HeldApp,
  request: Exclude<AppRequestChange, { kind: 'run' }>,
): Result<WantedValue | null, Refusal> {
  const name = request.kind === 'map' ? request.appParam : request.name;
  const param = app.definition.params.find((known) => known.name === name);
  const appName = app.definition.name;
  if (param === undefined) return refuse('not_found', `the app ${appName} has no param ${name}`, { name });
  const bound = app.mappings.find(({ appParam }) => appParam === name);
  if (request.kind === 'map') {
    if (bound !== undefined)
      return refuse('already_installed', `${name} of ${appName} follows ${bound.groveParam} already`, {
        grove_param: bound.groveParam,
      });
    return judgeMap(param, request);
  }
  // g[impl mapping.bound]
  if (bound !== undefined) {
    const wording = say`${name} of ${appName} follows the param ${bound.groveParam}: change that param on the leader, or ${run(step('grove unmap', appName, name))} first`;
    return refuseWithSteps('requirements_invalid', wording, { name, grove_param: bound.groveParam });
  }
  if (request.kind === 'unset') {
    if (param.required && param.default_value === null)
      return refuse('requirements_invalid', `${name} is required and has no default: set another value`, {
        name,
      });
    return { ok: true, value: { name, value: null, seq: null } };
  }
  const value = plainValue(param.kind, request.value);
  const problem = appValueProblem(param, value);
  if (problem !== null) return refuse('requirements_invalid', `the value of ${name} ${problem}`, { name });
  return { ok: true, value: { name, value, seq: null } };
}

// g[impl mapping.create]
function judgeMap(
  param: AppParam,
  { groveParam, groveValue }: Extract<AppRequestChange, { kind: 'map' }>,
): Result<WantedValue | null, Refusal> {
  if (groveValue === null)
    return refuse('not_found', `the grove has no param ${groveParam}: set it on the leader first`, {
      name: groveParam,
    });
  // g[impl mapping.key-awaited]
  if (groveValue.isKeyAwaited === true && param.secret) return { ok: true, value: null };
  const problem = boundValueProblem(param, groveValue);
  if (problem !== null)
    return refuse('requirements_invalid', `the value of the param ${groveParam} ${problem}`, {
      name: param.name,
      grove_param: groveParam,
      kind: param.kind,
    });
  return { ok: true, value: { name: param.name, value: groveValue.value, seq: groveValue.seq } };
}

// g[impl mapping.fits]
/**
 * Why a grove param's value cannot be that of an app param of `kind`, to end a sentence; null when it can.
 */
export function boundValueProblem(
  param: Pick<AppParam, 'kind' | 'secret' | 'pattern'>,
  groveValue: GroveValue,
): string | null {
  const { kind, secret } = param;
  if (!isParamKind(groveValue.kind))
    return `is of kind ${groveValue.kind}, which only a newer program knows: upgrade this node`;
  // g[impl secret.secret-params]
  if (isSecretKind(groveValue.kind) && !secret)
    return 'is secret, and the app param is not: declare it secret';
  if (groveValue.unreadable !== undefined) return groveValue.unreadable;
  const isOneLine = kind === 'text' || kind === 'email';
  if (isOneLine && groveValue.kind === 'multiline')
    return `is of kind multiline, and the app param is ${kind}: declare it multiline`;
  return appValueProblem(param, groveValue.value);
}

// g[impl mapping.incompatible]
function waitingProblem(definition: AppDefinition, waiting: WaitingValue): string | null {
  const { appParam, groveParam, groveValue } = waiting;
  const param = definition.params.find(({ name }) => name === appParam);
  if (param === undefined) return `the app has no param ${appParam}`;
  if (groveValue !== null) {
    const problem = boundValueProblem(param, groveValue);
    return problem === null ? null : `the value of the param ${groveParam} ${problem}`;
  }
  return param.required && param.default_value === null
    ? `the param ${groveParam} was unset, and the app param is required and has no default`
    : null;
}

/** The app with new values, which its command has not received yet. */
export function withValues(app: HeldApp, values: readonly NamedValue[], generation: number): HeldApp {
  const changed = values.map(({ name, value }) => {
    return [name, { value, appliedValue: app.values[name]?.appliedValue ?? null, generation }] as const;
  });
  return { ...app, generation, values: { ...app.values, ...Object.fromEntries(changed) } };
}

function reasonOf(
  request: AppRequestChange | null,
  values: readonly WantedValue[],
  pendingRun: PendingRunReason | null,
): HookReason {
  if (request?.kind === 'run') return 'run';
  if (request !== null) return request.kind === 'map' ? 'bound' : 'operator';
  if (values.length === 0) return pendingRun ?? 'retry';
  return values.every(({ value }) => value === null) ? 'removed' : 'changed';
}

/** The number of the change each bound param holds. */
function seqOfParams(app: HeldApp, progress: AppPlan['progress']): ReadonlyMap<string, number> {
  const seqs = new Map<string, number>();
  for (const { appParam, appliedSeq } of app.mappings)
    if (appliedSeq !== null) seqs.set(appParam, appliedSeq);
  for (const { appParam, appliedSeq, misfit } of progress)
    if (misfit === null) seqs.set(appParam, appliedSeq);
  return seqs;
}

function newestSeq(changes: readonly ParamChange[], seqs: ReadonlyMap<string, number>): number | null {
  const found = changes.flatMap(({ name }) => seqs.get(name) ?? []);
  return found.length === 0 ? null : Math.max(...found);
}
