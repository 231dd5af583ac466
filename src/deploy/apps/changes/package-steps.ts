/**
 * Installs an app's `packages` with apt, on a machine that nobody attends.
 *
 * apt's exit code proves little: it is 0 after skipping a package, and 100 when an unrelated one is broken.
 * So dpkg's database says which packages need work, and afterwards whether apt succeeded. Every attempt
 * begins by reading that database, so the same steps serve after a wait for a lock, with fresh lists, and
 * after a power cut.
 */

import { printable, sha256Hex } from '../../../node/protocol/index.ts';
import { blocksOfSource } from '../../files/rules/manifest.ts';
import type { HookEnd, StagedCopy } from '../../ports.ts';
import {
  findPackage,
  isCarriedPackage,
  type KnownPackage,
  ownPackage,
  packageDifference,
  packageProblem,
  pinnedSource,
  prepareMark,
  readPackage,
  type WantedPackage,
  withoutArchitecture,
} from '../rules/index.ts';
import {
  type AptAttempt,
  type AptObstacle,
  act,
  askApt,
  errorCharactersMax,
  knownPackages,
  unfinishedPackages,
  updateLists,
  whenUnlocked,
} from './apt-programs.ts';
import { amendNote, openChange, readNote } from './package-note.ts';
import { keepAptWorking } from './source-lists.ts';
import { gather, manifestOf, noteInRecord, recordOfCopies, withStaged } from './source-store.ts';
import type { Ending, Steps, TaskRun } from './task-run.ts';

/** `source`: of a carried package, the hash of its manifest. */
type Listed = WantedPackage & { readonly source?: string };

interface Installation {
  readonly run: TaskRun;
  readonly wanted: readonly WantedPackage[];
  /** It may be undone, so the app's note gets the earlier versions. */
  readonly isChange?: boolean;
  /** dpkg's first error about a package of that change. Later tries only show its consequences. */
  fault?: string | undefined;
}

const keepEdits = ['--force-confdef', '--force-confold'];
const configurePending = ['dpkg', '--configure', '-a', ...keepEdits];
const installOptions = [
  ...keepEdits.map((option) => `Dpkg::Options::=${option}`),
  'Dpkg::Use-Pty=false',
  'APT::Get::AutomaticRemove=false',
  'APT::Get::Purge=false',
  // Otherwise an unknown name with a dot or a plus is read as a regular expression.
  'APT::Cmd::Pattern-Only=true',
].flatMap((option) => ['-o', option]);
/**
 * A failed script or a failed unpacking. dpkg's other errors follow from one of these, or from a power cut.
 */
const faultPattern =
  /^dpkg: error processing (?:archive .*|package ([^\s:]+).*(?=\n .*subprocess))\n (?!.*Terminated).*/gm;

/**
 * Gives `use` the app's list. A carried package counts as `name=version`, and its file exists until `use`
 * ends.
 */
export function* withListed(run: TaskRun, use: (listed: readonly Listed[]) => Ending): Ending {
  const entries = [...new Set(run.definition.packages)];
  const named = entries.filter((entry) => !isCarriedPackage(entry)).map(readPackage);
  if (named.length === entries.length) return yield* use(named);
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
  const failure = yield* withStaged(run, files, function* (directory) {
    const listed: Listed[] = [...named];
    for (const [index, { path, sha256 }] of sources.entries()) {
      const found = yield* readCarried(run, `${directory}/${index}.deb`, listed);
      if (typeof found === 'string') return { step: 'prepare', message: `packages: ${path} ${found}` };
      listed.push({ ...found, source: sha256 });
    }
    return yield* use(listed);
  });
  return failure && { ...failure, step: 'prepare' };
}

export function* installListed(run: TaskRun, listed: readonly Listed[], isChange: boolean): Ending {
  const failure =
    listed.length === 0 ? null : yield* installBuilds({ run, wanted: listed, isChange }, listed);
  if (failure !== null) return failure;
  // Mark the packages as manual, or `autoremove` would remove those first installed as dependencies.
  const names = listed.flatMap(({ name, isRemoval }) => (isRemoval ? [] : name));
  const marked = names.length === 0 ? null : yield* askApt(run, ['apt-mark', 'manual', ...names]);
  if (marked !== null && 'kind' in marked) run.remarks.push(marked.message);
  const { change } = readNote(run);
  return isChange && change ? amendNote(run, { change: { ...change, isInstalled: true } }) : null;
}

