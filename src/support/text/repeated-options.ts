/** Commander keeps only the last value of an option that is given twice. */

/** The part of commander's `Command` that is needed here. */
interface CommandLine {
  readonly commands: readonly CommandLine[];
  readonly options: readonly { readonly required: boolean; name(): string; attributeName(): string }[];
  getOptionValue(name: string): unknown;
  on(event: string, listener: (text: string | null | undefined) => void): unknown;
}

/**
 * Call it before parsing. `lost` gets a sentence when a second value replaces the first. It quotes neither,
 * since either may be a secret.
 */
export function onRepeatedOption(command: CommandLine, lost: (sentence: string) => void): void {
  for (const option of command.options) {
    const texts = new Set<unknown>();
    command.on(`option:${option.name()}`, (text) => {
      const collects = option.required && Array.isArray(command.getOptionValue(option.attributeName()));
      if (!collects && !texts.has(text) && texts.add(text).size > 1)
        lost(`--${option.name()} is given twice, and takes one value`);
    });
  }
  for (const below of command.commands) onRepeatedOption(below, lost);
}
