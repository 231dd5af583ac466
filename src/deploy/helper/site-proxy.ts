/**
 * The proxy for root's downloads. The node must not choose it, so the helper reads the file itself. An
 * `EnvironmentFile` in the helper's unit would take every variable that is meant for the node, whoever can
 * write the file.
 */

import { existsSync } from 'node:fs';
import { errorText } from '../../node/protocol/index.ts';
import { readTextFile } from '../../support/files/index.ts';
import type { Environment } from '../../support/text/index.ts';
import { proxyVariables } from '../apps/index.ts';
import { ownUsers } from './accounts.ts';
import { pathProblem } from './trusted-paths.ts';

const fileBytesMax = 65_536;
/** `name=value`, perhaps in quotes. As for systemd, a `#` in a value begins no comment. */
const assignment = /^[ \t]*(\w+)[ \t]*=[ \t]*(["']?)(.*?)\2[ \t]*$/gm;

export function readSiteProxy(
  warn?: (message: string) => void,
  path = '/etc/default/seedlingd',
): Environment {
  if (!existsSync(path)) return {};
  try {
    const lines = [...readTextFile(path, fileBytesMax).matchAll(assignment)];
    const variables = proxyVariables(Object.fromEntries(lines.map(([, name, , value]) => [name, value])));
    const problem = Object.keys(variables).length === 0 ? null : pathProblem(path, ownUsers());
    if (problem === null) return variables;
    warn?.(`no proxy is used: ${problem}`);
  } catch (error) {
    warn?.(`no proxy is used: ${errorText(error)}`);
  }
  return {};
}
