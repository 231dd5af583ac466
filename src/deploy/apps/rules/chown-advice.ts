/** The `prepare` with which a definition hands an existing path to the `owner` of an entry. */
import { shellWord } from '../../../node/protocol/index.ts';
import { commandsOf, trustedFilesOf } from './app-fields.ts';
import type { AppDefinition, AppRender } from './app-types.ts';
import { filesRunBy, fullPath } from './command-files.ts';
import { directoriesAboveAll } from './shared-targets.ts';

/** With `from`, only that user's files change hands. */
export function chownPrepare(
  { owner = 'root', group = '' }: Pick<AppRender, 'owner' | 'group'>,
  target: string,
  from?: string,
): string {
  const path = fullPath('/', target);
  const filter = from === undefined ? [] : [`--from=${from}`];
  return prepareFor(path, ['chown', '-R', ...filter, `${owner}:${group}`, path]);
}

/**
 * Leaves out what the entries and commands of other users rely on, because a member would then refuse them as
 * not safe.
 */
export function sparingChownPrepare(definition: AppDefinition, entry: AppRender): string {
  const { owner = 'root', group = '' } = entry;
  const top = fullPath('/', entry.target);
  const inside = (paths: Iterable<string>) =>
    [...paths].map((path) => fullPath('/', path)).filter((path) => `${path}/`.startsWith(`${top}/`));
  const commands = commandsOf(definition).flatMap(([, command]) =>
    owner === 'root' || owner === command.user ? [] : command,
  );
  // A program such as venv/bin/python loads files from all of venv.
  const treeOf = (path: string) => path.split('/', top.split('/').length + 1).join('/');
  const trees = inside([
    ...definition.render.flatMap((other) => ((other.owner ?? 'root') === owner ? [] : other.target)),
    ...trustedFilesOf(definition),
    ...commands.flatMap(filesRunBy).map(treeOf),
  ]);
  const workplaces = commands.flatMap(({ working_directory: path }) => (path === null ? [] : `${path}/`));
  const directories = inside(directoriesAboveAll([...trees, ...workplaces]));
  if (directories.length === 0) return chownPrepare(entry, top);
  const at = (path: string) => ['-path', path.replace(/[*?[\\]/g, '\\$&')];
  const spared = [
    ...[...new Set(trees)].flatMap((path) => [...at(path), '-prune', '-o']),
    ...[...new Set(directories)].flatMap((path) => [...at(path), '-o']),
  ];
  // With -execdir and -h, no link of the service leads root elsewhere.
  return prepareFor(top, ['find', top, ...spared, '-execdir', 'chown', '-h', `${owner}:${group}`, '{}', '+']);
}

function prepareFor(path: string, command: readonly string[]): string {
  // On a new site the path does not exist yet, and `chown` would fail.
  const script = `test ! -e ${shellWord(path)} || ${command.map(shellWord).join(' ')}`;
  return `prepare: [sh, -c, ${JSON.stringify(script)}]`;
}
