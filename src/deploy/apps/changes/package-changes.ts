/**
 * An app's packages through a change, its undo and a repair.
 *
 * Before apt changes anything, the app's note gets the earlier version of each package in apt's plan. The
 * note is closed when the change is confirmed. An undo compares it with dpkg's database, so it can be
 * repeated after a power cut. It comes after the undo of the files, because a bad file may have cut the
 * machine off from its mirror.
 *
 * What must always hold: no undo removes a package that works, or one that the machine had before the change.
 */
import type { ChangeFailure, EarlierPackage, PackageChange } from '../../ports.ts';
import {
  findPackage,
  isAbsent,
  isBroken,
  isCarriedPackage,
  isRunFor,
  type KnownPackage,
  readPackage,
  sourceListText,
} from '../rules/index.ts';
import { act, askApt, knownPackages, updateLists, whenUnlocked } from './apt-programs.ts';
import { amendNote, openChange, readNote } from './package-note.ts';
import { installAll, installListed, withListed } from './package-steps.ts';
import {
  keepAptWorking,
  listPath,
  putList,
  resolveConflicts,
  type SourceListFailure,
} from './source-lists.ts';
import { recordOfCopies } from './source-store.ts';
import type { Ending, Steps, TaskRun } from './task-run.ts';

type Altered = EarlierPackage & { readonly now: KnownPackage | undefined };

/** The part of `prepare` before the app's command. */
export function setUpPackages(run: TaskRun, isLastGood: boolean): Ending {
  return withListed(run, function* (listed) {
    function* install(): Ending {
      return (
        (yield* addRepositories(run, !isLastGood)) ??
        (yield* answerDebconf(run)) ??
        (yield* installListed(run, listed, !isLastGood))
      );
    }
    const carried = listed.flatMap(({ name, source }) => (source === undefined ? [] : name));
    if (isLastGood) return yield* undoPackages(run, carried, install);
    const failure = yield* install();
    // Nothing follows that could confirm the change of an app without steps.
    return failure ?? (isRunFor(run.definition) ? null : yield* keepPackages(run));
  });
}

/** Closes the change in the package note, once the running state has become the last good state. */
export function* keepPackages(run: TaskRun): Ending {
  // A definition with nothing left to prepare skips that step, so its old repositories are removed here.
  if (run.definition.repositories === undefined) run.remark(yield* restoreSourceList(run, undefined));
  return readNote(run).change === undefined ? null : amendNote(run, { change: undefined });
}

/** An app can end in the middle of an installation, which must not leave dpkg broken. */
export function* forgetPackages(run: TaskRun): Ending {
  if (readNote(run).change?.isInstalled !== true) yield* undoPackages(run);
  const { change, sourceList } = readNote(run);
  return (change ?? sourceList) === undefined ? null : amendNote(run, { change: undefined, isRemoved: true });
}

/**
 * Takes back what the unconfirmed change in the app's note has done with apt, as far as apt can.
 *
 * A mirror may have dropped an earlier version, and no retry would bring it back. So the tries to restore a
 * package ignore their failures, and at the end dpkg's database says what is left. That goes into
 * `run.notUndone`, and the change stays in the note for a later undo. With nothing left, the change is
 * closed. apt fails the undo only in `installGood`, which installs the packages of the last good definition.
 * That also restores the `carried` packages: they came as files, so no mirror is asked for them.
 */
function* undoPackages(run: TaskRun, carried: readonly string[] = [], installGood?: () => Ending): Ending {
  const { change } = readNote(run);
  if (change === undefined) return installGood === undefined ? null : yield* installGood();
  const fromMirror = { ...change, earlier: change.earlier.filter(({ name }) => !carried.includes(name)) };
  // The change's source list may offer an earlier version that the restored list lacks, so try with both.
  if (readNote(run).sourceList !== change.earlierSourceList) yield* bringBack(run, fromMirror);
  const listFailure = yield* restoreSourceList(run, change.earlierSourceList);
  yield* bringBack(run, fromMirror);
  const failure = installGood === undefined ? null : yield* installGood();
  // A broken new package can go only now, if the version that was just replaced depended on it.
  yield* removeBroken(run, change);
  const left = (yield* dueIn(run, change)).map(describeLeft).concat(listFailure?.message ?? []);
  const stop = run.stopped('prepare');
  if (stop !== null) return stop;
  if (left.length === 0)
    return failure ?? (yield* run.flush('prepare', 'apt')) ?? amendNote(run, { change: undefined });
  // A failed undo is retried, so do not record the remaining packages in `notUndone` yet.
  if (failure !== null) return { ...failure, message: `${left.join(', ')}; ${failure.message}` };
  run.notUndone = left.join(', ');
  run.remarks.push(run.notUndone);
  return null;
}

