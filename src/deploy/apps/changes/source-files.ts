/**
 * Turns the sources of a definition into single files, which a change then places, undoes and compares like
 * rendered ones.
 */

import { type SomeFiles, withFile } from '../../../node/protocol/index.ts';
import { blocksOfFile } from '../../files/rules/manifest.ts';
import type {
  ActionOutcome,
  ChangeFailure,
  ComparedFile,
  EarlierFile,
  FileComparison,
  FileOwner,
} from '../../ports.ts';
import { pathMatcher } from '../patterns/index.ts';
import {
  type AppRender,
  appSignersName,
  directoriesAboveAll,
  fileNameOf,
  isDirectoryTarget,
  pinnedSource,
  sourcePathOn,
} from '../rules/index.ts';
import { differenceOfCopy, linkTargetOf } from './contents.ts';
import { type Drafted, isWritten } from './drafts.ts';
import { inspect, isNoted, noteWritten, putBackForOthers, readTarget } from './dropped-files.ts';
import { formerOwnerAbove } from './owner-checks.ts';
import { isListedLink, refusalBehind } from './placed-links.ts';
import { sizeLimit, staysEdited } from './site-content.ts';
import { gather, manifestOf } from './source-store.ts';
import { type Copy, type Ending, failedStep, type Steps, type TaskRun } from './task-run.ts';

/** Neither values nor a template file have a part in a copy. */
const madeFrom = 'source';

// g[impl copies.directory]
/**
 * Fills `run.copied` and `run.kept`. If two entries of `render` cover the same file, the entry with the
 * longer target wins.
 */
export function* listCopies(run: TaskRun): Ending {
  const [copied, kept] = [new Map<string, Copy>(), new Map<string, Copy>()];
  for (const render of run.definition.render.toSorted(
    (one, other) => one.target.length - other.target.length,
  )) {
    for (const files of [copied, kept]) files.delete(render.target);
    if (render.source === undefined) continue;
    const isDirectory = isDirectoryTarget(render.target);
    const manifest = yield* manifestOf(run, pathOf(run, render), isDirectory ? 'directory' : 'file');
    if ('step' in manifest) return manifest;
    const owner = run.copies.ownerOf(render);
    if (!owner.ok) return failedStep('render', owner.failure);
    const isKept = pathMatcher(render.keep);
    for (const { path, isExecutable, size, blocks, link } of manifest.files) {
      const target = isDirectory ? render.target + path : render.target;
      // The rules that keep an older list from coming back need its text in the definition.
      if (fileNameOf(target) === appSignersName)
        return { step: 'render', message: `${target} is a list of signers, which only a template may write` };
      const [own, other] = isKept(isDirectory ? path : fileNameOf(target)) ? [kept, copied] : [copied, kept];
      other.delete(target);
      own.set(target, {
        render,
        target,
        content: {
          size,
          blocks,
          mode: modeOf(render, isExecutable),
          ...possibleOwner(run, { render, target }, owner.result),
          ...(link !== undefined && { link }),
        },
      });
    }
  }
  run.copied = copied;
  run.kept = [...kept.values()];
  const { targets } = run;
  const link = [...directoriesAboveAll(targets)].find(
    (path) => linkTargetOf(copied.get(path)?.content) !== undefined,
  );
  const behind = link && targets.find((target) => target.startsWith(`${link}/`));
  return link && behind ? failedStep('render', refusalBehind(link, behind).failure) : null;
}

/**
 * A file in another user's directory cannot have its `owner`, so demanding that owner would cause endless
 * repairs.
 */
function possibleOwner(run: TaskRun, copy: Pick<Copy, 'render' | 'target'>, owner: FileOwner): FileOwner {
  return formerOwnerAbove(run, copy) === undefined ? owner : {};
}

function pathOf(run: TaskRun, render: AppRender): string {
  return (
    sourcePathOn(render, run.parts.copiesOf === undefined ? '' : run.copies.architecture) ??
    `of ${render.target}`
  );
}

/** A directory has one `mode` for all its files, so whoever may read a program in it may also run it. */
function modeOf({ mode, target }: AppRender, isExecutable: boolean): number {
  const bits = Number.parseInt(mode ?? '644', 8);
  return isExecutable && (mode === null || isDirectoryTarget(target)) ? bits | ((bits & 0o444) >> 2) : bits;
}

