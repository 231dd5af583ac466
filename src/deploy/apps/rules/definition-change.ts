/**
 * Plans what a new definition changes in an existing app: which values and mappings stay, and what has to
 * run.
 */

import type { Refusal, Result } from '../../../node/protocol/types.ts';
import { appFields, fieldDefaults, fieldsWith, writtenName } from './app-fields.ts';
import { type AppFacts, hasPrepare, isUnderWay, prepareMark } from './app-phase.ts';
import { effectiveValues, type HeldApp, type HeldValue } from './app-plan.ts';
import { appValueProblem } from './app-safety.ts';
import type { AppDefinition, AppValues, ParamMapping, PendingRunReason } from './app-types.ts';

export interface DefinitionChange {
  /** The fields of the definition that differ, by their names in a file. */
  readonly fields: readonly string[];
  /**
   * Params whose stored value is deleted: the new definition lacks them, or they changed between secret and
   * plain.
   */
  readonly dropped: readonly string[];
  /** Values of dropped params that stay, to be sealed or stored in plain text as the new definition says. */
  readonly stored: readonly { readonly name: string; readonly value: string }[];
  readonly unmapped: readonly ParamMapping[];
  readonly mapped: readonly ParamMapping[];
  readonly pendingRun: PendingRunReason | null;
}

// g[impl apps.apply]
export function changeDefinition(app: HeldApp, after: AppDefinition): Result<DefinitionChange, Refusal> {
  const { definition: before, values, mappings } = app;
  const params = new Map(after.params.map((param) => [param.name, param]));
  const known = new Map(before.params.map((param) => [param.name, param]));
  const restored = after.params.filter(
    ({ name, secret }) => known.has(name) && known.get(name)?.secret !== secret,
  );
  const dropped = Object.keys(values).filter(
    (name) => !params.has(name) || restored.some((param) => param.name === name),
  );
  const shown = restored.find(({ name, secret }) => !secret && (values[name]?.value ?? null) !== null);
  if (shown !== undefined) return refuseReadable(before.name, shown.name);
  const { mapped, unmapped } = changeMappings(app, after);
  const isFollowed = (name: string) =>
    mapped.some(({ appParam }) => appParam === name) ||
    mappings.some(({ appParam }) => appParam === name && !unmapped.some((one) => one.appParam === name));
  for (const param of after.params) {
    const { name } = param;
    const value = values[name]?.value ?? null;
    const problem = value === null || isFollowed(name) ? null : appValueProblem(param, value);
    if (problem === null) continue;
    const message = `the value that ${name} has now ${problem}: set another with \`apps param set\` first`;
    return { ok: false, reason: { code: 'requirements_invalid', message, details: { name } } };
  }
  return {
    ok: true,
    value: {
      fields: [...appFields, 'signed' as const]
        .filter((field) => !agreeIn([field], before, after))
        .map(writtenName),
      dropped,
      stored: restored.flatMap(({ name }) => {
        const value = values[name]?.value ?? null;
        return value === null ? [] : [{ name, value }];
      }),
      mapped,
      unmapped,
      pendingRun: reasonToRun(before, after, values),
    },
  };
}

// g[impl apps.secret-stays]
function refuseReadable(app: string, name: string): Result<never, Refusal> {
  const message = `${name} is a secret now, and everybody who sees the app could read its value if it were none: keep it one (kind: password, or secret: true), or run \`apps param unset ${app} ${name}\` first`;
  return { ok: false, reason: { code: 'requirements_invalid', message, details: { app, name } } };
}

/**
 * The mappings of the new definition apply. A mapping made by an operator stays unless the definition names
 * another one; a mapping from the old definition is removed when the new one lacks it.
 */
function changeMappings({ definition: before, mappings }: HeldApp, after: AppDefinition) {
  const wanted = Object.entries(after.follow ?? {});
  const now = new Map(mappings.map(({ appParam, groveParam }) => [appParam, groveParam]));
  const names = new Set(after.params.map(({ name }) => name));
  const unmapped = [...now].flatMap(([appParam, groveParam]) => {
    const said = after.follow?.[appParam];
    const isOver =
      said === undefined
        ? !names.has(appParam) || before.follow?.[appParam] === groveParam
        : said !== groveParam;
    return isOver ? [{ appParam, groveParam }] : [];
  });
  const mapped = wanted.flatMap(([appParam, groveParam]) =>
    now.get(appParam) === groveParam ? [] : [{ appParam, groveParam }],
  );
  return { mapped, unmapped };
}

function agreeIn(
  fields: readonly (keyof AppDefinition)[],
  one: AppDefinition,
  other: AppDefinition,
): boolean {
  return fields.every((field) =>
    isSame(one[field] ?? fieldDefaults[field], other[field] ?? fieldDefaults[field]),
  );
}

