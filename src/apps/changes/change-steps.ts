/** The order of a change and of its undo: render, check, journal, replace, check, tell the app. */

import type {
  ActionOutcome,
  ChangeFailure,
  ChangeRequest,
  CompareRequest,
  Comparison,
  ConfirmRequest,
  EarlierFile,
  EarlierUnit,
  FileComparison,
  JournalEntry,
  RenderRequest,
  UndoRequest,
} from '../../ports/index.ts';
import {
  type AppValues,
  effectiveValues,
  fullUnitName,
  type HookNews,
  hasSameValues,
  healthCheckName,
  isStepDue,
  isStoppableUnitFile,
  isTemporary,
  operationSteps,
  runningUnit,
  type StepProgress,
  usesApt,
} from '../rules/index.ts';
import {
  type Drafted,
  draftAll,
  fileOf,
  isAsWritten,
  isRendered,
  isSameFile,
  isWritten,
  needsEntry,
  renderRequest,
} from './drafts.ts';
import {
  droppedFiles,
  isTakenOver,
  noteComing,
  putBackForOthers,
  type RemovableFile,
  takenAway,
} from './dropped-files.ts';
import { checkApp, checkCandidates, checkFiles, isCheckedBlindly } from './file-checks.ts';
import {
  afterUndoSteps,
  forgetPackages,
  installMissing,
  keepPackages,
  setUpPackages,
} from './package-changes.ts';
import { placedLinkAbove, refusalBehind } from './placed-links.ts';
import { forgetKept, placeAll, placeKept, remarkedFilesMax, removeAll, restoreAll } from './placing.ts';
import { noticesOf } from './site-content.ts';
import { earlierDirectories } from './source-directories.ts';
import {
  compareCopies,
  type DraftOptions,
  draftCopies,
  listCopies,
  omitClosedKept,
  outdatedCopies,
} from './source-files.ts';
import { collect, keepOnly, recordOf, removeStaged, saveOriginals } from './source-store.ts';
import { failureOf, type Steps, type TaskRun, wait } from './task-run.ts';
import { enableUnit, findUnit, needsEnabling, restoreUnits } from './unit-enablement.ts';

type Ending = Steps<ChangeFailure | null>;

// g[impl apps.prepare]
export function* prepare(run: TaskRun, isLastGood = false): Ending {
  const { prepare: command } = run.definition;
  yield* collect(run, 'tried', () => readEntry(run));
  const failure = yield* setUpPackages(run, isLastGood);
  if (failure !== null) return failure;
  if (command === undefined) return usesApt(run.definition) ? yield* run.flush('prepare', 'apt') : null;
  const news = { app: run.app, groveSeq: null, values: {}, changes: [] };
  return yield* run.changeMachine('prepare', command, {
    ...news,
    operation: 'prepare',
    reason: 'definition',
  });
}

export function* change(run: TaskRun, request: ChangeRequest): Ending {
  if (request.skipsSteps === true) return yield* skipSteps(run);
  yield* collect(run, 'tried', () => readEntry(run));
  if (request.isAfterFailure) yield* installMissing(run);
  const failure = (yield* listCopies(run)) ?? (yield* putInForce(run, request));
  const isGood = failure === null && run.definition.confirm === undefined;
  if (isGood) yield* collect(run, 'good', () => readEntry(run));
  run.notices = noticesOf(run);
  return isGood ? yield* keepPackages(run) : failure;
}

