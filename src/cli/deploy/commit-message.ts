/** The message of a deploy without `--message`: the git commit that it was made from. */
import { realpathSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { errorText } from '../../protocol/index.ts';
import type { CommandContext, CtlIo } from '../context.ts';
import { showNotes } from '../output.ts';
import { git } from '../sources/ignored-files.ts';
import type { LocalSource } from '../sources/local-sources.ts';

/** The files that a release is made of. `path` is the definition's. */
interface ReleaseFiles {
  readonly path: string;
  readonly templates: readonly string[];
  readonly sources: readonly LocalSource[];
}

const commitCharactersMax = 200;

// i[impl deploy.message]
/** Undefined without git or a repository. Any other failure of git is a note, because a release needs no message. */
export function commitMessage({ io, output }: CommandContext, files: ReleaseFiles): string | undefined {
  try {
    const words = ['log', '-1', '-z', '--no-show-signature', '--encoding=UTF-8', '--format=%h %s'];
    const [commit] = git(dirname(files.path), io.env, words);
    if (commit === undefined) return undefined;
    const line = [...commit.replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, ' ')].slice(0, commitCharactersMax).join('');
    return hasUncommitted(files, io.env) ? `${line} (with uncommitted changes)` : line;
  } catch (error) {
    showNotes(output, [`the release gets no message from git: ${errorText(error)}`]);
    return undefined;
  }
}

/** Files that git ignores, such as a build, do not count. Nor do edits of files that a source excludes. */
function hasUncommitted({ path, templates, sources }: ReleaseFiles, env: CtlIo['env']): boolean {
  const directory = realpathSync(dirname(path));
  const [top = ''] = git(directory, env, ['rev-parse', '--show-cdup']);
  const status = git(directory, env, ['status', '-z', '--no-renames', '--untracked-files=normal']);
  const carried = sources.flatMap(({ here }) => {
    if (here === null) return [];
    const root = realpathSync(here.root);
    return here.manifest.files.map((file) => join(root, file.path));
  });
  const used = new Set([...[path, ...templates].map((file) => realpathSync(file)), ...carried]);
  // Git names only the directory of a submodule or of untracked files. The loop also visits the entries that it adds.
  for (const file of used) used.add(dirname(file));
  return status.some((entry) => {
    const changed = resolve(directory, top.trim(), entry.slice('XY '.length));
    const isInSource = sources.some((source) => changed.startsWith(resolve(directory, source.path) + sep));
    return used.has(changed) || (isInSource && /^.?D/.test(entry));
  });
}
