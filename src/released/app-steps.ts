/** The released module `machines/apps/app-steps.ts`: today's steps of the worker, which take and give a `course`. */
import type * as worker from '../../machines/apps/worker-context.ts';
import * as steps from '../../machines/apps/worker-steps.ts';
import type { AppContext, AppStep, WithCourse } from './app-context.ts';
import { type AppCourse, timedPhaseOfCourse } from './app-course.ts';

export const beginChange: () => AppStep = steps.beginChange;
export const acceptCancel = withCourse(steps.acceptCancel);
export const deferWork = withCourse(steps.deferWork);
export const noteChanged = withCourse(steps.noteChanged);
export const noteChangeFailed = withCourse(steps.noteChangeFailed);
export const notePostponed = withCourse(steps.notePostponed);
export const noteRecorded = withCourse(steps.noteRecorded);
export const noteRefused = withCourse(steps.noteRefused);
export const noteRemoved = withCourse(steps.noteRemoved);
export const noteRemoveFailed = withCourse(steps.noteRemoveFailed);
export const noteVerdict = withCourse(steps.noteVerdict);
export const noteWork = withCourse(steps.noteWork);
export const refuseBusy = withCourse(steps.refuseBusy);
export const takeRequest = withCourse(steps.takeRequest);

function withCourse<Event>(step: (context: worker.AppContext, event: Event) => worker.AppStep) {
  return (context: AppContext, event: WithCourse<Event>): AppStep => {
    const { course } = event as { readonly course?: AppCourse | null };
    const { changes, effects } = step({ ...context, timedPhase: timedPhaseOfCourse(context.course) }, {
      ...event,
      ...(course !== undefined && { timedPhase: timedPhaseOfCourse(course) }),
    } as Event);
    // A step takes the event's `timedPhase`, keeps the context's, or clears it. `course` must follow suit.
    const { timedPhase, ...others } = changes;
    if (timedPhase === undefined) return { changes: others, effects };
    return { changes: { ...others, course: timedPhase && (course ?? context.course) }, effects };
  };
}
