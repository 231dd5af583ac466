/** The order of an undo: find the last good files, restore the units and the files, check, tell the app. */

import type { ChangeFailure, EarlierFile, JournalEntry, UndoRequest } from '../../ports.ts';
import {
  type AppCommand,
  effectiveValues,
  fullUnitName,
  type HookNews,
  isStoppableUnitFile,
} from '../rules/index.ts';
import {
  bringServiceBack,
  differingTargets,
  draftFiles,
  isAnyStepDue,
  nameLeft,
  newsOfRun,
  saveReplaced,
} from './common-steps.ts';
import { type Drafted, fileOf, isRendered, needsEntry } from './drafts.ts';
import { droppedFiles, isTakenOver } from './dropped-files.ts';
import { checkApp, checkCandidates, checkFiles } from './file-checks.ts';
import { placeKept, restoreAll } from './placing.ts';
import { listCopies, omitClosedKept, outdatedCopies } from './source-files.ts';
import {
  closeJournal,
  earlierFiles,
  goodFileSet,
  isGoodFor,
  savedFiles,
  writeJournal,
} from './task-journal.ts';
import type { Ending, Steps, TaskProgress, TaskRun } from './task-run.ts';
import { enableUnit, restoreUnits } from './unit-enablement.ts';

interface Undo extends UndoRequest {
  readonly open: JournalEntry | null;
  /** This undo or an earlier one could not read the journal. */
  readonly lacksJournal: boolean;
}

/** What an undo has found before it touches the machine. */
interface Plan extends Undo {
  readonly news: HookNews;
  /** `entry.earlier` lists all files that the undo restores. */
  readonly entry: JournalEntry;
  /** The files that are restored from their saved content, without rendering. */
  readonly saved: readonly EarlierFile[];
  /** The files that are rendered anew, and whose checks have yet to pass. */
  readonly pending: readonly Drafted[];
  /** The files on the disk that `pending` replaces. */
  readonly replaced: readonly EarlierFile[];
}

export function* bringBack(run: TaskRun, undo: Undo): Ending {
  const plan = yield* planUndo(run, undo);
  if ('step' in plan) return plan;
  const stop = (yield* saveReplaced(run, plan.pending, [])) ?? (yield* bringUnitsBack(run, plan));
  if (stop !== null) return stop;
  if (isNothingLeft(run, plan))
    return writeJournal(run, plan.lacksJournal ? { ...plan.entry, phase: 'undone' } : null);
  // An undo goes on without its journal, as on a full disk: it only brings back what is good.
  const unwritten = writeJournal(run, plan.entry);
  run.remark(unwritten);
  const restored = yield* bringFilesBack(run, plan);
  if ('step' in restored) return restored;
  const progress = progressOf(run, plan, restored.anyChanged);
  const failure = yield* tellApp(run, plan, progress);
  // Newer values are not known to work, so their failure leaves the service to the plain undo.
  const isPlain = plan.reason === 'undo' && plan.goodValues === undefined;
  const isServiceBack =
    plan.entry.isServiceBack || (isPlain && (yield* bringServiceBack(run, failure, progress, plan.open)));
  const unclosed = writeJournal(run, undoneEntry(plan, failure, isServiceBack));
  if (unwritten === null) run.remark(unclosed);
  return failure ?? (yield* nameLeft(run));
}

function* planUndo(run: TaskRun, asked: Undo): Steps<Plan | ChangeFailure> {
  const { definition, values, goodValues, stamp } = asked;
  const unlisted = yield* listCopies(run);
  if (unlisted !== null && values !== null) return unlisted;
  yield* omitClosedKept(run);
  // g[impl change.later-values]
  // The plain undo may follow, and must not take the files of this try for the last good ones.
  const good = goodValues === undefined ? asked.open?.good : goodFileSet(run, asked.open, goodValues);
  const open = asked.open && { ...asked.open, good };
  const undo = { ...asked, open };
  const saved = yield* filesAsTheyWere(run, undo);
  const savedTargets = saved.map(({ target }) => target);
  const skipped = new Set([...savedTargets, ...((hasGoodCopies(undo) && run.copied?.keys()) || [])]);
  const drafts = values === null ? [] : yield* draftFiles(run, values, stamp, { skipped });
  if (!Array.isArray(drafts)) return drafts;
  const received = values ?? effectiveValues(definition, {});
  const news = newsOfRun(run, { ...undo, values: received, operation: 'on_change' }, open);
  const targets = [...differingTargets(drafts), ...savedTargets];
  const rechecks = yield* checkCandidates(run, drafts, { news, open, targets });
  if ('step' in rechecks) return rechecks;
  const pending = [...rechecks.inPlace, ...rechecks.afterOthers];
  const entry: JournalEntry = {
    phase: 'replacing',
    good,
    earlier: [...saved, ...drafts.filter(needsEntry).map(fileOf)],
    earlierDirectories: open?.earlierDirectories,
    ...(undo.lacksJournal && { wasUnreadable: true }),
    earlierUnits: open?.earlierUnits,
    tried: open?.tried ?? null,
    ...(goodValues && values && { placed: { values, files: drafts.filter(isRendered).map(fileOf) } }),
    untoldStart: open?.untoldStart,
    isServiceBack: open?.isServiceBack,
  };
  return { ...undo, news, entry, saved, pending, replaced: earlierFiles(run, pending, [], null) };
}

