/** The tasks of an app: prepare, change, undo, confirm, recover, forget and compare. */

import { encodeBase64 } from '../../../node/protocol/index.ts';
import type {
  ActionOutcome,
  AppChangeRequest,
  ComparedFile,
  CompareRequest,
  Comparison,
  ConfirmRequest,
  FileComparison,
  RenderRequest,
  UndoRequest,
} from '../../ports.ts';
import { type AppRender, healthCheckName, runningUnit, usesApt } from '../rules/index.ts';
import { bringBack, putBack } from './bring-back.ts';
import { nameLeft } from './common-steps.ts';
import { isWritten, renderRequest } from './drafts.ts';
import { droppedFiles, putBackForOthers, takenAway } from './dropped-files.ts';
import { refuseFormerOwners, refuseGivenAway } from './owner-checks.ts';
import {
  afterUndoSteps,
  forgetPackages,
  installMissing,
  keepPackages,
  setUpPackages,
} from './package-changes.ts';
import { placedLinkAbove, refusalBehind } from './placed-links.ts';
import { forgetKept } from './placing.ts';
import { putInForce } from './put-in-force.ts';
import { fileNoticesOf } from './site-content.ts';
import { compareCopies, listCopies } from './source-files.ts';
import { keepAptWorking } from './source-lists.ts';
import { collect, keepOnly, recordOfCopies, removeStaged } from './source-store.ts';
import {
  amendJournal,
  closeJournal,
  entryOf,
  readEntry,
  readJournal,
  savedFiles,
  writeJournal,
} from './task-journal.ts';
import { type Ending, outcomeOfAction, plainNews, type Steps, type TaskRun, wait } from './task-run.ts';

// g[impl apps.prepare]
export function* prepare(run: TaskRun, isLastGood = false): Ending {
  const failure = yield* setUpMachine(run, isLastGood);
  // The undo has restarted the service before this step, and so with the bad release's packages.
  if (failure === null && isLastGood && readJournal(run)?.isServiceBack)
    amendJournal(run, { isServiceBack: false });
  return failure;
}

function* setUpMachine(run: TaskRun, isLastGood: boolean): Ending {
  const { prepare: command } = run.definition;
  const refusal = isLastGood ? null : yield* refuseGivenAway(run, 'prepare');
  if (refusal !== null) return refusal;
  yield* collect(run, 'tried', () => readEntry(run));
  const failure = yield* setUpPackages(run, isLastGood);
  if (failure !== null) return failure;
  if (command === undefined) return usesApt(run.definition) ? yield* run.flush('prepare', 'apt') : null;
  const failed = yield* run.changeMachine('prepare', command, plainNews(run, 'prepare', 'definition', {}));
  yield* keepAptWorking(run);
  return failed;
}

export function* runChange(run: TaskRun, request: AppChangeRequest): Ending {
  // A definition in which only `confirm` differs counts as confirmed, but its health check is new.
  const refusal = request.isConfirmed && !request.skipsSteps ? null : yield* refuseGivenAway(run, 'render');
  if (refusal !== null) return refusal;
  if (request.skipsSteps === true) return yield* skipSteps(run);
  yield* collect(run, 'tried', () => readEntry(run));
  if (request.isAfterFailure) yield* installMissing(run);
  const failure =
    (yield* listCopies(run)) ?? refuseFormerOwners(run, request) ?? (yield* putInForce(run, request));
  const isGood = failure === null && run.definition.confirm === undefined;
  if (isGood) yield* collect(run, 'good', () => readEntry(run));
  run.notices = fileNoticesOf(run);
  return isGood ? yield* keepPackages(run) : failure;
}

/**
 * Files in the journal come back as they were, so a wrong template is undone like a wrong value. A failing
 * check leaves them in place: the files that they replace are known to be bad.
 */
export function* undo(run: TaskRun, request: UndoRequest): Ending {
  if (request.skipsSteps === true) return yield* skipSteps(run);
  const read = run.parts.journal.read(run.app);
  const open = entryOf(run, read);
  const lacksJournal = !read.ok || open?.wasUnreadable === true;
  const failure = yield* bringBack(run, { ...request, open, lacksJournal });
  run.notices = fileNoticesOf(run, lacksJournal);
  const ofPackages = yield* afterUndoSteps(run, request.values !== null, request.reason === 'undo');
  return failure ?? ofPackages;
}

function* skipSteps(run: TaskRun): Ending {
  run.touch();
  yield* listCopies(run);
  run.notices = fileNoticesOf(run);
  return yield* nameLeft(run);
}

