/**
 * Finds the keys that can take a grove without a grant of its leader. The order of payloads favours the
 * senior key, so a former leader, and a standby whose grant from an earlier leader ranks better, can lead
 * until a recovery.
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

/** A standby, and the term chain that it begins when it takes over with its grant. */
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
 * Returns each key that could take the grove, by fingerprint, with the reason why it could. `earlier` has the
 * grants of the terms before this payload's.
 */
export function leadingRights(
  payload: Payload,
  earlier: readonly GrantedTermChain[],
): ReadonlyMap<string, LeadingRight> {
  const termChain = termChainOf(payload);
  const rights = new Map<string, LeadingRight>();
  for (const grant of earlier) {
    // A grant on a chain that is already full gives an invalid term chain, and so cannot win.
    const wins =
      parseTermChain(grant.termChain) !== null && compareTermChains(grant.termChain, termChain) > 0;
    if (wins) rights.set(grant.fingerprint, 'earlier-grant');
  }
  for (const { leader_key } of payload.terms ?? []) rights.set(fingerprintOfKey(leader_key), 'former-leader');
  rights.delete(payload.leader_fp);
  return rights;
}
