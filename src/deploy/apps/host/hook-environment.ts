/**
 * The variables of the node's environment that commands receive: search path, home directory, language and
 * time zone, and on request the variables that send downloads through a site's proxy.
 */

import { unescape as percentDecoded } from 'node:querystring';
import type { Environment } from '../../../support/text/index.ts';
import { searchPathDefault } from '../rules/index.ts';

export type Variables = { readonly [name: string]: string };

const passedOn = ['PATH', 'HOME', 'USER', 'LOGNAME', 'LANG', 'LC_ALL', 'TZ', 'TMPDIR'] as const;
const variableCharactersMax = 4_096;

/** Nothing else gets through, so a secret in the node's environment stays there. */
export function scrubEnvironment(environment: Environment): Variables {
  const kept: { [name: string]: string } = { PATH: searchPathDefault };
  for (const name of passedOn) {
    const value = environment[name];
    if (value !== undefined && value !== '' && value.length <= variableCharactersMax) kept[name] = value;
  }
  return kept;
}

const proxyNames = ['http_proxy', 'https_proxy', 'ftp_proxy', 'all_proxy', 'no_proxy'];

/** Each in both spellings: apt reads only the lower case, and some programs only the capitals. */
export function proxyVariables(environment: Environment): Variables {
  return Object.fromEntries(
    proxyNames.flatMap((name) => {
      const spellings = [name, name.toUpperCase()];
      const value = environment[name] || environment[name.toUpperCase()];
      return value ? spellings.map((spelling) => [spelling, environment[spelling] || value]) : [];
    }),
  );
}

/** The passwords as they are written, decoded, and as in the header that `curl -v` prints. */
export function proxySecrets(variables: Variables): readonly string[] {
  return [...new Set(Object.values(variables))].flatMap((address) => {
    const [, user, password] = /^([^:]*):(.+)@/.exec(address.replace(/^\w+:\/\//, '')) ?? [];
    if (password === undefined) return [];
    const basic = Buffer.from(percentDecoded(`${user}:${password}`)).toString('base64');
    return [password, percentDecoded(password), basic];
  });
}