// g[impl copies.packages]
/**
 * A new build of a carried package may have the same version, so the app's record says which file was
 * installed.
 */
function* installBuilds(job: Installation, listed: readonly Listed[]): Ending {
  const { run } = job;
  const carried = listed.flatMap(({ source, ...one }) => (source === undefined ? [] : { ...one, source }));
  if (carried.length === 0) return yield* installAll(job);
  const before = recordOfCopies(run)?.packages ?? [];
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
    (yield* installAll(job, rebuilt)) ??
    noteInRecord(run, { packages })
  );
}

/** A text says why the file is refused, to follow its name. */
function* readCarried(
  run: TaskRun,
  path: string,
  others: readonly WantedPackage[],
): Steps<WantedPackage | string> {
  const shown = yield* askApt(run, ['dpkg-deb', '--field', path, 'Package', 'Architecture', 'Version']);
  if ('kind' in shown) return `cannot be read as a package: ${shown.message}`;
  const field = (title: string) => new RegExp(`^${title}: (.*)$`, 'm').exec(shown.output)?.[1] ?? '';
  const [name, architecture] = [field('Package'), field('Architecture')];
  const isNative = ['all', run.copies.architecture].includes(architecture);
  const wanted = readPackage(`${name}${isNative ? '' : `:${architecture}`}=${field('Version')}`);
  if (others.some((other) => other.name === wanted.name)) return `is ${name}, which the list has already`;
  return packageProblem(wanted.entry) ?? { ...wanted, entry: path };
}

/** `rebuilt` are installed again although dpkg has their version. */
export function* installAll(job: Installation, rebuilt: readonly WantedPackage[] = []): Ending {
  const { run } = job;
  function* steps(): AptAttempt {
    const first = yield* attempt(job);
    if (rebuilt.length === 0 || (first !== null && first.kind !== 'failed')) return first;
    return (yield* install(job, rebuilt, ['--reinstall'])) ?? (yield* attempt(job));
  }
  let obstacle = yield* whenUnlocked(run, steps);
  let stale: AptObstacle | null = null;
  if (obstacle?.kind === 'failed') {
    // One unreachable apt source must not block the packages of the other sources.
    stale = yield* whenUnlocked(run, () => act(run, updateLists));
    obstacle = stale?.kind === 'final' ? stale : yield* whenUnlocked(run, steps);
  }
  run.noteExit(obstacle === null ? { exitCode: 0, signal: null } : obstacle.end);
  if (obstacle === null) return null;
  run.isPackageBroken = job.fault !== undefined;
  if (job.fault !== undefined) return { step: 'prepare', message: `packages: ${job.fault}` };
  const cause = stale?.kind === 'failed' ? `; before that, ${stale.message}` : '';
  return { step: 'prepare', message: `packages: ${obstacle.message}${cause}` };
}

