/**
 * Hashes a received payload and verifies its signature. The applier's statechart then decides what to do with
 * the payload.
 */
import type { CandidateVerified, VerifyInput } from '../../machines/applier/applier-actors.ts';
import type { GroveFloor, GroveStore } from '../../src/node/ports/index.ts';
import {
  beginnersOf,
  canonicalText,
  compareTermChains,
  isUuid,
  readSuccession,
  type TermsPins,
  verifyDigest,
  verifyTerms,
} from '../../src/node/protocol/index.ts';
import type { Needs } from '../node-resources.ts';
import { currentFloor } from './what-ends.ts';

export function verifyCandidate(
  needs: Needs<'work' | 'cache' | 'patches' | 'reporter', 'signer' | 'store' | 'clock'>,
) {
  const { ports, work, patches, reporter, cache } = needs;
  const { signer, store, clock } = ports;
  const isProven = termsVerifier(signer.verify);
  return ({ message, leaderKey, pins, previous }: VerifyInput): CandidateVerified => {
    const { payload, signature } = message;
    const digest = work.digestPayload(payload, (bytes) => signer.sha256(bytes));
    const signatureValid = verifyDigest(digest, signature, leaderKey, signer) && isProven(payload, pins);
    const { hash, canonical } = digest;
    const cached = signatureValid ? cache.put({ payload, signature, leader_key: leaderKey }, digest) : null;
    const patch =
      cached === null || previous === null ? null : cache.patch(cached, previous, patches.get(payload));
    // g[impl membership.join-hostile]
    // A joining node must not roll back below the highest version that it once held in this grove (the
    // floor). Look the floor up only if the signature is valid, because a forged payload could name any
    // grove.
    const floor = previous === null && signatureValid ? floorOf(store, payload) : null;
    return {
      type: 'candidate.verified',
      hash,
      canonicalBytes: canonical.length,
      lineBytes: cached?.lineBytes ?? canonical.length,
      patch: patch === null ? null : { base: patch.base, lineBytes: patch.line.length },
      signatureValid,
      now: clock.now(),
      steadyNow: reporter.steadyNow(clock.monotonicMs()),
      floorSeq: floor?.seqMax ?? 0,
      ...(floor?.line === undefined ? {} : { floorTermChain: floor.line }),
    };
  };
}

/**
 * Returns the highest version that this node held in the payload's grove before it left that grove (the
 * floor). Null if it was never a member.
 */
export function floorOf(store: GroveStore, payload: VerifyInput['message']['payload']): GroveFloor | null {
  const { grove_id, leader_fp } = payload;
  const succession = readSuccession(payload);
  if (typeof grove_id !== 'string' || !isUuid(grove_id) || typeof leader_fp !== 'string' || !succession.ok)
    return null;
  // A floor is the highest version that the node held in a grove, and it is stored only when the node leaves
  // that grove. During `join --instead`, the node has not left its old grove yet, so treat the version in
  // force as a floor too.
  const current = currentFloor(store);
  const floors = beginnersOf(leader_fp, succession.value).flatMap((beginner) => {
    const isHeld = current?.groveId === grove_id && current.leaderFingerprint === beginner;
    return [store.floor(grove_id, beginner), isHeld ? current : null].filter((floor) => floor !== null);
  });
  return (
    floors.sort((left, right) => compareTermChains(right.line, left.line) || right.seqMax - left.seqMax)[0] ??
    null
  );
}

// g[impl terms.who-may-sign]
/**
 * Returns a function that checks whether a payload's signer has the right to lead, by verifying the chain of
 * signed grants in the payload. The function remembers the last valid chain, because all payloads of one
 * leader's term carry the same chain.
 */
function termsVerifier(verify: Parameters<typeof verifyTerms>[3]) {
  let proven = '';
  return (payload: VerifyInput['message']['payload'], pins: TermsPins): boolean => {
    if (payload.terms === undefined) return true;
    const succession = readSuccession(payload);
    const { grove_id } = payload;
    if (!succession.ok || succession.value.terms === undefined || typeof grove_id !== 'string') return false;
    const chain = canonicalText([grove_id, payload.terms, pins.founder, pins.recoveryKey]);
    if (chain === proven) return true;
    if (!verifyTerms(grove_id, succession.value.terms, pins, verify)) return false;
    proven = chain;
    return true;
  };
}
