/**
 * Judges who can change what a path leads to. A path is trusted when only the given users can write the directories on
 * its way, so nobody else can put a link there between this look and the use of the path.
 */

import { lstatSync, readlinkSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { commandPaths } from '../apps/index.ts';
import type { AppDefinition, AppRender } from '../apps/rules/app-types.ts';
import { someFileOf } from '../apps/rules/index.ts';
import { fileReason } from '../files/index.ts';
import { type Account, accountOf, forgetAccounts, ownUsers } from './accounts.ts';

/** As many as Linux follows. */
const linksMax = 40;
const writableByOthers = 0o022;
/** Everybody may add a name to such a directory, as to /tmp, and nobody may replace the name of another user. */
const sticky = 0o1000;

// i[impl helper.trusted-paths]
/** Why another user could steer this app, with what to do; null when none can. `searched` is the `PATH` of commands. */
export function untrustedPart(definition: AppDefinition, account: Account, searched?: string): string | null {
  const users = [...ownUsers(), account.uid];
  forgetAccounts();
  const problems = [
    ...commandPaths(definition, searched).map((path) => pathProblem(path, users)),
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
    owner: owner === undefined ? undefined : accountOf(owner)?.uid,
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
  let above = lstatSync(directory);
  let links = 0;
  for (let name = left.shift(); name !== undefined; name = left.shift()) {
    const isLast = left.length === 0;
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
      if (destination.startsWith('/')) [directory, above] = ['/', lstatSync('/')];
    } else if (isLast) return writerObstacle(here, entry, trust);
    else [directory, above] = [here, entry];
  }
  return null;
}

function writerObstacle(path: string, entry: Stats, { users, owner, remedy }: Trust): Obstacle | null {
  const { uid, mode } = entry;
  const isDirectory = entry.isDirectory();
  if (!users.includes(uid) && !(isDirectory && uid === owner)) {
    const user = accountOf(String(uid))?.name;
    const ofAccount = (name: string) =>
      isDirectory && remedy ? remedy(name) : `use another place, chown it, or write \`user: ${name}\``;
    const advice = user === undefined ? 'use another place, or chown it' : ofAccount(user);
    return {
      problem: `${path} belongs to ${user ?? `user ${uid}`} (${advice})`,
      ...(isDirectory && { uid }),
    };
  }
  const isOpen = (mode & writableByOthers) !== 0 && !(isDirectory && (mode & sticky) !== 0);
  return isOpen ? { problem: `other users can write ${path} (run chmod go-w ${path})` } : null;
}
