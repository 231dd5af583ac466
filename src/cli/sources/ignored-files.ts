/** Asks git for files that are seldom part of a build, and that no clone has: ignored ones beside tracked ones, and untracked ones. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isCode } from '../../files/index.ts';
import type { CtlIo } from '../context.ts';

const gitTimeoutMs = 60_000;
const outputBytesMax = 64 * 1_048_576;

/** Such a file only keeps a wholly ignored directory in the repository. */
export function isPlaceholder(path: string): boolean {
  return ['.gitignore', '.gitkeep', '.keep'].includes(basename(path));
}

/** As `ignoredBesideTracked`, for the untracked files directly in `root`, whether or not git ignores them. */
export function untrackedAtTop(root: string, paths: readonly string[], env: CtlIo['env']): readonly string[] {
  if (paths.every((path) => path.includes('/'))) return [];
  const untracked = new Set(git(root, env, ['ls-files', '-z', '--others', '--', ':(glob)*']));
  return paths.filter((path) => untracked.has(path));
}

/** The top directories of these files, each with its slash. Placeholders do not count. */
export function topDirectories(paths: readonly string[]): ReadonlySet<string> {
  return new Set(paths.flatMap((path) => (!isPlaceholder(path) && /^[^/]+\//.exec(path)?.[0]) || []));
}

/** As `ignoredBesideTracked`, for those of the `topDirectories` in which git tracks nothing, whether or not it ignores them. */
export function untrackedDirectories(
  root: string,
  names: readonly string[],
  env: CtlIo['env'],
): readonly string[] {
  if (names.length === 0 || git(root, env, ['rev-parse', '--git-dir']).length === 0) return [];
  // Git lists a submodule like a file.
  const tracked = topDirectories(git(root, env, ['ls-files', '-z']).map((path) => `${path}/`));
  return names.filter((name) => !tracked.has(name));
}

/** Of `paths`, which are relative to `root`. None without git or a repository. Throws when git fails otherwise. */
export function ignoredBesideTracked(
  root: string,
  paths: readonly string[],
  env: CtlIo['env'],
): readonly string[] {
  if (paths.length === 0) return [];
  const tracked = git(root, env, ['ls-files', '-z']).filter((path) => !isPlaceholder(path));
  const directories = new Set(tracked.map((path) => dirname(path)));
  // The prefix `./` stops git from reading a leading colon as pathspec magic.
  const asked = paths.filter((path) => directories.has(dirname(path))).map((path) => `./${path}\0`);
  if (asked.length === 0) return [];
  return git(root, env, ['check-ignore', '-z', '--stdin'], asked.join('')).map((path) => path.slice(2));
}

/** The submodules below `root` that are not checked out, also nested ones, each with its slash. `./` is `root` itself. */
export function absentSubmodules(root: string, env: CtlIo['env']): readonly string[] {
  return git(root, env, ['ls-files', '-z', '--stage']).flatMap((entry) => {
    const path = /^160000 .*?\t(.*)/s.exec(entry)?.[1];
    if (path === undefined) return [];
    const inner =
      path !== './' && existsSync(join(root, path, '.git'))
        ? absentSubmodules(join(root, path), env)
        : ['./'];
    return inner.map((one) => join(path, one));
  });
}

/** The entries of the output, which `-z` separates. None without git or a repository. */
export function git(cwd: string, env: CtlIo['env'], words: readonly string[], input = ''): readonly string[] {
  // A source may look like a bare repository, whose configuration could name a program to run.
  const settings = ['-c', 'core.fsmonitor=', '-c', 'safe.bareRepository=explicit'];
  // A partial clone would fetch the objects that it lacks.
  settings.push('-c', 'protocol.allow=never');
  // Without this flag, `status` writes the index.
  const { error, status, stdout, stderr } = spawnSync('git', ['--no-optional-locks', ...settings, ...words], {
    cwd,
    // Inside a hook of git, these variables are meant for another working directory.
    env: { ...env, LC_ALL: 'C', GIT_DIR: undefined, GIT_WORK_TREE: undefined, GIT_INDEX_FILE: undefined },
    input,
    encoding: 'utf8',
    timeout: gitTimeoutMs,
    maxBuffer: outputBytesMax,
  });
  // Git has one exit code for all fatal errors, and exits with 1 when nothing is ignored.
  if (isCode(error, 'ENOENT') || stderr?.includes('not a git repository')) return [];
  if (error !== undefined || (status !== 0 && status !== 1)) throw error ?? new Error(stderr.split('\n')[0]);
  return stdout.split('\0').filter((entry) => entry !== '');
}
