/**
 * The messages `replaced` and `set-aside`. With them a member tells its leader that a payload was replaced by
 * one that may lack its changes.
 */

import { type PayloadVerifier, signatureDomains, signBytes, signedBytes } from '../crypto/signing.ts';
import { canonicalBytes } from '../encoding/canonical.ts';
import { isHex } from '../encoding/hex.ts';
import { isObject, isSeq } from '../encoding/strict-json.ts';
import type {
  JsonObject,
  ReplacedClaim,
  ReplacedMessage,
  ReplacedVerdict,
  SetAsideMessage,
} from '../types.ts';
import type { GrantSigner } from './terms.ts';

const memberSteps = ['asked', 'held', 'told'] as const;
const leaderSteps = ['wanted', 'undone', 'settled'] as const;

// g[impl message.replaced]
/**
 * Reads a `replaced` message. Returns null if it is malformed, and `unknown` if its step was added by a newer
 * release.
 */
export function readReplaced(value: JsonObject): ReplacedMessage | 'unknown' | null {
  const { seq, hash, left_out, signature } = value;
  if (typeof value.step !== 'string') return null;
  const step = [...memberSteps, ...leaderSteps].find((known) => known === value.step);
  if (step === undefined) return 'unknown';
  if (!isSeq(seq) || !isHex(hash, 32) || typeof left_out !== 'boolean') return null;
  if (step === 'asked' || step === 'held' || step === 'told')
    return { type: 'replaced', step, seq, hash, left_out };
  if (!isHex(signature, 64)) return null;
  return { type: 'replaced', step, seq, hash, left_out, signature };
}

/** Reads a `set-aside` message. Returns null if it is malformed. */
export function readSetAside({ payload, signature, leader_key }: JsonObject): SetAsideMessage | null {
  if (!isObject(payload) || !isHex(signature, 64) || !isHex(leader_key, 32)) return null;
  return { type: 'set-aside', payload, signature, leader_key };
}

export function signVerdict(
  groveId: string,
  { seq, hash, left_out }: ReplacedClaim,
  step: ReplacedVerdict['step'],
  signer: GrantSigner,
): ReplacedVerdict {
  const verdict = { type: 'replaced' as const, step, seq, hash, left_out };
  return { ...verdict, signature: signBytes(signatureDomains.replaced, bytesOf(groveId, verdict), signer) };
}

/**
 * Whether the leader signed the verdict, which is its answer to a member's claim that a payload was replaced.
 * Without the signature, the member that replaced the payload could forge the answer, and so silence the
 * claim.
 */
export function isVerdictOf(
  leaderKey: string,
  groveId: string,
  verdict: ReplacedVerdict,
  verifier: Pick<PayloadVerifier, 'verify'>,
): boolean {
  const bytes = signedBytes(signatureDomains.replaced, bytesOf(groveId, verdict));
  return verifier.verify(verdict.signature, bytes, leaderKey);
}

function bytesOf(groveId: string, { step, seq, hash, left_out }: Omit<ReplacedVerdict, 'signature'>) {
  return canonicalBytes({ grove_id: groveId, step, seq, hash, left_out });
}