function* filesAsTheyWere(run: TaskRun, undo: Undo): Steps<EarlierFile[]> {
  const { open, values } = undo;
  // Without a journal, the ledger still knows the files that the change has added.
  const added = open === null && values !== null ? (yield* droppedFiles(run)).removable : [];
  return [
    ...(hasGoodCopies(undo) ? yield* outdatedCopies(run, open?.earlier) : []),
    ...savedFiles(run, open, values),
    ...added.map((file) => ({
      target: file.target,
      content: null,
      isLost: false,
      isCopy: !isRendered(file),
    })),
  ];
}

/** Copies that have been accepted here need no check. Newer values have no part in them. */
function hasGoodCopies({ open, values, goodValues }: Undo): boolean {
  return values !== null && isGoodFor(open, goodValues ?? values) && open?.good?.lacksCopies !== true;
}

/** Whether the app has never had a good state. */
function isFirst({ values, hasWorked }: Undo): boolean {
  return values === null && hasWorked !== true;
}

function firstUndoCommand(undo: Undo): AppCommand | undefined {
  return isFirst(undo) ? undo.definition.on_first_undo : undefined;
}

function hasFiles(run: TaskRun, { entry, open, values }: Plan): boolean {
  return entry.earlier.length > 0 || ((open !== null || values !== null) && Boolean(run.copied?.size));
}

/** Whether the undo has neither a file to bring back nor anything to tell the app. */
function isNothingLeft(run: TaskRun, plan: Plan): boolean {
  const hasSteps = plan.values !== null || firstUndoCommand(plan) !== undefined || plan.omitsCommand === true;
  return !hasSteps && !hasFiles(run, plan);
}

function* bringUnitsBack(run: TaskRun, plan: Plan): Ending {
  const { definition, entry } = plan;
  // The last good state needs its unit, also if that had crashed before the change.
  const keptUnit =
    isFirst(plan) || definition.restart === null ? null : fullUnitName(definition.restart.unit);
  yield* restoreUnits(run, entry.earlierUnits ?? [], keptUnit);
  // The next try needs the units' files to finish those steps.
  return entry.earlierUnits === undefined ? null : run.stopped('undo');
}

function* bringFilesBack(run: TaskRun, plan: Plan): Steps<{ readonly anyChanged: boolean } | ChangeFailure> {
  const { entry, values } = plan;
  yield* stopCreated(run, entry.earlier);
  const { failure, anyChanged } = yield* restoreAll(run, entry.earlier, entry.earlierDirectories);
  if (anyChanged) run.touch();
  const unplaced = failure ?? (values === null ? null : yield* placeKept(run));
  return unplaced ?? (yield* checkPending(run, plan)) ?? { anyChanged };
}

/** Files that were rendered anew are not known to be good, so a failed check takes them back. */
function* checkPending(run: TaskRun, { pending, replaced, saved, entry, news }: Plan): Ending {
  const refusal = yield* checkFiles(run, pending, news);
  if (refusal === null) return null;
  const { failure } = yield* restoreAll(run, replaced);
  return failure ?? writeJournal(run, { ...entry, phase: 'undone', earlier: saved }) ?? refusal;
}

function progressOf(run: TaskRun, plan: Plan, anyChanged: boolean): TaskProgress {
  const { reason, open } = plan;
  return {
    reason,
    anyRendered: hasFiles(run, plan),
    anyChanged,
    isAfterFailure: reason !== 'drift',
    omitsCommand: plan.omitsCommand,
    isCommandDone: plan.isCommandDone === true && !anyChanged,
    goodInvocation: open?.earlierInvocation,
    migrates: plan.migrates && plan.values !== null,
    excusesMigrate: true,
  };
}

function* tellApp(run: TaskRun, plan: Plan, progress: TaskProgress): Ending {
  const { values, news } = plan;
  const first = firstUndoCommand(plan);
  if (first !== undefined) return yield* run.tellFirstUndo(first, news, progress);
  const isChecked = values !== null && isAnyStepDue(run, 'on_change', progress);
  return (isChecked ? yield* checkApp(run, news) : null) ?? (yield* run.tell(news, progress, enableUnit));
}

function undoneEntry(plan: Plan, failure: ChangeFailure | null, isServiceBack: boolean): JournalEntry {
  const { entry } = plan;
  return {
    ...entry,
    phase: 'undone',
    // A later repair goes by the manifests, and must not touch what the service has since put in place of an
    // undone copy.
    ...(hasGoodCopies(plan) && {
      earlier: entry.earlier.filter((file) => (file.content === null ? !file.isCopy : isRendered(file))),
    }),
    tried: plan.goodValues ? plan.values : failure === null ? null : entry.tried,
    untoldStart: failure === null ? undefined : entry.untoldStart,
    isServiceBack: failure !== null && isServiceBack,
    // A later repair must leave the units alone. A repeated first undo must still not start one.
    earlierUnits: failure === null && !isFirst(plan) ? undefined : entry.earlierUnits,
  };
}

/** Brings back the files of a change that was refused or cut short before it told the app. */
export function* putBack(run: TaskRun, entry: JournalEntry): Ending {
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

/** Stops the units that an undo is about to delete. A unit that fails to stop must not block the undo. */
function* stopCreated(run: TaskRun, earlier: readonly EarlierFile[]): Steps<void> {
  const units: string[] = [];
  for (const { target, content, isLost } of earlier)
    if (content === null && !isLost && isStoppableUnitFile(target) && !(yield* isTakenOver(run, target)))
      units.push(target);
  if (units.length > 0) run.remark(yield* run.stopUnits(units));
}
