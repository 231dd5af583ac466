/**
 * Watches files through their directories and reports possible changes. Events can be missing, for example
 * when a directory is replaced, so callers also compare the files at intervals.
 */

import { type FSWatcher, watch } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { groupedBy } from '../../../node/protocol/index.ts';
import { shareOf } from './shares.ts';

/** The system allows a user a few thousand, for all programs together. */
const directoriesMax = 256;

export function watchFiles(paths: readonly string[], changed: (path: string) => void): () => void {
  const directories = groupedBy(paths, dirname);
  const watchers = [...directories].slice(0, directoriesMax).flatMap(([directory, files]): FSWatcher[] => {
    const names = new Set(files.map((path) => basename(path)));
    // `watch` looks the directory up synchronously.
    if (shareOf(resolve(directory)) !== null) return [];
    try {
      const watcher = watch(directory, { persistent: false }, (_event, name) => {
        if (name !== null && names.has(name)) changed(`${directory === '/' ? '' : directory}/${name}`);
      });
      watcher.on('error', () => watcher.close());
      return [watcher];
    } catch {
      // The directory is missing, or the system's limit of watches is reached.
      return [];
    }
  });
  return () => {
    for (const watcher of watchers) watcher.close();
  };
}
