/** The system's users by name: the same user may have another number on another machine. */
import { spawnSync } from 'node:child_process';
import { userInfo } from 'node:os';
import { orElse } from './file-reason.ts';

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

export interface Account extends Owner {
  readonly name: string;
  readonly home: string;
}

const lookUpMsMax = 10_000;

/** Null when the machine has no such user. `user` is a name or a number. */
export function findAccount(user: string): Account | null {
  return (user === 'root' ? ownRootAccount() : null) ?? askForAccount(user);
}

/**
 * Null unless this process is root. The helper looks up the app's user for each health check, and starting
 * `getent` is costly. Other users may come from a directory service, whose answer needs a time limit.
 */
function ownRootAccount(): Account | null {
  if (process.geteuid?.() !== 0) return null;
  const own = orElse(() => userInfo(), null, 'ERR_SYSTEM_ERROR');
  return own?.username === 'root' ? { name: 'root', uid: own.uid, gid: own.gid, home: own.homedir } : null;
}

function askForAccount(user: string): Account | null {
  const [name, , uid, gid, , home] = askSystem('getent', 'passwd', user)?.split(':') ?? [];
  if (name === undefined || home === undefined) return null;
  return { name, uid: Number(uid), gid: Number(gid), home };
}

/** Null when the system has no name for the number. */
export function userName(uid: number): string | null {
  return askSystem('id', '-un', String(uid));
}

/** Null when the system has no such user. */
export function userNamed(name: string): Owner | null {
  const [uid, gid] = [askSystem('id', '-u', name), askSystem('id', '-g', name)];
  return uid === null || gid === null ? null : { uid: Number(uid), gid: Number(gid) };
}

/** Null when the system has no such user. */
export function groupsOfUser(name: string): readonly number[] | null {
  return askSystem('id', '-G', name)?.split(' ').map(Number) ?? null;
}

export function groupName(gid: number): string | null {
  return askSystem('getent', 'group', String(gid))?.split(':')[0] ?? null;
}

/** Null when the system has no such group. */
export function groupNamed(name: string): number | null {
  const gid = askSystem('getent', 'group', name)?.split(':')[2];
  return gid === undefined ? null : Number(gid);
}

function askSystem(program: 'id' | 'getent', question: string, name: string): string | null {
  const { status, stdout } = spawnSync(program, [question, '--', name], {
    encoding: 'utf8',
    timeout: lookUpMsMax,
  });
  const answer = status === 0 ? stdout.trim() : '';
  return answer === '' ? null : answer;
}
