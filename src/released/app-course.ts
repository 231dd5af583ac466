/** `TimedPhase` in the form of version 0.2.0. */
import type { TimedPhase } from '../../machines/apps/app-events.ts';
import type { AppPhase } from '../apps/rules/index.ts';

/** What the app's stored phase asks of its worker while nothing runs. Times count from now. */
export type AppCourse =
  | { readonly kind: 'probation'; readonly withinMs: number; readonly isOfUndo?: true }
  /** The last good state must be restored. `hasFailed`: after a back-off. */
  | { readonly kind: 'undo'; readonly hasFailed?: true }
  | { readonly kind: 'baking' }
  /** Tried values were promoted, which is their good verdict. */
  | { readonly kind: 'promoted' }
  | { readonly kind: 'rolled-back'; readonly isInDoubt: boolean }
  /** The app is on hold. `forMs` is null if only an operator ends the hold. */
  | { readonly kind: 'held'; readonly forMs: number | null };

/** The probes have passed without interruption for `confirm.for_ms`. */
export type ProbationPassed = { readonly type: 'probation.passed' };

/** `stored`: the phase with its details, where the store is at hand. */
export function courseOfTimedPhase(
  { phase, probationMs, holdMs, isRetried }: TimedPhase,
  stored?: AppPhase,
): AppCourse | null {
  if (probationMs !== undefined)
    return { kind: 'probation', withinMs: probationMs, ...(phase !== 'probation' && { isOfUndo: true }) };
  if (holdMs !== undefined) return { kind: 'held', forMs: holdMs };
  if (phase === 'undoing' || phase === 'mending')
    return { kind: 'undo', ...(isRetried && { hasFailed: true }) };
  if (phase === 'baking' || phase === 'promoted') return { kind: phase };
  return phase === 'undone' && !isRetried
    ? { kind: 'rolled-back', isInDoubt: stored?.is === 'undone' && stored.retry === 'when-linked' }
    : null;
}

export function timedPhaseOfCourse(course: AppCourse | null): TimedPhase | null {
  switch (course?.kind) {
    case undefined:
      return null;
    case 'probation':
      return { phase: course.isOfUndo ? 'undoing' : 'probation', probationMs: course.withinMs };
    case 'undo':
      return { phase: 'undoing', ...(course.hasFailed && { isRetried: true }) };
    case 'rolled-back':
      return { phase: 'undone' };
    case 'held':
      return { phase: 'settled', holdMs: course.forMs };
    case 'baking':
    case 'promoted':
      return { phase: course.kind };
  }
}
