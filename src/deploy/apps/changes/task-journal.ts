/** An app's journal as a task reads and writes it, and the files and units that an entry lists. */

import type {
  ActionOutcome,
  ChangeFailure,
  EarlierFile,
  EarlierUnit,
  FileSet,
  JournalEntry,
} from '../../ports.ts';
import { type AppValues, hasSameValues } from '../rules/index.ts';
import { type Drafted, isAsWritten, isRendered, isWritten, needsEntry } from './drafts.ts';
import { isAsListed, type RemovableFile } from './dropped-files.ts';
import { failureOfStep, type TaskRun } from './task-run.ts';

export function readJournal(run: TaskRun): JournalEntry | null {
  const { render, confirm: judged, signed } = run.definition;
  return render.length === 0 && judged === undefined && signed === undefined ? null : readEntry(run);
}

/** An unreadable entry, as after the loss of the key, must not keep an app from taking new values. */
export function readEntry(run: TaskRun): JournalEntry | null {
  return entryOf(run, run.parts.journal.read(run.app));
}

export function entryOf(run: TaskRun, read: ActionOutcome<JournalEntry | null>): JournalEntry | null {
  if (!read.ok) run.remarks.push(read.failure.message);
  if (!read.ok || read.result === null) return null;
  const rendered = (set: JournalEntry['good']) => set && { ...set, files: set.files.filter(isRendered) };
  return { ...read.result, placed: rendered(read.result.placed), good: rendered(read.result.good) };
}

export function writeJournal(run: TaskRun, entry: JournalEntry | null): ChangeFailure | null {
  run.ledger.write();
  const failure = failureOfStep('render', run.parts.journal.write(run.definition, entry));
  if (failure === null || entry?.earlier.length !== 0 || entry.good !== undefined) return failure;
  // g[impl healing.room-app]
  // There is no file to put back, and the app may be the one that makes room on a full disk.
  if (!run.remarks.includes(failure.message)) run.remarks.push(failure.message);
  return null;
}

/** Adds a note to the app's entry. A failed write adds a remark, and does not fail the task. */
export function amendJournal(run: TaskRun, note: Partial<JournalEntry>): void {
  const open = readEntry(run);
  run.remark(open && writeJournal(run, { ...open, ...note }));
}

/** Leaves only the last good files in the journal. */
export function closeJournal(run: TaskRun, good: JournalEntry['good']): ChangeFailure | null {
  const isEmpty = good === undefined || (good.files.length === 0 && run.definition.render.length === 0);
  return writeJournal(run, isEmpty ? null : { phase: 'undone', earlier: [], tried: null, good });
}

// g[impl change.last-good]
/**
 * The files that an undo takes from the journal. The other files of the definition are rendered from the last
 * good values.
 */
export function savedFiles(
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

/** An entry without good files has them only among `earlier`, which an undo with newer values replaces. */
export function goodFileSet(run: TaskRun, open: JournalEntry | null, values: AppValues): FileSet {
  const targets = new Set(run.targets);
  const isOwn = (file: EarlierFile) => isRendered(file) && targets.has(file.target);
  return open?.good ?? { values, files: savedFiles(run, open, values).filter(isOwn), lacksCopies: true };
}

/**
 * None when the journal's good files were made of other values, as after the restore of an older database.
 */
export function goodFiles(open: JournalEntry | null, values: AppValues): readonly EarlierFile[] {
  return isGoodFor(open, values) ? (open?.good?.files ?? []) : [];
}

export function isGoodFor(open: JournalEntry | null, values: AppValues): boolean {
  return open?.good !== undefined && hasSameValues(open.good.values, values);
}

/** The files on the disk are not the last good ones while an unconfirmed change has replaced them. */
export function earlierFiles(
  run: TaskRun,
  drafts: readonly Drafted[],
  removable: readonly RemovableFile[],
  unconfirmed: JournalEntry | null,
): EarlierFile[] {
  const inherited = unconfirmed?.earlier ?? [];
  // Later changes inherit these entries, and their recovery must not bring back damage that was repaired long
  // before. Only a check needs such an entry: when it refuses the repair, the edit may be what keeps the
  // service working.
  const mayRefuse =
    unconfirmed === null && [run.definition, ...run.definition.render].some(({ check }) => check);
  const changed = drafts.filter((draft) => needsEntry(draft) && (mayRefuse || !repairsCopy(run, draft)));
  const found = changed.map((draft): EarlierFile => {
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

/** Whether the app has placed this very copy before, and somebody has edited or deleted it. */
function repairsCopy(run: TaskRun, draft: Drafted): boolean {
  const { target } = draft.render;
  const { copy, isKept } = run.ledger.entryOf(target) ?? {};
  if (copy?.seal === undefined || isKept || isAsWritten(run, draft)) return false;
  // An undo takes the earlier owner from the entry.
  const { uid = copy.uid, gid = copy.gid } = draft.content;
  return copy.uid === uid && copy.gid === gid && isAsListed(run, target, draft.content);
}

/** As with files, the unit's state from before an earlier unconfirmed change takes precedence. */
export function earlierUnits(
  found: EarlierUnit | null,
  open: JournalEntry | null,
): JournalEntry['earlierUnits'] {
  const inherited = open?.tried == null ? undefined : open.earlierUnits;
  const isNew = found !== null && !inherited?.some(({ unit }) => unit === found.unit);
  return isNew ? [...(inherited ?? []), found] : inherited;
}
