/**
 * Says where and in what an aborted trial has failed, from the leader's notes. The trial's `reason` may quote
 * a command, so it is not used.
 */
import { listedAppsOf, problemEntry, shortFingerprint, someOf } from '../../../node/protocol/index.ts';
import type { Member, Trial } from '../../../node/protocol/types.ts';
import { setbacksMax } from '../../apps/rules/index.ts';
import { mayFollow } from '../../apps/rules/windows/window-waits.ts';
import type { AbortedTrial } from '../../rollouts/rules/findings/due-news.ts';
import { appWords, refusalWords } from '../../rollouts/rules/findings/find-troubles.ts';
import type { Said } from '../../rollouts/rules/member-status.ts';
import type { Setback } from './bake.ts';
import { type CanaryReason, type NotedSetback, type TrialNotes, watchedWave } from './trial-notes.ts';

const setbackWords: { readonly [Cause in Setback['cause']]: string } = {
  'failed-check': 'step confirm',
  'failed-prepare': 'step prepare',
  deferral: 'a command that asked to try later',
  restart: 'a restart',
};

/**
 * For the notes of a trial that fails now. Of a member's tried apps, it prefers those whose report fits the
 * setback.
 */
export function notedSetbacks(
  trial: Trial,
  notes: TrialNotes,
  reportOf: (fingerprint: string) => Said | undefined,
): readonly NotedSetback[] {
  const { setbacks = [] } = watchedWave(notes, trial) ?? {};
  if (setbacks.length < setbacksMax) return [];
  const places = [...trial.set, ...trial.unset];
  return setbacks.map(({ fingerprint, cause }) => {
    const report = reportOf(fingerprint);
    const listed = (report && listedAppsOf(report)?.apps) ?? [];
    const tried = listed.filter((one) => places.some(({ name }) => mayFollow(one, name)));
    const fitting = tried.filter(({ state, failsChecks, failedChecks }) =>
      cause === 'failed-check' ? failsChecks || failedChecks : cause !== 'restart' && state !== 'running',
    );
    const apps = (fitting.length > 0 ? fitting : tried).map(({ app }) => app);
    return { trial: trial.id, fingerprint, cause, apps };
  });
}

/** The notes have these facts only for the last failed trial. */
export function trialFailures(
  id: number,
  { reasons = [], setbacks = [] }: Partial<TrialNotes> = {},
  members: readonly Member[] = [],
  ownReasonOf: (reason: CanaryReason) => string,
): AbortedTrial['failures'] {
  const failed = reasons.flatMap((reason) => {
    const { trial, fingerprint, trouble } = reason;
    if (trial !== id || trouble === undefined) return [];
    const cause = trouble.config
      ? refusalWords(trouble, ownReasonOf(reason))
      : appWords(trouble, problemEntry(trouble.code)?.title);
    return { fingerprint, cause };
  });
  const setBack = setbacks
    .filter(({ trial }) => trial === id)
    .map(({ fingerprint, cause, apps }) => ({
      fingerprint,
      cause: apps.length === 0 ? setbackWords[cause] : `${someOf(apps)} (${setbackWords[cause]})`,
    }));
  return (failed.length > 0 ? failed : setBack).map(({ fingerprint, cause }) => ({
    label: members.find(({ fp }) => fp === fingerprint)?.label ?? shortFingerprint(fingerprint),
    cause,
  }));
}
