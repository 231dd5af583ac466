/** On the leader: a trial that waits for an operator, while its members run other values than the rest. */
import type { Problem } from '../../operator/index.ts';
import { problemOf } from '../../protocol/index.ts';
import type { ControlSources } from '../control/control-sources.ts';
import { currentPayload } from '../control/grove-view.ts';
import { runningCourse } from '../control/trial-view.ts';
import { trialSubject } from '../control/trial-words.ts';

// g[impl trial.paused]
export function pausedTrial(parts: ControlSources): readonly Problem[] {
  const progress = runningCourse(parts);
  const payload = currentPayload(parts);
  if (progress?.state !== 'paused' || payload?.trial === undefined) return [];
  return [
    problemOf('trial-paused', {
      subject: trialSubject(payload, payload.trial),
      reason: progress.reason ?? '',
      hasFailed: progress.verdict === 'failed',
      hasMembers: payload.trial.members.length > 0,
    }),
  ];
}
