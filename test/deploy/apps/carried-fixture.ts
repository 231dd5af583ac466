/**
 * An app with a carried directory, on the real file system, in a process that can be killed between any two
 * accesses.
 */
import { lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { systemClock } from '../../../src/daemon/system-ports.ts';
import {
  type CopyAccess,
  createHookRunner,
  KeptFiles,
  openAppChanges,
  ownCopies,
} from '../../../src/deploy/apps/index.ts';
import { type Files, sourceTasks } from '../helper/source-fixture.ts';
import { temporaryDirectory } from './fixture.ts';

/** By path: the mode of each directory, the mode and text of each file, and the text of each link. */
export function treeOf(directory: string, prefix = ''): { [path: string]: string } {
  const entries = readdirSync(directory).flatMap((name) => {
    const [path, key] = [join(directory, name), prefix + name];
    const found = lstatSync(path);
    const mode = (found.mode & 0o7777).toString(8);
    if (found.isSymbolicLink()) return [[key, `-> ${readlinkSync(path)}`]];
    if (found.isFile()) return [[key, `${mode} ${readFileSync(path, 'utf8')}`]];
    return [[`${key}/`, mode], ...Object.entries(treeOf(path, `${key}/`))];
  });
  return Object.fromEntries(entries);
}

export function carriedApp() {
  const [directory, work] = [temporaryDirectory(), temporaryDirectory()];
  const at = (name: string) => join(work, 'www', name);
  mkdirSync(at(''));
  const time = { ms: Date.UTC(2026, 0) };
  const kept = new KeptFiles(directory, () => time.ms++);
  const life = { accessesLeft: Number.POSITIVE_INFINITY, died: () => {} };
  const lives = () => (life.accessesLeft-- > 0 ? Promise.resolve() : new Promise<void>(() => life.died()));
  const mortal: CopyAccess = {
    ...ownCopies,
    write: (...asked) => ownCopies.write(...asked).finally(lives),
    remove: (path) => ownCopies.remove(path).finally(lives),
    makeDirectory: (...asked) => ownCopies.makeDirectory(...asked).finally(lives),
    removeDirectory: (path) => ownCopies.removeDirectory(path).finally(lives),
  };
  const runner = createHookRunner({ clock: systemClock, environment: {}, node: `carried-${process.pid}` });
  const start = () =>
    openAppChanges({
      directory,
      runner,
      kept,
      systemCopiesAt: () => mortal,
      warn: (message) => expect.unreachable(message),
    });
  const tasks = sourceTasks(start);
  const site = (files: Files, entry: object = {}, fields: object = {}) =>
    tasks.define({ render: [{ source: 'site/', target: at('/'), ...entry }], ...fields }, { 'site/': files });
  return {
    ...tasks,
    at,
    site,
    kept,
    time,
    start,
    state: (name: string) => join(directory, name),
    tree: () => treeOf(at('')),
    async release(...definition: Parameters<typeof site>) {
      const app = site(...definition);
      expect((await tasks.change(app)).failure).toBeNull();
      await tasks.accept(app);
      return app;
    },
    /** Null when the task has been killed. */
    killedAfter: <Result>(accesses: number, task: () => Promise<Result>) =>
      new Promise<Result | null>((resolve) => {
        Object.assign(life, { accessesLeft: accesses, died: () => resolve(null) });
        void task().then(resolve);
      }).finally(() => Object.assign(life, { accessesLeft: Number.POSITIVE_INFINITY })),
    /** Oldest first. */
    setAside: async (name: string) =>
      (await kept.list('kiosk'))
        .flatMap(({ target, path }) => (target === at(name) ? readFileSync(path, 'utf8') : []))
        .reverse(),
  };
}
