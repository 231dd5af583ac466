/**
 * What the chart of an app may do, from the rules `change.*` and `report.health`: only these events change
 * its phase; the checks pause during an operation and a hold; only a probation and a trial turn their result
 * into a verdict; a failed health actor is replaced.
 */
import { isDeepStrictEqual } from 'node:util';
import type { HealthPace } from '../../../src/deploy/apps/machine/app-events.ts';
import type { AppEvent } from '../../../src/deploy/apps/machine/phase-machine.ts';
import type { AppPhase, PhaseEvent } from '../../../src/deploy/apps/rules/index.ts';
import { demand, type Happening, to } from '../model.ts';

export interface AppMemory {
  readonly phase: AppPhase['is'];
  readonly pace: HealthPace;
  readonly hasHealth: boolean;
}

const any = /./;
const resumable = [
  'settled',
  'changing',
  'repairing',
  'probation',
  'baking',
  'promoted',
  'undoing',
  'undone',
  'mending',
] as const;

export const arrows: readonly (readonly [from: RegExp, event: PhaseEvent, to: AppPhase['is']])[] = [
  [any, { type: 'change.began' }, 'changing'],
  [any, { type: 'repair.began' }, 'repairing'],
  [any, { type: 'change.applied', isTried: true }, 'baking'],
  [any, { type: 'change.applied', isTried: false }, 'settled'],
  [any, { type: 'change.failed', needsUndo: true }, 'undoing'],
  [any, { type: 'change.failed', needsUndo: false }, 'settled'],
  [any, { type: 'backup.outdated' }, 'settled'],
  [any, { type: 'rollback.asked' }, 'undoing'],
  [any, { type: 'run.cancelled' }, 'stopped'],
  [any, { type: 'node.kept-ending' }, 'stopped'],
  [/changing|repairing/, { type: 'steps.succeeded' }, 'probation'],
  [/changing|probation/, { type: 'node.started-twice' }, 'undoing'],
  [/changing|probation|baking/, { type: 'change.withdrawn' }, 'undoing'],
  [/probation/, { type: 'probation.passed', isTried: true }, 'baking'],
  [/probation/, { type: 'probation.passed', isTried: false }, 'settled'],
  [/probation/, { type: 'probation.failed', isRepair: true }, 'repairing'],
  [/probation/, { type: 'probation.failed', isRepair: false }, 'undoing'],
  [/settled/, { type: 'trial.found' }, 'baking'],
  [/baking/, { type: 'trial.promoted' }, 'promoted'],
  [/baking/, { type: 'trial.failed' }, 'undoing'],
  [/promoted/, { type: 'promotion.noted' }, 'settled'],
  [/undoing|mending/, { type: 'undo.succeeded', isBad: true }, 'undone'],
  [/undoing|mending/, { type: 'undo.succeeded', isBad: false }, 'settled'],
  [/undoing|mending|undone/, { type: 'change.superseded' }, 'settled'],
  [/undone/, { type: 'templates.changed' }, 'settled'],
  [/settled|undone/, { type: 'files.drifted' }, 'mending'],
  ...resumable.map((phase) => [/stopped/, { type: 'app.resumed', phase }, phase] as const),
];

/** The phases in which a message leads to a write. */
const stored: { readonly [type: string]: RegExp } = {
  'step.proposed': any,
  'files.differ': any,
  'retry.check-failed': /settled/,
  'templates.seen': /undone/,
  'link.back': /undone/,
};

export function judgePhase(before: AppMemory, { event, rows, after }: Happening<AppEvent>): AppMemory {
  const { type } = event;
  const phase =
    arrows.find(([from, on]) => from.test(before.phase) && isDeepStrictEqual(on, event))?.[2] ?? before.phase;
  const pace = paceOf(event) ?? before.pace;
  const hasHealth = type === 'health.restart' || (before.hasHealth && type !== 'xstate.error.actor.health');
  const tells = (receiver: string, expected: readonly object[]) => {
    const [sent, due] = [to(rows, receiver), expected].map((events) => JSON.stringify(events));
    demand(sent === due, `tells the ${receiver} ${sent}, should tell ${due}`);
  };
  tells('worker', forWorker(before, event));
  const isPaced = paceOf(event) !== null || (type === 'health.restart' && pace !== 'paused');
  const forHealth = isPaced ? [{ type: 'health.pace', pace }] : type === 'probation.expired' ? [event] : [];
  tells('health', hasHealth ? forHealth : []);
  const stores = rows.some((row) => 'other' in row && row.other.startsWith('store'));
  demand(
    stores === (stored[type]?.test(phase) ?? false),
    'stores steps, and the findings that concern its phase',
  );

  const alive = after.children.map(({ source }) => source).toSorted();
  const due = [...(phase === 'undone' ? ['awaitRetry'] : []), ...(hasHealth ? ['health'] : []), 'worker'];
  demand(alive.join() === due.join(), `${alive} at work, should be ${due}`);
  const plans = (wanted: string) => after.planned.some((one) => one.event.type === wanted);
  demand(plans('health.restart') !== hasHealth, 'a failed health actor is replaced');
  if (pace !== before.pace)
    demand(plans('probation.expired') === (pace === 'probation'), 'only a probation has a time limit');
  return { phase, pace, hasHealth };
}

function forWorker({ phase, pace }: AppMemory, event: AppEvent): readonly object[] {
  switch (event.type) {
    case 'app.request':
    case 'app.work':
      return [event];
    case 'probes.passed':
      return pace === 'probation' ? [verdict('good')] : [];
    case 'probation.expired':
      return [verdict('bad')];
    case 'health.failed':
      return phase === 'baking' ? [verdict('bad')] : [];
    default:
      return [];
  }
}

function verdict(word: string): object {
  return { type: 'verdict.reached', verdict: word };
}

function paceOf(event: AppEvent): HealthPace | null {
  if (event.type !== 'worker.rested') return event.type === 'operation.began' ? 'paused' : null;
  if (event.timedPhase?.probationMs !== undefined) return 'probation';
  return event.timedPhase?.holdMs === undefined ? 'routine' : 'paused';
}
