/**
 * The guard against a password in plain text. Once it is published, no later version can take it out of the
 * members' histories.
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
