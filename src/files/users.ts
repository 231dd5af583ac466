/** The system's users by name: the same user may have another number on another machine. */
import { spawnSync } from 'node:child_process';

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

export interface Account {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

const lookUpMsMax = 10_000;

/** Null when the machine has no such user. `user` is a name or a number. */
export function findAccount(user: string): Account | null {
  const { status, stdout } = spawnSync('getent', ['passwd', '--', user], {
    encoding: 'utf8',
    timeout: lookUpMsMax,
  });
  const [name, , uid, gid, , home] = status === 0 ? stdout.trim().split(':') : [];
  if (name === undefined || home === undefined) return null;
  return { name, uid: Number(uid), gid: Number(gid), home };
}

/** Null when the system has no name for the number. */
export function userName(uid: number): string | null {
  return askSystem('-un', String(uid));
}

/** Null when the system has no such user. */
export function userNamed(name: string): Owner | null {
  const [uid, gid] = [askSystem('-u', name), askSystem('-g', name)];
  return uid === null || gid === null ? null : { uid: Number(uid), gid: Number(gid) };
}

/** Null when the system has no such user. */
export function groupsOfUser(name: string): readonly number[] | null {
  return askSystem('-G', name)?.split(' ').map(Number) ?? null;
}

export function groupName(gid: number): string | null {
  return groupEntry(String(gid))[0] ?? null;
}

/** Null when the system has no such group. */
export function groupNamed(name: string): number | null {
  const gid = groupEntry(name)[2];
  return gid === undefined ? null : Number(gid);
}

function groupEntry(group: string): readonly string[] {
  const { status, stdout } = spawnSync('getent', ['group', '--', group], {
    encoding: 'utf8',
    timeout: lookUpMsMax,
  });
  return status === 0 ? stdout.split(':') : [];
}

function askSystem(question: '-un' | '-u' | '-g' | '-G', user: string): string | null {
  const { status, stdout } = spawnSync('id', [question, '--', user], {
    encoding: 'utf8',
    timeout: lookUpMsMax,
  });
  const answer = status === 0 ? stdout.trim() : '';
  return answer === '' ? null : answer;
}
