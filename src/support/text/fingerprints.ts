/** Fingerprints as people copy them: in capitals, in groups with separators, or only their beginning. */

/** Of a whole fingerprint. */
export const fingerprintDigits = 64;
const separators = /[\s:.-]/g;
/** What other programs print before the digits: `SHA256:`, and `sha256 Fingerprint=` of OpenSSL. */
const digestName = /^\s*sha-?256(?: fingerprint)?\s*[:=]/i;

/**
 * Normalises a fingerprint or its prefix to lowercase digits without separators. Returns any other text
 * unchanged.
 */
export function plainFingerprint(text: string): string {
  const digits = text.replace(digestName, '').replace(separators, '').replace(/…$/, '').toLowerCase();
  return /^[0-9a-f]+$/.test(digits) ? digits : text;
}

/** Why a text cannot stand for a whole fingerprint, to end a sentence; null when it can. */
export function fingerprintProblem(text: string): string | null {
  const digits = plainFingerprint(text);
  if (!/^[0-9a-f]+$/.test(digits)) return `must be a fingerprint: ${fingerprintDigits} hex digits`;
  return digits.length === fingerprintDigits
    ? null
    : `must be a whole fingerprint: ${fingerprintDigits} hex digits, and this has ${digits.length}`;
}
