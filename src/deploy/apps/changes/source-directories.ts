/**
 * The directories of sources. A manifest lists no directories. They are created for files, and removed when
 * the app's own deletions have emptied them.
 */
import type { ActionOutcome, EarlierDirectory, EarlierFile, FileOwner, JournalEntry } from '../../ports.ts';
import {
  type AppRender,
  directoriesAbove,
  directoriesAboveAll,
  directoryOf,
  isDirectoryTarget,
} from '../rules/index.ts';
import { placedLinkAbove } from './placed-links.ts';
import { outcomeOfAction, type Steps, type TaskRun, wait } from './task-run.ts';

const modeOfDirectory = 0o755;

/** The entries whose directory has the path, the nearest first. */
function sourcesAbove(run: TaskRun, path: string): readonly AppRender[] {
  return run.definition.render
    .filter(({ target }) => isDirectoryTarget(target) && path.startsWith(target))
    .sort((one, other) => other.target.length - one.target.length);
}

/**
 * How many directories lie between a source's target and the file. The ledger knows that also for a source
 * that the app has dropped.
 */
export function depthOf(run: TaskRun, target: string): number {
  const source = sourcesAbove(run, target).at(-1);
  if (source === undefined) return run.ledger.entryOf(target)?.depth ?? 0;
  return target.slice(source.target.length).split('/').length - 1;
}

/** The directories between the files and the targets of their sources, the deepest first. */
export function directoriesOf(run: TaskRun, files: readonly Pick<EarlierFile, 'target'>[]): string[] {
  const paths = new Set<string>();
  for (const { target } of files)
    for (const path of directoriesAbove(target).slice(0, depthOf(run, target))) paths.add(path);
  return [...paths].sort((one, other) => other.length - one.length);
}

/**
 * As with files, an unconfirmed change before this one has the notes that count, also about a directory that
 * was missing.
 */
export function earlierDirectories(
  run: TaskRun,
  files: readonly EarlierFile[],
  unconfirmed: JournalEntry | null,
): readonly EarlierDirectory[] {
  const noted = directoriesAboveAll(unconfirmed?.earlier.map(({ target }) => target) ?? []);
  const found = directoriesOf(run, files).flatMap((path) => {
    const entry = noted.has(path) || placedLinkAbove(run, path) !== null ? null : run.copies.entryAt(path);
    return entry?.is === 'directory' ? { path, ...entry.rights } : [];
  });
  return [...(unconfirmed?.earlierDirectories ?? []), ...found];
}

// g[impl copies.emptied]
/**
 * Removes the empty directories among `paths`, except ancestors of a `needed` file. Returns the first error
 * message, or null.
 */
export function* removeEmptied(
  run: TaskRun,
  paths: readonly string[],
  needed: readonly string[],
): Steps<string | null> {
  if (paths.length === 0) return null;
  const spared = directoriesAboveAll([...needed, ...run.filesOfOthers]);
  let problem: string | null = null;
  for (const path of paths) {
    if (spared.has(path) || run.isKept(`${path}/`) || placedLinkAbove(run, path) !== null) continue;
    const removed = yield* outcomeOfAction(run.copies.removeDirectory, path);
    if (!removed.ok) problem ??= removed.failure.message;
  }
  return problem;
}

export type MakeDirectories = (target: string) => Steps<ActionOutcome<null>>;

/**
 * Returns the step that creates a source's missing directories above a file. Directories in `earlier` get
 * their old mode and owner.
 */
export function directoryMaker(run: TaskRun, earlier: readonly EarlierDirectory[] = []): MakeDirectories {
  const rightsBefore = new Map(earlier.map(({ path, ...rights }) => [path, rights]));
  const owners = new Map<AppRender, (directory: string) => FileOwner>();
  function newRights(path: string, source: AppRender) {
    if (!owners.has(source)) owners.set(source, directoryOwners(run, source));
    return { mode: modeOfDirectory, ...owners.get(source)?.(path) };
  }
  return function* makeAbove(target): Steps<ActionOutcome<null>> {
    const path = directoryOf(target);
    const [source] = sourcesAbove(run, `${path}/`);
    const isMissing =
      (source !== undefined || rightsBefore.has(path)) && run.copies.entryAt(path || '/') === null;
    const rights = isMissing && (rightsBefore.get(path) ?? (source && newRights(path, source)));
    if (!rights) return { ok: true, result: null };
    const above = yield* makeAbove(path);
    return above.ok ? yield* wait((resume) => run.copies.makeDirectory(path, rights, resume)) : above;
  };
}

// g[impl copies.directory-owner]
/**
 * The owner of a directory can replace everything below it, so a source's owner gets no directory with a path
 * that others rely on.
 */
function directoryOwners(run: TaskRun, source: AppRender): (directory: string) => FileOwner {
  const { copies, definition } = run;
  const owner = copies.ownerOf(source);
  if (!owner.ok || !copies.canOwnDirectories(source)) {
    const remark = `the directories of ${source.target} stay root's: ${source.owner} cannot reach them, or is not in their group`;
    if (!run.remarks.includes(remark)) run.remarks.push(remark);
    return () => ({});
  }
  if (source.owner === undefined || source.owner === definition.user) return () => owner.result;
  const ofOwner = definition.render.filter(
    (render) =>
      render.owner === source.owner && (render.group === source.group || copies.canOwnDirectories(render)),
  );
  const ofOthers = directoriesAboveAll(
    [
      ...definition.render.map((render) => ({ render, target: render.target })),
      ...(run.copied?.values() ?? []),
      ...run.kept,
    ].flatMap(({ render, target }) => (ofOwner.includes(render) ? [] : target)),
  );
  const ofCommands = directoriesAboveAll(copies.commandPaths(definition).map((path) => `${path}/`));
  return (path) => (ofOthers.has(path) || ofCommands.has(copies.withoutLinks(path)) ? {} : owner.result);
}

// g[impl copies.keep]
/** Adds the cure to a failure in a directory whose owner or mode the service has changed. */
export function withKeepAdvice<Result>(
  run: TaskRun,
  target: string,
  outcome: ActionOutcome<Result>,
): ActionOutcome<Result> {
  if (outcome.ok || outcome.failure.kind !== 'not_permitted') return outcome;
  const [source] = sourcesAbove(run, target);
  if (source === undefined || run.isKept(target)) return outcome;
  const rightsAt = (path: string) => {
    const entry = run.copies.entryAt(path);
    return entry?.is === 'directory' ? entry.rights : null;
  };
  const top = rightsAt(source.target);
  const taken = directoriesAbove(target).findLast((path) => {
    const rights = path.startsWith(source.target) ? rightsAt(path) : null;
    return rights !== null && (rights.uid !== top?.uid || rights.mode !== modeOfDirectory);
  });
  if (taken === undefined) return outcome;
  const advice = `if ${taken} is the service's, give the source \`keep: [/${taken.slice(source.target.length)}/]\``;
  return { ok: false, failure: { ...outcome.failure, message: `${advice}: ${outcome.failure.message}` } };
}
