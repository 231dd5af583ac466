/**
 * Values that begin with a dash: `-5 °C`, `-h` and `-----BEGIN CERTIFICATE-----` are values where a value is
 * due, and no options.
 */
import type { Command } from 'commander';
import { didYouMean } from '../support/text/index.ts';
import { optionOf } from './command-line.ts';
import { usageError } from './exit.ts';
import { safe } from './output.ts';

/** How many names stand before the value, by command. */
const namesBefore = new WeakMap<Command, number>();

/** Marks the command as one that takes a value after so many names. */
export function takesValueAfter(command: Command, names: number): Command {
  namesBefore.set(command, names);
  return command;
}

const takingCommandLines = new WeakSet<Command>();

/** Marks the command as one whose arguments are another program's command line. */
export function takesCommandLine<Marked extends Command>(command: Marked): Marked {
  takingCommandLines.add(command);
  return command;
}

export function hasCommandLine(command: Command): boolean {
  return takingCommandLines.has(command);
}

/**
 * The same words in an order that commander understands: a value that begins with a dash goes behind `--`. A
 * value such as `--x` could be a mistyped option, so it needs `--` in front.
 */
export function protectDashedValue(program: Command, argv: readonly string[]): readonly string[] {
  let command = program;
  let names = 0;
  for (let index = 0; index < argv.length; index += 1) {
    const word = argv[index] ?? '';
    refuseOptionInCommandLine(command, names, word);
    if (word === '--') return argv;
    if (word.startsWith('-') && word.length > 1) {
      const option = optionOf(command, word);
      if (option !== undefined) {
        if (option.required && !word.includes('=')) index += 1;
      } else if (word !== help && names === namesBefore.get(command)) {
        if (looksLikeOption(word))
          throw usageError(
            `${safe(word)} is no option of this command: ${nearestFlag(command, word) ?? 'see its --help.'} If it is the value, write -- before it`,
          );
        return [...argv.slice(0, index), ...argv.slice(index + 1), '--', word];
      }
      continue;
    }
    const next = names === 0 ? command.commands.find((known) => known.name() === word) : undefined;
    if (next === undefined) names += 1;
    else command = next;
  }
  return argv;
}

/** Or `run --on site df -h` would print the help, and `sort -n` would lose its option. */
function refuseOptionInCommandLine(command: Command, names: number, word: string): void {
  if (names > 0 && word.startsWith('-') && hasCommandLine(command))
    throw usageError(`write -- before the program, and the options of ${command.name()} before that`);
}

function nearestFlag(command: Command, word: string): string | null {
  const options = command.createHelp().visibleOptions(command);
  const flags = options.flatMap(({ long }) => long ?? []);
  return didYouMean(word.replace(/=.*/s, ''), flags);
}

/** Commander keeps it beside the options. */
const help = '--help';

/** Two dashes and a name. The first line of a certificate has more dashes, and a sentence has blanks. */
function looksLikeOption(word: string): boolean {
  return /^--(?!-)[^\s=]*(?:=|$)/.test(word);
}
