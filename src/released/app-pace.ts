/** The released module `actors/apps/app-pace.ts`. A node's `pace` is of this class, because a program's own actors get it too. */
import { ChangePace, type AppNotes as Notes } from '../../actors/apps/change-pace.ts';
import type { ProbationNotes as Probation } from '../../actors/apps/probation-notes.ts';
import type { AppDefinition } from '../apps/rules/index.ts';
import { type AppCourse, courseOfTimedPhase } from './app-course.ts';
import { type AppSafety, phaseOfSafety } from './app-trial.ts';

export { holdLeftMs } from '../../actors/apps/change-pace.ts';

export interface ProbationNotes extends Probation {
  /** @deprecated Nothing sets it any more. See `unitStart`. */
  invocation?: string | undefined;
  /** @deprecated Nothing sets it any more. See `unitStart`. */
  isInvocationEarly?: boolean;
}

/** @deprecated Notes of 0.2.0 that nothing reads or sets any more. */
interface FormerNotes {
  isAsked?: boolean;
  isMendDue?: boolean;
  isLinkBack?: boolean;
  unknowns?: number;
  probeOutput?: string | undefined;
}

export interface AppNotes extends Notes, FormerNotes {}

export class AppPace extends ChangePace {
  override of(app: string): AppNotes {
    return super.of(app);
  }

  follow(...[app, target]: Parameters<ChangePace['timedPhaseOf']>): AppCourse | null {
    return courseOfTimedPhase(this.timedPhaseOf(app, target), app.phase);
  }

  /** @deprecated `follow` in the form of version 0.2.0. */
  settle(definition: AppDefinition, safety: AppSafety, isStuck: boolean): AppCourse | null {
    return this.follow({
      definition,
      phase: phaseOfSafety(safety, isStuck ? '' : null),
      hold: safety.hold,
      attempts: 0,
    });
  }
}
