/**
 * Writes, deletes and restores the files of a change, and notes each in the ledger. When a step returns, its
 * work is on the disk.
 */

import { withFile } from '../../../node/protocol/index.ts';
import { blocksOfFile } from '../../files/rules/manifest.ts';
import type {
  ActionOutcome,
  ChangeFailure,
  EarlierDirectory,
  EarlierFile,
  RenderResult,
} from '../../ports.ts';
import { isDirectoryTarget } from '../rules/index.ts';
import { linkTargetOf } from './contents.ts';
import { type Drafted, isWritten } from './drafts.ts';
import {
  inspect,
  isCopyAt,
  isNoted,
  isTakenOver,
  lastSeen,
  noteComing,
  noteDeleted,
  noteKept,
  notePutBack,
  noteWritten,
  originOf,
  putBackForOthers,
  type RemovableFile,
} from './dropped-files.ts';
import { noteComingLinks, placedLinkAbove, refusalBehind } from './placed-links.ts';
import { sizeLimit } from './site-content.ts';
import {
  directoriesOf,
  directoryMaker,
  type MakeDirectories,
  removeEmptied,
  withKeepAdvice,
} from './source-directories.ts';
import { gather } from './source-store.ts';
import { unwrittenCopy } from './task-ledger.ts';
import { type Ending, failureOfStep, type Steps, type TaskRun, wait } from './task-run.ts';

type WantedFile = Pick<EarlierFile, 'target' | 'content' | 'isCopy'>;

/** A source may have thousands of files, and the remarks of a task are stored with it. */
export const remarkedFilesMax = 16;

export function* placeAll(run: TaskRun, drafts: readonly Drafted[]): Ending {
  const makeDirectories = directoryMaker(run);
  noteComingLinks(
    run,
    drafts.flatMap(({ render: { target }, content, isSame }) => (isSame ? [] : { target, content })),
  );
  for (const { render, content, madeFrom, isSame, seal } of drafts) {
    const { target } = render;
    if (isSame && seal !== null) {
      const file = { target, seal, madeFrom };
      if (!isNoted(run, file)) noteWritten(run, file, content, (yield* originOf(run, target)).isCreated);
      continue;
    }
    const stop = 'blocks' in content ? run.stopped('render') : null;
    if (stop !== null) return stop;
    const placed = yield* place(run, { target, content }, madeFrom, makeDirectories);
    if (!placed.ok) return failureOfStep('render', placed);
  }
  return yield* flush(run);
}

// g[impl copies.keep]
/**
 * Places what no undo takes away: the target of a source without files, and the kept files that no release
 * has brought before.
 */
export function* placeKept(run: TaskRun): Ending {
  const makeDirectories = directoryMaker(run);
  for (const { target } of run.definition.render) {
    if (!isDirectoryTarget(target) || placedLinkAbove(run, target) !== null) continue;
    const made = yield* makeDirectories(target);
    if (!made.ok) return failureOfStep('render', made);
  }
  const missing = new Set(
    run.kept.filter(({ target }) => {
      const entry = run.ledger.entryOf(target);
      return !entry?.isKept && entry?.copy?.seal === undefined && run.copies.entryAt(target) === null;
    }),
  );
  noteComingLinks(run, [...missing]);
  for (const file of run.kept) {
    const stop = missing.has(file) ? run.stopped('render') : null;
    if (stop !== null) return stop;
    const placed = missing.has(file) ? yield* placeFromStore(run, file, makeDirectories) : null;
    if (placed === null || placed.ok) noteKept(run, file.target);
    else if (placed.failure.kind === 'not_permitted')
      remark(run, `a kept file was not placed: ${placed.failure.message}`);
    else return failureOfStep('render', placed);
  }
  return yield* flush(run);
}

/**
 * Clears the ledger's `keep` marks, so that a removed app that is assigned again places its missing kept
 * files again.
 */
export function forgetKept(run: TaskRun): void {
  const { ledger } = run.parts;
  run.withNotes(() => {
    const files = ledger?.read(run.app) ?? [];
    const others = files.filter(({ isKept }) => !isKept);
    const links = files.flatMap(({ target, isKept, isLink }) =>
      isKept && isLink ? { ...unwrittenCopy(target), isLink } : [],
    );
    if (others.length < files.length) ledger?.write(run.app, [...others, ...links]);
  });
}

export function* removeAll(run: TaskRun, files: readonly RemovableFile[]): Ending {
  if (files.length === 0) return null;
  const directories = directoriesOf(run, files);
  for (const { target, content } of files) {
    const removed = yield* place(run, { target, content: null, isCopy: 'blocks' in content }, '');
    if (!removed.ok) return failureOfStep('render', removed);
    noteDeleted(run, target);
  }
  remark(run, yield* removeEmptied(run, directories, run.targets));
  return yield* flush(run);
}

