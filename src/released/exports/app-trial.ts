/** Released exports of `src/apps/rules/app-trial.ts`, which Grove no longer uses. */

import { unknownsMax } from '../../apps/rules/app-outcomes.ts';
import type { AppFailure, ChangeSubject, LinkTarget } from '../../apps/rules/app-phase.ts';
import { isAbout } from '../../apps/rules/app-phase.ts';
import type { AppSafety, AppTrial } from '../app-trial.ts';
import { baseOf } from '../app-trial.ts';

/** Starts within one probation, or within one change, that make a bad verdict. */
const startsMax = 2;

/** These values and this definition are on probation, were undone, or could not be undone: they are not run once more. */
export function isJudged({ trial, undone }: AppSafety, subject: ChangeSubject): boolean {
  return isAbout(undone, subject) || (trial?.phase !== 'changing' && isAbout(trial, subject));
}

export function beginTrial(
  safety: AppSafety,
  { generation, revision }: ChangeSubject,
  link: LinkTarget | null,
  unknowns: number,
): AppSafety {
  const { trial } = safety;
  const isRedone = trial?.phase === 'changing' && isAbout(trial, { generation, revision });
  const counts = isRedone ? { starts: trial.starts, unknowns: trial.unknowns } : { starts: 0, unknowns };
  return {
    ...safety,
    trial: { generation, revision, link, ...counts, phase: 'changing', isInherited: trial !== null },
  };
}

export function beginProbation(safety: AppSafety, trial: AppTrial): AppSafety {
  return { ...safety, trial: { ...baseOf(trial), phase: 'probation' } };
}

export function beginUndo(
  safety: AppSafety,
  trial: Omit<AppTrial, 'phase'>,
  cause: AppFailure,
  isBad = true,
): AppSafety {
  return { ...safety, trial: { ...baseOf(trial), phase: 'undoing', cause, isBad } };
}

export function endUndo(safety: AppSafety, isLinkDown: boolean): AppSafety {
  const { trial } = safety;
  if (trial?.phase !== 'undoing' || !trial.isBad) return { ...safety, trial: null };
  const { generation, revision, cause, link, unknowns } = trial;
  const isInDoubt = (isLinkDown || cause.isTransient === true) && unknowns < unknownsMax;
  return {
    ...safety,
    trial: null,
    undone: { generation, revision, cause, link, unknowns, isInDoubt, templates: null },
  };
}

/** `isDone`: the step that the node ended in counts as done, because it may have been the node's own restart. */
export function afterStart(safety: AppSafety, isDone: boolean): AppSafety {
  const { trial, hold } = safety;
  if (trial?.phase === 'undoing') return isDone ? endUndo(safety, false) : safety;
  if (trial === null || hold !== null) return safety;
  const starts = trial.starts + 1;
  if (starts >= startsMax) {
    const message = `the node started ${startsMax} times before the change was confirmed`;
    return beginUndo(safety, trial, { step: 'confirm', message, exitCode: null });
  }
  return {
    ...safety,
    trial: isDone ? { ...baseOf(trial), phase: 'probation', starts } : { ...trial, starts },
  };
}
