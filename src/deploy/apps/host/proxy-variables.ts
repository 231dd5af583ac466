/** The variables that send downloads through a site's proxy. */
import { unescape as percentDecoded } from 'node:querystring';
import type { Environment } from './scrubbed-environment.ts';

type Variables = { readonly [name: string]: string };

const names = ['http_proxy', 'https_proxy', 'ftp_proxy', 'all_proxy', 'no_proxy'];

/** Each in both spellings: apt reads only the lower case, and some programs only the capitals. */
export function proxyVariables(environment: Environment): Variables {
  return Object.fromEntries(
    names.flatMap((name) => {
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
