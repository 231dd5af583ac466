/** The steps that a change and an undo both take. */

import { fewOf } from '../../../node/protocol/index.ts';
import type { AppChangeRequest, ChangeFailure, JournalEntry } from '../../ports.ts';
import {
  type AppValues,
  type HookNews,
  isStepDue,
  operationSteps,
  type StepProgress,
} from '../rules/index.ts';
import { type Drafted, draftAll } from './drafts.ts';
import { droppedFiles, type RemovableFile } from './dropped-files.ts';
import { remarkedFilesMax } from './placing.ts';
import { draftCopies, type SourceDraftOptions } from './source-files.ts';
import { saveOriginals } from './source-store.ts';
import type { Ending, Steps, TaskProgress, TaskRun } from './task-run.ts';
import { enableUnit } from './unit-enablement.ts';

/** In the order of the definition. */
export function* draftFiles(
  run: TaskRun,
  values: AppValues,
  stamp: string | null,
  options: SourceDraftOptions,
): Steps<Drafted[] | ChangeFailure> {
  const drafts: Drafted[][] = [];
  for (const render of run.definition.render.filter(({ target }) => !options.skipped?.has(target))) {
    const more = yield* render.source === undefined
      ? draftAll(run, [render], values, stamp)
      : draftCopies(run, render, options);
    if (!Array.isArray(more)) return more;
    drafts.push(more);
  }
  return drafts.flat();
}

export function differingTargets(drafts: readonly Drafted[]): string[] {
  return drafts.filter(({ isSame }) => !isSame).map(({ render }) => render.target);
}

/** The journal has only the hashes of what a copy replaces. */
export function saveReplaced(
  run: TaskRun,
  drafts: readonly Drafted[],
  removable: readonly RemovableFile[],
): Ending {
  const replaced = drafts
    .filter(({ isSame }) => !isSame)
    .map(({ render: { target }, found }) => ({ target, content: found }));
  return saveOriginals(
    run,
    [...replaced, ...removable].flatMap(({ target, content }) =>
      content !== null && 'blocks' in content ? { target, content } : [],
    ),
  );
}

/** If the commands last received unconfirmed values, the changes are calculated against those values. */
export function newsOfRun(run: TaskRun, asked: Omit<HookNews, 'app'>, open: JournalEntry | null): HookNews {
  // `asked` is the whole request, whose known secrets must not travel on.
  const { operation, reason, groveSeq, values, changes, window, windowEnd } = asked;
  const { app } = run;
  const news = run.noteSecrets({ app, operation, reason, groveSeq, values, changes, window, windowEnd });
  const tried = open?.tried ?? null;
  if (tried === null || operation === 'install') return news;
  const since = Object.entries(values).flatMap(([name, new_value]) => {
    const old_value = tried[name] ?? null;
    return old_value !== new_value
      ? [{ name, old_value, new_value }]
      : changes.filter((one) => one.name === name);
  });
  return run.noteSecrets({ ...news, changes: since });
}

export function isAnyStepDue(
  run: TaskRun,
  operation: AppChangeRequest['operation'],
  progress: StepProgress,
): boolean {
  const steps = operationSteps(run.definition, operation);
  return progress.anyChanged || steps.some((step) => step.kind !== 'render' && isStepDue(step, progress));
}

/**
 * Ends the bad release's process although `on_change` has failed with the last good files. Returns whether
 * that is done, so that later tries leave the service alone.
 */
export function* bringServiceBack(
  run: TaskRun,
  failure: ChangeFailure | null,
  progress: TaskProgress,
  open: JournalEntry | null,
): Steps<boolean> {
  if (failure?.step !== 'on_change' || run.stopped('undo') !== null) return false;
  // A service that never got the change works, and the cause that fails `on_change` may keep it from starting
  // again.
  const isUntold = open?.untoldStart !== undefined && open.untoldStart === (yield* serviceStart(run));
  // A unit that has crashed keeps its invocation.
  if (isUntold && (yield* run.unit(false)) !== 'stopped') return true;
  const untold = yield* run.tellService(progress, enableUnit, { isAnnounced: false });
  run.remark(untold);
  return untold === null;
}

/**
 * The invocation of the app's unit; undefined when that is unknown. Empty for an app without a unit, where
 * the journal alone decides.
 */
export function* serviceStart(run: TaskRun): Steps<string | undefined> {
  return run.definition.restart === null ? '' : ((yield* run.invocation()) ?? undefined);
}

// g[impl signed.dropped-files]
/** The last step of a task that succeeds, because the app's command may delete such a file. */
export function* nameLeft(run: TaskRun): Steps<null> {
  const { left } = yield* droppedFiles(run);
  if (run.definition.signed !== undefined) run.leftFiles = left;
  if (left.length > 0) run.remarks.push(`dropped, and still there: ${fewOf(left, remarkedFilesMax)}`);
  return null;
}
