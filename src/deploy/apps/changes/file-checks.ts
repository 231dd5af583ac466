/**
 * When the checks of an app's files run, and when their refusal counts.
 *
 * A file's check runs before any file is replaced, so that a bad file is never in place. But the node cannot
 * tell which files a command reads: `nginx -t` ignores the candidate, and a candidate may include another
 * file of the app. Such a check passes a broken file, and then refuses the change that fixes it.
 *
 * So a refusal gets a control run, with the file and the values in force. If the control run passes, the
 * candidate is at fault, and the refusal counts. Otherwise the disk may be at fault, and the check runs again
 * later in the change: `Recheck` says when.
 *
 * What must always hold: no command of the app runs before each check has passed the new files, and a broken
 * file on the disk never blocks its repair. A check is given only text that the app has rendered, because it
 * may execute `{{file}}` as root.
 */

import type { AppContent, ChangeFailure, JournalEntry } from '../../ports.ts';
import { type AppCommand, type AppValues, candidateMark, fileNameOf, type HookNews } from '../rules/index.ts';
import { type Drafted, draftAll, fileOf, isAsWritten, isSameFile, isWritten } from './drafts.ts';
import { isAsListed } from './dropped-files.ts';
import { withStaged } from './source-store.ts';
import {
  type Ending,
  failureOfStep,
  outcomeOfAction,
  type QuietCheck,
  type Steps,
  type TaskRun,
} from './task-run.ts';

/**
 * `inPlace`: when all new files are in place, because the check may read the broken file that the candidate
 * replaces. `afterOthers`: when the other files are in place. The refused file itself is written only after
 * it has passed.
 */
type Recheck = 'inPlace' | 'afterOthers';

export type Rechecks = { readonly [When in Recheck]: Drafted[] };

/** The change that the candidates belong to. */
export interface CheckedChange {
  readonly news: HookNews;
  readonly open: JournalEntry | null;
  /** The targets that the change writes or deletes. */
  readonly targets: readonly string[];
}

/** Gives a refusal that counts, or else the files whose checks have yet to pass. */
export function* checkCandidates(
  run: TaskRun,
  drafts: readonly Drafted[],
  change: CheckedChange,
): Steps<Rechecks | ChangeFailure> {
  const rechecks: Rechecks = { inPlace: [], afterOthers: [] };
  for (const draft of drafts) {
    const refusal = yield* checkFiles(run, [draft], change.news);
    if (refusal === null) continue;
    const when = yield* whenToRecheck(run, draft, change);
    if (when === null) return refusal;
    const placed = when === 'inPlace' ? 'new' : 'other';
    run.remarks.push(`the check of ${checkedTarget(draft)} was repeated with the ${placed} files in place`);
    rechecks[when].push(draft);
  }
  return rechecks;
}

/** Whether the file's check can learn of a change only from the disk. */
export function isCheckedBlindly(draft: Drafted): boolean {
  return draft.render.check !== undefined && (draft.isSame || !namesCandidate(draft));
}

function checkedTarget({ directory, render }: Drafted): string {
  return (directory ?? render).target;
}

function namesCandidate({ render: { check } }: Drafted): boolean {
  return check?.command.some((word) => word.includes(candidateMark)) === true;
}

export function* checkFiles(run: TaskRun, drafts: readonly Drafted[], news: HookNews): Ending {
  for (const draft of drafts) {
    const refusal = yield* withCandidate(run, draft, draft.content, (command) =>
      run.check(`check of ${checkedTarget(draft)}`, 'check', command, news),
    );
    if (refusal !== null) return refusal;
  }
  return null;
}

export function* checkApp(run: TaskRun, news: HookNews): Ending {
  const { check } = run.definition;
  return check === undefined ? null : yield* run.check('check', 'check', check, news);
}

