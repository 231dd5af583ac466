/**
 * Finds the command that the words of a command line name, without running it. For help, suggestions and
 * completions.
 */
import type { Command, Option } from 'commander';

export interface Position {
  /** The deepest command that the words name. */
  readonly command: Command;
  /** The words after it that are neither options nor their values. */
  readonly operands: readonly string[];
  /** The values of options, by long flag. */
  readonly values: ReadonlyMap<string, string>;
  /** The option whose value is the next word. */
  readonly open: Option | null;
}

export function positionAfter(program: Command, words: readonly string[]): Position {
  let command = program;
  let open: Option | null = null;
  const operands: string[] = [];
  const values = new Map<string, string>();
  for (const word of words) {
    if (open !== null) {
      values.set(open.long ?? '', word);
      open = null;
    } else if (word.startsWith('-') && word.length > 1) {
      const option = optionOf(command, word);
      if (option?.required !== true) continue;
      if (word.includes('=')) values.set(option.long ?? '', word.slice(word.indexOf('=') + 1));
      else open = option;
    } else {
      const next =
        operands.length === 0 ? command.commands.find((known) => known.name() === word) : undefined;
      if (next === undefined) operands.push(word);
      else command = next;
    }
  }
  return { command, operands, values, open };
}

/** Options of a command work below it too. */
export function optionOf(command: Command | null, word: string): Option | undefined {
  const [flag = ''] = word.startsWith('--') ? word.split('=', 1) : [word];
  for (let at = command; at !== null; at = at.parent) {
    const found = at.options.find(({ long, short }) => long === flag || short === flag);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** The words that name a command, without the program: `grove param set`. */
export function pathOf(command: Command): string {
  return command.parent === null ? '' : `${pathOf(command.parent)} ${command.name()}`.trim();
}