/** Goes on after a failure, so that as few wrong files as possible stay. */
export function* restoreAll(
  run: TaskRun,
  earlier: readonly EarlierFile[],
  directories: readonly EarlierDirectory[] = [],
): Steps<{ readonly anyChanged: boolean; readonly failure: ChangeFailure | null }> {
  let anyChanged = false;
  let failure: ChangeFailure | null = null;
  const makeDirectories = directoryMaker(run, directories);
  function* restore(file: EarlierFile): Steps<void> {
    const { target, content, isLost, isForeign } = file;
    if (yield* staysAsItIs(run, file)) return;
    const placed = yield* placeFromStore(run, file, makeDirectories);
    // Somebody's edit does not become the node's own file by being put back.
    if (placed.ok && isForeign === true) {
      run.remember({ ...placed.result.file, madeFrom: putBackForOthers });
      notePutBack(run, target);
    }
    failure ??= failureOfStep('render', placed);
    anyChanged ||= placed.ok && placed.result.changed;
    if (placed.ok && content === null && !isLost) noteDeleted(run, target);
  }
  const added = earlier.filter(({ content }) => content === null);
  const replaced = earlier.filter(({ content }) => content !== null);
  const emptied = directoriesOf(run, added);
  const needed = [...replaced.map(({ target }) => target), ...directories.map(({ path }) => `${path}/`)];
  // New files go first: an earlier file may need their room on the disk, or their name.
  for (const file of added) yield* restore(file);
  remark(run, yield* removeEmptied(run, emptied, needed));
  // Flush the deletions first, because a restored link may replace a directory that needs flushing.
  const undeleted = yield* flush(run);
  for (const { target, content } of replaced)
    if (
      content !== null &&
      'blocks' in content &&
      run.copies.entryAt(target) === null &&
      run.ledger.entryOf(target) === null
    )
      noteComing(run, target, content);
  noteComingLinks(run, replaced);
  run.ledger.write();
  for (const file of replaced) yield* restore(file);
  const unflushed = yield* flush(run);
  run.ledger.write();
  return { anyChanged, failure: failure ?? undeleted ?? unflushed };
}

/** Whether an undo leaves the file to another app, or to the site. */
function* staysAsItIs(run: TaskRun, { target, content }: EarlierFile): Steps<boolean> {
  if (run.ledger.entryOf(target)?.isKept && !run.copied?.has(target)) return true;
  if (yield* isTakenOver(run, target)) return true;
  const found = isCopyAt(run, target) ? yield* inspect(run, target) : null;
  return found?.ok === true && sizeLimit(run, 1)(target, found.result, content);
}

/** A block of the app's store may be damaged, and the node may still have it. */
function* placeFromStore(
  run: TaskRun,
  file: WantedFile,
  makeDirectories: MakeDirectories,
): Steps<ActionOutcome<RenderResult>> {
  const { target, content } = file;
  const placed = yield* place(run, file, '', makeDirectories);
  if (placed.ok || content === null || 'bytes' in content) return placed;
  const lack = yield* gather(run, target, blocksOfFile(content), 'hash');
  return lack === null ? yield* place(run, file, '', makeDirectories) : placed;
}

function* place(
  run: TaskRun,
  file: WantedFile,
  madeFrom: string,
  makeDirectories?: MakeDirectories,
): Steps<ActionOutcome<RenderResult>> {
  const { target, content } = file;
  const link = placedLinkAbove(run, target);
  if (link !== null && content !== null) return refusalBehind(link, target);
  if (link !== null)
    return { ok: true, result: { changed: false, kept: null, file: { target, seal: 'missing', madeFrom } } };
  const made = content && makeDirectories && (yield* makeDirectories(target));
  if (made?.ok === false) return withKeepAdvice(run, target, made);
  const isCopy = file.isCopy === true || isCopyAt(run, target) || (content !== null && 'blocks' in content);
  const { isCreated, seal } = yield* originOf(run, target, isCopy);
  const own = run.known(target);
  // Content of the site that an undo restored still belongs to the site. Clear the seal, so that the content
  // is set aside again.
  const written = isCopy && own?.madeFrom === putBackForOthers ? { ...own, seal: '' } : own;
  const known = seal === undefined ? written : { target, madeFrom, ...own, seal };
  const entry = run.definition.render.find((one) => one.target === target);
  const makesDirectory =
    entry?.make_directory === true || (isCopy && (known !== null || entry === undefined));
  const request = { app: run.app, target, madeFrom, known, makesDirectory, secrets: run.secrets };
  const placed = yield* wait<ActionOutcome<RenderResult>>((resume) =>
    !isCopy && (content === null || 'bytes' in content)
      ? run.parts.actions.putFile({ ...request, content }, resume)
      : run.copies.put({ ...request, content, seen: lastSeen(run, target) }, resume),
  );
  if (run.placedLinks.has(target) || linkTargetOf(content) !== undefined) run.placedLinks.clear();
  if (!placed.ok) return withKeepAdvice(run, target, placed);
  if (placed.result.changed) run.changedFiles.push(target);
  if (content !== null) noteWritten(run, placed.result.file, content, isCreated);
  // A file that was there before the app, such as a package's default, is no edit.
  if (placed.result.kept !== null && isWritten(own) && own?.madeFrom !== putBackForOthers)
    run.overwritten = withFile(run.overwritten, target);
  if (placed.result.kept !== null)
    remark(run, `what was in ${target} is kept: see \`apps overwritten ${run.app}\``);
  return placed;
}

function* flush(run: TaskRun): Ending {
  return run.parts.copiesOf !== undefined
    ? failureOfStep('render', yield* wait((resume) => run.copies.flushDirectories(resume)))
    : null;
}

function remark(run: TaskRun, text: string | null): void {
  if (text !== null && run.remarks.length < remarkedFilesMax) run.remarks.push(text);
}
