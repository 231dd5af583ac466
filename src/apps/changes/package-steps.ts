/**
 * Installs an app's `packages` with apt, on a machine that nobody attends.
 *
 * apt's exit code proves little: it is 0 after skipping a package, and 100 when an unrelated one is broken. So dpkg's database says
 * what is to do, and afterwards whether it was done. Every attempt begins by reading that database and keeps no state of its own,
 * so the same steps serve after a wait for a lock, with fresh lists, and after a power cut.
 */

import type { ChangeFailure, HookEnd, StagedCopy } from '../../ports/index.ts';
import { blocksOfSource, printable } from '../../protocol/index.ts';
import {
  findPackage,
  isCarriedPackage,
  type KnownPackage,
  ownPackage,
  type PinnedSource,
  packageDifference,
  packageLockWaitMsMax,
  packageProblem,
  pinnedSource,
  readPackage,
  type WantedPackage,
  withoutArchitecture,
} from '../rules/index.ts';
import { gather, manifestOf, noteInRecord, recordOf, withStaged } from './source-store.ts';
import { problemOf, type Steps, type TaskRun } from './task-run.ts';

interface Obstacle {
  /** `locked` passes by waiting, and `failed` perhaps with fresh lists. Neither helps against `final`. */
  readonly kind: 'locked' | 'failed' | 'final';
  readonly message: string;
  readonly end?: HookEnd;
}
type Attempt = Steps<Obstacle | null>;

/** For one program. apt resumes a download at the next try. */
const timeoutMs = 3_600_000;
const lockPauseSeconds = 3;
const errorCharactersMax = 240;
const lockedPattern = /^(?:E: Could not get lock|dpkg: .* locked by).*/m;

const environment = {
  LC_ALL: 'C.UTF-8',
  DEBIAN_FRONTEND: 'noninteractive',
  APT_LISTCHANGES_FRONTEND: 'none',
  UCF_FORCE_CONFFOLD: '1',
  // needrestart may otherwise restart any service, the node too.
  NEEDRESTART_MODE: 'l',
};
const keepEdits = ['--force-confdef', '--force-confold'];
const configurePending = ['dpkg', '--configure', '-a', ...keepEdits];
const installOptions = [
  ...keepEdits.map((option) => `Dpkg::Options::=${option}`),
  'Dpkg::Use-Pty=false',
  'APT::Get::AutomaticRemove=false',
  // Otherwise an unknown name with a dot or a plus is read as a regular expression.
  'APT::Cmd::Pattern-Only=true',
].flatMap((option) => ['-o', option]);
const updateLists = ['apt-get', 'update', '-q', '-o', 'APT::Update::Error-Mode=any'];

// i[impl app.packages]
export function* installPackages(run: TaskRun): Steps<ChangeFailure | null> {
  const entries = [...new Set(run.definition.packages)];
  const named = entries.filter((entry) => !isCarriedPackage(entry)).map(readPackage);
  if (named.length === entries.length) return named.length === 0 ? null : yield* installAll(run, named);
  const sources = entries
    .filter(isCarriedPackage)
    .flatMap((path) => pinnedSource(run.definition, path) ?? []);
  const files: StagedCopy[] = [];
  for (const source of sources) {
    const manifest = yield* manifestOf(run, source.path, 'file');
    if ('step' in manifest) return { ...manifest, step: 'prepare' };
    const lack = yield* gather(run, source.path, [source, ...blocksOfSource(manifest)], 'hash');
    if (lack !== null) return { ...lack, step: 'prepare' };
    for (const file of manifest.files)
      files.push({ path: `${files.length}.deb`, content: { ...file, mode: 0o600 } });
  }
  const failure = yield* withStaged(run, files, (directory) =>
    installCarried(run, named, sources, directory),
  );
  return failure && { ...failure, step: 'prepare' };
}

// g[impl copies.packages]
/** A carried package counts as `name=version`. A new build may have the same version, so the app's record says which file was installed. */
function* installCarried(
  run: TaskRun,
  named: readonly WantedPackage[],
  sources: readonly PinnedSource[],
  directory: string,
): Steps<ChangeFailure | null> {
  const carried: (WantedPackage & { readonly source: string })[] = [];
  for (const [index, { path, sha256 }] of sources.entries()) {
    const found = yield* readCarried(run, `${directory}/${index}.deb`, [...named, ...carried]);
    if (typeof found === 'string') return { step: 'prepare', message: `packages: ${path} ${found}` };
    carried.push({ ...found, source: sha256 });
  }
  const before = recordOf(run)?.packages ?? [];
  const rebuilt = carried.filter((one) =>
    before.some(
      ({ name, version, source }) => name === one.name && version === one.version && source !== one.source,
    ),
  );
  const packages = carried.map(({ name, version, source }) => ({ name, version, source }));
  const begun = packages.map((one) =>
    before.some(({ source }) => source === one.source) ? one : { ...one, source: null },
  );
  return (
    noteInRecord(run, { packages: begun }) ??
    (yield* installAll(run, [...named, ...carried], rebuilt)) ??
    noteInRecord(run, { packages })
  );
}

