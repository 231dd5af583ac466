/**
 * The oracle of the health actor, from the rules `report.health` and `retry.unhealthy`: one check runs at a
 * time, of the kind that the pace allows; checking never stops by mistake; and the app's actor receives the
 * results that it acts on.
 */
import type {
  CheckerToHealth,
  HealthPace,
  ToChecker,
  ToHealth,
} from '../../../src/deploy/apps/machine/app-events.ts';
import { demand, type Happening, to } from '../model.ts';

export type HealthEvent = ToHealth | CheckerToHealth;

export interface HealthMemory {
  readonly pace: HealthPace;
  readonly running: 'nothing' | 'check' | 'probe';
  readonly isRetried: boolean;
}

const allowed = { paused: 'nothing', routine: 'check', probation: 'probe' };
/** After these events, a plan or a timer has to lead to the next check. */
const goesOn = /^(health\.pace|trial\.moved|probe\.ended|check\.(passed|failed|blocked))$/;

export function judgeHealth(
  before: HealthMemory,
  { event, rows, after }: Happening<HealthEvent>,
): HealthMemory {
  const pace = event.type === 'health.pace' ? event.pace : before.pace;
  const orders = to(rows, 'checker') as readonly ToChecker[];
  let { running } = before;
  for (const { type } of orders) {
    if (type === 'check.cancel') running = 'nothing';
    if (type !== 'check.start' && type !== 'probe.start') continue;
    demand(running === 'nothing', 'runs its checks one at a time');
    running = type === 'check.start' ? 'check' : 'probe';
  }
  demand(running === 'nothing' || running === allowed[pace], `runs a ${running} at the pace ${pace}`);
  const plan = orders.find((order) => order.type === 'check.plan');
  if (goesOn.test(event.type)) demand(plan !== undefined || after.planned.length > 0, 'the checks go on');

  const sent = to(rows, '#_parent').map(({ type }) => type);
  demand(sent.join() === forApp(before, event).join(), `tells the app [${sent}]`);
  const endsRetry =
    pace !== 'routine' || event.type === 'check.failed' || (event.type === 'check.passed' && event.isHealthy);
  return { pace, running, isRetried: !endsRetry && (before.isRetried || plan?.isDue === true) };
}

function forApp({ isRetried }: HealthMemory, event: HealthEvent): readonly string[] {
  if (event.type === 'health.changed' || event.type === 'probes.passed') return [event.type];
  if (event.type !== 'check.failed') return [];
  return [...(isRetried ? ['retry.check-failed'] : []), ...(event.isConclusive ? ['health.failed'] : [])];
}
