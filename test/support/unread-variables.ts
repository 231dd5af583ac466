import type { AppDefinition } from '../../src/apps/rules/app-types.ts';
import { unreadWords } from '../../src/apps/unread-variables.ts';

/** A sentence for each command that names one of our variables or a home directory in vain, with what works. For embedding programs. */
export function unreadVariables(definition: AppDefinition): readonly string[] {
  const { prepare = null, install, on_change, on_first_undo = null } = definition;
  return Object.entries({ prepare, install, on_change, on_first_undo }).flatMap(([field, command]) => {
    const problem = command === null ? null : unreadWords(definition, command.command);
    return problem === null ? [] : `${field}: ${problem}`;
  });
}