/** A text says why the file is refused, to follow its name. */
function* readCarried(
  run: TaskRun,
  path: string,
  others: readonly WantedPackage[],
): Steps<WantedPackage | string> {
  const shown = yield* ask(run, ['dpkg-deb', '--field', path, 'Package', 'Architecture', 'Version']);
  if ('kind' in shown) return `cannot be read as a package: ${shown.message}`;
  const field = (title: string) => new RegExp(`^${title}: (.*)$`, 'm').exec(shown.output)?.[1] ?? '';
  const [name, architecture] = [field('Package'), field('Architecture')];
  const isNative = ['all', run.copies.architecture].includes(architecture);
  const wanted = readPackage(`${name}${isNative ? '' : `:${architecture}`}=${field('Version')}`);
  if (others.some((other) => other.name === wanted.name)) return `is ${name}, which the list has already`;
  return packageProblem(wanted.entry) ?? { ...wanted, entry: path };
}

/** `rebuilt` are installed again although dpkg has their version. */
function* installAll(
  run: TaskRun,
  wanted: readonly WantedPackage[],
  rebuilt: readonly WantedPackage[] = [],
): Steps<ChangeFailure | null> {
  function* steps(): Attempt {
    const first = yield* attempt(run, wanted);
    if (rebuilt.length === 0 || (first !== null && first.kind !== 'failed')) return first;
    return (yield* install(run, wanted, rebuilt, ['--reinstall'])) ?? (yield* attempt(run, wanted));
  }
  let obstacle = yield* whenUnlocked(run, steps);
  let stale: Obstacle | null = null;
  if (obstacle?.kind === 'failed') {
    // One unreachable apt source must not block the packages of the other sources.
    stale = yield* whenUnlocked(run, () => act(run, updateLists));
    obstacle = stale?.kind === 'final' ? stale : yield* whenUnlocked(run, steps);
  }
  run.noteExit(obstacle === null ? { exitCode: 0, signal: null } : obstacle.end);
  if (obstacle === null) return null;
  const cause = stale?.kind === 'failed' ? `; before that, ${stale.message}` : '';
  return { step: 'prepare', message: `packages: ${obstacle.message}${cause}` };
}

/** apt's own time-out covers only one of the locks that unattended-upgrades takes. */
function* whenUnlocked(run: TaskRun, steps: () => Attempt): Attempt {
  for (let waitedMs = 0; ; waitedMs += lockPauseSeconds * 1_000) {
    const obstacle = yield* steps();
    if (obstacle?.kind !== 'locked') return obstacle;
    if (waitedMs === 0) run.print(`waiting for a lock: ${obstacle.message}\n`);
    if (waitedMs >= packageLockWaitMsMax)
      return {
        kind: 'final',
        message: `still locked after ${waitedMs / 60_000} minutes: ${obstacle.message}`,
      };
    // As a program, the pause ends with the task like any other step.
    const paused = yield* ask(run, ['sleep', String(lockPauseSeconds)]);
    if ('kind' in paused) return paused;
  }
}

// i[impl app.packages-judged]
function* attempt(run: TaskRun, wanted: readonly WantedPackage[]): Attempt {
  const before = yield* survey(run, wanted);
  if ('kind' in before) return before;
  const unfinished = yield* unfinishedPackages(run);
  if ('kind' in unfinished) return unfinished;
  let obstacle: Obstacle | null;
  if (before.due.length === 0) {
    // A power cut may have left only triggers to run.
    obstacle = unfinished.length === 0 ? null : yield* act(run, configurePending);
  } else {
    obstacle = yield* finishInterrupted(run, wanted, unfinished);
    // A package whose script fails may be the very one that is to be replaced.
    if (obstacle === null || obstacle.kind === 'failed') obstacle = yield* installDue(run, wanted);
    if (obstacle !== null && obstacle.kind !== 'failed') return obstacle;
    const after = yield* survey(run, wanted);
    if ('kind' in after) return after;
    const differences = after.due.map((one) => packageDifference(one, after.known)).join(', ');
    if (differences !== '')
      return obstacle ?? { kind: 'failed', message: `apt succeeded, but ${differences}` };
  }
  if (obstacle !== null && obstacle.kind !== 'locked')
    run.remarks.push(`the app's packages are installed, but ${obstacle.message}`);
  return null;
}

