/**
 * Asks git how a source differs from a whole clone: by ignored files beside tracked ones, by untracked ones,
 * and by what is not checked out.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { isPlaceholder, topDirectories } from '../../deploy/rules.ts';
import { isCode } from '../../support/files/index.ts';
import type { CtlIo } from '../context.ts';

const gitTimeoutMs = 60_000;
const outputBytesMax = 64 * 1_048_576;

/** As `ignoredBesideTracked`, for the untracked files directly in `root`, whether or not git ignores them. */
export function untrackedAtTop(root: string, paths: readonly string[], env: CtlIo['env']): readonly string[] {
  if (paths.every((path) => path.includes('/'))) return [];
  const untracked = new Set(git(root, env, ['ls-files', '-z', '--others', '--', ':(glob)*']));
  return paths.filter((path) => untracked.has(path));
}

/**
 * As `ignoredBesideTracked`, for those of the `topDirectories` in which git tracks nothing, whether or not it
 * ignores them.
 */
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

/**
 * Of `paths`, which are relative to `root`. None without git or a repository. Throws when git fails
 * otherwise.
 */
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

/**
 * `absent`, `hollow` and `moved` are submodules: one that is not checked out, has nothing but `.git`, or is
 * at another commit.
 */
export interface CheckoutGap {
  readonly kind: 'absent' | 'hollow' | 'moved' | 'sparse';
  /** A submodule's ends with a slash. `./` is the source itself. */
  readonly path: string;
}

/**
 * Where the checkout below `root` differs from its commit, also in nested submodules. `file` is the
 * definition.
 */
export function checkoutGaps(root: string, file: string, env: CtlIo['env']): readonly CheckoutGap[] {
  if (readdirSync(root).join() === '.git') return [{ kind: 'hollow', path: './' }];
  const gaps = git(root, env, ['ls-files', '-z', '-t', '--stage']).flatMap(
    (entry): readonly CheckoutGap[] => {
      const [, tag, mode, path = ''] = /^(.) (\d+) .*?\t(.*)/s.exec(entry) ?? [];
      if (mode !== '160000') return tag === 'S' ? [{ kind: 'sparse', path }] : [];
      if (path === './' || !existsSync(join(root, path, '.git')))
        return [{ kind: tag === 'S' ? 'sparse' : 'absent', path: join(path, './') }];
      return checkoutGaps(join(root, path), file, env).map((gap) => ({ ...gap, path: join(path, gap.path) }));
    },
  );
  return isMoved(root, file, env) ? [{ kind: 'moved', path: './' }, ...gaps] : gaps;
}

/**
 * Whether `directory` is in a submodule at another commit than the outer HEAD names. The definition's own
 * repository may be ahead.
 */
function isMoved(directory: string, file: string, env: CtlIo['env']): boolean {
  const ask = (cwd: string, ...words: string[]) => git(cwd, env, ['rev-parse', ...words]).join();
  const [top = '', outer] = ask(directory, '--show-toplevel', '--show-superproject-working-tree').split('\n');
  if (!outer || realpathSync(file).startsWith(top + sep)) return false;
  const named = ask(outer, '--quiet', '--verify', `HEAD:${relative(outer, top)}`);
  return named !== '' && named !== ask(top, '--quiet', '--verify', 'HEAD');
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