function copiesOf(run: TaskRun, render: AppRender): readonly Copy[] {
  return [...(run.copied?.values() ?? [])].filter((copy) => copy.render === render);
}

export interface SourceDraftOptions {
  readonly skipped?: ReadonlySet<string>;
  /** Also with `on_drift: report`. */
  readonly replacesEdits?: boolean;
}

/**
 * The files of one source, with their blocks in the store. Kept files are left out, and those whose content
 * on the site stays.
 */
export function* draftCopies(
  run: TaskRun,
  render: AppRender,
  { skipped, replacesEdits = false }: SourceDraftOptions,
): Steps<Drafted[] | ChangeFailure> {
  const { check, ...unchecked } = render;
  const copies = copiesOf(run, render);
  const due = withScriptsTakenBack(run, copies).filter(({ target }) => !skipped?.has(target));
  if (due.length === 0 && copies.length > 0) return [];
  const isTooLarge = sizeLimit(run, 2);
  const drafts: Drafted[] = [];
  for (const { target, content } of due) {
    const entry = run.ledger.entryOf(target);
    // A rendered file may hold a secret, so it goes into the sealed journal and not into the store.
    const read = yield* readTarget(run, target, entry?.digest == null || entry.copy !== undefined);
    if (!read.ok) return failedStep('render', read.failure);
    const { content: found = null, seal = null } = read.result ?? {};
    const isSame = found !== null && differenceOfCopy(found, content) === null;
    if (found !== null && !isSame) {
      if ((!replacesEdits && staysEdited(run, target, content)) || isTooLarge(target, read.result, content))
        continue;
      if (linkTargetOf(found) !== undefined && content.link === undefined && !isListedLink(run, target))
        return {
          step: 'render',
          message: `${target} cannot be read: it is a symbolic link: name the file it leads to`,
        };
    }
    drafts.push({ render: { ...unchecked, target }, content, found, seal, isSame, madeFrom });
  }
  const differing = drafts.filter(({ isSame }) => !isSame);
  const first = differing[0] ?? drafts[0];
  const all = [...copies, ...run.kept.filter((copy) => copy.render === render)];
  const path = pathOf(run, render);
  const blocksOf = (files: readonly Pick<Drafted, 'content'>[]) =>
    files.flatMap(({ content }) => ('blocks' in content ? blocksOfFile(content) : []));
  const manifest = [pinnedSource(run.definition, path) ?? []].flat();
  const failure =
    (yield* gather(run, path, [...manifest, ...blocksOf(differing)], 'hash')) ??
    (yield* gather(run, path, blocksOf(all), check === undefined ? 'size' : 'hash', 'new'));
  if (failure !== null) return failure;
  if (first === undefined || check === undefined) return drafts;
  // One file stands for a directory, whose check runs once.
  const directory = isDirectoryTarget(render.target) && { directory: { target: render.target, files: all } };
  return drafts.with(drafts.indexOf(first), { ...first, render: { ...first.render, check }, ...directory });
}

/**
 * A copy without `owner` keeps the owner that an earlier release gave it, and root could not run such a file.
 * So a source with a script of root becomes root's again. Root takes all copies of that source or none,
 * because the script may load any of them.
 */
function withScriptsTakenBack(run: TaskRun, copies: readonly Copy[]): readonly Copy[] {
  const wasGiven = ({ target, content }: Copy) =>
    content.uid === undefined && (run.ledger.entryOf(target)?.copy?.uid ?? 0) !== 0;
  if (run.definition.user !== 'root' || !copies.some(wasGiven)) return copies;
  if (copies.some((copy) => formerOwnerAbove(run, copy) !== undefined)) return copies;
  const scripts = run.copies.commandPaths(run.definition);
  if (!copies.some(({ target }) => scripts.includes(run.copies.withoutLinks(target)))) return copies;
  return copies.map((copy) => (wasGiven(copy) ? { ...copy, content: { ...copy.content, uid: 0 } } : copy));
}

// g[impl copies.keep]
/**
 * For an undo to a definition without `keep`: a directory that the service has taken over must not hold back
 * the other files.
 */
