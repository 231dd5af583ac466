/**
 * Adds the nearest name to the refusal of a param or an app that does not exist. The node does so itself for
 * members and groups.
 */

import type { Command } from 'commander';
import { OperatorError } from '../node/operator/index.ts';
import { paramNameOf } from '../node/protocol/index.ts';
import { didYouMean } from '../support/text/index.ts';
import { namesFor, placeholdersAt } from './completion.ts';
import type { CommandContext } from './context.ts';
import type { CtlError } from './exit.ts';
import { withTypedNames } from './typed-names.ts';

const placeholders = ['app', 'app_param', 'param'];

/**
 * The refusal's details say which argument it is about, and the argument's placeholder which names fit, as
 * for completions.
 */
export async function withNearestName(
  refusal: CtlError,
  command: Command,
  { client }: CommandContext,
): Promise<CtlError> {
  const args = withTypedNames(command, command.processedArgs).flat().map(String);
  try {
    for (const [index, typed] of args.entries()) {
      if (!Object.values(refusal.details ?? {}).includes(typed)) continue;
      const position = { command, operands: args.slice(0, index), open: null, values: new Map() };
      for (const placeholder of placeholdersAt(position).filter((name) => placeholders.includes(name))) {
        const hint = await hintAmong(await namesFor(placeholder, await client(), position), typed);
        if (hint !== null) return refusal.reworded(`${refusal.message}; ${hint}`);
      }
    }
  } catch (error) {
    // The refusal matters more than a connection that was lost after it.
    if (!(error instanceof OperatorError)) throw error;
  }
  return refusal;
}

/** People also type a name as it stands in their file, such as `PORT`, which `apply` made `port`. */
async function hintAmong(names: readonly string[], typed: string): Promise<string | null> {
  if (names.includes(typed)) return null;
  const applied = paramNameOf(typed);
  return names.includes(applied) ? `did you mean ${applied}?` : didYouMean(typed, names);
}
