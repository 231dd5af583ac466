/**
 * What the chart of an app may do, from the rules `change.*` and `report.health`: it is in the phase that the worker has stored;
 * the phase sets the pace of the checks; and only a probation and a trial turn a result of the checks into a verdict.
 */
import type { EventFrom } from 'xstate';
import type { AppPhaseName } from '../../../machines/apps/app-events.ts';
import type { phaseMachine } from '../../../machines/apps/phase-machine.ts';
import { demand, type Happening, to } from '../model.ts';

type AppEvent = EventFrom<typeof phaseMachine>;

export function judgePhase(
  before: AppPhaseName,
  { event, rows, after, planned }: Happening<AppEvent>,
): AppPhaseName {
  const phase = event.type === 'phase.reached' ? event.phase : before;
  const tells = (receiver: string, expected: readonly object[]) => {
    const [told, due] = [to(rows, receiver), expected].map((events) => JSON.stringify(events));
    demand(told === due, `tells the ${receiver} ${told}, should tell ${due}`);
  };
  tells('worker', planned ? [verdict('bad')] : forWorker(phase, event));
  const pace = event.type === 'phase.reached' ? [{ type: 'health.pace', pace: paceOf(phase) }] : [];
  tells('health', planned ? [{ type: 'probation.expired' }] : pace);

  const alive = after.children.map(({ source }) => source).toSorted();
  const due = [...(phase === 'undone' ? ['awaitRetry'] : []), 'health', 'worker'];
  demand(alive.join() === due.join(), `${alive} at work, should be ${due}`);
  if (phase !== before)
    demand(
      after.planned.length === Number(phase === 'probation'),
      'a probation and no other phase has a time limit',
    );
  return phase;
}

function forWorker(phase: AppPhaseName, event: AppEvent): readonly object[] {
  switch (event.type) {
    case 'app.request':
    case 'app.work':
      return [event];
    case 'probation.passed':
      return phase === 'probation' ? [verdict('good')] : [];
    case 'health.failed':
      return phase === 'baking' ? [verdict('bad')] : [];
    case 'link.back':
      return phase === 'undone' ? [{ type: 'app.work', params: [] }] : [];
    default:
      return [];
  }
}

function verdict(word: string): object {
  return { type: 'verdict.reached', verdict: word };
}

function paceOf(phase: AppPhaseName): string {
  if (phase === 'probation') return phase;
  return ['changing', 'repairing', 'undoing', 'held'].includes(phase) ? 'paused' : 'routine';
}