/** A power cut leaves packages unconfigured or half installed, although their programs may be there. */
function* finishInterrupted(
  run: TaskRun,
  wanted: readonly WantedPackage[],
  unfinished: readonly string[],
): Attempt {
  // Also without unfinished packages: apt refuses to work while dpkg's journal has entries.
  const unconfigured = yield* act(run, configurePending);
  if (unfinished.length === 0 || (unconfigured !== null && unconfigured.kind !== 'failed'))
    return unconfigured;
  const known = yield* knownPackages(run, unfinished);
  if ('kind' in known) return known;
  const broken = unfinished.flatMap((name) => {
    const found = findPackage(known, name);
    if (found?.state !== 'half-installed') return [];
    return [wanted.find((one) => found.names.includes(one.name)) ?? readPackage(name)];
  });
  if (broken.length === 0 && unconfigured === null) return null;
  return yield* install(run, wanted, broken, ['--fix-broken', '--reinstall']);
}

function* installDue(run: TaskRun, wanted: readonly WantedPackage[]): Attempt {
  const found = yield* survey(run, wanted);
  if ('kind' in found) return found;
  const { due, known } = found;
  if (due.length === 0) return null;
  const isHeld = ({ name }: WantedPackage) => findPackage(known, name)?.isHeld === true;
  const held = due.find(isHeld);
  if (held !== undefined) {
    const remedy = `run \`apt-mark unhold ${held.name}\` on the machine, or change the list`;
    return { kind: 'final', message: `${packageDifference(held, known)}, and is held: ${remedy}` };
  }
  // Naming an installed package would upgrade it. Naming its version keeps a dependency from doing so.
  const kept = wanted.filter((one) => one.version !== null && !due.includes(one) && !isHeld(one));
  return yield* install(
    run,
    wanted,
    due,
    kept.map(({ entry }) => entry),
  );
}

// i[impl app.packages-removal]
/** Removes nothing before the download is complete, so that a site without its mirror keeps what it has. */
function* install(
  run: TaskRun,
  wanted: readonly WantedPackage[],
  due: readonly WantedPackage[],
  further: readonly string[],
): Attempt {
  const command = (...options: readonly string[]) => [
    ...['apt-get', 'install', '-y', '-q', ...installOptions, ...options],
    ...(due.some(({ version }) => version !== null) ? ['--allow-downgrades'] : []),
    ...further,
    ...due.map(({ entry }) => entry),
  ];
  function* simulate(): Attempt {
    const plan = yield* ask(run, command('--simulate'));
    if ('kind' in plan) return plan;
    const message = planProblem(plan, wanted, due);
    if (message !== null) run.print(plan.output);
    return message === null ? null : { kind: 'failed', message };
  }
  const obstacle = (yield* simulate()) ?? (yield* act(run, command('--download-only')));
  if (obstacle !== null) return obstacle;
  if (!due.some(({ isRemoval }) => isRemoval)) return yield* act(run, command('--no-remove'));
  // `--no-remove` would forbid the named removal too, and the machine may have changed during a long download.
  return (yield* simulate()) ?? (yield* act(run, command()));
}

/** Why the steps that apt has simulated must not run; null when they may. */
function planProblem(
  { output, outputTruncated }: HookEnd,
  wanted: readonly WantedPackage[],
  due: readonly WantedPackage[],
): string | null {
  const namesAfter = (pattern: RegExp) => [...output.matchAll(pattern)].map(([, name = '']) => name);
  const removed = namesAfter(/^(?:Remv|Purg) ([^\s:]+)/gm);
  const installed = namesAfter(/^(?:Inst|Conf) ([^\s:]+)/gm);
  if ([...removed, ...installed].includes(ownPackage))
    return `apt would change ${ownPackage}, which is Grove itself`;
  const permitted = wanted.flatMap(({ name, isRemoval }) => (isRemoval ? [withoutArchitecture(name)] : []));
  const others = removed.filter((name) => !permitted.includes(name));
  if (others.length > 0)
    return `apt would remove ${others.join(', ')}. To permit that, add ${others.map((name) => `${name}-`).join(', ')} to packages`;
  if (outputTruncated)
    return due.some(({ isRemoval }) => isRemoval)
      ? 'apt plans too many steps to check its removals: give the removal and its replacement an app of their own'
      : null;
  const virtual = due.find(
    ({ name, isRemoval }) => !isRemoval && !installed.includes(withoutArchitecture(name)),
  );
  return virtual === undefined
    ? null
    : `apt would not install ${virtual.entry}. If that is a virtual package, name one that provides it`;
}

