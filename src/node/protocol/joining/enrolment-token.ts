/**
 * The token that lets new machines join a grove without an operator typing their fingerprints. Its text is
 * `grovetoken1:`, the secret with its checksum, a dot, and the body of an invite. Unlike an invite, a token
 * must be kept secret.
 */

import { sha256Hex } from '../crypto/hash.ts';
import { decodeBase64url, encodeBase64url } from '../encoding/base64.ts';
import { decodeHex, encodeHex } from '../encoding/hex.ts';
import { inviteCharactersMax, pastedCharactersMax } from '../limits.ts';
import type { Result } from '../types.ts';
import { compactPaste, decodeInvite, encodeInvite, type Invite, invitePrefix, pastedMax } from './invite.ts';

export interface EnrolmentToken {
  /** The secret, as 64 hex digits. It proves to the leader that whoever has the token may join. */
  readonly secret: string;
  /**
   * The invite inside the token. It has the addresses to dial, the leader's fingerprint and key, and the
   * grove's id.
   */
  readonly invite: Invite;
}

const enrolmentTokenPrefix = 'grovetoken1:';
const secretBytes = 32;
const checksumBytes = 4;
/** The length of the secret and its checksum in base64url. */
const secretCharacters = ((secretBytes + checksumBytes) * 4) / 3;
/** Operators name a token by this many digits of its secret's hash. */
const idDigits = 12;

// g[impl enrolment.token]
/** Writes a token as one line of ASCII without spaces. */
export function encodeEnrolmentToken({ secret, invite }: EnrolmentToken): string {
  const checked = decodeHex(secret + checksumOf(secret));
  return `${enrolmentTokenPrefix}${encodeBase64url(checked)}.${encodeInvite(invite).slice(invitePrefix.length)}`;
}

// g[impl enrolment.token]
/**
 * Finds the token in a text that somebody pasted or saved. If there is no valid token, the error is a
 * sentence for the operator.
 */
export function decodeEnrolmentToken(text: string): Result<EnrolmentToken, string> {
  const compact = text.length > pastedCharactersMax ? '' : compactPaste(text);
  const found = [...compact.matchAll(/grovetoken1:/gi)]
    .slice(0, pastedMax)
    .map(({ index, 0: start }) => readToken(compact.slice(index + start.length)));
  const [first, ...others] = found.flatMap((one) => (one.ok ? [one.value] : []));
  if (first === undefined) return found[0] ?? noToken;
  return others.every((other) => encodeEnrolmentToken(other) === encodeEnrolmentToken(first))
    ? { ok: true, value: first }
    : { ok: false, reason: 'there are two enrolment tokens in this: copy one of them' };
}

/**
 * Whether a pasted text is meant as a token, even a damaged one. False if the text also has a valid invite,
 * which takes precedence.
 */
export function hasEnrolmentToken(text: string): boolean {
  return /grovetoken1:/i.test(compactPaste(text.slice(0, pastedCharactersMax))) && !decodeInvite(text).ok;
}

/**
 * Reads the token at the beginning of `text`. Its invite ends with a JSON object, and other text may follow.
 */
function readToken(text: string): Result<EnrolmentToken, string> {
  const head = text.slice(0, secretCharacters);
  const bytes = text[secretCharacters] === '.' ? decodeBase64url(head) : null;
  if (bytes === null) return damaged;
  const digits = encodeHex(bytes);
  const secret = digits.slice(0, secretBytes * 2);
  if (digits.slice(secretBytes * 2) !== checksumOf(secret)) return damaged;
  const rest = text.slice(secretCharacters + 1, secretCharacters + 1 + inviteCharactersMax);
  const [body = ''] = /^[A-Za-z0-9_-]*/.exec(rest) ?? [];
  const invite = decodeInvite(invitePrefix + body);
  if (!invite.ok || !(invitePrefix + body).startsWith(encodeInvite(invite.value))) return damaged;
  return { ok: true, value: { secret, invite: invite.value } };
}

/** The leader stores this SHA-256 hash in place of the token's secret. */
export function hashOfSecret(secret: string): string {
  return sha256Hex(decodeHex(secret));
}

/** The short name of a token in lists and logs. */
export function enrolmentTokenId(hash: string): string {
  return hash.slice(0, idDigits);
}

function checksumOf(secret: string): string {
  return sha256Hex(new TextEncoder().encode(secret)).slice(0, checksumBytes * 2);
}

const noToken = {
  ok: false,
  reason: `this is no enrolment token: copy what \`token create\` printed, from ${enrolmentTokenPrefix} on`,
} as const;

const damaged = {
  ok: false,
  reason: 'the enrolment token is incomplete or was changed on the way: copy it again, whole',
} as const;