// i[impl app.all-or-none] i[impl app.journal]
function* putInForce(run: TaskRun, request: ChangeRequest): Ending {
  const { definition, values, operation, reason, stamp } = request;
  const replacesEdits = reason === 'run' && request.isNewlySigned !== true;
  const drafts = yield* draftFiles(run, values, stamp, { replacesEdits });
  if (!Array.isArray(drafts)) return drafts;
  const open = readJournal(run);
  const news = newsOf(run, { ...request, operation }, open);
  const files = drafts.filter(isRendered).map(fileOf);
  const byTarget = new Map(files.map((file) => [file.target, file]));
  run.hasNewFiles = goodFiles(open, values).some((good) => {
    const file = byTarget.get(good.target);
    return file === undefined || !isSameFile(file, good);
  });
  const { removable } = yield* droppedFiles(run);
  const differing = [...differingTargets(drafts), ...removable.map(({ target }) => target)];
  const unit = operation === 'on_change' ? yield* findUnit(run) : null;
  if (unit !== null && 'step' in unit) return unit;
  const progress = {
    reason,
    anyRendered: definition.render.length > 0,
    hasCommand: definition.on_change !== null,
    anyChanged:
      differing.length > 0 ||
      open?.phase === 'replacing' ||
      request.isNewlySigned === true ||
      (unit !== null && needsEnabling(unit)),
    isAfterFailure: request.isAfterFailure,
    isCommandDone: request.isCommandDone === true && differing.length === 0,
  };
  if (!progress.anyChanged && !isAnyStepDue(run, operation, progress)) {
    // No probation follows, so these files become the good ones without being accepted.
    const isOutdated = run.hasNewFiles || !hasSameValues(open?.good?.values ?? values, values);
    const stale = isOutdated && open?.tried === null ? closeJournal(run, undefined) : null;
    return (
      stale ??
      (yield* placeAll(run, drafts)) ??
      (yield* placeKept(run)) ??
      (yield* run.tell(news, progress, enableUnit)) ??
      (yield* nameLeft(run))
    );
  }
  const rechecks = yield* checkCandidates(run, drafts, { news, open, targets: differing });
  if ('step' in rechecks) return rechecks;
  const { inPlace, afterOthers } = rechecks;
  const stop = run.stopped('check') ?? (yield* saveReplaced(run, drafts, removable));
  if (stop !== null) return stop;
  const rechecked = drafts.filter(
    (draft) => inPlace.includes(draft) || (differing.length > 0 && isCheckedBlindly(draft)),
  );

  const isJudged = definition.confirm !== undefined && operation === 'on_change';
  const isCheckedInPlace = definition.check !== undefined || rechecked.length + afterOthers.length > 0;
  // One rendered file is replaced in one step, so without a later judgement there is nothing to write down.
  const isJournalled =
    isJudged ||
    open !== null ||
    differing.length > (isCheckedInPlace || definition.sources !== undefined ? 0 : 1);
  const unconfirmed = open?.phase === 'undone' && open.tried === null ? null : open;
  const earlier = earlierFiles(run, drafts, removable, unconfirmed);
  const entry: JournalEntry = {
    phase: 'replacing',
    good: open?.good,
    earlier,
    earlierDirectories: earlierDirectories(run, earlier, unconfirmed),
    earlierUnits: earlierUnits(unit, open),
    tried: open?.tried ?? null,
  };
  const mayTryLater = isJudged && entry.tried === null && definition.on_change !== null;
  const earlierInvocation = mayTryLater ? yield* run.invocation() : null;
  for (const { render, content, found } of drafts)
    if (found === null && 'blocks' in content) noteComing(run, render.target, content);
  const unwritten = isJournalled ? writeJournal(run, entry) : null;
  if (unwritten !== null) return unwritten;
  function* check(): Ending {
    return (
      (yield* checkFiles(run, afterOthers, news)) ??
      (yield* placeAll(run, afterOthers)) ??
      (yield* checkFiles(run, rechecked, news)) ??
      (yield* checkApp(run, news))
    );
  }
  const dropped = removable.filter(({ isInTheWay }) => !isInTheWay);
  const placedFirst = drafts.filter((draft) => !afterOthers.includes(draft));
  const failure =
    (yield* removeAll(
      run,
      removable.filter(({ isInTheWay }) => isInTheWay),
    )) ??
    (yield* placeAll(run, placedFirst)) ??
    (yield* placeKept(run)) ??
    (yield* stopDropped(run, dropped, isCheckedInPlace ? check : null)) ??
    (yield* removeAll(run, dropped)) ??
    (yield* check()) ??
    (isJournalled
      ? writeJournal(
          run,
          isJudged ? { ...entry, phase: 'placed', tried: values, placed: { values, files } } : null,
        )
      : null);
  if (failure === null) {
    if (progress.anyChanged) run.touch();
    const failed = yield* run.tell(news, progress, enableUnit);
    if (failed !== null && earlierInvocation !== null) noteTryLater(run, failed, earlierInvocation);
    return failed ?? (yield* nameLeft(run));
  }
  if (!isJournalled) return failure;
  const stuck = yield* putBack(run, entry);
  if (stuck === null) return failure;
  return {
    ...stuck,
    ...failure,
    message: `${failure.message}; and the earlier files are not back: ${stuck.message}`,
  };
}

