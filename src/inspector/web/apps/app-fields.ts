/** Reads the answer of `/apps/list` tolerantly, because a node of another version may send more or fewer fields. */
import type { Json } from '../../contract.ts';
import type { App } from '../data/node.ts';

export function appName(app: App): string {
  return textOf(app.app) ?? textOf(app.name) ?? '?';
}

const states: { readonly [state: string]: { readonly word: string; readonly tone: string } } = {
  'not-installed': { word: 'not installed', tone: 'quiet' },
  installing: { word: 'installing', tone: 'busy' },
  idle: { word: 'ready', tone: 'good' },
  operating: { word: 'runs a command', tone: 'busy' },
  retrying: { word: 'failed, tries again', tone: 'bad' },
  held: { word: 'on hold', tone: 'bad' },
  probation: { word: 'in probation', tone: 'busy' },
  undoing: { word: 'undoes a change', tone: 'busy' },
  'rolled-back': { word: 'undid a change', tone: 'bad' },
};

export function appState(app: App): { readonly word: string; readonly tone: string } {
  const state = textOf(app.state) ?? 'unknown';
  return states[state] ?? { word: state, tone: 'quiet' };
}

export interface AppRun {
  readonly id: string;
  readonly words: string;
  readonly startedAt: string | null;
  readonly isBad: boolean;
  /** The command's output, with secret values removed; null without a command or output. */
  readonly output: string | null;
}

/** What was run for an app, newest first. */
export function appRuns(app: App): readonly AppRun[] {
  const { operations } = app;
  const list: readonly Json[] = Array.isArray(operations) ? operations : [];
  return list
    .filter(isObject)
    .slice(0, runsShown)
    .map((run) => {
      const state = textOf(run.state) ?? 'unknown';
      const seq = typeof run.seq === 'number' ? `, version ${run.seq}` : '';
      const code = typeof run.exit_code === 'number' ? `, exit code ${run.exit_code}` : '';
      const detail = textOf(run.detail);
      const words = `${textOf(run.kind) ?? 'command'} (${textOf(run.reason) ?? '?'}${seq}): ${state}${code}${detail === null ? '' : `, ${detail}`}`;
      return {
        id: String(run.id),
        words,
        startedAt: textOf(run.started_at),
        isBad: state !== 'succeeded' && state !== 'running',
        output: textOf(run.output) || null,
      };
    });
}

const runsShown = 5;

export function appProblem(app: App): string | null {
  return textOf(app.last_error);
}

export interface AppParamShown {
  readonly name: string;
  readonly value: string | null;
  readonly isSecret: boolean;
  /** May be several lines long. */
  readonly hasLines: boolean;
  /** Set here, and no default. */
  readonly isSet: boolean;
  /** The grove's param that it follows. */
  readonly follows: string | null;
  /** Where that value comes from, unless it is the grove's: `, from the group north`. */
  readonly from: string;
}

export function appParams(app: App): readonly AppParamShown[] {
  const { params } = app;
  const list: readonly Json[] = Array.isArray(params) ? params : [];
  return list.filter(isObject).flatMap((param) => {
    const name = textOf(param.name);
    if (name === null) return [];
    return [
      {
        name,
        value: textOf(param.value) ?? textOf(param.default_value),
        isSecret: param.secret === true,
        hasLines: param.kind === 'multiline',
        isSet: param.is_set === true,
        follows: textOf(param.grove_param),
        from: sourceWords(param),
      },
    ];
  });
}

function sourceWords({ source, group, tried }: App): string {
  const level =
    source === 'group' ? `, from the group ${textOf(group)}` : source === 'member' ? ', own value' : '';
  return tried === true ? `${level}, on trial` : level;
}

function isObject(value: Json): value is { readonly [field: string]: Json } {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function textOf(value: Json | undefined): string | null {
  return typeof value === 'string' ? value : null;
}