/**
 * A changed command, `prepare` included, or changed values run `on_change`; changed templates run it only
 * when a rendered file differs.
 */
function reasonToRun(
  before: AppDefinition,
  after: AppDefinition,
  values: { readonly [name: string]: HeldValue },
): PendingRunReason | null {
  // g[impl signed.every-step]
  if (after.signed !== undefined || !agreeIn(fieldsWith('pendingRun', 'definition'), before, after))
    return 'definition';
  // g[impl apps.prepare]
  if (hasNewPrepare(before, after)) return 'definition';
  if (!hasSameValues(effectiveValues(before, values), effectiveValues(after, values))) return 'definition';
  const isNewlyEnabled =
    after.restart?.enable && !(before.restart?.enable && before.restart.unit === after.restart.unit);
  if (isNewlyEnabled) return 'definition';
  return agreeIn(fieldsWith('pendingRun', 'template'), before, after) ? null : 'template';
}

/**
 * Both write the same files and run the same commands for a change. The probation and pace of local apps may
 * differ.
 */
export function hasSameSteps(one: AppDefinition, other: AppDefinition): boolean {
  return (
    hasSameSignedContent(one, other) &&
    !hasNewPrepare(one, other) &&
    agreeIn(fieldsWith('role', 'step'), one, other)
  );
}

/** `after` may install another program than `before`. */
function hasNewPrepare(before: AppDefinition, after: AppDefinition): boolean {
  return hasPrepare(after) && prepareMark(before) !== prepareMark(after);
}

/** Both have the same params, files and `on_change`, so that applying one after the other runs nothing. */
export function hasSameContent(one: AppDefinition, other: AppDefinition): boolean {
  const runFields = [...fieldsWith('pendingRun', 'definition'), ...fieldsWith('pendingRun', 'template')];
  return hasSameSignedContent(one, other) && agreeIn(['params', ...runFields], one, other);
}

/** What a signed definition runs on a member on which another one works. These words are stable. */
export type DefinitionEffect = 'nothing' | 'probation' | 'every-step';

// g[impl signed.signed-again]
export function definitionEffect(before: AppDefinition, after: AppDefinition): DefinitionEffect {
  if (!isSameButForConfirm(before, after)) return 'every-step';
  return after.confirm === undefined || isSame(before.confirm, after.confirm) ? 'nothing' : 'probation';
}

/**
 * Comments, layout, the order of fields, spelt-out defaults and the signature do not count. Nor does
 * `diagnose`, which no change runs.
 */
export function isSameParsed(one: AppDefinition, other: AppDefinition): boolean {
  return isSameButForConfirm(one, other) && isSame(one.confirm, other.confirm);
}

export function isSameButForConfirm(one: AppDefinition, other: AppDefinition): boolean {
  const observers = fieldsWith('role', 'observer');
  return agreeIn(['name', ...appFields.filter((field) => !observers.includes(field))], one, other);
}

/** True for two local definitions. Two signed texts must parse to equal definitions. */
export function hasSameSignedContent(one: AppDefinition, other: AppDefinition): boolean {
  if (one.signed?.digest === other.signed?.digest) return true;
  return one.signed !== undefined && other.signed !== undefined && isSameParsed(one, other);
}

/** The refusal of a signed definition that differs from the local app of its name. */
export const localAppWins = {
  ok: false,
  reason: { code: 'app-is-local', message: 'gives way to a local app of the same name' },
} as const;

/**
 * Whether an equal signed definition may replace this local one now: no undo can need an earlier local
 * definition.
 */
export function canFollowGrove({ definition, lastGood, phase, revision }: AppFacts): boolean {
  if (lastGood === null || lastGood.revision === revision) return true;
  return !isUnderWay(phase) && hasSameContent(lastGood.definition, definition);
}

/** A param without a value counts like one that does not exist. */
export function hasSameValues(one: AppValues, other: AppValues): boolean {
  const given = (values: AppValues) => Object.entries(values).filter(([, value]) => value !== null);
  return isSame(Object.fromEntries(given(one)), Object.fromEntries(given(other)));
}

/** Equal for equal definitions, in whatever order their fields were written. */
export function definitionText(definition: AppDefinition): string {
  return JSON.stringify(sorted({ ...fieldDefaults, ...definition }));
}

/** Definitions are written in one order of fields, whoever wrote them. */
function isSame(one: unknown, other: unknown): boolean {
  return JSON.stringify(sorted(one)) === JSON.stringify(sorted(other));
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value !== 'object' || value === null) return value ?? null;
  const entries = Object.entries(value).sort(([left], [right]) => (left < right ? -1 : 1));
  return Object.fromEntries(entries.map(([name, inner]) => [name, sorted(inner)]));
}
