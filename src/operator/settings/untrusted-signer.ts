/** The guard against a release that its members would refuse. The command line asks before it signs, and the leader before it publishes. */
import { guarded, type Refused, refusesSigner, someOf } from '../../protocol/index.ts';
import type { GroveSigners } from '../signers-control.ts';

// i[impl deploy.untrusted]
/** `members`: those that get the release. One with an older list than the newest may be about to get that list. */
export function refuseSigner(
  name: string,
  signer: string,
  { members, newest }: GroveSigners,
): Refused | null {
  const isComing = newest !== null && !refusesSigner(newest, signer);
  const refuses = members.every(
    ({ signers, state }) => refusesSigner(signers, signer) && !(isComing && state === 'differs'),
  );
  const labels = someOf(members.map(({ label }) => label));
  return members.length > 0 && refuses ? guarded('untrusted-signer', { name, signer, labels }) : null;
}
