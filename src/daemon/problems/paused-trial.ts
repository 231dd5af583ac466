/** On the leader: a trial that waits for an operator, while its members run other values than the rest. */
import type { Problem } from '../../operator/index.ts';
import type { ControlSources } from '../control/control-sources.ts';
import { currentPayload } from '../control/grove-view.ts';
import { runningCourse } from '../control/trial-view.ts';
import { trialSubject } from '../control/trial-words.ts';

// g[impl trial.paused]
export function pausedTrial(parts: ControlSources): readonly Problem[] {
  const course = runningCourse(parts);
  const payload = currentPayload(parts);
  if (course?.state !== 'paused' || payload?.trial === undefined) return [];
  const subject = `the trial of ${trialSubject(payload, payload.trial)}`;
  const advice =
    payload.trial.members.length === 0
      ? '`grove trial abort`, and try the change on other members'
      : '`grove trial resume`, `grove trial promote` or `grove trial abort`';
  const message =
    course.verdict === 'failed'
      ? `${subject} has failed, and is not aborted yet: ${course.reason}. The leader keeps trying`
      : `${subject} is paused: ${course.reason}. Run ${advice}`;
  return [{ code: 'trial-paused', message }];
}