/**
 * Removes the change's broken new packages, and installs the earlier versions of the others that `isDue`
 * names.
 */
function* bringBack(run: TaskRun, change: PackageChange): Steps<void> {
  yield* removeBroken(run, change);
  const altered = (yield* alteredIn(run, change)).filter(({ version }) => version !== null);
  const due = altered.filter((one) => isDue(one, change));
  const present = altered.filter((one) => !isAbsent(one.now) || due.includes(one));
  const pinned = (some: readonly Altered[]) => some.map(({ name, version }) => `${name}=${version}`);
  // A package may need its libraries at its own version, or at their earlier versions. Finally try each
  // package alone, so that an unavailable version blocks no other package.
  const tries = [
    pinned(due),
    pinned(present.filter(({ version }) => due.some((one) => one.version === version))),
    pinned(present),
    ...due.map((one) => (isAbsent(one.now) ? [one.name] : pinned([one]))),
  ];
  for (const entries of new Map(tries.map((one) => [one.join(), one])).values()) {
    if ((yield* dueIn(run, change)).every(({ version }) => version === null)) return;
    yield* installAll({ run, wanted: entries.map(readPackage) });
  }
}

/** apt's plan is refused if it removes any other package. */
function* removeBroken(run: TaskRun, change: PackageChange): Steps<void> {
  const broken = (yield* dueIn(run, change)).filter(({ version }) => version === null);
  if (broken.length > 0)
    yield* installAll({ run, wanted: broken.map(({ name }) => readPackage(`${name}-`)) });
}

function* alteredIn(run: TaskRun, { earlier }: PackageChange): Steps<readonly Altered[]> {
  const names = earlier.map(({ name }) => name);
  const known = yield* knownPackages(run, names);
  if ('kind' in known) {
    run.remarks.push(known.message);
    return [];
  }
  return earlier
    .map((one) => ({ ...one, now: findPackage(known, one.name) }))
    .filter(({ version, now }) => isBroken(now) || version !== (isAbsent(now) ? null : now?.version));
}

function* dueIn(run: TaskRun, change: PackageChange): Steps<readonly Altered[]> {
  return (yield* alteredIn(run, change)).filter((one) => isDue(one, change));
}

/** Whether an undo must restore or remove a package that the change has altered. */
function isDue({ version, role, now }: Altered, { isInstalled }: PackageChange): boolean {
  if (isBroken(now)) return true;
  if (role === 'removed') return isAbsent(now) && isInstalled !== true;
  return role === 'listed' && version !== null;
}

function describeLeft({ name, version, now }: Altered): string {
  if (version === null) return `${name} stays ${now?.state}, because apt cannot remove it alone`;
  return `${name} stays ${isAbsent(now) ? 'removed' : `at ${now?.version}`}, because apt cannot install ${version}`;
}

/** A failure is only a remark, because the other steps of the repair may be what brings the mirror back. */
export function* installMissing(run: TaskRun): Steps<void> {
  const { packages = [] } = run.definition;
  const named = packages.filter((entry) => !isCarriedPackage(entry)).map(readPackage);
  const carried = named.length < packages.length ? (recordOfCopies(run)?.packages ?? []) : [];
  const names = [...named.filter(({ isRemoval }) => !isRemoval), ...carried].map(({ name }) => name);
  const known = yield* knownPackages(run, names);
  if ('kind' in known) return void run.remarks.push(known.message);
  const isMissing = (name: string) => isAbsent(findPackage(known, name));
  if (!names.some(isMissing)) return;
  const failure = yield* withListed(run, function* (listed) {
    const wanted = listed
      .filter(({ isRemoval }) => !isRemoval)
      .map((one) =>
        isMissing(one.name) ? one : readPackage(`${one.name}=${findPackage(known, one.name)?.version}`),
      );
    return (
      (yield* addRepositories(run, false)) ??
      (yield* answerDebconf(run)) ??
      (yield* installAll({ run, wanted })) ??
      (yield* run.flush('prepare', 'apt'))
    );
  });
  run.remarks.push(failure?.message ?? `installed what was missing: ${names.filter(isMissing).join(', ')}`);
}

