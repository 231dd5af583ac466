/** The owner and the group that a file of a system app names. */
import { groupNamed, userNamed } from '../files/index.ts';
import type { FileOwner } from '../ports/app-actions.ts';
import { type Failed, failed } from './action-failure.ts';
import type { AppRender } from './rules/app-types.ts';

// i[impl app.owner]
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

export function hasOwner(file: Required<FileOwner>, { uid = file.uid, gid = file.gid }: FileOwner): boolean {
  return file.uid === uid && file.gid === gid;
}
