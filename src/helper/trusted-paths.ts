/**
 * Judges who can change what a path leads to. A path is trusted when only the given users can write the directories on
 * its way, so nobody else can put a link there between this look and the use of the path.
 */

import { accessSync, constants, lstatSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import type { AppCommand, AppDefinition, AppRender } from '../apps/rules/app-types.ts';
import { commandsOf, someFileOf, trustedFilesOf } from '../apps/rules/index.ts';
import { fileReason } from '../files/index.ts';
import { type Account, findAccount, ownUsers } from './accounts.ts';

/** As many as Linux follows. */
const linksMax = 40;
const writableByOthers = 0o022;
/** Everybody may add a name to such a directory, as to /tmp, and nobody may replace the name of another user. */
const sticky = 0o1000;
const interpreters = /^(?:(?:ba|da|k|z)?sh|env|node|perl|php|python|ruby)[\d.]*$/;

// i[impl helper.trusted-paths]
/** Why another user could steer this app, with what to do; null when none can. `searched` is the `PATH` of commands. */
export function untrustedPart(definition: AppDefinition, account: Account, searched: string): string | null {
  const users = [...ownUsers(), account.uid];
  const read = [
    ...trustedFilesOf(definition),
    ...commandsOf(definition).flatMap(([, command]) => pathsOf(command, searched)),
  ];
  const problems = [
    ...read.map((path) => pathProblem(path, users)),
    ...definition.render.map((file) => targetProblem({ ...file, target: someFileOf(file.target) }, account)),
  ];
  const problem = problems.find((found) => found !== null);
  const who = account.uid === 0 ? 'root' : `root and ${account.name}`;
  return problem === undefined ? null : `${problem}. Only ${who} may change what ${definition.name} uses`;
}

/** The first place on a way that another user can change. */
export interface Obstacle {
  readonly problem: string;
  /** The owner of a parent directory, if that owner causes the refusal. */
  readonly uid?: number;
}

interface Trust {
  readonly users: readonly number[];
  /** A target itself may be anybody's: it is replaced, and never followed or run. */
  readonly isTarget: boolean;
  /** A further user who may own parent directories, but no symbolic link. */
  readonly owner?: number | undefined;
  /** The advice for a directory of another user. */
  readonly remedy?: (user: string) => string;
}

export function pathProblem(
  path: string,
  users: readonly number[],
  { isTarget = false } = {},
): string | null {
  return obstacleOn(path, { users, isTarget })?.problem ?? null;
}

/** Null when root can use the target with its own rights. */
export function obstacleForRoot(target: string): Obstacle | null {
  return obstacleOn(target, { users: [0], isTarget: true });
}

// i[impl helper.owners-files]
function targetProblem({ target, owner }: AppRender, { uid }: Account): string | null {
  if (uid !== 0) return pathProblem(target, [...ownUsers(), uid], { isTarget: true });
  const obstacle = obstacleOn(target, {
    users: ownUsers(),
    isTarget: true,
    owner: owner === undefined ? undefined : findAccount(owner)?.uid,
    remedy: (user) => `give the file \`owner: ${user}\`, or use another place`,
  });
  return obstacle?.problem ?? null;
}

function obstacleOn(path: string, trust: Trust): Obstacle | null {
  try {
    const found = walk(path, trust);
    return found && { ...found, problem: `${path} is not safe: ${found.problem}` };
  } catch (error) {
    return { problem: `${path} cannot be looked at: ${fileReason(error)}` };
  }
}

function walk(path: string, trust: Trust): Obstacle | null {
  const { users, isTarget } = trust;
  const left = path.split('/').filter(Boolean);
  let directory = '/';
  let links = 0;
  for (let name = left.shift(); name !== undefined; name = left.shift()) {
    const isLast = left.length === 0;
    const above = lstatSync(directory);
    const isShared = (above.mode & writableByOthers) !== 0;
    const closed = writerObstacle(directory, above, trust);
    if (closed !== null) return closed;
    const here = join(directory, name);
    const entry = lstatSync(here, { throwIfNoEntry: false });
    if (entry === undefined)
      return isShared && !(isTarget && isLast)
        ? { problem: `it is missing, and everybody can make ${here}` }
        : null;
    const isForeign = !users.includes(entry.uid);
    const taken = isShared && isForeign ? writerObstacle(here, entry, trust) : null;
    if (taken !== null || (isLast && isTarget)) return taken;
    if (entry.isSymbolicLink()) {
      if (isForeign && !users.includes(above.uid))
        return { problem: `${here} is a symbolic link of another user (name the place that it leads to)` };
      links += 1;
      if (links > linksMax) return { problem: 'its links lead in a circle' };
      const destination = readlinkSync(here);
      left.unshift(...destination.split('/').filter(Boolean));
      if (destination.startsWith('/')) directory = '/';
    } else if (isLast) return writerObstacle(here, entry, trust);
    else directory = here;
  }
  return null;
}

function writerObstacle(path: string, entry: Stats, { users, owner, remedy }: Trust): Obstacle | null {
  const { uid, mode } = entry;
  const isDirectory = entry.isDirectory();
  if (!users.includes(uid) && !(isDirectory && uid === owner)) {
    const user = findAccount(String(uid))?.name ?? `user ${uid}`;
    const advice =
      isDirectory && remedy ? remedy(user) : `use another place, chown it, or write \`user: ${user}\``;
    return { problem: `${path} belongs to ${user} (${advice})`, ...(isDirectory && { uid }) };
  }
  const isOpen = (mode & writableByOthers) !== 0 && !(isDirectory && (mode & sticky) !== 0);
  return isOpen ? { problem: `other users can write ${path} (run chmod go-w ${path})` } : null;
}

/** The program, the places that are searched before it is found, its directory, and the script of an interpreter. */
function pathsOf(
  { command: [program = '', ...words], working_directory }: AppCommand,
  searched: string,
): string[] {
  const places = program.includes('/')
    ? [program]
    : searched.split(':').map((directory) => resolve(working_directory ?? '/', directory, program));
  const found = places.findIndex(isProgram);
  const first = words.findIndex((word) => !word.startsWith('-'));
  const isInline = words.slice(0, first).some((word) => /^-[a-z]*c$/.test(word));
  const hasScript = interpreters.test(basename(program)) && first !== -1 && !isInline;
  const script = resolve(working_directory ?? '/', words[first] ?? '');
  return [
    ...(found === -1 ? places : places.slice(0, found + 1)),
    ...(working_directory === null ? [] : [working_directory]),
    ...(hasScript && (words[first]?.startsWith('/') || isThere(script)) ? [script] : []),
    // The script may come behind the value of an option, or behind a variable of `env`.
    ...(hasScript ? words.filter((word) => word.startsWith('/') && isFile(word)) : []),
  ];
}

function isFile(path: string): boolean {
  return isThere(path) && statSync(path).isFile();
}

function isProgram(path: string): boolean {
  return isThere(path, constants.X_OK) && !statSync(path).isDirectory();
}

function isThere(path: string, access: number = constants.F_OK): boolean {
  try {
    accessSync(path, access);
    return true;
  } catch {
    // Missing, or a word that is no path.
    return false;
  }
}
