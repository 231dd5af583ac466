/**
 * The oracle of the notifier, from the rules `notify.pace` and `notify.retry`: the looks never stop; a post
 * begins only for the news of a look, and one at a time; and after a failure it waits for a pause that grows.
 */
import type { NotifierEvent } from '../../../src/monitoring/notifier/notifier-machine.ts';
import { demand, type Happening } from '../model.ts';
import { lives } from '../surroundings.ts';

export interface NotifierMemory {
  readonly isPosting: boolean;
  readonly isPausing: boolean;
  /** After the last failure. */
  readonly pauseMs: number;
}

type Step = Omit<Happening<never>, 'event' | 'planned'>;

const atRest: NotifierMemory = { isPosting: false, isPausing: false, pauseMs: 0 };
const pauseMsMax = 300_000;

export function beginNotifier(first: Step): NotifierMemory {
  demandLook(first);
  return atRest;
}

export function judgeNotifier(before: NotifierMemory, step: Happening<NotifierEvent>): NotifierMemory {
  const { event, rows, after } = step;
  if (event.type === 'look.due') demandLook(step);
  else demand(!rows.some((row) => 'other' in row && row.other === 'look'), 'looks only at its pace');
  const plannedLooks = after.planned.filter((one) => one.event.type === 'look.due');
  demand(plannedLooks.length === 1, 'has planned the next look');

  const memory = remember(before, step);
  const posts = rows.filter((row) => 'spawn' in row).length;
  const begins = memory.isPosting && !before.isPosting;
  demand(
    posts === (begins ? 1 : 0),
    begins ? 'posts the news' : 'posts only for a look with news, after the pause',
  );
  demand(lives(after, 'post') === memory.isPosting, 'stops a post that has ended');
  if (begins) demand(delayOf(step, 'postTimeout') === 10_000, 'gives the receiver 10 s');
  return memory;
}

function remember(before: NotifierMemory, step: Happening<NotifierEvent>): NotifierMemory {
  const { event } = step;
  const type: string = event.type;
  if (type === 'post.accepted') return atRest;
  if (type === 'post.failed' || type.startsWith('xstate.after.postTimeout')) {
    const pauseMs = delayOf(step, 'pause') ?? 0;
    demand(pauseMs > before.pauseMs || pauseMs > pauseMsMax - 30_000, 'pauses longer after each failure');
    demand(pauseMs <= pauseMsMax, 'pauses five minutes at most');
    return { isPosting: false, isPausing: true, pauseMs };
  }
  if (type.startsWith('xstate.after.pause')) return { ...before, isPausing: false };
  if (event.type !== 'news.looked' || before.isPosting) return before;
  return event.isDue ? { ...before, isPosting: !before.isPausing } : atRest;
}

function demandLook({ rows }: Step): void {
  demand(rows.filter((row) => 'other' in row && row.other === 'look').length === 1, 'looks once');
  const isPaced = rows.some((row) => 'raise' in row && row.delay >= 1_000 && row.delay <= 30_000);
  demand(isPaced, 'has planned the next look');
}

function delayOf({ rows }: Step, name: string): number | undefined {
  return rows.flatMap((row) => ('after' in row && row.after === name ? [row.delay] : []))[0];
}
