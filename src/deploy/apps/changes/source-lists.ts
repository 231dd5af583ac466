/**
 * The files in which apps give apt their `repositories`.
 *
 * apt stops for the whole machine when it has one source twice, with different keys, and many vendors'
 * packages add their own source. Grove edits only its own lists, so it removes its own entry. The app's note
 * keeps the list's whole text, and names the duplicate source. Later lists omit that source while another
 * file on the machine defines it.
 */
import type { PackageNote } from '../../ports.ts';
import { entriesOfList, sourceName, withoutSources } from '../rules/index.ts';
import { type AptObstacle, askApt } from './apt-programs.ts';
import { amendNote, readNote } from './package-note.ts';
import { outcomeOfAction, type Steps, type TaskRun } from './task-run.ts';

export type SourceListFailure = { readonly message: string };

/** An app whose list has a certain source. */
interface Holder {
  readonly app: string;
  readonly note: PackageNote;
  readonly path: string;
  /** The text of its list on the disk. */
  readonly text: string;
  /** False while the entry is new, and its app has yet to hear apt's verdict. */
  readonly isAccepted: boolean;
}

const conflictPattern = /Conflicting values set for option (\S+) regarding source (\S+) ([^\s:]*)/;
/** apt names one conflict at a time. */
const conflictsMax = 64;

export function* listPath(run: TaskRun, app = run.app): Steps<string | SourceListFailure> {
  const asked = yield* askApt(run, ['apt-config', 'shell', 'parts', 'Dir::Etc::sourceparts/d']);
  if ('kind' in asked) return asked;
  const directory = /^parts='(.+\/)'$/m.exec(asked.output)?.[1];
  return directory === undefined
    ? { message: 'apt has no directory for sources (Dir::Etc::sourceparts)' }
    : `${directory}grove-app-${app}.sources`;
}

/** Writes the app's list without the sources that have given way. An empty or undefined text deletes it. */
export function* putList(
  run: TaskRun,
  path: string,
  text: string | undefined,
): Steps<SourceListFailure | null> {
  const { yieldedSources = [] } = readNote(run);
  if (!text || yieldedSources.length === 0) return yield* writeList(run, path, text);
  const format = ['--format', '$(REPO_URI) $(RELEASE)', 'Created-By: Packages'];
  const asked = yield* askApt(run, ['apt-get', 'indextargets', '--no-release-info', ...format]);
  const known = 'kind' in asked ? yieldedSources : asked.output.split('\n').map(sourceName);
  const still = yieldedSources.filter((source) => known.includes(source));
  return (
    amendNote(run, { yieldedSources: still }) ?? (yield* writeList(run, path, withoutSources(text, still)))
  );
}

/**
 * Call after anything that may have added a source. One app's package may conflict with another app's entry.
 */
export function* keepAptWorking(run: TaskRun): Steps<void> {
  const problem = appsWithLists(run).length === 0 ? null : yield* resolveConflicts(run);
  if (problem === null || run.stopped('prepare') !== null) return;
  if (!run.remarks.includes(problem.message)) run.remarks.push(problem.message);
}

/**
 * Lets apt read all sources, and takes out the entries of apps that conflict. Returns why apt still cannot
 * read them.
 */
export function* resolveConflicts(run: TaskRun): Steps<SourceListFailure | null> {
  for (let count = 0; ; count += 1) {
    const read = yield* askApt(run, ['apt-get', 'update', '--print-uris']);
    if (!('kind' in read)) return null;
    const problem = count < conflictsMax ? yield* giveWay(run, read) : read;
    if (problem !== null) return problem;
  }
}

function* giveWay(run: TaskRun, refusal: AptObstacle): Steps<SourceListFailure | null> {
  const [, option, url, suite] = conflictPattern.exec(refusal.end?.output ?? '') ?? [];
  if (url === undefined) return refusal;
  const source = sourceName(`${url} ${suite}`);
  const holders = yield* holdersOf(run, source);
  if ('message' in holders) return holders;
  const conflict = `the machine has ${url} already, with another ${option}`;
  const yielding = firstToYield(run, holders);
  if (yielding === undefined)
    return { message: `${conflict}: remove it from /etc/apt, or from repositories` };
  const { app, note, path, text } = yielding;
  const rest = withoutSources(text, [source]);
  // A removed app's note forgets the source, so its entry counts as new if the app returns.
  const noted = note.isRemoved
    ? { sourceList: rest }
    : { yieldedSources: [...(note.yieldedSources ?? []), source] };
  const problem = amendNote(run, noted, app) ?? (yield* writeList(run, path, rest));
  if (problem === null) run.remarks.push(`${conflict}, so that entry of ${app}'s repositories gives way`);
  return problem;
}

/** A new entry displaces only that of a removed app, and is otherwise refused. */
function firstToYield(run: TaskRun, holders: readonly Holder[]): Holder | undefined {
  const removed = holders.find(({ note }) => note.isRemoved);
  if (removed !== undefined || holders.some(({ isAccepted }) => !isAccepted)) return removed;
  return holders.find(({ app }) => app === run.app) ?? holders[0];
}

function* holdersOf(run: TaskRun, source: string): Steps<readonly Holder[] | SourceListFailure> {
  const holders: Holder[] = [];
  for (const app of appsWithLists(run)) {
    const path = yield* listPath(run, app);
    if (typeof path === 'object') return path;
    const found = yield* outcomeOfAction(run.parts.actions.readFile, path);
    if (!found.ok) return found.failure;
    const [note, text] = [readNote(run, app), new TextDecoder().decode(found.result?.content.bytes)];
    const entries = entriesOfList(text).filter((entry) => entry.source === source);
    const isAccepted = entries.every((entry) => note.sourceList?.includes(entry.text));
    if (entries.length > 0) holders.push({ app, note, path, text, isAccepted });
  }
  return holders;
}

function appsWithLists(run: TaskRun): readonly string[] {
  const apps = run.withNotes(() => run.parts.packageNotes?.apps?.()) ?? [run.app];
  return apps.filter((app) => readNote(run, app).sourceList !== undefined);
}

function* writeList(run: TaskRun, target: string, text: string | undefined): Steps<SourceListFailure | null> {
  const content = text ? { bytes: new TextEncoder().encode(text), mode: 0o644 } : null;
  const found = yield* outcomeOfAction(run.parts.actions.readFile, target);
  if (!found.ok) return found.failure;
  const known = found.result && { target, seal: found.result.seal, madeFrom: '' };
  const request = { app: run.app, target, content, known, madeFrom: '', secrets: [] };
  const put = yield* outcomeOfAction(run.parts.actions.putFile, { ...request, makesDirectory: true });
  return put.ok ? null : put.failure;
}
