/** Network shares and FUSE mounts. Every call on a share blocks while its server is off, so shares are recognised from the mount table. */
import { spawn } from 'node:child_process';
import { lstatSync, readlinkSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { mountTable } from '../files/index.ts';
import { sharePoints } from './flush-disks.ts';
import { type AppDefinition, commandsOf, trustedFilesOf } from './rules/index.ts';

/** As many as Linux follows. */
const linksMax = 40;
/** A server may first have to wake its disks. */
const answerMsMax = 30_000;

/** Read once in a turn of the event loop, which may ask about thousands of paths. */
let points: ReadonlySet<string> | null = null;
/** By mount point: the question that is still open. So a share that hangs takes one process, however many apps use it. */
const questions = new Map<string, Promise<string | null>>();

let mayWait = false;

/** For the helper and for workers. They treat a share as any disk, because they must know where its links lead. */
export function waitForShares(): void {
  mayWait = true;
}

function currentPoints(): ReadonlySet<string> {
  if (points === null) queueMicrotask(() => (points = null));
  points ??= sharePoints(mayWait ? '' : mountTable());
  return points;
}

// i[impl app.share]
/** Null for a path that enters no share. Otherwise the mount point, and the path with the links before that point resolved. */
export function shareOf(path: string): { readonly point: string; readonly path: string } | null {
  const points = currentPoints();
  const names = points.size === 0 ? [] : path.split('/');
  for (let [here, links] = ['/', 0]; names.length > 0 && links < linksMax; ) {
    const next = join(here, names.shift() ?? '');
    if (points.has(next)) return { point: next, path: join(next, ...names) };
    const link = linkAt(next);
    if (link === null) here = next;
    else {
      names.unshift(...link.split('/'));
      [here, links] = [link.startsWith('/') ? '/' : here, links + 1];
    }
  }
  return null;
}

/** The mount points of the shares that these paths enter. A machine without shares does not ask for the paths. */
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

/** Resolves with null if the share answers in time, else with an error text. That text is cached until the share answers. */
export function askShare(point: string): Promise<string | null> {
  const question =
    questions.get(point) ??
    new Promise<string | null>((resolve) => {
      const timer = setTimeout(resolve, answerMsMax, `the share ${point} does not answer: check its server`);
      timer.unref();
      const answered = () => {
        clearTimeout(timer);
        questions.delete(point);
        resolve(null);
      };
      // An error is an answer too, and the task that meets it names the file.
      statFileSystem(point).then(answered, answered);
    });
  questions.set(point, question);
  return question;
}

/** No cache answers this. A program asks, because a thread that waits would keep the node from ending. */
function statFileSystem(point: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const child = spawn('stat', ['-f', point], { stdio: ['ignore', 'pipe', 'ignore'] });
    child.on('error', reject).unref();
    // Not `exit`: as process 1 of a container, the node may reap the child before Node does.
    (child.stdout as Socket).on('close', resolve).resume().unref();
  });
}

function linkAt(path: string): string | null {
  try {
    return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() ? readlinkSync(path) : null;
  } catch {
    // No other call gets past this name either.
    return null;
  }
}
