/**
 * Judges who can change what a path leads to. A path is trusted when only the given users can write the
 * directories on its way, so nobody else can put a link there between this look and the use of the path.
 */

import { lstatSync, readlinkSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { fileReason, groupNamed } from '../../support/files/index.ts';
import { pathsOf, pathsOfCommand, sharesAmong, withoutLinks } from '../apps/index.ts';
import type { AppDefinition, AppRender } from '../apps/rules/app-types.ts';
import {
  chownPrepare,
  commandsOf,
  entriesAt,
  isDirectoryTarget,
  someFileOf,
  trustedFilesOf,
} from '../apps/rules/index.ts';
import { type Account, accountOf, forgetAccounts, groupsOfAccount, noAccount, ownUsers } from './accounts.ts';
import type { NotedOwner } from './noted-owners.ts';

/** As many as Linux follows. */
const linksMax = 40;
const writableByOthers = 0o022;
/**
 * Everybody may add a name to such a directory, as to /tmp, and nobody may replace the name of another user.
 */
const sticky = 0o1000;

export interface Occasion {
  /**
   * `new`: a definition that is not confirmed here is about to place files, so noted owners are not trusted.
   * `back`: a good state is restored as far as possible, so the paths of its commands are checked only when
   * they start. `other`: no file is placed. `advance`: as `other`, before the definition is accepted. Each
   * task is judged again.
   */
  readonly is: 'new' | 'back' | 'other' | 'advance';
  readonly noted: readonly NotedOwner[];
}

/**
 * Why another user could steer this app, with what to do; null when none can. `searched` is the `PATH` of
 * commands.
 */
export function untrustedPart(
  definition: AppDefinition,
  account: Account,
  searched?: string,
  occasion: Occasion = { is: 'other', noted: [] },
): string | null {
  const words = commandsOf(definition).flatMap(([, { command }]) => command);
  if (occasion.is === 'advance' && sharesAmong(() => [...pathsOf(definition), ...words]).length > 0)
    return null;
  const users = [...ownUsers(), account.uid];
  forgetAccounts();
  const problems = [
    ...trustedFilesOf({ ...definition, signal: null }).map((path) => pathProblem(path, users)),
    ...definition.render.map((file) => targetProblem(file, account, occasion)),
    ...(occasion.is === 'back' ? [] : stepProblems(definition, users, occasion, searched)),
  ];
  const problem = problems.find((found) => found !== null);
  const who = account.uid === 0 ? 'root' : `root and ${account.name}`;
  return problem === undefined ? null : `${problem}. Only ${who} may change what ${definition.name} uses`;
}

/**
 * The final check of paths, made when a command starts or a signal is sent. It makes no exception for noted
 * owners.
 */
export function untrustedPath(paths: readonly string[], user?: string): string | null {
  forgetAccounts();
  const users = withUser(ownUsers(), user);
  if (users === null) return noAccount(user ?? '');
  return paths.map((path) => pathProblem(path, users)).find((problem) => problem !== null) ?? null;
}

/** Foresees what `untrustedPath` will say, so that a task fails before it touches anything. */
function stepProblems(
  definition: AppDefinition,
  own: readonly number[],
  { is, noted }: Occasion,
  searched?: string,
) {
  const trusted = is === 'new' ? own : [...own, ...uidsOf(noted)];
  const setsOwner = ({ owner, source, target }: AppRender) =>
    owner !== undefined || (source !== undefined && noted.some((note) => note.target === target));
  const ofCommands = commandsOf(definition).flatMap(([, command]) => {
    const users = withUser(trusted, command.user);
    // An earlier step may create the user.
    if (users === null) return [];
    // A file whose owner the change sets may be anybody's until then.
    const isTarget = (path: string) =>
      path !== command.working_directory && entriesAt(definition, path).some(setsOwner);
    return pathsOfCommand(command, searched).map((path) =>
      pathProblem(path, users, { isTarget: isTarget(path) }),
    );
  });
  return [...trustedFilesOf(definition).map((path) => pathProblem(path, trusted)), ...ofCommands];
}

/** Null when the machine has no such user. */
function withUser(users: readonly number[], user: string | undefined): readonly number[] | null {
  if (user === undefined) return users;
  const account = accountOf(user);
  return account && [...users, account.uid];
}

function uidsOf(noted: readonly NotedOwner[]): readonly number[] {
  return noted.flatMap(({ owner }) => accountOf(owner)?.uid ?? []);
}

/**
 * In another user's directory, an entry cannot have its `owner`, nor a group that this user is not in.
 * Demanding them would cause endless repairs.
 */
export function withPossibleOwner(file: AppRender): AppRender {
  const { owner, group, ...rest } = file;
  const uid = obstacleForRoot(someFileOf(file.target))?.uid;
  const holder = uid === undefined ? null : accountOf(String(uid));
  if (holder === null || uid === accountOf(owner ?? 'root')?.uid) return file;
  return group !== undefined && groupsOfAccount(holder).includes(groupNamed(group) ?? -1)
    ? { ...rest, group }
    : rest;
}

/** The first place on a way that another user can change. */
export interface UntrustedPlace {
  readonly problem: string;
  /** The owner of a parent directory, if that owner causes the refusal. */
  readonly uid?: number;
}

interface Trust {
  readonly users: readonly number[];
  /** A target itself may be anybody's: it is replaced, and never followed or run. */
  readonly isTarget: boolean;
  /** Whether a further user may own this parent directory. Such a user may own no symbolic link. */
  readonly mayOwn?: (directory: string, uid: number) => boolean;
  /** The advice for a directory of another user. */
  readonly remedy?: (directory: string, user: Account) => string;
}

export function pathProblem(
  path: string,
  users: readonly number[],
  { isTarget = false } = {},
): string | null {
  return obstacleOn(path, { users, isTarget })?.problem ?? null;
}

/** Null when root can use the target with its own rights. */
export function obstacleForRoot(target: string): UntrustedPlace | null {
  return obstacleOn(target, { users: [0], isTarget: true });
}

function targetProblem(file: AppRender, account: Account, { is, noted }: Occasion): string | null {
  const target = someFileOf(file.target);
  if (account.uid !== 0) return pathProblem(target, [...ownUsers(), account.uid], { isTarget: true });
  const owner = file.owner === undefined ? null : accountOf(file.owner);
  const isNoted = (directory: string, uid: number) =>
    uidsOf(noted.filter((note) => areNested(directory, withoutLinks(note.target)))).includes(uid);
  const obstacle = obstacleOn(target, {
    users: ownUsers(),
    isTarget: true,
    mayOwn: (directory, uid) => uid === owner?.uid || (is !== 'new' && isNoted(directory, uid)),
    remedy(directory, { name, uid }) {
      const [keep, handOver] = [
        `give the file \`owner: ${name}\``,
        `write \`${chownPrepare(file, directory)}\``,
      ];
      if (!isNoted(directory, uid)) return `${keep}, or use another place`;
      // The likelier cure comes first, because the leader gets only the beginning of a long reason.
      return isDirectoryTarget(file.target) ? `${handOver}, or ${keep}` : `${keep}, or ${handOver}`;
    },
  });
  return obstacle?.problem ?? null;
}

function areNested(one: string, other: string): boolean {
  return `${one}/`.startsWith(`${other}/`) || other.startsWith(`${one}/`);
}

function obstacleOn(path: string, trust: Trust): UntrustedPlace | null {
  try {
    const found = walk(path, trust);
    return found && { ...found, problem: `${path} is not safe: ${found.problem}` };
  } catch (error) {
    return { problem: `${path} cannot be looked at: ${fileReason(error)}` };
  }
}

function walk(path: string, trust: Trust): UntrustedPlace | null {
  const { users, isTarget } = trust;
  const left = path.split('/').filter(Boolean);
  let directory = '/';
  let above = lstatSync(directory);
  let links = 0;
  for (let name = left.shift(); name !== undefined; name = left.shift()) {
    const isLast = left.length === 0;
    const closed = writerObstacle(directory, above, trust);
    if (closed !== null) return closed;
    const here = join(directory, name);
    const entry = lstatSync(here, { throwIfNoEntry: false });
    const planted = plantedObstacle(here, entry, above, trust);
    if (entry === undefined) return isLast && isTarget ? null : planted;
    if (planted !== null || (isLast && isTarget)) return planted;
    if (entry.isSymbolicLink()) {
      if (!users.includes(entry.uid) && !users.includes(above.uid))
        return { problem: `${here} is a symbolic link of another user (name the place that it leads to)` };
      links += 1;
      if (links > linksMax) return { problem: 'its links lead in a circle' };
      const destination = readlinkSync(here);
      left.unshift(...destination.split('/').filter(Boolean));
      if (destination.startsWith('/')) [directory, above] = ['/', lstatSync('/')];
    } else if (isLast) return writerObstacle(here, entry, trust);
    else [directory, above] = [here, entry];
  }
  return null;
}

/**
 * In a directory that others can write, such as /tmp, another user may have made the entry, or can still make
 * a missing one.
 */
function plantedObstacle(
  path: string,
  entry: Stats | undefined,
  above: Stats,
  trust: Trust,
): UntrustedPlace | null {
  if ((above.mode & writableByOthers) === 0) return null;
  if (entry === undefined) return { problem: `it is missing, and everybody can make ${path}` };
  return trust.users.includes(entry.uid) ? null : writerObstacle(path, entry, trust);
}

function writerObstacle(path: string, entry: Stats, { users, mayOwn, remedy }: Trust): UntrustedPlace | null {
  const { uid, mode } = entry;
  const isDirectory = entry.isDirectory();
  if (!users.includes(uid) && !(isDirectory && mayOwn?.(path, uid))) {
    const user = accountOf(String(uid));
    const ofAccount = (account: Account) =>
      isDirectory && remedy
        ? remedy(path, account)
        : `use another place, chown it, or write \`user: ${account.name}\``;
    const advice = user === null ? 'use another place, or chown it' : ofAccount(user);
    return {
      problem: `${path} belongs to ${user?.name ?? `user ${uid}`} (${advice})`,
      ...(isDirectory && { uid }),
    };
  }
  const isOpen = (mode & writableByOthers) !== 0 && !(isDirectory && (mode & sticky) !== 0);
  return isOpen ? { problem: `other users can write ${path} (run chmod go-w ${path})` } : null;
}
