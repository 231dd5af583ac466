/**
 * Finds the keys that could take over the grove without a grant from its present leader.
 *
 * When two chains of leaders compete, the decision of the earlier leader wins. Suppose that A granted B and C
 * the right to take over, and that C now leads. Two other keys can still take the grove from C:
 * - A can, by withdrawing the grant that it gave C.
 * - B can, if its grant has priority over C's.
 *
 * Only a recovery ends these rights.
 */
import { assert } from '../assert.ts';
import { fingerprintOfKey } from '../crypto/keys.ts';
import {
  compareTermChains,
  formatTermChain,
  parseTermChain,
  type TermChain,
} from '../payload/payload-order.ts';
import type { Payload, Succession } from '../types.ts';
import { termChainOf } from './terms.ts';

/** A standby, and the term chain that its payloads would have if it took over with its grant. */
export interface GrantedTermChain {
  readonly fingerprint: string;
  readonly termChain: string;
}

type LeadingRight = 'former-leader' | 'earlier-grant';

export function grantedTermChains(succession: Succession): readonly GrantedTermChain[] {
  const termChain = parseTermChain(termChainOf(succession));
  assert(termChain !== null, 'a stored payload has a term chain');
  const begun = { issue: 1, successor: null };
  return (succession.standby ?? []).map(({ rank, leader_fp: fingerprint, recovery }) => {
    const granting = { issue: succession.issue ?? 1, successor: { rank, fingerprint } };
    const next: TermChain =
      recovery === undefined
        ? { recovery: termChain.recovery, steps: [...termChain.steps.slice(0, -1), granting, begun] }
        : { recovery: { number: recovery, fingerprint }, steps: [begun] };
    return { fingerprint, termChain: formatTermChain(next) ?? '' };
  });
}

// g[impl removal.keys-that-lead]
/**
 * Returns the fingerprint of each key that could take over without the present leader's consent, with the
 * reason why it could. `earlier` lists the grants that earlier leaders gave their standbys.
 */
export function leadingRights(
  payload: Payload,
  earlier: readonly GrantedTermChain[],
): ReadonlyMap<string, LeadingRight> {
  const termChain = termChainOf(payload);
  const rights = new Map<string, LeadingRight>();
  for (const grant of earlier) {
    // A standby of an earlier leader could still take over with its old grant. Members would follow it if the
    // resulting term chain ranks above the present one. They would refuse a chain with too many leaders, and
    // such a chain does not parse.
    const wins =
      parseTermChain(grant.termChain) !== null && compareTermChains(grant.termChain, termChain) > 0;
    if (wins) rights.set(grant.fingerprint, 'earlier-grant');
  }
  for (const { leader_key } of payload.terms ?? []) rights.set(fingerprintOfKey(leader_key), 'former-leader');
  rights.delete(payload.leader_fp);
  return rights;
}
