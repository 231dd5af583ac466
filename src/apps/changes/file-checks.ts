/**
 * When the checks of an app's files run, and when their refusal counts.
 *
 * A file's check runs before any file is replaced, so that a bad file is never in place. But nobody can tell from a command what it
 * reads: `nginx -t` ignores the candidate, and a candidate may include another file of the app. Such a check passes a broken file,
 * and then refuses the change that fixes it. So a refusal gets a control run, with the file and the values in force. A check that
 * refuses those too has judged the disk, and is asked again with the new files in place. So is a check that was shown nothing new.
 *
 * What must always hold: no command of the app runs before each check has passed the new files, and a broken file on the disk never
 * blocks its repair. A check is given only text that the app has rendered, because it may execute `{{file}}` as root.
 */
import type { ActionOutcome, ChangeFailure, JournalEntry } from '../../ports/index.ts';
import {
  type AppCommand,
  type AppValues,
  candidateMark,
  type HookNews,
  isTemporary,
} from '../rules/index.ts';
import { type Drafted, draftAll, fileOf, isAsWritten, isSameFile, isWritten } from './drafts.ts';
import { failureOf, type Steps, type TaskRun, wait } from './task-run.ts';

type Ending = Steps<ChangeFailure | null>;

// i[impl app.check] i[impl app.check-in-place]
/** Gives a refusal that counts, or else the files whose checks have yet to pass in place. */
export function* checkCandidates(
  run: TaskRun,
  drafts: readonly Drafted[],
  news: HookNews,
  open: JournalEntry | null,
): Steps<Drafted[] | ChangeFailure> {
  const pending: Drafted[] = [];
  for (const draft of drafts) {
    const refusal = yield* checkFiles(run, [draft], news);
    if (refusal === null) continue;
    if (!(yield* isDiskToBlame(run, draft, news, open))) return refusal;
    run.remarks.push(`the check of ${draft.render.target} was repeated with the new files in place`);
    pending.push(draft);
  }
  return pending;
}

/** Whether the file's check can learn of a change only from the disk. */
export function isCheckedBlindly(draft: Drafted): boolean {
  return draft.render.check !== undefined && (draft.isSame || !namesCandidate(draft));
}

function namesCandidate({ render: { check } }: Drafted): boolean {
  return check?.command.some((word) => word.includes(candidateMark)) === true;
}

export function* checkFiles(run: TaskRun, drafts: readonly Drafted[], news: HookNews): Ending {
  for (const draft of drafts) {
    const refusal = yield* withCandidate(run, draft, draft.content.bytes, (command) =>
      run.check(`check of ${draft.render.target}`, 'check', command, news),
    );
    if (refusal !== null) return refusal;
  }
  return null;
}

export function* checkApp(run: TaskRun, news: HookNews): Ending {
  const { check } = run.definition;
  return check === undefined ? null : yield* run.check('check', 'check', check, news);
}

/** Ask right after the refusal. */
function* isDiskToBlame(
  run: TaskRun,
  draft: Drafted,
  news: HookNews,
  open: JournalEntry | null,
): Steps<boolean> {
  if (run.stopped('check') !== null || !isWritten(run.known(draft.render.target))) return false;
  const isLastGood = open?.good?.files.some((file) => isSameFile(file, fileOf(draft))) === true;
  if (isLastGood && !draft.isSame) return true;
  if (!isVerdict(run.exitCode)) return false;
  const earlier = news.changes.map(({ name, old_value }) => [name, old_value]);
  const values: AppValues = { ...news.values, ...Object.fromEntries(earlier) };
  const bytes = namesCandidate(draft) ? yield* bytesInForce(run, draft, values, open) : draft.content.bytes;
  if (bytes === null) return false;
  let exitCode: number | null = null;
  yield* withCandidate(run, draft, bytes, function* (command) {
    exitCode = yield* run.checkQuietly(command, { ...news, values, changes: [] });
    return null;
  });
  return isVerdict(exitCode);
}

/** A check that could not start, ran out of time or asks for a later try has judged nothing. */
function isVerdict(exitCode: number | null): boolean {
  return exitCode !== null && exitCode !== 0 && !isTemporary({ step: 'check', exitCode });
}

/** What the app last wrote into the target; null when that is unknown. */
function* bytesInForce(
  run: TaskRun,
  draft: Drafted,
  values: AppValues,
  open: JournalEntry | null,
): Steps<Uint8Array | null> {
  const { render, found } = draft;
  const journalled = (open?.placed ?? open?.good)?.files.find(({ target }) => target === render.target);
  if (journalled?.content != null) return journalled.content.bytes;
  const isIntact = found !== null && isAsWritten(run, draft);
  // Another user can edit a file between its write and the taking of its seal.
  if (isIntact && render.owner === undefined) return found.bytes;
  const drafts = yield* draftAll(run, [render], values, null);
  const [again] = Array.isArray(drafts) ? drafts : [];
  return again === undefined || (isIntact && !again.isSame) ? null : again.content.bytes;
}

function* withCandidate(
  run: TaskRun,
  { render: { check, target } }: Drafted,
  candidate: Uint8Array,
  use: (check: AppCommand) => Ending,
): Ending {
  if (check === undefined) return null;
  const stage = (bytes: Uint8Array | null) =>
    wait<ActionOutcome<string>>((resume) =>
      run.parts.actions.stageFile({ app: run.app, target, bytes }, resume),
    );
  const staged = yield* stage(candidate);
  if (!staged.ok) return failureOf('check', staged);
  const command = check.command.map((word) => word.replaceAll(candidateMark, () => staged.result));
  const failure = yield* use({ ...check, command });
  const removed = yield* stage(null);
  if (!removed.ok) run.remarks.push(removed.failure.message);
  return failure;
}