/** In the order of the definition. */
function* draftFiles(
  run: TaskRun,
  values: AppValues,
  stamp: string | null,
  options: DraftOptions,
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

/** The journal has only the hashes of what a copy replaces. */
function saveReplaced(run: TaskRun, drafts: readonly Drafted[], removable: readonly RemovableFile[]): Ending {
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

// g[impl change.try-later]
/** A server may be away for days, and the undo of each try must not restart a service that has never read the new files. */
function noteTryLater(run: TaskRun, failure: ChangeFailure, earlierInvocation: string): void {
  const open = isTemporary({ ...failure, exitCode: run.exitCode }) ? readEntry(run) : null;
  const unwritten = open && writeJournal(run, { ...open, earlierInvocation });
  if (unwritten !== null) run.remarks.push(unwritten.message);
}

// i[impl app.undo]
/**
 * Files in the journal come back as they were, so a wrong template is undone like a wrong value. A failing check
 * leaves them in place: the files that they replace are known to be bad.
 */
export function* undo(run: TaskRun, request: UndoRequest): Ending {
  if (request.skipsSteps === true) return yield* skipSteps(run);
  const read = run.parts.journal.read(run.app);
  const open = entryOf(run, read);
  const lacksJournal = !read.ok || open?.wasUnreadable === true;
  const failure = yield* bringBack(run, { ...request, open, lacksJournal });
  run.notices = noticesOf(run, lacksJournal);
  const ofPackages = yield* afterUndoSteps(run, request.values !== null, request.reason === 'undo');
  return failure ?? ofPackages;
}

interface Undo extends UndoRequest {
  readonly open: JournalEntry | null;
  /** This undo or an earlier one could not read the journal. */
  readonly lacksJournal: boolean;
}

function* bringBack(run: TaskRun, request: Undo): Ending {
  const { open, lacksJournal, definition, values, reason, stamp } = request;
  const unlisted = yield* listCopies(run);
  if (unlisted !== null && values !== null) return unlisted;
  yield* omitClosedKept(run);
  // Copies that have been accepted here need no check. Without a journal, the ledger still knows the files that the change has added.
  const hasGoodCopies = values !== null && isGoodFor(open, values);
  const added = open === null && values !== null ? (yield* droppedFiles(run)).removable : [];
  const saved = [
    ...(hasGoodCopies ? yield* outdatedCopies(run, open?.earlier) : []),
    ...savedFiles(run, open, values),
    ...added.map((file) => ({
      target: file.target,
      content: null,
      isLost: false,
      isCopy: !isRendered(file),
    })),
  ];
  const skipped = new Set([
    ...saved.map(({ target }) => target),
    ...((hasGoodCopies && run.copied?.keys()) || []),
  ]);
  const drafts = values === null ? [] : yield* draftFiles(run, values, stamp, { skipped });
  if (!Array.isArray(drafts)) return drafts;
  const received = {
    ...request,
    values: values ?? effectiveValues(definition, {}),
    operation: 'on_change',
  } as const;
  const news = newsOf(run, received, open);
  const targets = [...differingTargets(drafts), ...saved.map(({ target }) => target)];
  const rechecks = yield* checkCandidates(run, drafts, { news, open, targets });
  if ('step' in rechecks) return rechecks;
  const pending = [...rechecks.inPlace, ...rechecks.afterOthers];
  const replaced = earlierFiles(run, pending, [], null);
  const unsaved = yield* saveReplaced(run, pending, []);
  if (unsaved !== null) return unsaved;

  const entry: JournalEntry = {
    phase: 'replacing',
    good: open?.good,
    earlier: [...saved, ...drafts.filter(needsEntry).map(fileOf)],
    earlierDirectories: open?.earlierDirectories,
    ...(lacksJournal && { wasUnreadable: true }),
    earlierUnits: open?.earlierUnits,
    tried: open?.tried ?? null,
  };
  const isFirst = values === null && request.hasWorked !== true;
  const first = isFirst ? definition.on_first_undo : undefined;
  // The last good state needs its unit, also if that had crashed before the change.
  const keptUnit = isFirst || definition.restart === null ? null : fullUnitName(definition.restart.unit);
  yield* restoreUnits(run, entry.earlierUnits ?? [], keptUnit);
  // The next try needs the units' files to finish those steps.
  const stop = entry.earlierUnits === undefined ? null : run.stopped('undo');
  if (stop !== null) return stop;
  const hasFiles =
    entry.earlier.length > 0 || ((open !== null || values !== null) && Boolean(run.copied?.size));
  if (!hasFiles && values === null && first === undefined && request.omitsCommand !== true)
    return writeJournal(run, lacksJournal ? { ...entry, phase: 'undone' } : null);
  // An undo goes on without its journal, as on a full disk: it only brings back what is good.
  const unwritten = writeJournal(run, entry);
  if (unwritten !== null) run.remarks.push(unwritten.message);
  yield* stopCreated(run, entry.earlier);
  const restored = yield* restoreAll(run, entry.earlier, entry.earlierDirectories);
  if (restored.anyChanged) run.touch();
  const unplaced = restored.failure ?? (values === null ? null : yield* placeKept(run));
  if (unplaced !== null) return unplaced;
  const refusal = yield* checkFiles(run, pending, news);
  // These files were rendered anew, and so are not known to be good.
  if (refusal !== null)
    return (
      (yield* restoreAll(run, replaced)).failure ??
      writeJournal(run, { ...entry, phase: 'undone', earlier: saved }) ??
      refusal
    );
  const progress = {
    reason,
    anyRendered: hasFiles,
    anyChanged: restored.anyChanged,
    isAfterFailure: reason !== 'drift',
    omitsCommand: request.omitsCommand,
    isCommandDone: request.isCommandDone === true && !restored.anyChanged,
    goodInvocation: open?.earlierInvocation,
  };
  const isChecked = values !== null && isAnyStepDue(run, 'on_change', progress);
  const failure =
    (isChecked ? yield* checkApp(run, news) : null) ??
    (yield* first === undefined
      ? run.tell(news, progress, enableUnit)
      : run.tellFirstUndo(first, news, progress));
  const unclosed = writeJournal(run, {
    ...entry,
    phase: 'undone',
    // A later repair goes by the manifests, and must not touch what the service has since put in place of an undone copy.
    ...(hasGoodCopies && {
      earlier: entry.earlier.filter((file) => (file.content === null ? !file.isCopy : isRendered(file))),
    }),
    tried: failure === null ? null : entry.tried,
    // A later repair must leave the units alone. A repeated first undo must still not start one.
    earlierUnits: failure === null && !isFirst ? undefined : entry.earlierUnits,
  });
  if (unclosed !== null && unwritten === null) run.remarks.push(unclosed.message);
  return failure ?? (yield* nameLeft(run));
}

function differingTargets(drafts: readonly Drafted[]): string[] {
  return drafts.filter(({ isSame }) => !isSame).map(({ render }) => render.target);
}

function* skipSteps(run: TaskRun): Ending {
  run.touch();
  yield* listCopies(run);
  run.notices = noticesOf(run);
  return yield* nameLeft(run);
}

// g[impl signed.dropped-files]
/** The last step of a task that succeeds, because the app's command may delete such a file. */
function* nameLeft(run: TaskRun): Steps<null> {
  const { left } = yield* droppedFiles(run);
  if (run.definition.signed !== undefined) run.leftFiles = left;
  const more = left.length > remarkedFilesMax ? ` and ${left.length - remarkedFilesMax} more` : '';
  if (left.length > 0)
    run.remarks.push(`dropped, and still there: ${left.slice(0, remarkedFilesMax).join(', ')}${more}`);
  return null;
}

// g[impl change.last-good]
/** The files that an undo takes from the journal. The other files of the definition are rendered from the last good values. */
function savedFiles(
  run: TaskRun,
  open: JournalEntry | null,
  values: AppValues | null,
): readonly EarlierFile[] {
  if (open === null || values === null) return open?.earlier ?? [];
  const targets = new Set(run.targets);
  for (const { target } of run.kept) targets.delete(target);
  const isOwn = ({ target }: EarlierFile) => targets.has(target);
  const own =
    open.good === undefined
      ? open.earlier.filter(({ content, isForeign }) => content !== null && isForeign !== true)
      : goodFiles(open, values);
  return [...own.filter(isOwn), ...open.earlier.filter((file) => !isOwn(file))];
}

/** None when the journal's good files were made of other values, as after the restore of an older database. */
function goodFiles(open: JournalEntry | null, values: AppValues): readonly EarlierFile[] {
  return isGoodFor(open, values) ? (open?.good?.files ?? []) : [];
}

function isGoodFor(open: JournalEntry | null, values: AppValues): boolean {
  return open?.good !== undefined && hasSameValues(open.good.values, values);
}

/** Leaves only the last good files in the journal. */
function closeJournal(run: TaskRun, good: JournalEntry['good']): ChangeFailure | null {
  const isEmpty = good === undefined || (good.files.length === 0 && run.definition.render.length === 0);
  return writeJournal(run, isEmpty ? null : { phase: 'undone', earlier: [], tried: null, good });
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
  const news = {
    app: run.app,
    operation: 'confirm',
    reason: 'changed',
    groveSeq: null,
    values,
    changes: [],
  } as const;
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
  if (recordOf(run) !== null) yield* removeStaged(run);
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
  { definition, values, stamp, isEarlierDefinition }: CompareRequest,
  mayRemember: () => boolean,
): Steps<Comparison> {
  const files: Comparison['files'][number][] = [];
  const unlisted = yield* listCopies(run);
  for (const render of definition.render) {
    if (render.source !== undefined) {
      files.push(yield* compareCopies(run, render, unlisted));
      continue;
    }
    const request = renderRequest(run, render, values, stamp);
    const link = placedLinkAbove(run, render.target);
    let outcome =
      link !== null
        ? refusalBehind(link, render.target)
        : yield* wait<ActionOutcome<FileComparison>>((resume) =>
            run.parts.actions.compareFile(request, resume),
          );
    if (!outcome.ok && link === null && isEarlierDefinition === true)
      outcome = yield* compareWithJournal(run, request, outcome);
    const comparison = outcome.ok ? outcome.result : null;
    if (comparison?.state === 'same' && comparison.file !== request.known && mayRemember())
      run.remember(comparison.file);
    if (comparison?.state === 'differs' && comparison.found === null && request.known?.seal === takenAway)
      outcome = { ok: true, result: { ...comparison, byOthers: false } };
    if (comparison?.state === 'differs' && run.known(render.target)?.madeFrom === putBackForOthers)
      outcome = { ok: true, result: { ...comparison, byOthers: true } };
    files.push({ target: render.target, isKnown: isWritten(request.known), outcome });
  }
  const name = runningUnit(definition);
  const unit = name === null ? null : { name, standing: yield* run.unit(mayRemember()) };
  // Only an app with `confirm` is ever undone.
  const lacksJournal = definition.confirm !== undefined && readJournal(run)?.wasUnreadable === true;
  const notices = noticesOf(run, lacksJournal);
  const found = { files, unit, ...(notices.length > 0 && { notices }) };
  if (definition.signed === undefined) return found;
  const { removable, left } = yield* droppedFiles(run, mayRemember);
  return { ...found, leftFiles: [...left, ...removable.map(({ target }) => target)] };
}

/** The template file of an earlier definition may be gone: root's `apps apply` deletes the copies that it has replaced. */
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
    values: { text: isBinary ? btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')) : text },
  };
  return yield* wait((resume) => run.parts.actions.compareFile(verbatim, resume));
}

function isAnyStepDue(run: TaskRun, operation: ChangeRequest['operation'], progress: StepProgress): boolean {
  const steps = operationSteps(run.definition, operation);
  return progress.anyChanged || steps.some((step) => step.kind !== 'render' && isStepDue(step, progress));
}

/** The files on the disk are not the last good ones while an unconfirmed change has replaced them. */
function earlierFiles(
  run: TaskRun,
  drafts: readonly Drafted[],
  removable: readonly RemovableFile[],
  unconfirmed: JournalEntry | null,
): EarlierFile[] {
  const inherited = unconfirmed?.earlier ?? [];
  const found = drafts.filter(needsEntry).map((draft): EarlierFile => {
    const [{ target }, content] = [draft.render, draft.found];
    const kind = 'blocks' in draft.content && { isCopy: true };
    return content === null
      ? { target, content, isLost: isWritten(run.known(target)), ...kind }
      : { target, content, isLost: false, isForeign: !isAsWritten(run, draft), ...kind };
  });
  const removed = removable.map(({ target, content, isForeign }) => ({
    target,
    content,
    isLost: false,
    isForeign,
  }));
  const listed = new Set(inherited.map(({ target }) => target));
  const isNew = ({ target }: EarlierFile) => !listed.has(target);
  return [...inherited, ...[...found, ...removed].filter(isNew)];
}

/** As with files, an unconfirmed change before this one has the note that counts. */
function earlierUnits(found: EarlierUnit | null, open: JournalEntry | null): JournalEntry['earlierUnits'] {
  const inherited = open?.tried == null ? undefined : open.earlierUnits;
  const isNew = found !== null && !inherited?.some(({ unit }) => unit === found.unit);
  return isNew ? [...(inherited ?? []), found] : inherited;
}

// i[impl app.stop-first]
/**
 * Stops the units among the dropped files before any dropped file is deleted, because an `ExecStop` may read such a file.
 * A refused change must stop no unit. So the check runs first, without the dropped files, which are then restored for the stop.
 */
function* stopDropped(run: TaskRun, files: readonly RemovableFile[], check: (() => Ending) | null): Ending {
  const units = files.map(({ target }) => target).filter(isStoppableUnitFile);
  if (units.length === 0) return null;
  const earlier = files.map((file) => ({ ...file, isLost: false }));
  const refusal =
    check === null
      ? null
      : ((yield* removeAll(run, files)) ?? (yield* check()) ?? (yield* restoreAll(run, earlier)).failure);
  return refusal ?? (yield* run.stopUnits(units));
}

// i[impl app.stop-first]
/** Stops the units that an undo is about to delete. A unit that fails to stop must not block the undo. */
function* stopCreated(run: TaskRun, earlier: readonly EarlierFile[]): Steps<void> {
  const units: string[] = [];
  for (const { target, content, isLost } of earlier)
    if (content === null && !isLost && isStoppableUnitFile(target) && !(yield* isTakenOver(run, target)))
      units.push(target);
  const failure = units.length === 0 ? null : yield* run.stopUnits(units);
  if (failure !== null) run.remarks.push(failure.message);
}

function* putBack(run: TaskRun, entry: JournalEntry): Ending {
  // The files of an unconfirmed change before this one go too, and that change may have started its units.
  if (entry.tried !== null) {
    // The undo that follows restores the other units, but could not disable one without its file.
    const created = entry.earlierUnits?.filter(({ enablement }) => enablement === 'not-found') ?? [];
    yield* restoreUnits(run, created, null);
    yield* stopCreated(run, entry.earlier);
  }
  const { failure } = yield* restoreAll(run, entry.earlier, entry.earlierDirectories);
  if (failure !== null) {
    run.touch();
    return failure;
  }
  return entry.tried === null
    ? closeJournal(run, entry.good)
    : writeJournal(run, { ...entry, phase: 'undone' });
}

/** If the commands last received unconfirmed values, the changes are calculated against those values. */
function newsOf(
  run: TaskRun,
  { operation, reason, groveSeq, values, changes, window, windowEnd }: Omit<HookNews, 'app'>,
  open: JournalEntry | null,
): HookNews {
  const news = run.noteSecrets({
    app: run.app,
    operation,
    reason,
    groveSeq,
    values,
    changes,
    window,
    windowEnd,
  });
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

function readJournal(run: TaskRun): JournalEntry | null {
  const { render, confirm: judged, signed } = run.definition;
  return render.length === 0 && judged === undefined && signed === undefined ? null : readEntry(run);
}

/** An unreadable entry, as after the loss of the key, must not keep an app from taking new values. */
function readEntry(run: TaskRun): JournalEntry | null {
  return entryOf(run, run.parts.journal.read(run.app));
}

function entryOf(run: TaskRun, read: ActionOutcome<JournalEntry | null>): JournalEntry | null {
  if (!read.ok) run.remarks.push(read.failure.message);
  if (!read.ok || read.result === null) return null;
  const rendered = (set: JournalEntry['good']) => set && { ...set, files: set.files.filter(isRendered) };
  return { ...read.result, placed: rendered(read.result.placed), good: rendered(read.result.good) };
}

export function writeJournal(run: TaskRun, entry: JournalEntry | null): ChangeFailure | null {
  run.ledger.write();
  const failure = failureOf('render', run.parts.journal.write(run.definition, entry));
  if (failure === null || entry?.earlier.length !== 0 || entry.good !== undefined) return failure;
  // g[impl healing.room-app]
  // There is no file to put back, and the app may be the one that makes room on a full disk.
  if (!run.remarks.includes(failure.message)) run.remarks.push(failure.message);
  return null;
}
