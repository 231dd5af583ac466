/**
 * Seals the reason of a failure for the leader. Other members forward and store a report, and the output of a command can say more
 * about a site than they should know. The seal names the author and the app, so no member can pass off another's reason as its own.
 */
import { type Agree, hpkeOpen, hpkeSeal, montgomeryOf, type Sealing } from '../crypto/hpke.ts';
import { decodeBase64url, encodeBase64url } from '../encoding/base64url.ts';
import { utf8Bytes } from '../encoding/bytes.ts';

export const reasonBytesMax = 300;

export interface ReasonPlace {
  /** The fingerprint of the report's author. */
  readonly author: string;
  readonly app: string;
}

// g[impl report.reason]
/** Seals the end of the text. Secrets must be hidden before, because the cut may split one. Null for an unusable key. */
export function sealReason(
  text: string,
  place: ReasonPlace,
  leaderKey: string,
  sealing: Sealing | Uint8Array,
): string | null {
  const end = utf8Bytes(text.trimEnd()).slice(-reasonBytesMax);
  const firstCharacter = end.findIndex((byte) => byte >> 6 !== 0b10);
  const sealed = hpkeSeal(montgomeryOf(leaderKey), end.subarray(firstCharacter), contextOf(place), sealing);
  return sealed && encodeBase64url(sealed);
}

/** Null for a reason that was sealed for another key. The text comes from a member, and may have any character. */
export function openReason(
  text: string,
  place: ReasonPlace,
  own: { readonly publicKey: string; readonly agree: Agree },
): string | null {
  const sealed = decodeBase64url(text);
  const plain =
    sealed && hpkeOpen(montgomeryOf(own.publicKey), sealed, contextOf(place), (key) => own.agree(key));
  return plain && new TextDecoder().decode(plain.subarray(-reasonBytesMax));
}

function contextOf({ author, app }: ReasonPlace) {
  return { info: utf8Bytes(`grove reason 1 ${author} ${app}`) };
}
