/**
 * Enrolment through a member, for a new machine that cannot dial the leader. The member forwards the
 * machine's request and the leader's answer. The machine signs its request and encrypts it for the leader,
 * and the leader signs its answer, so the member learns no secret and can change nothing.
 */

import { sha256Hex } from '../crypto/hash.ts';
import { openSealed, type Recipient, sealFor } from '../crypto/hpke.ts';
import { fingerprintOfKey, isPublicKey } from '../crypto/keys.ts';
import {
  type PayloadSigner,
  type PayloadVerifier,
  signatureDomains,
  signedBytes,
} from '../crypto/signing.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { isHex } from '../encoding/hex.ts';
import { isFingerprint } from '../encoding/ids.ts';
import { isObject, parseStrictJson } from '../encoding/strict-json.ts';
import type { JsonObject } from '../types.ts';

/** The leader's answer as JSON text, and its signature over that text and the request's hash. */
type SignedAnswer = { readonly answer: string; readonly signature: string };

/** The messages about an enrolment between a member and its leader. The member chooses `id`. */
export type EnrolmentMessage = { readonly type: 'enrolment' } & (
  | { readonly step: 'offer'; readonly valid_ms: number }
  | { readonly step: 'request'; readonly id: number; readonly sealed: string }
  | ({ readonly step: 'answer'; readonly id: number } & SignedAnswer)
  /**
   * Tells the leader that a machine with this key tried to enrol, and that the member refused its connection
   * because no token is valid at the moment.
   */
  | { readonly step: 'knock'; readonly fingerprint: string }
  /**
   * The leader has not processed the enrolment request, for example because the member has exceeded its rate
   * limit, or because the request cannot be decrypted.
   */
  | { readonly step: 'declined'; readonly id: number }
);

type Signing = Pick<PayloadSigner, 'publicKey' | 'sign'>;
type Verifying = Pick<PayloadVerifier, 'verify'>;

export const sealedRequestCharactersMax = 1_024;
const context = { info: utf8Bytes('bes.grove/enrol-seal/v1') };

// g[impl enrolment.sealed]
/**
 * Signs the request and encrypts it for the leader. `request` is the JSON text that the machine would send to
 * the leader directly, and `ephemeral` is 32 fresh random bytes.
 */
export function sealEnrolment(
  request: string,
  machine: Signing,
  leaderKey: string,
  ephemeral: Uint8Array,
): string {
  const signature = machine.sign(requestBytes(request, leaderKey));
  const plain = utf8Bytes(JSON.stringify({ request, key: machine.publicKey, signature }));
  const sealed = sealFor(leaderKey, plain, context, ephemeral);
  if (sealed === null) throw new Error("the leader's key is of small order");
  return sealed;
}

// g[impl enrolment.sealed]
/**
 * Decrypts a request, and returns it with the machine that signed it. Returns null unless the request was
 * sealed and signed for this leader.
 */
export function openEnrolment(
  text: string,
  leader: Verifying & Recipient,
): { readonly request: string; readonly fingerprint: string; readonly key: string } | null {
  const plain = openSealed(text, context, leader);
  const json = plain === null ? null : parseStrictJson(plain);
  if (json?.ok !== true || !isObject(json.value)) return null;
  const { request, key, signature } = json.value;
  if (typeof request !== 'string' || !isPublicKey(key) || typeof signature !== 'string') return null;
  if (!leader.verify(signature, requestBytes(request, leader.publicKey), key)) return null;
  return { request, fingerprint: fingerprintOfKey(key), key };
}

export function signAnswer(answer: string, sealed: string, leader: Signing): SignedAnswer {
  return { answer, signature: leader.sign(answerBytes(answer, sealed)) };
}

// g[impl enrolment.sealed]
/** Whether the leader signed this answer, and signed it for the encrypted request `sealed`. */
export function isAnswerTo(
  { answer, signature }: SignedAnswer,
  sealed: string,
  leaderKey: string,
  verifier: Verifying,
): boolean {
  return verifier.verify(signature, answerBytes(answer, sealed), leaderKey);
}

// g[impl enrolment.lines]
/** Returns null for a malformed message, and `unknown` for a step that a newer release has added. */
export function readEnrolment(value: JsonObject): EnrolmentMessage | 'unknown' | null {
  const { step, id, valid_ms, sealed, answer, signature, fingerprint } = value;
  const type = 'enrolment';
  if (step === 'offer')
    return typeof valid_ms === 'number' && valid_ms >= 0 ? { type, step, valid_ms } : null;
  if (step === 'knock') return isFingerprint(fingerprint) ? { type, step, fingerprint } : null;
  if (step !== 'request' && step !== 'answer' && step !== 'declined') return 'unknown';
  if (typeof id !== 'number' || id < 0) return null;
  if (step === 'declined') return { type, step, id };
  if (step === 'request') {
    const fits = typeof sealed === 'string' && sealed.length <= sealedRequestCharactersMax;
    return fits ? { type, step, id, sealed } : null;
  }
  const isSigned = typeof answer === 'string' && isHex(signature, 64);
  return isSigned ? { type, step, id, answer, signature } : null;
}

/**
 * Returns the bytes that a machine signs for its request. They include the leader's key, so that a leader
 * cannot replay the request to another grove's leader.
 */
function requestBytes(request: string, leaderKey: string): Uint8Array {
  return signedBytes(signatureDomains.enrolRequest, utf8Bytes(leaderKey + request));
}

function answerBytes(answer: string, sealed: string): Uint8Array {
  return signedBytes(signatureDomains.enrolAnswer, utf8Bytes(sha256Hex(utf8Bytes(sealed)) + answer));
}
