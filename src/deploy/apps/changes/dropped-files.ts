/**
 * The files that a signed app has written, and that its definition no longer has.
 *
 * Nobody is on site to delete such a file, and it may grant access. But it may also be a file of the
 * distribution that the app only replaced, or hold somebody's edit. So a ledger notes for each written file
 * whether a signed app created it, and a digest of its content. A dropped file is deleted only if it was
 * created and is unchanged. Every other one stays and is named, so an entry that is lost or out of date never
 * costs a file. Files that moved to another app or match `keep` are not dropped. A dropped copy that blocks
 * the path of a new file is always deleted, and the site's content in it is set aside.
 */
import type {
  ActionOutcome,
  AppContent,
  AppFileRow,
  CopyContent,
  FoundCopy,
  FoundFile,
  InspectRequest,
  LedgerFile,
} from '../../ports.ts';
import { directoriesAbove, directoriesAboveAll, fileNameOf, isSamePlace, isWithin } from '../rules/index.ts';
import { digestOf, hasSameBytes, modeInSeal } from './contents.ts';
import { placedLinkAbove } from './placed-links.ts';
import { depthOf, directoriesOf, removeEmptied, withKeepAdvice } from './source-directories.ts';
import { unwrittenCopy } from './task-ledger.ts';
import { outcomeOfAction, type Steps, type TaskRun } from './task-run.ts';

/** The seal of a file that the node has deleted: its absence is no drift. */
export const takenAway = 'taken away';
/**
 * The `madeFrom` of a file that somebody else wrote and an undo restored. The mark keeps the node from taking
 * the file for its own.
 */
export const putBackForOthers = 'put back';

export interface RemovableFile {
  readonly target: string;
  readonly content: AppContent;
  /** A directory takes the name of the file, or a file that of its directory. */
  readonly isInTheWay: boolean;
  readonly isForeign: boolean;
}

interface DroppedFiles {
  readonly removable: readonly RemovableFile[];
  readonly left: readonly string[];
}

// g[impl signed.dropped-files]
/**
 * The dropped files that are still on the disk. A comparison passes `mayNote`: only the ledger then changes,
 * and only while `mayNote` returns true.
 */
export function* droppedFiles(run: TaskRun, mayNote?: () => boolean): Steps<DroppedFiles> {
  const own = new Set(run.targets);
  // Without its manifest, every file below a directory may be the app's.
  const reserved = [...run.filesOfOthers, ...(run.copied === null ? own : [])];
  const entries = [...(run.ledger.entries?.values() ?? []), ...unlisted(run)];
  for (const entry of entries)
    if (mayNote?.() !== false && run.ledger.entryOf(entry.target) === null)
      run.ledger.note(entry.target, entry);
  const dropped = entries.filter(
    ({ target, isKept }) =>
      !own.has(target) && !isKept && !run.isKept(target) && !isAmong(run, target, reserved),
  );
  if (dropped.length === 0) return { removable: [], left: [] };
  const { missing, ...present } = yield* sortOut(run, dropped, own);
  // g[impl copies.emptied]
  // A missing copy is never deleted, so remove its empty directories here. Its ledger entry stays until then.
  const lost = new Set(missing.filter(({ copy }) => copy?.seal !== undefined));
  const problem = mayNote ? null : yield* removeEmptied(run, directoriesOf(run, [...lost]), run.targets);
  if (problem !== null) run.remarks.push(problem);
  for (const entry of missing)
    if (!mayNote || (mayNote() && !lost.has(entry))) noteDeleted(run, entry.target);
  return present;
}

