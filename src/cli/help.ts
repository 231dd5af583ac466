/** Helpers for declaring commands and their help texts. */
import type { Command } from 'commander';
import { pathOf } from './command-line.ts';
import type { CommandContext } from './context.ts';

/** Turns a command's function into what commander calls: arguments first, options last. */
export type Run = (
  action: (context: CommandContext, ...given: never[]) => Promise<void>,
) => (...given: unknown[]) => Promise<void>;

// i[impl ctl.help]
/** The examples at the end of a command's help. */
export function example(...lines: readonly string[]): string {
  return `\n${lines.length === 1 ? 'Example' : 'Examples'}:\n${lines.map((line) => `  ${line}`).join('\n')}`;
}

/** Adds examples to a command that is declared in two places. Each of `endings` follows the command's own words. */
export function withExamples(command: Command, ...endings: readonly string[]): Command {
  return command.addHelpText(
    'after',
    example(...endings.map((ending) => `seedling-ctl ${pathOf(command)} ${ending}`.trim())),
  );
}
