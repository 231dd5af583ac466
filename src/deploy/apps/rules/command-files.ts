/**
 * The files that a command runs, as far as its words tell, and whether the definition gives one of them to
 * another user.
 */
import type { Manifest } from '../../files/rules/manifest.ts';
import { commandsOf, type FieldPath } from './app-fields.ts';
import { hookTimeoutMsDefault, migrateTimeoutMsDefault } from './app-limits.ts';
import { isDirectoryTarget } from './app-sources.ts';
import type { AppCommand, AppDefinition, AppRender } from './app-types.ts';
import { directoryOf, fileNameOf } from './shared-targets.ts';

export const searchPathDefault = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const interpreters = /^(?:(?:ba|da|k|z)?sh|env|node|perl|php|python|ruby)[\d.]*$/;
const linksMax = 8;

/** The files of an entry's source; none where they are unknown. */
type FilesOf = (render: AppRender) => Manifest['files'];

/**
 * The words that may name an interpreter's script: the first that is no option, and each full path, because
 * the script may come behind the value of an option, or behind a variable of `env`.
 */
export function scriptWords({ command: [program = '', ...words] }: AppCommand): readonly string[] {
  const first = words.findIndex((word) => !word.startsWith('-'));
  const isInline = words.slice(0, first).some((word) => /^-[a-z]*c$/.test(word));
  if (!interpreters.test(fileNameOf(program)) || isInline) return [];
  return words.filter((word, index) => index === first || word.startsWith('/'));
}

/** The entries whose target is the path or contains it, longest target first. */
export function entriesAt({ render }: AppDefinition, path: string): readonly AppRender[] {
  return render
    .filter(({ target }) => (isDirectoryTarget(target) ? path.startsWith(target) : path === target))
    .sort((one, other) => other.target.length - one.target.length);
}

/** A sentence for each command that could not run once the app's files are in place. */
export function givenAwayProblems(definition: AppDefinition, filesOf: FilesOf): readonly string[] {
  return commandsOf(definition).flatMap(([field, command]) => {
    const user = command.user ?? definition.user;
    for (const path of filesRunBy(command)) {
      const owner = ownerAt(definition, filesOf, path);
      if (owner !== undefined && owner !== 'root' && owner !== user)
        return `${user} may not run ${path}, whose \`owner\` is ${owner}: ${cure(field, { ...command, user: owner })}`;
    }
    return [];
  });
}

/**
 * A program such as `npm` or `sh -c` reaches the service's files without naming one, so `givenAwayProblems`
 * cannot see them.
 */
export function rootMigrationWarnings({ user, migrate, render }: AppDefinition): readonly string[] {
  if (user !== 'root' || migrate === undefined || migrate.user !== undefined) return [];
  const owned = render.filter(({ source, owner = 'root' }) => source !== undefined && owner !== 'root');
  const entry = owned.find(({ target }) => `${migrate.working_directory}/`.startsWith(target)) ?? owned[0];
  if (entry?.owner === undefined) return [];
  const { target, owner } = entry;
  return [
    `migrate runs as root, but ${target} belongs to ${owner}, so root may run that user's code and leave data that the service cannot write: ${cure(['migrate'], { ...migrate, user: owner })}. If it needs root, name that user instead`,
  ];
}

export function filesRunBy(command: AppCommand): readonly string[] {
  const [program = ''] = command.command;
  return [
    ...searchPathDefault.split(':').map((directory) => fullPath(directory, program)),
    ...scriptWords(command).map((word) => fullPath(command.working_directory ?? '/', word)),
  ];
}

/** The `owner` of the file that the app places there. A carried link counts as its destination. */
function ownerAt(definition: AppDefinition, filesOf: FilesOf, path: string, links = 0): string | undefined {
  for (const render of links > linksMax ? [] : entriesAt(definition, path)) {
    if (render.target === path) return render.owner;
    const file = filesOf(render).find((one) => render.target + one.path === path);
    if (file?.link !== undefined)
      return ownerAt(definition, filesOf, fullPath(directoryOf(path), file.link), links + 1);
    if (file !== undefined) return render.owner;
  }
  return undefined;
}

/** The command as its author would write it. */
function cure([field]: FieldPath, command: AppCommand): string {
  if (field === 'render')
    return "a file's check takes no `user`, so give that file an entry with `owner: root`";
  const timeoutMsDefault = field === 'migrate' ? migrateTimeoutMsDefault : hookTimeoutMsDefault;
  const fields = Object.entries(command)
    .filter(([, value]) => value !== null && value !== timeoutMsDefault)
    .map(([name, value]) => `${name}: ${name === 'user' ? value : JSON.stringify(value)}`);
  const map = `{${fields.join(', ')}}`;
  return field === 'confirm' ? `in confirm, write \`command: ${map}\`` : `write \`${field}: ${map}\``;
}

/** Node's `resolve`, which a browser lacks. */
export function fullPath(directory: string, path: string): string {
  const names: string[] = [];
  for (const name of (path.startsWith('/') ? path : `${directory}/${path}`).split('/'))
    if (name === '..') names.pop();
    else if (name !== '' && name !== '.') names.push(name);
  return `/${names.join('/')}`;
}
