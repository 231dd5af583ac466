/** What the command line reads from this machine's files without connecting to a node. */

import { defaultDataDirectory, loadUserKey } from '../node/operator/index.ts';
import { expandHome } from '../support/files/index.ts';
import type { Environment } from '../support/text/index.ts';
import type { CtlIo, GlobalOptions } from './context.ts';

export function dataDirectoryOf({ env }: CtlIo, { dataDir }: GlobalOptions): string {
  return expandHome(dataDir ?? defaultDataDirectory(env, process.getuid?.()), env);
}

/** The fingerprint of the user's own key, made at first use. */
export function ownKeyFingerprint(environment: Environment): string {
  return loadUserKey(environment).fingerprint;
}
