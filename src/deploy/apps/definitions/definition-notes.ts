/**
 * Likely mistakes in a valid definition, for `check`. Each may be intended, so unlike a doubt it fails no
 * job.
 */
import { constants } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Manifest } from '../../files/rules/manifest.ts';
import {
  type AppDefinition,
  commandsOf,
  isCarriedPackage,
  readPackage,
  rootMigrationWarnings,
} from '../rules/index.ts';
import { readableSecretNotes, templateIfHere } from './template-files.ts';

/** `=======` alone is no marker, because it also underlines headings. */
export const mergeMarker = /^[ \t]*(?:<{7}|>{7})(?: [^<>\n]*)?$/m;

const shellOperator = /^(?:&&|\|\|?|[;&<]|[12&]?>>?(?:&[12]|\/.*)?)$/;
/** Programs that have such operators themselves, or hand their words to a shell. */
const operatorReader = /^(?:ssh|find|test|\[|expr|nft|tmux|watch)$/;
const shell = /^(?:ba|da|a|z|k)?sh$/;
const programDirectory = /^(?:\/usr(?:\/local)?)?\/s?bin$/;
/** Debian runs the executable files of these directories, and skips the others in silence. */
const hookDirectory = /^\/etc\/(?:cron\.(?:hourly|daily|weekly|monthly)|update-motd\.d|kernel\/\w+\.d)$/;
/** Each captures the program of a command. */
const inScript = /(?:^|[;&|(])[ \t]*(?:(?:if|then|else|do|exec|!) +)*["']?([\w./@+-]+)/gm;
const inUnit = /^Exec\w+ *= *[-@:+!]*"?([^\s"]+)/gm;
const inCrontab = /^(?:@\w+|[\d*]\S*(?:[ \t]+\S+){4})[ \t]+\S+[ \t]+(\S+)/gm;

export function definitionNotes(definition: AppDefinition): readonly string[] {
  const notes = [
    ...commandNotes(definition),
    ...rootMigrationWarnings(definition),
    ...modeNotes(definition),
    ...mergeNotes(definition),
    ...versionNotes(definition),
    ...sourceListNotes(definition),
  ];
  return [...notes.map((note) => `${definition.name}: ${note}`), ...readableSecretNotes(definition)];
}

function commandNotes(definition: AppDefinition): readonly string[] {
  return commandsOf(definition).flatMap(([[field, index], { command }]) => {
    const mistake = commandMistake(command);
    return mistake === null ? [] : `${index === undefined ? field : `render[${index}].check`} ${mistake}`;
  });
}

function commandMistake(command: readonly string[]): string | null {
  const [program = '', ...words] = command;
  const useShell = "write [sh, -c, '…'] with the whole command line";
  if (/\s/.test(program))
    return `has a command line as one word, and so looks for a program with spaces in its name: put commas between the words, or ${useShell}`;
  if (words.some((word) => mergeMarker.test(word))) return 'has merge markers: resolve the conflict';
  const operator = words.find((word) => shellOperator.test(word));
  if (operator === undefined || operatorReader.test(basename(program))) return null;
  return `gives ${operator} to ${program} as an argument, because no shell reads it: ${useShell}`;
}

function modeNotes(definition: AppDefinition): readonly string[] {
  const isRun = isRunBy(definition);
  return definition.render.flatMap(({ target, mode, source }) => {
    // Such a copy has the executable bit of its source.
    if (source !== undefined && mode === null) return [];
    if (isExecutableMode(mode) || !isRun(target)) return [];
    const cause = mode === null ? 'has no mode, and a new file' : `its mode ${mode}`;
    return `${target} is run as a program, but ${cause} is not executable: write mode: "0755", or "0700" if it has a secret`;
  });
}

/** The programs that would be copied without an executable bit from the source at `path`. */
export function sourceModeNotes(
  definition: AppDefinition,
  path: string,
  { kind, files }: Manifest,
): readonly string[] {
  const isRun = isRunBy(definition);
  return definition.render.flatMap(({ source = {}, target, mode }) => {
    const isCopied = typeof source === 'string' ? source === path : Object.values(source).includes(path);
    // The mode of a single file replaces the bits of its source.
    if (!isCopied || isExecutableMode(mode) || (kind === 'file' && mode !== null)) return [];
    return files.flatMap((file) => {
      const [from, to] = kind === 'file' ? [path, target] : [join(path, file.path), target + file.path];
      return file.isExecutable || file.link !== undefined || !isRun(to)
        ? []
        : `${definition.name}: ${to} is run as a program, but its source ${from} is not executable: run \`chmod +x\` on it, and sign again`;
    });
  });
}

function isExecutableMode(mode: string | null): boolean {
  return (Number.parseInt(mode ?? '0', 8) & constants.S_IXUSR) !== 0;
}

function isRunBy(definition: AppDefinition): (target: string) => boolean {
  const programs = programsOf(definition);
  return (target) =>
    programs.includes(target) ||
    hookDirectory.test(dirname(target)) ||
    (programDirectory.test(dirname(target)) && programs.includes(basename(target)));
}

/** The programs that the app's commands, units and cron jobs start. */
function programsOf(definition: AppDefinition): readonly string[] {
  const found = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, name = '']) => name);
  const ofCommands = commandsOf(definition).flatMap(([, { command, working_directory }]) => {
    const [program = '', option = '', script = ''] = command;
    const hasScript = shell.test(basename(program)) && /^-\w*c/.test(option);
    return (hasScript ? found(script, inScript) : [program]).map((name) =>
      name.startsWith('./') ? join(working_directory ?? '/', name) : name,
    );
  });
  const ofFiles = definition.render.flatMap((file) =>
    found(templateIfHere(file), dirname(file.target) === '/etc/cron.d' ? inCrontab : inUnit),
  );
  return [...ofCommands, ...ofFiles];
}

function mergeNotes({ render }: AppDefinition): readonly string[] {
  return render.flatMap((file) => {
    const index = templateIfHere(file)
      .split('\n')
      .findIndex((line) => mergeMarker.test(line));
    if (index === -1) return [];
    return `the template of ${file.target} has a merge marker in line ${index + 1}: resolve the conflict`;
  });
}

function versionNotes({ packages = [] }: AppDefinition): readonly string[] {
  const pinned = packages.filter((entry) => !isCarriedPackage(entry) && readPackage(entry).version !== null);
  if (pinned.length === 0) return [];
  return [
    `mirrors drop old versions, so an undo or a new machine may not get ${pinned.join(', ')}: only a package that a signed app carries, as ./NAME.deb, is sure to come back`,
  ];
}

function sourceListNotes({ packages, render }: AppDefinition): readonly string[] {
  const list = render.find(({ target }) => /^\/etc\/apt\/sources\.list(?:$|\.d\/)/.test(target));
  if (packages === undefined || list === undefined) return [];
  return [
    `packages are installed before ${list.target} is written, so none can come from there: name the source and its key in \`repositories\``,
  ];
}
