/** The order of a change: render, check, journal, replace, check, tell the app. */

import type { AppChangeRequest, ChangeFailure, EarlierFile, EarlierUnit, JournalEntry } from '../../ports.ts';
import { type HookNews, hasSameValues, isStoppableUnitFile, isTemporary } from '../rules/index.ts';
import { putBack } from './bring-back.ts';
import {
  bringServiceBack,
  differingTargets,
  draftFiles,
  isAnyStepDue,
  nameLeft,
  newsOfRun,
  saveReplaced,
  serviceStart,
} from './common-steps.ts';
import { type Drafted, fileOf, isRendered, isSameFile } from './drafts.ts';
import { droppedFiles, noteComing, type RemovableFile } from './dropped-files.ts';
import {
  type CheckedChange,
  checkApp,
  checkCandidates,
  checkFiles,
  isCheckedBlindly,
  type Rechecks,
} from './file-checks.ts';
import { placeAll, placeKept, removeAll, restoreAll } from './placing.ts';
import { earlierDirectories } from './source-directories.ts';
import {
  amendJournal,
  closeJournal,
  earlierFiles,
  earlierUnits,
  goodFiles,
  readJournal,
  writeJournal,
} from './task-journal.ts';
import type { Ending, Steps, TaskProgress, TaskRun } from './task-run.ts';
import { enableUnit, findUnit, needsEnabling } from './unit-enablement.ts';

/** What a change has found before it touches the machine. */
interface Plan extends CheckedChange {
  readonly drafts: readonly Drafted[];
  /** The rendered files among the drafts. */
  readonly files: readonly EarlierFile[];
  readonly removable: readonly RemovableFile[];
  readonly unit: EarlierUnit | null;
  readonly progress: TaskProgress;
  /** A probation follows the change. */
  readonly isJudged: boolean;
  /**
   * Of a return to the last good state: whether the service already runs that state. Undefined for any other
   * change.
   */
  readonly isServiceBack: boolean | undefined;
}

export function* putInForce(run: TaskRun, request: AppChangeRequest): Ending {
  const plan = yield* planChange(run, request);
  if ('step' in plan) return plan;
  if (!isAnyStepDue(run, request.operation, plan.progress)) return yield* keepInPlace(run, plan);
  const rechecks = yield* checkDrafts(run, plan);
  if ('step' in rechecks) return rechecks;
  const unsaved = run.stopped('check') ?? (yield* saveReplaced(run, plan.drafts, plan.removable));
  if (unsaved !== null) return unsaved;
  const untoldStart = yield* goodStart(run, plan);
  return (yield* replaceAllOrNone(run, plan, rechecks)) ?? (yield* tellApp(run, plan, untoldStart));
}

function* planChange(run: TaskRun, request: AppChangeRequest): Steps<Plan | ChangeFailure> {
  const { definition, values, operation, reason, stamp } = request;
  const replacesEdits = reason === 'run' && request.isNewlySigned !== true;
  const drafts = yield* draftFiles(run, values, stamp, { replacesEdits });
  if (!Array.isArray(drafts)) return drafts;
  const open = readJournal(run);
  const news = newsOfRun(run, request, open);
  const files = drafts.filter(isRendered).map(fileOf);
  run.hasNewFiles = differFrom(goodFiles(open, values), files);
  const { removable } = yield* droppedFiles(run);
  const targets = [...differingTargets(drafts), ...removable.map(({ target }) => target)];
  const unit = operation === 'on_change' ? yield* findUnit(run) : null;
  if (unit !== null && 'step' in unit) return unit;
  const progress = {
    reason,
    anyRendered: definition.render.length > 0,
    hasCommand: definition.on_change !== null,
    anyChanged:
      targets.length > 0 ||
      open?.phase === 'replacing' ||
      request.isNewlySigned === true ||
      (unit !== null && needsEnabling(unit)),
    isAfterFailure: request.isAfterFailure,
    isCommandDone: request.isCommandDone === true && targets.length === 0,
    migrates: request.migrates,
    excusesMigrate:
      request.isConfirmed === true || (request.hasNewerData === true && definition.confirm !== undefined),
  };
  const isJudged = definition.confirm !== undefined && operation === 'on_change';
  const isServiceBack = request.isReturn ? open?.tried == null || open.isServiceBack === true : undefined;
  return { open, news, drafts, files, removable, targets, unit, progress, isJudged, isServiceBack };
}

function differFrom(good: readonly EarlierFile[], files: readonly EarlierFile[]): boolean {
  const byTarget = new Map(files.map((file) => [file.target, file]));
  return good.some((earlier) => {
    const file = byTarget.get(earlier.target);
    return file === undefined || !isSameFile(file, earlier);
  });
}

/** For a change in which no file differs and no command is due. A unit that has stopped is still started. */
function* keepInPlace(run: TaskRun, { open, news, drafts, progress }: Plan): Ending {
  // No probation follows, so these files become the good ones without being accepted.
  const isOutdated = run.hasNewFiles || !hasSameValues(open?.good?.values ?? news.values, news.values);
  return (
    (isOutdated && open?.tried === null ? closeJournal(run, undefined) : null) ??
    (yield* placeAll(run, drafts)) ??
    (yield* placeKept(run)) ??
    (yield* run.tell(news, progress, enableUnit)) ??
    (yield* nameLeft(run))
  );
}

