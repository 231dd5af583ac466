/**
 * Builds the input of an app's command: all values as environment variables, and again as JSON on standard
 * input.
 */

import { paramNameOf, utf8Length } from '../../../node/protocol/index.ts';
import { hookValuesBytesMax } from './app-limits.ts';
import type { AppValues, HookReason, ParamChange } from './app-types.ts';

type Variable = readonly [name: string, value: string | null];

/** `skipped`: the window is closed, and an operator has hurried the run. */
export const windowWords = ['open', 'closed', 'skipped'] as const;

export interface HookNews {
  readonly app: string;
  readonly operation:
    | 'prepare'
    | 'install'
    | 'migrate'
    | 'on_change'
    | 'on_first_undo'
    | 'check'
    | 'confirm'
    | 'diagnose';
  readonly reason: HookReason;
  /** The app's maintenance window when the run began. Absent without one. */
  readonly window?: (typeof windowWords)[number] | undefined;
  /** When an open window closes, in seconds since 1970. */
  readonly windowEnd?: number | undefined;
  /** Of the payload that caused it; null when an operator did. */
  readonly groveSeq: number | null;
  /** All values as they are now, defaults filled in. */
  readonly values: AppValues;
  /** What this run is about. Empty for an installation. */
  readonly changes: readonly ParamChange[];
}

/** `PARAM_` and the name in capitals, hyphens as underscores. */
export function paramVariable(name: string): string {
  return `PARAM_${name.toUpperCase().replaceAll('-', '_')}`;
}

/** The variable with the earlier value of a changed param. */
function oldParamVariable(name: string): string {
  return `OLD_${paramVariable(name)}`;
}

/**
 * The names whose variables hold a param's value. A file's `tz` is too short for a name and becomes `env-tz`,
 * but its scripts read `PARAM_TZ`.
 */
function spellingsOf(name: string): readonly string[] {
  const short = name.replace(/^env-/, '');
  return short !== name && paramNameOf(short) === name ? [name, short] : [name];
}

/** Every variable that a command may get for this param. */
export function variablesOfParam(name: string): readonly string[] {
  return spellingsOf(name).flatMap((spelling) => [paramVariable(spelling), oldParamVariable(spelling)]);
}

/**
 * A variable is absent only when its param has no value, so a command may rely on that. Values that are too
 * large together keep the command from starting. Without a change of exactly one param there is no
 * `OLD_VALUE` and no `NEW_VALUE`.
 */
export function hookEnvironment(news: HookNews): { readonly [name: string]: string } {
  const variables = Object.entries(news.values).flatMap(([name, value]) =>
    spellingsOf(name).map((spelling): Variable => [paramVariable(spelling), value]),
  );
  variables.push(['APP', news.app], ['OPERATION', news.operation], ['REASON', news.reason]);
  variables.push(['CHANGED_PARAMS', news.changes.map(({ name }) => name).join(' ')]);
  variables.push(['GROVE_SEQ', news.groveSeq === null ? null : String(news.groveSeq)]);
  variables.push(['WINDOW', news.window ?? null], ['WINDOW_END', news.windowEnd?.toString() ?? null]);
  variables.push(...oldVariables(news));
  const [change, ...others] = news.changes;
  if (change !== undefined && others.length === 0)
    variables.push(['OLD_VALUE', change.old_value], ['NEW_VALUE', change.new_value]);
  return Object.fromEntries(variables.flatMap(([name, value]) => (value === null ? [] : [[name, value]])));
}

/**
 * The earlier values as variables, unless the environment would be too large. Standard input always has the
 * earlier values.
 */
function oldVariables({ values, changes }: HookNews): Variable[] {
  const all = [...Object.values(values), ...changes.map(({ old_value }) => old_value)];
  if (utf8Length(all.join('')) > hookValuesBytesMax) return [];
  return changes.flatMap(({ name, old_value }) =>
    spellingsOf(name).map((spelling): Variable => [oldParamVariable(spelling), old_value]),
  );
}

/** One line of JSON: everything, whatever its size. Params in the order of the definition. */
export function hookInput(news: HookNews): string {
  const { app, operation, reason, groveSeq, values, changes } = news;
  return `${JSON.stringify({
    app,
    operation,
    reason,
    grove_seq: groveSeq,
    window: news.window,
    window_end: news.windowEnd,
    changed: changes.map(({ name, old_value, new_value }) => ({ name, old_value, new_value })),
    params: values,
  })}\n`;
}
