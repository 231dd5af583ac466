/**
 * Reads the names of params and apps on the command line as files read them, so that `kiosk_title` is one
 * param everywhere.
 */
import type { Command } from 'commander';
import { typedName, unprefixedName } from '../node/protocol/index.ts';

/** `given`: the arguments of an action. Their placeholders say which are names. */
export function withTypedNames(command: Command, given: readonly unknown[]): readonly unknown[] {
  return given.map((value, index) => {
    const read = (typed: string) => argumentAs(command.registeredArguments[index]?.name(), typed);
    if (Array.isArray(value)) return value.map(read);
    return typeof value === 'string' ? read(value) : value;
  });
}

function argumentAs(placeholder: string | undefined, typed: string): string {
  if (placeholder === 'app') return unprefixedName(typed);
  return placeholder === 'param' || placeholder === 'app_param' ? typedName(typed) : typed;
}