export function* confirm(run: TaskRun, { definition, values, step }: ConfirmRequest): Ending {
  if (step === 'accept') {
    const open = readJournal(run);
    // Newer values that gave the same files are not in the journal yet.
    const unclosed = closeJournal(run, open?.placed === undefined ? open?.good : { ...open.placed, values });
    if (unclosed === null) yield* collect(run, 'good', () => readEntry(run));
    return unclosed ?? (yield* keepPackages(run));
  }
  const { command = null, http } = definition.confirm ?? {};
  const news = plainNews(run, 'confirm', 'changed', values);
  const failure =
    (http === undefined ? null : yield* run.checkHttp(http, values)) ??
    (command === null ? null : yield* run.check(healthCheckName, 'confirm', command, news));
  if (failure === null) yield* run.noteInvocation();
  return failure;
}

// g[impl actuation.leftovers]
/** Commands first: an old command could finish last, and bring old values back. */
export function* recover(run: TaskRun): Ending {
  let killed = 0;
  for (const id of run.runIds)
    killed += yield* wait<number>((resume) => run.parts.runner.stopLeftover(id, resume));
  if (killed > 0) run.remarks.push(`killed ${killed} processes that an operation left running`);
  const open = readJournal(run);
  if (recordOfCopies(run) !== null) yield* removeStaged(run);
  if (open?.phase !== 'replacing') return null;
  // The manifests only tell the app's own files from edits, so the journal is enough without them.
  yield* listCopies(run);
  return yield* putBack(run, open);
}

export function* forget(run: TaskRun): Ending {
  forgetKept(run);
  return writeJournal(run, null) ?? (yield* keepOnly(run, new Set())) ?? (yield* forgetPackages(run));
}

/** `mayRemember`: false once a change of the app has begun, whose seals are newer. */
export function* compare(
  run: TaskRun,
  request: CompareRequest,
  mayRemember: () => boolean,
): Steps<Comparison> {
  const { definition } = request;
  const files: ComparedFile[] = [];
  const unlisted = yield* listCopies(run);
  for (const render of definition.render)
    files.push(
      yield* render.source === undefined
        ? compareRendered(run, render, request, mayRemember)
        : compareCopies(run, render, unlisted),
    );
  const name = runningUnit(definition);
  const unit = name === null ? null : { name, standing: yield* run.unit(mayRemember()) };
  // Only an app with `confirm` is ever undone.
  const lacksJournal = definition.confirm !== undefined && readJournal(run)?.wasUnreadable === true;
  const notices = fileNoticesOf(run, lacksJournal);
  const found = { files, unit, ...(notices.length > 0 && { notices }) };
  if (definition.signed === undefined) return found;
  const { removable, left } = yield* droppedFiles(run, mayRemember);
  return { ...found, leftFiles: [...left, ...removable.map(({ target }) => target)] };
}

function* compareRendered(
  run: TaskRun,
  render: AppRender,
  { values, stamp, isEarlierDefinition }: CompareRequest,
  mayRemember: () => boolean,
): Steps<ComparedFile> {
  const request = renderRequest(run, render, values, stamp);
  const link = placedLinkAbove(run, render.target);
  let outcome =
    link !== null
      ? refusalBehind(link, render.target)
      : yield* outcomeOfAction(run.parts.actions.compareFile, request);
  if (!outcome.ok && link === null && isEarlierDefinition === true)
    outcome = yield* compareWithJournal(run, request, outcome);
  const comparison = outcome.ok ? outcome.result : null;
  if (comparison?.state === 'same' && comparison.file !== request.known && mayRemember())
    run.remember(comparison.file);
  if (comparison?.state === 'differs' && comparison.found === null && request.known?.seal === takenAway)
    outcome = { ok: true, result: { ...comparison, byOthers: false } };
  if (comparison?.state === 'differs' && run.known(render.target)?.madeFrom === putBackForOthers)
    outcome = { ok: true, result: { ...comparison, byOthers: true } };
  return { target: render.target, isKnown: isWritten(request.known), outcome };
}

/**
 * The template file of an earlier definition may be gone: root's `apps apply` deletes the copies that it has
 * replaced.
 */
function* compareWithJournal(
  run: TaskRun,
  request: RenderRequest,
  failed: ActionOutcome<FileComparison>,
): Steps<ActionOutcome<FileComparison>> {
  const { render, values } = request;
  const good = savedFiles(run, readJournal(run), values).find(({ target }) => target === render.target);
  if (good?.content == null || 'blocks' in good.content) return failed;
  const { bytes } = good.content;
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
  const isBinary = text.includes('\ufffd');
  const verbatim = {
    ...request,
    render: { ...render, template: isBinary ? '{{text | from-base64}}' : '{{{text}}}', template_file: null },
    values: { text: isBinary ? encodeBase64(bytes) : text },
  };
  return yield* outcomeOfAction(run.parts.actions.compareFile, verbatim);
}