/** Gives a refusal, or else the files that must be checked again on the disk. */
function* checkDrafts(run: TaskRun, plan: Plan): Steps<Rechecks | ChangeFailure> {
  const rechecks = yield* checkCandidates(run, plan.drafts, plan);
  if ('step' in rechecks) return rechecks;
  const inPlace = plan.drafts.filter(
    (draft) => rechecks.inPlace.includes(draft) || (plan.targets.length > 0 && isCheckedBlindly(draft)),
  );
  return { ...rechecks, inPlace };
}

function* replaceAllOrNone(run: TaskRun, plan: Plan, rechecks: Rechecks): Ending {
  const entry = needsJournal(run, plan, rechecks) ? openingEntry(run, plan) : null;
  for (const { render, content, found } of plan.drafts)
    if (found === null && 'blocks' in content) noteComing(run, render.target, content);
  if (entry === null) return yield* replaceFiles(run, plan, rechecks);
  const unwritten = writeJournal(run, entry);
  if (unwritten !== null) return unwritten;
  const failure = (yield* replaceFiles(run, plan, rechecks)) ?? writeJournal(run, placedEntry(entry, plan));
  if (failure === null) return null;
  const stuck = yield* putBack(run, entry);
  if (stuck === null) return failure;
  const message = `${failure.message}; and the earlier files are not back: ${stuck.message}`;
  return { ...stuck, ...failure, message };
}

/**
 * A single rendered file is replaced atomically, so it needs no journal unless a later step may take it back.
 */
function needsJournal(run: TaskRun, { isJudged, open, targets }: Plan, rechecks: Rechecks): boolean {
  const hasLaterSteps = isCheckedInPlace(run, rechecks) || run.definition.sources !== undefined;
  return isJudged || open !== null || targets.length > (hasLaterSteps ? 0 : 1);
}

function openingEntry(run: TaskRun, { open, drafts, removable, unit, isServiceBack }: Plan): JournalEntry {
  const unconfirmed = open?.phase === 'undone' && open.tried === null ? null : open;
  const earlier = earlierFiles(run, drafts, removable, unconfirmed);
  return {
    phase: 'replacing',
    good: open?.good,
    earlier,
    earlierDirectories: earlierDirectories(run, earlier, unconfirmed),
    earlierUnits: earlierUnits(unit, open),
    tried: open?.tried ?? null,
    untoldStart: open?.untoldStart,
    isServiceBack,
  };
}

function placedEntry(entry: JournalEntry, { isJudged, files, news: { values } }: Plan): JournalEntry | null {
  return isJudged
    ? { ...entry, phase: 'placed', tried: values, untoldStart: undefined, placed: { values, files } }
    : null;
}

function* replaceFiles(run: TaskRun, { drafts, removable, news }: Plan, rechecks: Rechecks): Ending {
  const check = () => checkInPlace(run, rechecks, news);
  const inTheWay = removable.filter(({ isInTheWay }) => isInTheWay);
  const dropped = removable.filter(({ isInTheWay }) => !isInTheWay);
  const placedFirst = drafts.filter((draft) => !rechecks.afterOthers.includes(draft));
  return (
    (yield* removeAll(run, inTheWay)) ??
    (yield* placeAll(run, placedFirst)) ??
    (yield* placeKept(run)) ??
    (yield* stopDropped(run, dropped, isCheckedInPlace(run, rechecks) ? check : null)) ??
    (yield* removeAll(run, dropped)) ??
    (yield* check())
  );
}

function isCheckedInPlace(run: TaskRun, { inPlace, afterOthers }: Rechecks): boolean {
  return run.definition.check !== undefined || inPlace.length + afterOthers.length > 0;
}

function* checkInPlace(run: TaskRun, { inPlace, afterOthers }: Rechecks, news: HookNews): Ending {
  return (
    (yield* checkFiles(run, afterOthers, news)) ??
    (yield* placeAll(run, afterOthers)) ??
    (yield* checkFiles(run, inPlace, news)) ??
    (yield* checkApp(run, news))
  );
}

/**
 * Stops the units among the dropped files before any dropped file is deleted, because an `ExecStop` may read
 * such a file. A refused change must stop no unit. So the check runs first, without the dropped files, which
 * are then restored for the stop.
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

function* tellApp(run: TaskRun, plan: Plan, untoldStart: string | undefined): Ending {
  const { open, news, progress } = plan;
  if (progress.anyChanged) run.touch();
  const failure = yield* run.tell(news, progress, enableUnit);
  if (failure === null) return yield* nameLeft(run);
  // g[impl change.try-later]
  // A server may be away for days, and the undo of each try must not restart a service that has never read
  // the new files.
  const triesLater = open?.tried == null && isTemporary({ ...failure, exitCode: run.exitCode });
  if (untoldStart !== undefined && (failure.step === 'migrate' || failure.step === 'on_change'))
    amendJournal(run, { untoldStart, ...(triesLater && { earlierInvocation: untoldStart }) });
  if (plan.isServiceBack === false && (yield* bringServiceBack(run, failure, progress, open)))
    amendJournal(run, { isServiceBack: true });
  return failure;
}

/**
 * The start of the service that is known to run the last good state. Only a change with a command can fail
 * before it tells the service.
 */
function* goodStart(run: TaskRun, { isJudged, open }: Plan): Steps<string | undefined> {
  if (!isJudged || (run.definition.migrate ?? run.definition.on_change) === null) return undefined;
  return open?.tried == null || open.isServiceBack ? yield* serviceStart(run) : open.untoldStart;
}