function* attempt(job: Installation): AptAttempt {
  const { run, wanted } = job;
  const before = yield* survey(run, wanted);
  if ('kind' in before) return before;
  const unfinished = yield* unfinishedPackages(run);
  if ('kind' in unfinished) return unfinished;
  let obstacle: AptObstacle | null;
  if (before.due.length === 0) {
    // A power cut may have left only triggers to run.
    obstacle = unfinished.length === 0 ? null : yield* act(run, configurePending);
  } else {
    obstacle = yield* finishInterrupted(job, unfinished);
    // A package whose script fails may be the very one that is to be replaced.
    if (obstacle === null || obstacle.kind === 'failed') obstacle = yield* installDue(job);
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
function* finishInterrupted(job: Installation, unfinished: readonly string[]): AptAttempt {
  const { run, wanted } = job;
  // Also without unfinished packages: apt refuses to work while dpkg's journal has entries.
  const unconfigured = yield* runDpkg(job, configurePending);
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
  return yield* install(job, broken, ['--fix-broken', '--reinstall']);
}

function* installDue(job: Installation): AptAttempt {
  const { run, wanted } = job;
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
  const keptEntries = kept.map(({ entry }) => entry);
  return yield* install(job, due, keptEntries);
}

/** Removes nothing before the download is complete, so that a site without its mirror keeps what it has. */
function* install(job: Installation, due: readonly WantedPackage[], further: readonly string[]): AptAttempt {
  const { run, wanted } = job;
  const command = (...options: readonly string[]) => [
    ...['apt-get', 'install', '-y', '-q', ...installOptions, ...options],
    ...(due.some(({ version }) => version !== null) ? ['--allow-downgrades'] : []),
    ...further,
    ...due.map(({ entry }) => entry),
  ];
  let planned = '';
  function* simulate(): AptAttempt {
    const plan = yield* askApt(run, command('--simulate'));
    if ('kind' in plan) return plan;
    planned = plan.output;
    const message = planProblem(plan, wanted, due);
    if (message !== null) run.print(plan.output);
    return message === null ? null : { kind: 'failed', message };
  }
  const obstacle =
    (yield* simulate()) ?? (yield* act(run, command('--download-only'))) ?? notePlan(job, planned);
  if (obstacle !== null) return obstacle;
  if (!due.some(({ isRemoval }) => isRemoval)) return yield* runDpkg(job, command('--no-remove'));
  // `--no-remove` would forbid the named removal too, and the machine may have changed during a long
  // download.
  return (yield* simulate()) ?? (yield* runDpkg(job, command()));
}

/** As with files, an unconfirmed change before this one has the versions that count. */
function notePlan({ run, wanted, isChange }: Installation, plan: string): AptObstacle | null {
  if (isChange !== true) return null;
  const open = openChange(run);
  const earlier = new Map(open.earlier.map((one) => [one.name, one]));
  const mark = markOf(run);
  for (const [, verb, name = '', found = null] of plan.matchAll(/^(Inst|Remv) (\S+)(?: \[(\d\S*)\])?/gm)) {
    const isListed = wanted.some((one) => withoutArchitecture(one.name) === withoutArchitecture(name));
    const role =
      verb === 'Remv' ? 'removed' : isListed ? 'listed' : (earlier.get(name)?.role ?? 'dependency');
    earlier.set(name, { name, version: found, ...earlier.get(name), role, mark });
  }
  const change = { ...open, earlier: [...earlier.values()], isInstalled: false };
  const failure = amendNote(run, { change });
  return failure && { kind: 'final', message: failure.message };
}

/**
 * Runs a program that unpacks or configures. A package that was broken before the change is not its fault.
 */
function* runDpkg(job: Installation, command: readonly string[]): AptAttempt {
  const { run, isChange } = job;
  const obstacle = yield* act(run, command);
  if (obstacle?.kind !== 'locked') yield* keepAptWorking(run);
  if (obstacle?.kind !== 'failed' || !isChange) return obstacle;
  const mark = markOf(run);
  const own = openChange(run).earlier.filter((one) => one.mark === mark);
  const fault = [...(obstacle.end?.output ?? '').matchAll(faultPattern)].find(([, name]) =>
    own.some((one) => name === undefined || withoutArchitecture(one.name) === name),
  );
  job.fault ??= fault && printable(fault[0].replace(/(?<=archive )\S*\/|\n/g, ''), errorCharactersMax);
  return obstacle;
}

function markOf({ definition }: TaskRun): string {
  return sha256Hex(new TextEncoder().encode(prepareMark(definition)));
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
): Steps<{ readonly known: readonly KnownPackage[]; readonly due: readonly WantedPackage[] } | AptObstacle> {
  const names = wanted.map(({ name }) => name);
  const known = yield* knownPackages(run, names);
  return 'kind' in known
    ? known
    : { known, due: wanted.filter((one) => packageDifference(one, known) !== null) };
}
