/** The owner and the group that a file of a system app names. */
import { existsSync, statSync } from 'node:fs';
import { groupNamed, groupsOfUser, userNamed } from '../../../support/files/index.ts';
import type { FileOwner } from '../ports/app-actions.ts';
import { type AppRender, directoriesAbove } from '../rules/index.ts';
import { type Failed, failed } from './action-failure.ts';

/** Names are looked up at each use, because the app's `prepare` may be what creates them. */
export function ownerOf({ target, owner, group }: AppRender): FileOwner | Failed {
  const user = owner === undefined ? undefined : userNamed(owner);
  const gid = group === undefined ? undefined : groupNamed(group);
  const lacks = (what: string) =>
    failed(
      'file',
      `this machine has no ${what} for ${target}: create it in \`prepare\`, or name another one`,
    );
  if (user === null) return lacks(`user ${owner}`);
  if (gid === null) return lacks(`group ${group}`);
  return { ...(user === undefined ? {} : { uid: user.uid }), ...(gid === undefined ? {} : { gid }) };
}

/**
 * In a directory of another user, root has only that user's rights. Those rights must suffice to reach the
 * files and set their group.
 */
export function canOwnDirectories(render: AppRender): boolean {
  const owner = ownerOf(render);
  if ('ok' in owner) return false;
  if (render.owner === undefined || owner.uid === process.getuid?.()) return true;
  const groups = groupsOfUser(render.owner) ?? [];
  const isPassable = (directory: string) => {
    const { mode, uid, gid } = statSync(directory);
    return (mode & (uid === owner.uid ? 0o100 : groups.includes(gid) ? 0o010 : 0o001)) !== 0;
  };
  const hasGroup = owner.gid === undefined || groups.includes(owner.gid);
  return hasGroup && directoriesAbove(render.target).filter(existsSync).every(isPassable);
}

export function hasOwner(file: Required<FileOwner>, { uid = file.uid, gid = file.gid }: FileOwner): boolean {
  return file.uid === uid && file.gid === gid;
}
