/**
 * How the objects of an app's sources come from the node into the app's own store, and how long they stay.
 *
 * The node is not trusted. The verified definition has the hash of each manifest, and a manifest has that of
 * each block, so a task only asks for objects that it can verify. All that a change and its undo need is
 * stored and flushed before the first file is replaced.
 */

import { sha256Hex } from '../../../node/protocol/index.ts';
import { blocksOfFile, type Manifest, type ObjectRef, readManifest } from '../../files/rules/manifest.ts';
import type {
  ActionOutcome,
  ChangeFailure,
  CopiesRecord,
  CopyContent,
  JournalEntry,
  StagedCopy,
} from '../../ports.ts';
import { neededSources, pinnedSource, tryLaterExitCode } from '../rules/index.ts';
import { type Ending, failureOfStep, outcomeOfAction, type Steps, type TaskRun, wait } from './task-run.ts';

/**
 * The node finds a damaged block only by reading it, so a task goes on asking after the first that it misses.
 */
const missedMax = 64;

// g[impl copies.verified]
/** `path` is a key of the definition's `sources`. Stores nothing. */
export function* manifestOf(
  run: TaskRun,
  path: string,
  kind: Manifest['kind'],
): Steps<Manifest | ChangeFailure> {
  const refused = (problem: string) =>
    ({ step: 'render', message: `the source ${path} ${problem}` }) as const;
  const source = pinnedSource(run.definition, path);
  if (source === null) return refused('is not signed');
  if (run.parts.copiesOf === undefined) return refused('cannot be placed by this node');
  const stored = yield* readStored(run, source);
  const bytes = stored ?? (yield* run.readObject(source.sha256));
  if (bytes === null || (stored === null && sha256Hex(bytes) !== source.sha256)) return lacks(run, path);
  const read = readManifest(bytes);
  if (!read.ok) return refused(read.reason);
  return read.value.kind === kind
    ? read.value
    : refused(`is no ${kind}: only the target of a directory ends with /`);
}

/**
 * Brings the objects into the store. Those that are about to be written are judged by `hash`. `name` is for
 * messages.
 */
export function* gather(
  run: TaskRun,
  name: string,
  objects: readonly ObjectRef[],
  by: 'size' | 'hash',
  flushes: 'all' | 'new' = by === 'hash' ? 'all' : 'new',
): Ending {
  const distinct = [...new Map(objects.map((object) => [object.sha256, object])).values()];
  const absent = yield* lacking(run, distinct, by);
  let missed = 0;
  for (const object of absent) {
    const bytes = yield* run.readObject(object.sha256);
    const failure = bytes && (yield* write(run, (done) => run.copies.store(object, bytes, done)));
    if (failure !== null) return failure;
    missed += Number(bytes === null);
    if (missed === missedMax) break;
  }
  if (missed > 0) return lacks(run, name);
  return yield* write(run, (done) => run.copies.flush(flushes === 'all' ? distinct : absent, done));
}

// g[impl copies.kept]
/** Stores the present content of files that are about to be replaced or deleted. */
export function* saveOriginals(
  run: TaskRun,
  files: readonly { readonly target: string; readonly content: CopyContent }[],
): Ending {
  for (const { target, content } of files) {
    const absent = yield* lacking(run, blocksOfFile(content), 'hash');
    if (absent.length === 0) continue;
    const failure = run.stopped('render') ?? (yield* write(run, (done) => run.copies.save(target, done)));
    if (failure !== null) return failure;
    if ((yield* lacking(run, absent, 'size')).length > 0)
      return tryLater(run, `${target} is being written by another program`);
  }
  const blocks = files.flatMap(({ content }) => blocksOfFile(content));
  return blocks.length === 0 ? null : yield* write(run, (done) => run.copies.flush(blocks, done));
}

/** Gives `use` a private directory with these files. */
export function* withStaged(
  run: TaskRun,
  files: readonly StagedCopy[],
  use: (directory: string) => Ending,
): Ending {
  const staged = yield* outcomeOfAction(run.copies.stage, files);
  const failure = staged.ok ? yield* use(staged.result) : tryLater(run, staged.failure.message);
  yield* removeStaged(run);
  return failure;
}

export function* removeStaged(run: TaskRun): Steps<void> {
  const removed = yield* outcomeOfAction(run.copies.stage, []);
  if (!removed.ok) run.remarks.push(removed.failure.message);
}

/** Null for an app that has no store. */
export function recordOfCopies(run: TaskRun): CopiesRecord | null {
  return run.parts.copiesOf === undefined ? null : run.copies.record();
}

export function noteInRecord(run: TaskRun, change: Partial<CopiesRecord>): ChangeFailure | null {
  const before = recordOfCopies(run) ?? { good: [], packages: [] };
  const after = { ...before, ...change };
  return JSON.stringify(before) === JSON.stringify(after)
    ? null
    : failureOfStep('render', run.copies.writeRecord(after));
}

// g[impl copies.kept]
/**
 * Keeps the objects of the journal, of the last good state, and of the task's definition, which is `tried` or
 * has become `good`.
 */
export function* collect(
  run: TaskRun,
  role: 'tried' | 'good',
  journal: () => JournalEntry | null,
): Steps<void> {
  const record = recordOfCopies(run);
  if (record === null) return;
  const needed = neededSources(run.definition, run.copies.architecture);
  const own = needed.ok ? needed.value : [];
  const { earlier = [], placed, good } = journal() ?? {};
  const journalled = [...earlier, ...(placed?.files ?? []), ...(good?.files ?? [])];
  const kept = new Set(
    journalled.flatMap(({ content }) => (content !== null && 'blocks' in content ? content.blocks : [])),
  );
  for (const source of role === 'good' ? own : [...own, ...record.good]) {
    const bytes = yield* readStored(run, source);
    const read = bytes && readManifest(bytes);
    kept.add(source.sha256);
    for (const block of read?.ok ? read.value.files.flatMap(({ blocks }) => blocks) : []) kept.add(block);
  }
  const uncollected = run.task.keepsObjects ? null : yield* keepOnly(run, kept);
  // The record comes second, because a full disk may have room for it only then.
  run.remark(uncollected ?? (role === 'good' ? noteInRecord(run, { good: own }) : null));
}

export function* keepOnly(run: TaskRun, hashes: ReadonlySet<string>): Ending {
  return recordOfCopies(run) && failureOfStep('render', yield* outcomeOfAction(run.copies.keepOnly, hashes));
}

function readStored(run: TaskRun, object: ObjectRef): Steps<Uint8Array | null> {
  return wait((resume) => run.copies.read(object, resume));
}

function lacking(
  run: TaskRun,
  objects: readonly ObjectRef[],
  by: 'size' | 'hash',
): Steps<readonly ObjectRef[]> {
  return wait((resume) => run.copies.lacking(objects, by, resume));
}

function* write(run: TaskRun, start: (done: (outcome: ActionOutcome<null>) => void) => void): Ending {
  const outcome = yield* wait(start);
  return outcome.ok ? null : tryLater(run, outcome.failure.message);
}

function lacks(run: TaskRun, name: string): ChangeFailure {
  return (
    run.stopped('render') ??
    tryLater(run, `a part of ${name} is missing or damaged on this machine, and has to be fetched again`)
  );
}

// g[impl copies.try-later]
/**
 * A lost block or a full disk says nothing about the definition, so the task ends like a check that asks for
 * a later try.
 */
function tryLater(run: TaskRun, message: string): ChangeFailure {
  run.noteExit({ exitCode: tryLaterExitCode, signal: null });
  return { step: 'render', message };
}