function* sortOut(
  run: TaskRun,
  dropped: readonly LedgerFile[],
  own: ReadonlySet<string>,
): Steps<DroppedFiles & { readonly missing: readonly LedgerFile[] }> {
  const [removable, left, missing]: [RemovableFile[], string[], LedgerFile[]] = [[], [], []];
  const names = new Set(dropped.map(({ target }) => fileNameOf(target)));
  const namesakes = [...own].filter(
    (path) => names.has(fileNameOf(path)) && placedLinkAbove(run, path) === null,
  );
  const places = new Set(namesakes.map((path) => run.parts.actions.placeOf(path)));
  const directories = directoriesAboveAll([...own, ...run.kept.map(({ target }) => target)]);
  for (const entry of dropped) {
    const { target } = entry;
    if (places.has(run.parts.actions.placeOf(target))) continue;
    const found = yield* readTarget(run, target);
    if (!found.ok) left.push(target);
    else if (found.result === null) missing.push(entry);
    else {
      const isInTheWay = directories.has(target) || directoriesAbove(target).some((path) => own.has(path));
      const file = asRemovable(run, entry, found.result.content, isInTheWay);
      if (file === null) left.push(target);
      else removable.push(file);
    }
  }
  return { removable, left, missing };
}

function asRemovable(
  run: TaskRun,
  entry: LedgerFile,
  content: AppContent,
  isInTheWay: boolean,
): RemovableFile | null {
  const isForeign = !holds(entry, content);
  const givesWay =
    isInTheWay && 'blocks' in content && (!isForeign || run.copies.canSetAside(content.size, content.size));
  return givesWay || (entry.isCreated && !isForeign)
    ? { target: entry.target, content, isInTheWay, isForeign }
    : null;
}

// g[impl signed.moved-files]
/** Whether the file belongs to another app now, and no longer has the content that this app gave it. */
export function* isTakenOver(run: TaskRun, target: string): Steps<boolean> {
  if (!isAmong(run, target, run.filesOfOthers)) return false;
  const found = yield* readTarget(run, target);
  return found.ok && found.result !== null && !isAsListed(run, target, found.result.content);
}

export interface Origin {
  readonly isCreated: boolean;
  /** The file's seal while it has the content that a signed app gave it, of which no copy has to be kept. */
  readonly seal?: string;
}

/**
 * Ask before the file is written. A file that a signed app created stays a created one when it moves to
 * another.
 */
export function* originOf(run: TaskRun, target: string, isCopy?: boolean): Steps<Origin> {
  if (run.definition.signed === undefined) return { isCreated: false };
  const own = run.ledger.entryOf(target);
  const found = yield* readTarget(run, target, isCopy);
  if (!found.ok || found.result === null) return { isCreated: found.ok };
  const { content, seal } = found.result;
  const digest = digestOf(content);
  const isHeld = (entry: LedgerFile) => entry.digest === digest && isAmong(run, target, [entry.target]);
  const writer = own !== null && isHeld(own) ? own : run.ledger.namesakesOf(target).find(isHeld);
  // A power cut may have come between a copy and its entry.
  const copy = run.copied?.get(target);
  const isSigned = writer !== undefined || (copy !== undefined && hasSameBytes(copy.content, content));
  return { isCreated: own?.isCreated === true || writer?.isCreated === true, ...(isSigned && { seal }) };
}

/** Whether the ledger proves that the app wrote exactly this content. */
export function isAsListed(run: TaskRun, target: string, content: AppContent): boolean {
  return holds(run.ledger.entryOf(target), content);
}

export function noteWritten(run: TaskRun, file: AppFileRow, content: AppContent, isCreated: boolean): void {
  const { target, ...row } = file;
  const entry = { target, isCreated, digest: digestOf(content) };
  run.ledger.note(
    target,
    'blocks' in content ? { ...entry, ...copyFields(run, target, content, row) } : entry,
  );
  if ('bytes' in content || run.ledger.entries === undefined) run.remember(file);
  run.seen.delete(target);
}

/** Lists a new copy before it is written, so that it counts as created although the task may be cut short. */
export function noteComing(run: TaskRun, target: string, content: CopyContent): void {
  run.ledger.note(target, {
    target,
    isCreated: true,
    digest: digestOf(content),
    ...copyFields(run, target, content),
  });
}