/** `due`: the entries that the machine does not fulfil. */
function* survey(
  run: TaskRun,
  wanted: readonly WantedPackage[],
): Steps<{ readonly known: readonly KnownPackage[]; readonly due: readonly WantedPackage[] } | Obstacle> {
  const known = yield* knownPackages(
    run,
    wanted.map(({ name }) => name),
  );
  return 'kind' in known
    ? known
    : { known, due: wanted.filter((one) => packageDifference(one, known) !== null) };
}

function* knownPackages(run: TaskRun, names: readonly string[]): Steps<readonly KnownPackage[] | Obstacle> {
  const native = yield* ask(run, ['dpkg', '--print-architecture']);
  if ('kind' in native) return native;
  // dpkg-query exits with 1 when it does not know one of the names.
  const listed = yield* ask(run, queryCommand(names), 1);
  if ('kind' in listed) return listed;
  return [...listed.output.matchAll(/^(\S+)\t(\S*)\t(\S*)\t(\S+) (\S+) (\S+)$/gm)].map(
    ([, name = '', architecture = '', version = '', selection, flag, state = '']) => ({
      names: [
        `${name}:${architecture}`,
        ...(['', 'all', native.output.trim()].includes(architecture) ? [name] : []),
      ],
      version,
      state: flag === 'reinstreq' ? 'half-installed' : state,
      isHeld: selection === 'hold',
    }),
  );
}

/** Prints a line for each of these packages that dpkg knows. */
export function queryCommand(names: readonly string[]): readonly string[] {
  const fields = ['Package', 'Architecture', 'Version', 'Status'].map((field) => `\${${field}}`);
  return ['dpkg-query', '-W', '-f', `${fields.join('\\t')}\\n`, ...names];
}

/** A list of all packages could be longer than the output that a run keeps. */
function* unfinishedPackages(run: TaskRun): Steps<readonly string[] | Obstacle> {
  const audit = yield* ask(run, ['dpkg', '--audit'], 1);
  if ('kind' in audit) return audit;
  return [...new Set([...audit.output.matchAll(/^ ([a-z0-9]\S+)/gm)].map(([, name = '']) => name))];
}

/** Runs a program that changes nothing, and whose output is parsed. */
function* ask(run: TaskRun, command: readonly string[], exitCodeMax = 0): Steps<HookEnd | Obstacle> {
  const end = yield* start(run, command, { isVerbatim: true });
  if ('kind' in end || (!end.timedOut && end.exitCode !== null && end.exitCode <= exitCodeMax)) return end;
  run.print(end.output);
  return obstacleOf(command, end) ?? end;
}

/** Runs a program whose output is for people. */
function* act(run: TaskRun, command: readonly string[]): Attempt {
  const end = yield* start(run, command, { usesProxy: true });
  if ('kind' in end) return end;
  const obstacle = obstacleOf(command, end);
  if (obstacle?.kind !== 'locked') run.print(end.output);
  return obstacle;
}

function* start(
  run: TaskRun,
  command: readonly string[],
  options: { readonly isVerbatim: true } | { readonly usesProxy: true },
): Steps<HookEnd | Obstacle> {
  const end = yield* run.execute({ command, environment, timeoutMs, ...options });
  if (!('kind' in end)) return end;
  const lacksApt = `this machine has no apt (${command[0]} is missing): install the programs in \`prepare\` instead`;
  return { kind: 'final', message: end.kind === 'not_found' ? lacksApt : end.message };
}

function obstacleOf([program, verb]: readonly string[], end: HookEnd): Obstacle | null {
  const problem = problemOf(end, timeoutMs);
  if (problem === null) return null;
  const lineOf = (pattern: RegExp) => pattern.exec(end.output)?.[0].trim();
  const lock = lineOf(lockedPattern);
  if (lock !== undefined) return { kind: 'locked', message: printable(lock, errorCharactersMax) };
  // apt's own last line names neither the package whose script failed nor the dependency that it cannot meet.
  const error =
    lineOf(/^(?:dpkg: error.*[^:\n]| \S+ : (?:\w*Depends|Conflicts|Breaks): .*)/m) ?? lineOf(/^E: .*/m);
  const cause = error === undefined ? '' : `: ${printable(error, errorCharactersMax)}`;
  const kind = end.timedOut || end.exitCode === null ? 'final' : 'failed';
  return { kind, message: `${program} ${verb} ${problem}${cause}`, end };
}
