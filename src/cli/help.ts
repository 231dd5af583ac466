/** Helpers for declaring commands and their help texts. */
import { Command } from 'commander';
import { pathOf } from './command-line.ts';
import type { CommandContext } from './context.ts';

/** Turns a command's function into what commander calls: arguments first, options last. */
export type Run = (
  action: (context: CommandContext, ...given: never[]) => Promise<void>,
) => (...given: unknown[]) => Promise<void>;

export class CtlCommand extends Command {
  override createCommand(name?: string): CtlCommand {
    return new CtlCommand(name);
  }

  /**
   * The examples at the end of the help. Each of `endings` follows the command's own words, unless it names
   * the program itself.
   */
  examples(...endings: readonly string[]): this {
    const lines = endings.map((ending) =>
      ending.includes('seedling-ctl ') ? ending : `seedling-ctl ${pathOf(this)} ${ending}`.trim(),
    );
    const heading = lines.length === 1 ? 'Example' : 'Examples';
    return this.addHelpText('after', `\n${heading}:\n${lines.map((line) => `  ${line}`).join('\n')}`);
  }
}

/** The parser of an option that may be repeated. */
export function collectOption(text: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, text];
}
