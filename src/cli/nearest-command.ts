/**
 * The message for a mistyped command, with the nearest commands on any level: `promot` finds `trial promote`.
 */
import type { Command } from 'commander';
import { editDistance } from '../support/text/index.ts';
import { pathOf, positionAfter } from './command-line.ts';
import { safe } from './output.ts';

const suggestionsMax = 3;
/** No command has a longer name. */
const wordCharactersMax = 32;
/** The commands of other tools, each with Grove's command for that job. */
const foreignCommands = new Map([
  ['releases', 'history APP'],
  ['ps', 'apps fleet'],
  ['nodes', 'members'],
  ['secrets', 'set NAME --kind password --file FILE'],
  ['config', 'params'],
  ['ui', 'page'],
]);

/** `program` has all commands. Null when the words name a command. */
export function unknownCommand(program: Command, argv: readonly string[]): string | null {
  const { command, operands } = positionAfter(program, argv);
  const [word, next] = operands;
  if (word === undefined || command.commands.length === 0) return null;
  const typed = word.toLowerCase().slice(0, wordCharactersMax);
  const paths = nearestTo(typed, command, program).map((found) =>
    pathOf(found.commands.find((child) => child.name() === next) ?? found),
  );
  const meant = ['', 'apps', 'grove'].includes(pathOf(command)) && foreignCommands.get(typed);
  const nearest = (meant ? [meant] : paths).map((path) => `\`seedling-ctl ${path}\``);
  const help = `see ${`seedling-ctl ${pathOf(command)}`.trim()} --help`;
  return `unknown command '${safe(word)}': ${nearest.length === 0 ? help : `did you mean ${nearest.join(' or ')}?`}`;
}

/** Of equally near commands, those directly below `parent` win, and then those with the fewest words. */
function nearestTo(typed: string, parent: Command, program: Command): readonly Command[] {
  const editsMax = Math.max(1, Math.floor(typed.length / 3));
  const ranked = commandsBelow(program).flatMap((command) => {
    const name = command.name();
    const path = pathOf(command);
    const isBegun = typed.length >= 3 && name.startsWith(typed);
    const edits = Math.min(editDistance(typed, name), isBegun ? editsMax : Number.POSITIVE_INFINITY);
    if (edits > editsMax || (command.parent !== parent && /^(?:grove|param) /.test(path))) return [];
    return [{ command, rank: edits * 10 + (command.parent === parent ? 0 : path.split(' ').length) }];
  });
  const best = Math.min(...ranked.map(({ rank }) => rank));
  return ranked.flatMap(({ command, rank }) => (rank === best ? [command] : [])).slice(0, suggestionsMax);
}

function commandsBelow(command: Command): readonly Command[] {
  return command.commands.flatMap((child) => [child, ...commandsBelow(child)]);
}
