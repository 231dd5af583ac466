/**
 * The variables of the node's environment that commands receive: search path, home directory, language and time
 * zone.
 */
import { searchPathDefault } from '../rules/index.ts';
export type Environment = { readonly [name: string]: string | undefined };

const passedOn = ['PATH', 'HOME', 'USER', 'LOGNAME', 'LANG', 'LC_ALL', 'TZ', 'TMPDIR'] as const;
const variableCharactersMax = 4_096;

/** Nothing else gets through, so a secret in the node's environment stays there. */
export function scrubEnvironment(environment: Environment): { readonly [name: string]: string } {
  const kept: { [name: string]: string } = { PATH: searchPathDefault };
  for (const name of passedOn) {
    const value = environment[name];
    if (value !== undefined && value !== '' && value.length <= variableCharactersMax) kept[name] = value;
  }
  return kept;
}