export function* omitClosedKept(run: TaskRun): Steps<void> {
  if (run.copied === null) return;
  const copied = new Map(run.copied);
  for (const target of copied.keys())
    if (run.ledger.entryOf(target)?.isKept && !(yield* inspect(run, target)).ok) copied.delete(target);
  run.copied = copied;
}

// g[impl copies.work]
/**
 * The copies that an undo has to write. An unreadable copy counts as outdated, so that a read error does not
 * stop the whole undo.
 */
export function* outdatedCopies(run: TaskRun, earlier: readonly EarlierFile[] = []): Steps<EarlierFile[]> {
  const outdated: EarlierFile[] = [];
  const replaced = new Map(earlier.map(({ target, content }) => [target, content]));
  for (const { target, content: good } of run.copied?.values() ?? []) {
    const content = { ...ownerToRestore(replaced.get(target), run.ledger.entryOf(target)?.copy), ...good };
    const inspected = yield* inspect(run, target);
    const found = inspected.ok ? inspected.result : null;
    if (found !== null && differenceOfCopy(found.content, content) === null)
      noteRight(run, target, found.seal, content);
    else if (found === null || !staysEdited(run, target, content))
      outdated.push({ target, content, isLost: false });
  }
  return outdated;
}

/**
 * The earlier owner and group, where the undone change set them. A copy without `owner` or `group` would
 * otherwise keep the changed ids.
 */
function ownerToRestore(replaced: FileOwner | null | undefined, placed: FileOwner = {}): FileOwner {
  const { uid, gid } = replaced ?? {};
  return {
    ...(uid !== undefined && placed.uid !== undefined && { uid }),
    ...(gid !== undefined && placed.gid !== undefined && { gid }),
  };
}

function noteRight(run: TaskRun, target: string, seal: string, content: Copy['content']): void {
  const file = { target, seal, madeFrom };
  if (!isNoted(run, file)) noteWritten(run, file, content, run.ledger.entryOf(target)?.isCreated === true);
}

// g[impl copies.compared]
/** One result for all files of a source. `unlisted`: why `listCopies` failed. */
export function* compareCopies(
  run: TaskRun,
  render: AppRender,
  unlisted: ChangeFailure | null,
): Steps<ComparedFile> {
  const answer = (outcome: ActionOutcome<FileComparison>) => ({
    target: render.target,
    isKnown: true,
    outcome,
  });
  if (unlisted !== null) return answer({ ok: false, failure: { kind: 'file', message: unlisted.message } });
  const differences: { readonly path: string; readonly how: string; readonly seal: string }[] = [];
  const isTooLarge = sizeLimit(run, 2);
  let byOthers = false;
  let staysDifferent = true;
  const edits: { edited?: SomeFiles; missing?: SomeFiles } = {};
  for (const { target, content } of copiesOf(run, render)) {
    const inspected = yield* inspect(run, target);
    if (!inspected.ok) return answer(inspected);
    const [found, known] = [inspected.result, run.known(target)];
    const difference = found && differenceOfCopy(found.content, content);
    if (found !== null && difference === null) {
      noteRight(run, target, found.seal, content);
      continue;
    }
    const seal = found?.seal ?? 'missing';
    byOthers ||= seal !== known?.seal || known.madeFrom === putBackForOthers;
    const stays = found !== null && (staysEdited(run, target, content) || isTooLarge(target, found, content));
    staysDifferent &&= stays;
    const kind = found === null ? 'missing' : 'edited';
    if (!stays && isWritten(known) && seal !== known?.seal) edits[kind] = withFile(edits[kind], target);
    differences.push({
      path: target.slice(render.target.length),
      how: found === null ? 'is missing' : `has another ${difference}`,
      seal,
    });
  }
  const [first] = differences;
  const file = { target: render.target, seal: first?.seal ?? 'same', madeFrom };
  if (first === undefined) return answer({ ok: true, result: { state: 'same', file } });
  const count = differences.length === 1 ? 'one file' : `${differences.length} files`;
  const how = first.path === '' ? first.how : `differs in ${count}: ${first.path} ${first.how}`;
  const texts = { found: `(${how})\n`, wanted: `(a copy of ${pathOf(run, render)})\n` };
  return {
    ...answer({ ok: true, result: { state: 'differs', how, byOthers, file, ...texts } }),
    staysDifferent,
    edits,
  };
}
