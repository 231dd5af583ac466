/**
 * The guard that keeps an operator from publishing a password as a plain value by mistake. Once the password
 * is published, it stays in the members' histories, and no later version can remove it.
 */

import { isPrivateKey, secretByMistake } from '../../../support/text/index.ts';
import { guarded, type Refused } from '../../protocol/index.ts';

export function refusePlainSecret(...[wanted, present]: Parameters<typeof secretByMistake>): Refused | null {
  const what = secretByMistake(wanted, present);
  if (what === null) return null;
  const { name, value } = wanted;
  const lines = `${name} looks like ${what}: make it a secret with --kind password`;
  return isPrivateKey(name, value)
    ? guarded('private-key', { lines }, { name })
    : guarded('plain-secret', { lines: `${lines}, or choose plain text with --kind text` }, { name });
}
