/**
 * The message of a deploy without `--message`: the git commit that it was made from. A later deploy looks for
 * that commit.
 */
import { realpathSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { errorText, plainValue, readSignedApp } from '../../node/protocol/index.ts';
import { orElse } from '../../support/files/index.ts';
import type { CommandContext, CtlIo } from '../context.ts';
import { listSuffix } from '../files/file-list.ts';
import { git } from '../files/ignored-files.ts';
import type { LocalSource } from '../files/local-sources.ts';
import { showNotes } from '../output.ts';
import { signedSuffix } from '../signed-files.ts';

/** The files that a release is made of. `path` is the definition's. */
interface ReleaseFiles {
  readonly path: string;
  readonly templates: readonly string[];
  readonly sources: readonly LocalSource[];
}

const commitCharactersMax = 200;
const leadingHash = /^[0-9a-f]{7,64}(?= |$)/;
/** A message by hand may begin with a date, such as 20260314. */
const dateLike = /^\d{8,}(?: |$)/;
const uncommittedMark = ' (with uncommitted changes)';

/**
 * Undefined without git or a repository. Any other failure of git is a note, because a release needs no
 * message.
 */
export function commitMessage({ io, output }: CommandContext, files: ReleaseFiles): string | undefined {
  try {
    const words = ['log', '-1', '-z', '--no-show-signature', '--encoding=UTF-8', '--format=%h %s'];
    const [commit] = git(dirname(files.path), io.env, words);
    if (commit === undefined) return undefined;
    const line = [...commit.replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, ' ')].slice(0, commitCharactersMax).join('');
    return hasUncommitted(files, io.env) ? line + uncommittedMark : line;
  } catch (error) {
    showNotes(output, [`the release gets no message from git: ${errorText(error)}`]);
    return undefined;
  }
}

/** Whether HEAD has the release in the signed `file`, or by its commits. Undefined where git cannot tell. */
export function hasRelease(
  { io, output }: CommandContext,
  file: string,
  { digest, message = '' }: { readonly digest: string; readonly message?: string },
): boolean | undefined {
  try {
    const hasIn = (commit: string) => digestAt(io.env, file, commit) === digest;
    const has = hasIn('HEAD') || hasCommits(dirname(file), io.env, message);
    if (has) return true;
    // A squash loses the release's commit, and a deploy before the commit names none. Both leave the signed
    // file in the history.
    const log = ['log', '-z', '-20', '--no-show-signature', '--format=%H', '--ignore-missing', 'HEAD'];
    return git(dirname(file), io.env, [...log, '--', basename(file)]).some(hasIn) || has;
  } catch (error) {
    showNotes(output, [`git cannot say whether this checkout has a release: ${errorText(error)}`]);
    return undefined;
  }
}

/**
 * The release in the signed `file` as HEAD has it. Undefined also where git fails, which `hasRelease` then
 * reports.
 */
export function committedDigest({ io }: CommandContext, file: string): string | undefined {
  return orElse(() => digestAt(io.env, file, 'HEAD'), undefined);
}

/**
 * Whether a whole clone would tell that HEAD has a release, by the committed signed `file` or by the commit
 * in the release's message.
 */
export function isShownByGit(context: CommandContext, file: string, message = ''): boolean {
  if (committedDigest(context, file) !== undefined) return true;
  if (commitIn(message) === undefined || dateLike.test(message)) return false;
  // `hasRelease` has reported any failure.
  return orElse(() => git(dirname(file), context.io.env, ['rev-parse', '--git-dir']).length > 0, false);
}

function commitIn(message: string): string | undefined {
  return message.endsWith(uncommittedMark) ? undefined : leadingHash.exec(message)?.[0];
}

/**
 * A deploy to staging has overwritten the file on the disk. Unlike `show`, this does not fail for a file that
 * the commit lacks.
 */
function digestAt(env: CtlIo['env'], file: string, commit: string): string | undefined {
  const [answer = ''] = git(dirname(file), env, ['cat-file', '--batch'], `${commit}:./${basename(file)}\n`);
  const signed = readSignedApp(plainValue('app', answer.slice(answer.indexOf('\n') + 1, -1)));
  return signed.ok ? signed.value.digest : undefined;
}

/** Whether the release was made from a descendant of HEAD, as when an older job ends after a newer one. */
export function isAheadOfHead({ io }: CommandContext, file: string, message = ''): boolean {
  const [hash] = leadingHash.exec(message) ?? [];
  const ask = (...words: string[]) => git(dirname(file), io.env, words).join().trim();
  const commit = hash === undefined ? '' : ask('rev-parse', '--quiet', '--verify', `${hash}^{commit}`);
  return commit !== '' && ask('merge-base', 'HEAD', commit) === ask('rev-parse', 'HEAD');
}

/**
 * Whether HEAD has the commit that a release's message names and all before it, each itself or as an equal
 * patch, or else their files.
 */
function hasCommits(directory: string, env: CtlIo['env'], message: string): boolean | undefined {
  const hash = commitIn(message);
  if (hash === undefined) return undefined;
  const ask = (...words: string[]) => git(directory, env, words).join().trim();
  const commit = ask('rev-parse', '--quiet', '--verify', `${hash}^{commit}`);
  if (ask('rev-parse', '--is-shallow-repository') !== 'false')
    return (commit !== '' && ask('merge-base', 'HEAD', commit) === commit) || undefined;
  if (commit === '') return dateLike.test(hash) ? undefined : false;
  // `cherry` lists the commits that HEAD lacks, with `-` if it has an equal patch. A merge has no patch, so
  // its commits decide.
  if (ask('cherry', 'HEAD', commit).includes('+')) {
    // A squash or a settled conflict leaves no equal patch, so the files decide that the release changed
    // since the histories parted.
    const base = ask('merge-base', 'HEAD', commit);
    if (base === '') return false;
    const changedFrom = (from: string) =>
      git(directory, env, ['diff-tree', '-r', '-z', '--name-only', from, commit]);
    const differing = new Set(
      changedFrom('HEAD').filter((path) => !path.endsWith(signedSuffix) && !path.endsWith(listSuffix)),
    );
    const changed = changedFrom(base);
    if (changed.length > 0) return !changed.some((path) => differing.has(path));
  }
  // All empty commits have equal patches, so they are compared by what a rebase keeps. Other commits have
  // more lines in this log.
  const log = ['log', '--no-merges', '--no-show-signature', '--raw', '--format=%x00%ae %at %s'];
  const emptyIn = (range: string) => git(directory, env, [...log, range]).filter((one) => /^.*\n$/.test(one));
  const lacked = emptyIn(`HEAD..${commit}`);
  const own = lacked.length === 0 ? [] : emptyIn(`${commit}..HEAD`);
  return lacked.every((one) => own.includes(one));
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
  // Git names only the directory of a submodule or of untracked files. The loop also visits the entries that
  // it adds.
  for (const file of used) used.add(dirname(file));
  return status.some((entry) => {
    const changed = resolve(directory, top.trim(), entry.slice('XY '.length));
    const isInSource = sources.some((source) => changed.startsWith(resolve(directory, source.path) + sep));
    return used.has(changed) || (isInSource && /^.?D/.test(entry));
  });
}
