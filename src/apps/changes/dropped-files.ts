/**
 * The files that a signed app has written, and that its definition no longer has.
 *
 * Nobody is on site to delete such a file, and it may grant access. But it may also be a file of the distribution that the app
 * only replaced, or hold somebody's edit. So a ledger notes for each written file whether a signed app created it, and a digest
 * of its content. A dropped file is deleted only if it was created and is unchanged. Every other one stays and is named, so
 * an entry that is lost or out of date never costs a file. A file that has moved to another app is not dropped.
 */
import type { ActionOutcome, FileContent, FileLedger, FoundFile, LedgerFile } from '../../ports/index.ts';
import { contentDigest, isSamePlace } from '../rules/index.ts';
import { type Steps, type TaskRun, wait } from './task-run.ts';

/** The seal of a file that the node has deleted: its absence is no drift. */
export const takenAway = 'taken away';
/** The `madeFrom` of a file that somebody else wrote and an undo restored. The mark keeps the node from taking the file for its own. */
export const putBackForOthers = 'put back';

export interface RemovableFile {
  readonly target: string;
  readonly content: FileContent;
}

export interface DroppedFiles {
  readonly removable: readonly RemovableFile[];
  readonly left: readonly string[];
}

// g[impl signed.dropped-files]
/** The dropped files that are still there. While `mayNote`, the ledger is brought up to date on the way. */
export function* droppedFiles(run: TaskRun, mayNote: () => boolean = () => true): Steps<DroppedFiles> {
  const [removable, left]: [RemovableFile[], string[]] = [[], []];
  const owned = [...run.definition.render.map(({ target }) => target), ...run.filesOfOthers];
  for (const entry of withLedger(run, (ledger) => [...ledger.read(run.app), ...unlisted(run, ledger)]) ??
    []) {
    const { target } = entry;
    if (mayNote() && entryOf(run, target) === null) note(run, target, entry);
    if (isAmong(run, target, owned)) continue;
    const found = yield* read(run, target);
    if (!found.ok) left.push(target);
    else if (found.result === null) {
      if (mayNote()) noteDeleted(run, target);
    } else if (entry.isCreated && holds(entry, found.result.content))
      removable.push({ target, content: found.result.content });
    else left.push(target);
  }
  return { removable, left };
}

// g[impl signed.moved-files]
/** Whether the file belongs to another app now, and no longer has the content that this app gave it. */
export function* isTakenOver(run: TaskRun, target: string): Steps<boolean> {
  if (!isAmong(run, target, run.filesOfOthers)) return false;
  const found = yield* read(run, target);
  return found.ok && found.result !== null && !isAsListed(run, target, found.result.content);
}

export interface Origin {
  readonly isCreated: boolean;
  /** The file's seal while it has the content that a signed app gave it, of which no copy has to be kept. */
  readonly seal?: string;
}

/** Ask before the file is written. A file that a signed app created stays a created one when it moves to another. */
export function* originOf(run: TaskRun, target: string): Steps<Origin> {
  if (run.definition.signed === undefined) return { isCreated: false };
  const own = entryOf(run, target);
  const found = yield* read(run, target);
  if (!found.ok || found.result === null) return { isCreated: found.ok };
  const { content, seal } = found.result;
  const isHeld = (entry: LedgerFile) => isAmong(run, target, [entry.target]) && holds(entry, content);
  const writer =
    own !== null && isHeld(own)
      ? own
      : withLedger(run, (ledger) =>
          ledger
            .apps()
            .flatMap((app) => ledger.read(app))
            .find(isHeld),
        );
  return { isCreated: own?.isCreated === true || writer?.isCreated === true, ...(writer && { seal }) };
}

/** Whether the ledger proves that the app wrote exactly this content. */
export function isAsListed(run: TaskRun, target: string, content: FileContent): boolean {
  return holds(entryOf(run, target), content);
}

export function noteWritten(run: TaskRun, target: string, { bytes }: FileContent, isCreated: boolean): void {
  note(run, target, { target, isCreated, digest: contentDigest(bytes) });
}

export function noteDeleted(run: TaskRun, target: string): void {
  if (run.known(target) !== null) run.remember({ target, seal: takenAway, madeFrom: '' });
  note(run, target, null);
}

/** The file has somebody else's content again, so the app has left nothing in it. A created file is still the app's, with an edit. */
export function notePutBack(run: TaskRun, target: string): void {
  const entry = entryOf(run, target);
  note(run, target, entry?.isCreated === true ? { ...entry, digest: null } : null);
}

/** Files from before the ledger, of a local app or of version 0.3.0. Their seals do not say who created them. */
function unlisted(run: TaskRun, ledger: FileLedger): readonly LedgerFile[] {
  const listed = new Set(ledger.read(run.app).map(({ target }) => target));
  return run.parts.seals
    .files(run.app)
    .filter(
      ({ target, seal, madeFrom }) =>
        target.startsWith('/') && seal !== takenAway && madeFrom !== putBackForOthers,
    )
    .flatMap(({ target }) => (listed.has(target) ? [] : [{ target, isCreated: false, digest: null }]));
}

function holds(entry: LedgerFile | null, { bytes }: FileContent): boolean {
  return entry?.digest === contentDigest(bytes);
}

function isAmong(run: TaskRun, target: string, others: readonly string[]): boolean {
  return others.some((other) => isSamePlace(target, other, (path) => run.parts.actions.placeOf(path)));
}

function read({ parts: { actions } }: TaskRun, target: string): Steps<ActionOutcome<FoundFile | null>> {
  return wait((resume) => actions.readFile(target, resume));
}

function entryOf(run: TaskRun, target: string): LedgerFile | null {
  return withLedger(run, (ledger) => ledger.read(run.app).find((file) => file.target === target)) ?? null;
}

function note(run: TaskRun, target: string, entry: LedgerFile | null): void {
  if (JSON.stringify(entryOf(run, target)) === JSON.stringify(entry)) return;
  withLedger(run, (ledger) => {
    const others = ledger.read(run.app).filter((file) => file.target !== target);
    ledger.write(run.app, entry === null ? others : [...others, entry]);
  });
}

/** Only signed apps have a ledger. */
function withLedger<Result>(run: TaskRun, use: (ledger: FileLedger) => Result): Result | undefined {
  const { ledger } = run.parts;
  return ledger === undefined || run.definition.signed === undefined
    ? undefined
    : run.withNotes(() => use(ledger));
}
