/** The files that differ between two states of a source. */
import { printable } from '../../../node/protocol/index.ts';
import type { Manifest, SourceFile } from './manifest.ts';

type FileChanges = { readonly [Kind in 'added' | 'changed' | 'deleted']: readonly string[] };

export const namedFilesMax = 10;
const pathCharactersMax = 120;

export function filesByPath(manifest: Manifest | null): ReadonlyMap<string, SourceFile> {
  return new Map(manifest?.files.map((file) => [file.path, file]));
}

export function hasSameBlocks(file: SourceFile, other: SourceFile | undefined): boolean {
  return file.link === other?.link && file.blocks.join() === other?.blocks.join();
}

export function fileChanges(before: Manifest | null, after: Manifest): FileChanges {
  const left = new Map(filesByPath(before));
  const [added, changed]: [string[], string[]] = [[], []];
  for (const file of after.files) {
    const earlier = left.get(file.path);
    if (earlier === undefined) added.push(file.path);
    else if (!hasSameBlocks(file, earlier) || file.isExecutable !== earlier.isExecutable)
      changed.push(file.path);
    left.delete(file.path);
  }
  return { added, changed, deleted: [...left.keys()] };
}

/** An indented line for each kind of change, so that many new files hide no deleted one. */
export function fileChangeLines(changes: FileChanges): readonly string[] {
  return Object.entries(changes)
    .filter(([, paths]) => paths.length > 0)
    .map(
      ([kind, paths]) =>
        `  ${kind} ${paths.length} ${paths.length === 1 ? 'file' : 'files'}: ${firstNames(paths)}`,
    );
}

export function firstNames(paths: readonly string[]): string {
  const names = paths.slice(0, namedFilesMax).map((path) => printable(path, pathCharactersMax));
  return names.join(', ') + (paths.length > names.length ? ` and ${paths.length - names.length} more` : '');
}

/** Such a file only keeps a wholly ignored directory in the repository. */
export function isPlaceholder(path: string): boolean {
  return /(?:^|\/)\.(?:gitignore|gitkeep|keep)\/?$/.test(path);
}

/** The top directories of these files, each with its slash. Placeholders do not count. */
export function topDirectories(paths: readonly string[]): ReadonlySet<string> {
  return new Set(paths.flatMap((path) => (!isPlaceholder(path) && /^[^/]+\//.exec(path)?.[0]) || []));
}
