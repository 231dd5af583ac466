/** The users of this machine, as its name service knows them. */
import { spawnSync } from 'node:child_process';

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

export function noAccount(user: string): string {
  return `this machine has no user ${user}: make it with useradd, or name another one`;
}

/** Root, and the user of this process where that is another one. */
export function ownUsers(): readonly number[] {
  return [0, process.getuid?.() ?? 0];
}
