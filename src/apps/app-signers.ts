/** The file in which root lists the keys whose signed apps this machine runs. */
import { isCode, readTextFile } from '../files/index.ts';
import { type AppSigners, parseAppSigners } from '../protocol/index.ts';
import type { Environment } from './scrubbed-environment.ts';

export const appSignersBytesMax = 65_536;

export function appSignersPath(environment: Environment): string {
  return environment.SEEDLING_APP_SIGNERS || '/etc/seedling/app-signers';
}

/** A missing file lists no key. Never throws. The caller judges who can write the path. */
export function readAppSigners(path: string): AppSigners {
  try {
    const { keys, problems } = parseAppSigners(readTextFile(path, appSignersBytesMax));
    return { keys, problems: problems.map((problem) => `${path}: ${problem}`) };
  } catch (error) {
    const { cause, message } = error as Error;
    return { keys: [], problems: isCode(cause, 'ENOENT') ? [] : [message] };
  }
}
