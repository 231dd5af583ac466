/** On the leader: judges the members of the running trial, and tells its machine when they stand otherwise. */

import { fromCallback } from 'xstate';
import { supervisorName, watchOfTrial } from '../../machines/index.ts';
import type { ReportsChanged, TrialJudged } from '../../machines/trial/trial-events.ts';
import type { Clock } from '../../src/ports/index.ts';
import { judgeTrial, type TrialJudgement } from '../../src/protocol/index.ts';
import { type JudgingNode, postedVerdicts } from '../gossip/member-verdicts.ts';
import type { Needs } from '../node-resources.ts';
import { noticesOf } from '../notice-board.ts';

/** Reports that arrive within this time are judged together. */
const settleMs = 100;
/** Silence has no event, so the members are judged this often without one. */
const lookMs = 2_000;

export function watchTrialActor({ ports: { clock }, shelf, reporter }: Needs<'shelf' | 'reporter', 'clock'>) {
  return fromCallback<ReportsChanged, Record<never, never>>(({ receive, sendBack, self, system }) => {
    const node = { supervisor: system.get(supervisorName), shelf, reporter };
    let told = '';
    let timer: unknown = null;
    let isSoon = false;

    function lookIn(delayMs: number): void {
      clock.clearTimeout(timer);
      isSoon = delayMs === settleMs;
      timer = clock.setTimeout(look, delayMs);
    }

    function look(): void {
      // XState leaves the children of a failed machine running, and the replacement has a watch of its own.
      if (watchOfTrial(system) !== self) return;
      // The timer first: the judgement may end the trial, and stopping this actor has to clear the timer.
      lookIn(lookMs);
      const judgement = judgementOf(node, clock);
      const text = JSON.stringify(judgement);
      if (judgement === null || text === told) return;
      told = text;
      sendBack({ type: 'trial.judged', judgement, now: clock.monotonicMs() } satisfies TrialJudged);
    }

    receive(() => {
      if (!isSoon) lookIn(settleMs);
    });
    lookIn(settleMs);
    return () => clock.clearTimeout(timer);
  });
}

/** How the members of the trial stand now; null without a trial. */
export function judgementOf(node: JudgingNode, clock: Clock): TrialJudgement | null {
  const { standing } = noticesOf(node.supervisor.system).supervisor;
  const trial = standing === null ? undefined : node.shelf.get(standing.version)?.payload.trial;
  const verdicts = trial === undefined ? null : postedVerdicts(node, clock);
  return trial === undefined || verdicts === null ? null : judgeTrial(trial, verdicts, clock.monotonicMs());
}
