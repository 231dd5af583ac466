/** The released module `machines/apps/app-context.ts`: the worker's context and events, with `course` in place of `timedPhase`. */
import type { AppSeed } from '../../machines/apps/app-events.ts';
import * as worker from '../../machines/apps/worker-context.ts';
import type { AppCourse, ProbationPassed } from './app-course.ts';

export * from '../../machines/apps/worker-context.ts';
export type { ProbationPassed };

export type WithCourse<Today> = {
  [Key in keyof Today as Key extends 'timedPhase' ? 'course' : Key]: Key extends 'timedPhase'
    ? AppCourse | null
    : Today[Key];
};

export type AppContext = WithCourse<worker.AppContext>;
export type ChangeDone = WithCourse<worker.ChangeDone>;
export type RecordDone = WithCourse<worker.RecordDone>;
export type VerdictDone = WithCourse<worker.VerdictDone>;
export type AppMachineEvent = WithCourse<worker.AppMachineEvent>;
export type AppStep = Pick<worker.AppStep, 'effects'> & { readonly changes: Partial<AppContext> };

export function initialAppContext(seed: AppSeed): AppContext {
  const { timedPhase: _timedPhase, unfinished: _unfinished, ...context } = worker.initialAppContext(seed);
  return { ...context, course: null };
}
