/**
 * The file in which root lists the keys whose signed apps this machine runs, and the signed definitions that
 * replace it.
 */

import { basename, resolve } from 'node:path';
import {
  type AppSigners,
  parseAppSigners,
  replacementProblem,
  signedListProblem,
} from '../../../node/protocol/index.ts';
import { isCode, readTextFile } from '../../../support/files/index.ts';
import type { Environment } from '../../../support/text/index.ts';
import { type AppDefinition, type AppRender, appSignersName } from '../rules/index.ts';

export const appSignersBytesMax = 65_536;

export function appSignersPath(environment: Environment): string {
  return environment.SEEDLING_APP_SIGNERS || `/etc/seedling/${appSignersName}`;
}

/** A missing file lists no key. Never throws. The caller judges who can write the path. */
export function readAppSigners(path: string): AppSigners {
  try {
    const { problems, ...list } = parseAppSigners(readTextFile(path, appSignersBytesMax));
    return { ...list, problems: problems.map((problem) => `${path}: ${problem}`) };
  } catch (error) {
    const { cause, message } = error as Error;
    return { serial: 0, keys: [], problems: isCode(cause, 'ENOENT') ? [] : [message] };
  }
}

/**
 * The list that a definition with its templates inside writes; null for any other definition. A laptop and a
 * leader do not know where a machine keeps its list, so the name of the file is enough.
 */
export function listWrittenBy({ render }: AppDefinition, environment: Environment): AppSigners | null {
  const file = render.find((one) => basename(one.target) === appSignersName || isOwnList(one, environment));
  return file === undefined ? null : listIn(file);
}

/** Whether a text is worth parsing for `listWrittenBy`. */
export function mayWriteList(text: string, environment: Environment): boolean {
  return text.includes(appSignersName) || text.includes(appSignersPath(environment));
}

/**
 * Why no machine would take the list that a definition writes, to end a sentence that begins with its name;
 * null when one may.
 */
export function writtenListProblem(
  definition: AppDefinition,
  signer: string,
  environment: Environment,
): string | null {
  const list = listWrittenBy(definition, environment);
  return aboutList(list && signedListProblem(list, signer));
}

/** The same for this machine, whose present list decides too. */
export function listRefusal(
  { render }: AppDefinition,
  signer: string,
  environment: Environment,
): string | null {
  const file = render.find((one) => isOwnList(one, environment));
  if (file === undefined) return null;
  return aboutList(replacementProblem(readAppSigners(appSignersPath(environment)), listIn(file), signer));
}

function aboutList(problem: string | null): string | null {
  return problem === null ? null : `writes a list of signers ${problem}`;
}

function isOwnList({ target }: AppRender, environment: Environment): boolean {
  return resolve(target) === resolve(appSignersPath(environment));
}

/** Also in a comment, a tag would let the leader add a line with its own key. */
function listIn({ template, source }: AppRender): AppSigners {
  const text = template ?? '';
  const list = parseAppSigners(text);
  if (source !== undefined)
    return { ...list, problems: ['text is a source: write the keys into the signed text'] };
  const tagged = text.split('\n').findIndex((line) => line.includes('{{'));
  if (tagged !== -1)
    return { ...list, problems: [`line ${tagged + 1} has a tag: write the keys into the signed text`] };
  return Buffer.byteLength(text) > appSignersBytesMax
    ? { ...list, problems: [`text is longer than ${appSignersBytesMax} bytes`] }
    : list;
}