function copyFields(
  run: TaskRun,
  target: string,
  { link, ...copy }: CopyContent,
  row?: Omit<AppFileRow, 'target'>,
) {
  return {
    copy: { ...copy, ...row },
    depth: depthOf(run, target),
    ...(link !== undefined && { isLink: true as const }),
  };
}

/** Whether the ledger's entry for a verified copy is complete and has this seal. */
export function isNoted(run: TaskRun, { target, seal, madeFrom }: AppFileRow): boolean {
  const { copy, isKept } = run.ledger.entryOf(target) ?? {};
  return !isKept && copy?.seal === seal && copy.madeFrom === madeFrom && copy.mode !== undefined;
}

// g[impl copies.keep]
/** The rest of the entry stays, because an undo may bring back a definition without `keep`. */
export function noteKept(run: TaskRun, target: string): void {
  run.ledger.note(target, { ...(run.ledger.entryOf(target) ?? unwrittenCopy(target)), isKept: true });
}

export function noteDeleted(run: TaskRun, target: string): void {
  if (run.known(target) !== null) run.remember({ target, seal: takenAway, madeFrom: '' });
  run.ledger.note(target, null);
}

/**
 * The file has somebody else's content again, so the app has left nothing in it. A created file is still the
 * app's, with an edit.
 */
export function notePutBack(run: TaskRun, target: string): void {
  const entry = run.ledger.entryOf(target);
  run.ledger.note(target, entry?.isCreated === true ? { ...entry, digest: null } : null);
}

/**
 * Files from before the ledger, of a local app or of version 0.3.0. Their seals do not say who created them.
 */
function unlisted(run: TaskRun): readonly LedgerFile[] {
  const listed = run.ledger.entries;
  if (listed === undefined) return [];
  return (run.withNotes(() => run.parts.seals.files(run.app)) ?? [])
    .filter(
      ({ target, seal, madeFrom }) =>
        target.startsWith('/') && seal !== takenAway && madeFrom !== putBackForOthers,
    )
    .flatMap(({ target }) => (listed.has(target) ? [] : [{ target, isCreated: false, digest: null }]));
}

function holds(entry: LedgerFile | null, content: AppContent): boolean {
  return entry?.digest === digestOf(content);
}

function isAmong(run: TaskRun, target: string, others: readonly string[]): boolean {
  const placeOf = (path: string) => run.parts.actions.placeOf(path);
  return others.some((other) => isSamePlace(target, other, placeOf) || isWithin(target, other, placeOf));
}

/** Whether a source has written the target or is to write it, so that it may be too large for the memory. */
export function isCopyAt(run: TaskRun, target: string): boolean {
  return run.copied?.has(target) === true || run.ledger.entryOf(target)?.copy !== undefined;
}

export function* readTarget(
  run: TaskRun,
  target: string,
  isCopy = isCopyAt(run, target),
): Steps<ActionOutcome<FoundFile | FoundCopy | null>> {
  if (isCopy) return yield* inspect(run, target);
  if (placedLinkAbove(run, target) !== null) return { ok: true, result: null };
  return yield* outcomeOfAction(run.parts.actions.readFile, target);
}

export function* inspect(run: TaskRun, target: string): Steps<ActionOutcome<FoundCopy | null>> {
  if (placedLinkAbove(run, target) !== null) return { ok: true, result: null };
  const seen = lastSeen(run, target);
  const found = yield* outcomeOfAction(run.copies.inspect, { target, seen });
  if (!found.ok || found.result === null) return withKeepAdvice(run, target, found);
  const { content, seal } = found.result;
  if (seal !== seen?.seal) run.seen.set(target, { ...content, seal });
  // While a copy has the mode that its write left, it counts as having the mode that was asked for.
  const placed = run.ledger.entryOf(target)?.copy;
  const mode = modeInSeal(placed?.seal) === content.mode ? placed?.mode : undefined;
  return mode === undefined ? found : { ok: true, result: { seal, content: { ...content, mode } } };
}

export function lastSeen(run: TaskRun, target: string): InspectRequest['seen'] {
  return run.seen.get(target) ?? run.ledger.entryOf(target)?.copy ?? null;
}
