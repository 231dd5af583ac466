/** Puts the state, the runs and the params of an app into words. */

import { shownStep } from '../../../deploy/apps/rules/index.ts';
import type { AppListEntry, ShownApp } from '../data/node.ts';
import type { StatusWord } from '../data/plain-words.ts';

const states: { readonly [State in AppListEntry['state']]: StatusWord } = {
  'not-installed': { word: 'not installed', tone: 'quiet' },
  installing: { word: 'installing', tone: 'busy' },
  idle: { word: 'ready', tone: 'good' },
  operating: { word: 'runs a command', tone: 'busy' },
  retrying: { word: 'failed, tries again', tone: 'bad' },
  waiting: { word: 'waits', tone: 'quiet' },
  held: { word: 'on hold', tone: 'bad' },
  probation: { word: 'on probation', tone: 'busy' },
  undoing: { word: 'undoes a change', tone: 'busy' },
  'rolled-back': { word: 'undid a change', tone: 'bad' },
};

/** Only the details say what an app waits for. They are null until the page has read them. */
export function appState(
  { state }: Pick<AppListEntry, 'state'>,
  details: Pick<ShownApp, 'fetch_progress'> | null,
): StatusWord {
  if (state !== 'waiting' || details === null) return states[state];
  return details.fetch_progress === undefined
    ? { word: 'waits for its window', tone: 'quiet' }
    : { word: 'waits for its files', tone: 'busy' };
}

export interface AppRun {
  readonly id: string;
  readonly words: string;
  readonly startedAt: string | null;
  readonly isBad: boolean;
  /** The command's output, with secret values removed; null without a command or output. */
  readonly output: string | null;
}

/** What was run for an app, newest first, each run followed by its checks. */
export function appRuns(app: ShownApp): readonly AppRun[] {
  const hasOnChange = 'on_change' in app && app.on_change !== null;
  return app.operations.slice(0, runsShown).flatMap((run) => {
    const { state, detail, checks = [], own_output: output = run.output } = run;
    const step = shownStep(run) === 'on_change' && !hasOnChange ? 'change' : shownStep(run);
    const what =
      run.reason === 'prepare'
        ? 'prepare'
        : `${step} (${run.reason}${run.seq === null ? '' : `, version ${run.seq}`})`;
    const code = run.exit_code === null ? '' : `, exit code ${run.exit_code}`;
    const isOfCheck =
      state === 'failed' && checks.some((check) => check.state === 'failed' && check.output === output);
    const own = {
      id: String(run.id),
      words: `${what}: ${state}${code}${detail === null ? '' : `, ${detail}`}`,
      startedAt: run.started_at,
      isBad: state !== 'succeeded' && state !== 'running',
      output: isOfCheck ? null : output || null,
    };
    const ofChecks = checks.map((check, index) => ({
      id: `${run.id}.${index}`,
      words: `${check.name} for ${what}: ${check.state}${check.exit_code ? `, exit code ${check.exit_code}` : ''}`,
      startedAt: run.started_at,
      isBad: check.state === 'failed',
      output: check.output,
    }));
    return [own, ...ofChecks];
  });
}

const runsShown = 5;

export type ShownAppParam = ShownApp['params'][number];

/** Where a followed value comes from, unless it is the grove's: `, from the group north`. */
export function sourceWords({ source, group, tried }: ShownAppParam): string {
  const level = source === 'group' ? `, from the group ${group}` : source === 'member' ? ', own value' : '';
  return tried === true ? `${level}, on trial` : level;
}
