/** Parses public keys in OpenSSH's format, and computes their fingerprints. */
import { sha256 } from '@noble/hashes/sha2.js';
import { decodeBase64, encodeBase64 } from '../encoding/base64.ts';

/**
 * A public SSH key is encoded as a sequence of strings. This map has the number of strings for each key type,
 * so that a truncated key can be detected.
 */
const stringsOfKeyType = new Map([
  ['ssh-ed25519', 2],
  ['ssh-rsa', 3],
  ['ecdsa-sha2-nistp256', 3],
  ['ecdsa-sha2-nistp384', 3],
  ['ecdsa-sha2-nistp521', 3],
  ['sk-ssh-ed25519@openssh.com', 3],
  ['sk-ecdsa-sha2-nistp256@openssh.com', 4],
]);

export function isSshKeyType(word: string): boolean {
  return stringsOfKeyType.has(word);
}

/** Returns a key's fingerprint, or null if the key is damaged, cut short, or not of the given type. */
export function fingerprintOfSshKey(type: string, base64: string): string | null {
  const bytes = decodeBase64(base64) ?? new Uint8Array();
  const count = stringsOfKeyType.get(type) ?? 0;
  const strings = sshStrings(bytes, count);
  const isWhole =
    strings.length === count && strings.reduce((sum, { length }) => sum + 4 + length, 0) === bytes.length;
  return isWhole && new TextDecoder().decode(strings[0]) === type ? sshFingerprint(bytes) : null;
}

/** Returns a key's fingerprint as `ssh-keygen -l` prints it. */
export function sshFingerprint(key: Uint8Array): string {
  return `SHA256:${encodeBase64(sha256(key)).replace('=', '')}`;
}

/**
 * Reads up to `count` strings in SSH's encoding (RFC 4251, section 5). Each string is a four-byte length
 * followed by the content.
 */
export function sshStrings(bytes: Uint8Array, count: number): Uint8Array[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const strings: Uint8Array[] = [];
  for (let at = 0; strings.length < count && at + 4 <= bytes.length;) {
    const end = at + 4 + view.getUint32(at);
    if (end > bytes.length) break;
    strings.push(bytes.subarray(at + 4, end));
    at = end;
  }
  return strings;
}