/** After the steps of an undo. With a last good state, a `prepare` follows and undoes the packages. */
export function* afterUndoSteps(run: TaskRun, hasGoodState: boolean, isAfterFailure: boolean): Ending {
  if (!hasGoodState) return yield* undoPackages(run);
  if (isAfterFailure && !readNote(run).change?.earlier.length) yield* installMissing(run);
  return null;
}

/**
 * What comes before an app's packages: `repositories` and `debconf`.
 *
 * One bad source stops apt for the whole machine. So all repositories of an app are one file, with their keys
 * inside, and a new text stays only if apt can use it. The app's note has the last such text, so an untested
 * text is recognised after a power cut. `isChange`: an undo may have to bring the earlier list back.
 */
function* addRepositories(run: TaskRun, isChange: boolean): Ending {
  const text = yield* wantedList(run);
  if (typeof text === 'object') return failed('repositories', text);
  const accepted = readNote(run).sourceList;
  if (text === accepted) return yield* restoreSourceList(run, text);
  const path = yield* listPath(run);
  if (typeof path === 'object') return failed('repositories', path);
  // An empty text makes a later task delete the file, should this one be cut short.
  const begun = {
    sourceList: accepted ?? '',
    isRemoved: false,
    ...(isChange && { change: openChange(run) }),
  };
  const problem =
    amendNote(run, begun) ??
    (yield* putList(run, path, text)) ??
    (text === undefined ? null : yield* tryList(run, path));
  if (problem === null) return amendNote(run, { sourceList: text });
  const stuck = yield* putList(run, path, accepted);
  const end = stuck === null ? 'The new source was taken back' : stuck.message;
  return failed('repositories', { message: `${problem.message.replace(/\.$/, '')}. ${end}` });
}

/** Brings back a text that apt has accepted before. Undefined deletes the list. */
function* restoreSourceList(run: TaskRun, text: string | undefined): Ending {
  if (text === undefined && readNote(run).sourceList === undefined) return null;
  const path = yield* listPath(run);
  const problem = typeof path === 'object' ? path : yield* putList(run, path, text);
  const { sourceList, isRemoved } = readNote(run);
  const isNoted = sourceList === text && isRemoved !== true;
  const failure =
    failed('repositories', problem) ??
    (isNoted ? null : amendNote(run, { sourceList: text, isRemoved: false }));
  yield* keepAptWorking(run);
  return failure;
}

function* answerDebconf(run: TaskRun): Ending {
  const { debconf } = run.definition;
  if (debconf === undefined) return null;
  const input = `${debconf.join('\n')}\n`;
  return failed('debconf', yield* whenUnlocked(run, () => act(run, ['debconf-set-selections', '-'], input)));
}

function* wantedList(run: TaskRun): Steps<string | undefined | SourceListFailure> {
  const { repositories } = run.definition;
  if (repositories === undefined) return undefined;
  const asked = yield* askApt(run, ['/bin/sh', '-c', '. /etc/os-release; printf %s "$VERSION_CODENAME"']);
  if ('kind' in asked) return asked;
  return asked.output === '' && repositories.some(({ suite }) => suite === undefined)
    ? { message: '/etc/os-release has no VERSION_CODENAME: write `suite`' }
    : sourceListText(run.app, repositories, asked.output);
}

/**
 * apt reads the list together with the machine's own, and fetches from it alone: another source that is down
 * must not fail this one.
 */
function* tryList(run: TaskRun, path: string): Steps<SourceListFailure | null> {
  const unread = yield* resolveConflicts(run);
  if (unread !== null) return unread;
  const alone = [`Dir::Etc::sourcelist=${path}`, 'Dir::Etc::sourceparts=-', 'APT::Get::List-Cleanup=false'];
  return yield* whenUnlocked(run, () =>
    act(run, [...updateLists, ...alone.flatMap((option) => ['-o', option])]),
  );
}

function failed(field: string, problem: SourceListFailure | null): ChangeFailure | null {
  return problem && { step: 'prepare', message: `${field}: ${problem.message}` };
}