/** Null: the refusal counts. */
function* whenToRecheck(run: TaskRun, draft: Drafted, change: CheckedChange): Steps<Recheck | null> {
  // A directory is staged whole, so only a check that reads the disk can be misled by it.
  if (draft.directory !== undefined) return namesCandidate(draft) ? null : 'inPlace';
  const { target } = draft.render;
  const mayFixOwn = hasHadFile(run, draft);
  const mayFixOthers = change.targets.some((other) => other !== target && run.known(other) !== null);
  if (run.stopped('check') !== null || !(mayFixOwn || mayFixOthers)) return null;
  const isLastGood = change.open?.good?.files.some((file) => isSameFile(file, fileOf(draft))) === true;
  if (isLastGood && !draft.isSame) return 'inPlace';
  const control = yield* controlRun(run, draft, change);
  if (control === 'passed') return null;
  if (control === 'failed' && mayFixOwn) return 'inPlace';
  return mayFixOthers ? 'afterOthers' : null;
}

/**
 * A deleted file counts if its absence can fail the check: the check reads only the disk, or another file of
 * the app may include it.
 */
function hasHadFile(run: TaskRun, draft: Drafted): boolean {
  const hasFiles = run.definition.render.some(({ target }) => isWritten(run.known(target)));
  return run.known(draft.render.target) !== null && (hasFiles || !namesCandidate(draft));
}

/**
 * Runs the check with the earlier values and the earlier file. An empty file stands in for an unknown one.
 */
function* controlRun(run: TaskRun, draft: Drafted, { news, open }: CheckedChange): Steps<QuietCheck> {
  const earlier = news.changes.map(({ name, old_value }) => [name, old_value]);
  const values: AppValues = { ...news.values, ...Object.fromEntries(earlier) };
  const hasFile = namesCandidate(draft) && isWritten(run.known(draft.render.target));
  const content = hasFile ? yield* contentInForce(run, draft, values, open) : null;
  let result: QuietCheck = 'unjudged';
  yield* withCandidate(run, draft, content ?? { bytes: new Uint8Array(), mode: 0 }, function* (command) {
    result = yield* run.checkQuietly(command, { ...news, values, changes: [] });
    return null;
  });
  return result;
}

/** The content that the app last wrote into the target; null when it is unknown. */
function* contentInForce(
  run: TaskRun,
  draft: Drafted,
  values: AppValues,
  open: JournalEntry | null,
): Steps<AppContent | null> {
  const { render, found } = draft;
  const journalled = (open?.placed ?? open?.good)?.files.find(({ target }) => target === render.target);
  if (journalled?.content != null) return journalled.content;
  const isIntact = found !== null && isAsWritten(run, draft);
  // Another user can edit a file between its write and the taking of its seal.
  if (isIntact && (render.owner === undefined || isAsListed(run, render.target, found))) return found;
  if (render.source !== undefined) return null;
  const drafts = yield* draftAll(run, [render], values, null);
  const [again] = Array.isArray(drafts) ? drafts : [];
  return again === undefined || (isIntact && !again.isSame) ? null : again.content;
}

function* withCandidate(
  run: TaskRun,
  draft: Drafted,
  candidate: AppContent,
  use: (check: AppCommand) => Ending,
): Ending {
  const { check, target } = draft.render;
  if (check === undefined) return null;
  const useAt = (path: string) =>
    use({ ...check, command: check.command.map((word) => word.replaceAll(candidateMark, () => path)) });
  if ('blocks' in candidate) {
    if (!namesCandidate(draft)) return yield* use(check);
    const root = checkedTarget(draft).replace(/\/$/, '');
    const name = fileNameOf(root);
    const files = (draft.directory?.files ?? [{ target, content: candidate }]).map((file) => ({
      path: name + file.target.slice(root.length),
      content: file.content,
    }));
    return yield* withStaged(run, files, (directory) => useAt(`${directory}/${name}`));
  }
  const stage = (bytes: Uint8Array | null) =>
    outcomeOfAction(run.parts.actions.stageFile, { app: run.app, target, bytes });
  const staged = yield* stage(candidate.bytes);
  if (!staged.ok) return failureOfStep('check', staged);
  const failure = yield* useAt(staged.result);
  const removed = yield* stage(null);
  if (!removed.ok) run.remarks.push(removed.failure.message);
  return failure;
}
