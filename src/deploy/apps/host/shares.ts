/**
 * Network shares and FUSE mounts. Every call on a share blocks while its server is off, so shares are
 * recognised from the mount table.
 */

import { lstatSync, readlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { mountTable, orElse } from '../../../support/files/index.ts';
import { type AppDefinition, commandsOf, trustedFilesOf } from '../rules/index.ts';
import { sharePoints } from './flush-disks.ts';

/** As many as Linux follows. */
const linksMax = 40;

/** Read once in a turn of the event loop, which may ask about thousands of paths. */
let points: ReadonlySet<string> | null = null;

let mayWait = false;

/**
 * For the helper and for workers. They treat a share as any disk, because they must know where its links
 * lead.
 */
export function waitForShares(): void {
  mayWait = true;
}

function currentPoints(): ReadonlySet<string> {
  if (points === null) queueMicrotask(() => (points = null));
  points ??= sharePoints(mayWait ? '' : mountTable());
  return points;
}

/**
 * Null for a path that enters no share. Otherwise the innermost mount point, and the path with the links
 * before the first share resolved.
 */
export function shareOf(path: string): { readonly point: string; readonly path: string } | null {
  const points = currentPoints();
  const names = points.size === 0 ? [] : path.split('/');
  for (let [here, links] = ['/', 0]; names.length > 0 && links < linksMax;) {
    const next = join(here, names.shift() ?? '');
    if (points.has(next)) return innermostShare(points, join(next, ...names), next);
    const link = linkAt(next);
    if (link === null) here = next;
    else {
      names.unshift(...link.split('/'));
      [here, links] = [link.startsWith('/') ? '/' : here, links + 1];
    }
  }
  return null;
}

/** The shares below an automounter's root have different servers. */
function innermostShare(points: ReadonlySet<string>, path: string, outer: string) {
  let point = path;
  while (point !== '/' && !points.has(point)) point = dirname(point);
  return { point: point === '/' ? outer : point, path };
}

/**
 * The mount points of the shares that these paths enter. A machine without shares does not ask for the paths.
 */
export function sharesAmong(paths: () => readonly string[]): readonly string[] {
  if (currentPoints().size === 0) return [];
  const absolute = [...new Set(paths())].filter((path) => path.startsWith('/'));
  return [...new Set(absolute.flatMap((path) => shareOf(path)?.point ?? []))];
}

/** The app's files, programs and working directories. */
export function pathsOf(definition: AppDefinition): readonly string[] {
  return [
    ...definition.render.flatMap(({ target, template_file }) => [target, template_file]),
    ...trustedFilesOf(definition),
    ...commandsOf(definition).flatMap(([, { command, working_directory }]) => [
      command[0],
      working_directory,
    ]),
  ].flatMap((path) => path ?? []);
}

function linkAt(path: string): string | null {
  const isLink = () => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink();
  // After an error, no other call gets past this name either.
  return orElse(() => (isLink() ? readlinkSync(path) : null), null);
}
