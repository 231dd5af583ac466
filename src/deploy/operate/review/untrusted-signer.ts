/**
 * The guard against a release that its members would refuse. The command line asks before it signs, and the
 * leader before it publishes.
 */
import { passTime } from '../../../node/operator/turns.ts';
import {
  guarded,
  type Objections,
  type Refused,
  refusesSigner,
  someOf,
} from '../../../node/protocol/index.ts';
import type { GroveSigners } from '../contract/fleet-results.ts';

/**
 * `members` get the release. A member with an outdated list of signers may be about to get the newest list.
 */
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

const looksMax = 20;
const lookMs = 250;

/**
 * Asks again for some seconds while `look` objects: a script may have run `apps trust` a moment ago, whose
 * report is still on its way.
 */
export async function afterReports(
  look: () => Objections | Promise<Objections>,
  isPatient: boolean,
): Promise<Objections> {
  for (let looks = 1; ; looks += 1) {
    const objections = await look();
    if (!isPatient || looks === looksMax || objections.every((one) => one === null)) return objections;
    await passTime(lookMs);
  }
}
