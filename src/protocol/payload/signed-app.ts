/**
 * The value of a param of the kind `app`: the text of a definition, followed by an OpenSSH signature of that text.
 *
 * This file only takes the value apart. It verifies nothing and does not parse the definition, so the signer that it
 * names is a claim until `ssh-keygen` has checked the signature (`src/apps/ssh-signatures.ts`).
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { sha256Hex } from '../crypto/hash.ts';
import { decodeBase64url, encodeBase64url } from '../encoding/base64url.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import type { Verdict } from '../types.ts';
import { isName } from './names.ts';

/** Keeps a signature that was made for git or for a file from counting for an app. */
export const signedAppNamespace = 'grove-app';

const appParamPrefix = 'app-';
const signatureBegin = '-----BEGIN SSH SIGNATURE-----\n';
const signaturePattern =
  /^-----BEGIN SSH SIGNATURE-----\n([A-Za-z0-9+/=\n]+)\n-----END SSH SIGNATURE-----\n?/;
/** An OpenSSH signature begins with `SSHSIG` and a version of four bytes. The public key and the namespace follow. */
const signatureHeadBytes = 10;
const shortDigestCharacters = 12;

export interface SignedApp {
  /** The signed bytes: a definition in YAML, with its last line end. */
  readonly text: string;
  /** As `ssh-keygen -Y sign` writes it. */
  readonly signature: string;
  /** SHA-256 of `text` in hex. The signature is not hashed, so signing again keeps the digest. */
  readonly digest: string;
  /** The fingerprint of the key in the signature, as `ssh-keygen -l` prints it: `SHA256:…`. */
  readonly signer: string;
}

/** The reason of a refusal ends a sentence that begins with the name of the param or file. */
export function readSignedApp(value: string): Verdict<SignedApp, string> {
  const start = value.indexOf(`\n${signatureBegin}`) + 1;
  if (start === 0) return { ok: false, reason: 'has no signature' };
  const [signature, base64] = signaturePattern.exec(value.slice(start)) ?? [];
  const bytes = decodeBase64(base64?.replaceAll('\n', '') ?? '');
  const [key, namespace] = sshStrings(bytes?.subarray(signatureHeadBytes) ?? new Uint8Array(), 2);
  if (signature === undefined || key === undefined || namespace === undefined)
    return { ok: false, reason: 'has a damaged signature' };
  // `ssh-keygen` ignores such text, and a reader would take it for a signed part.
  if (start + signature.length < value.length) return { ok: false, reason: 'has text after its signature' };
  if (new TextDecoder().decode(namespace) !== signedAppNamespace)
    return { ok: false, reason: `is signed in another namespace than ${signedAppNamespace}` };
  const text = value.slice(0, start);
  return {
    ok: true,
    value: { text, signature, digest: sha256Hex(utf8Bytes(text)), signer: fingerprintOf(key) },
  };
}

/** The param that carries the definition of an app. */
export function paramOfApp(app: string): string {
  return appParamPrefix + app;
}

/** The app whose definition a param of this name can carry; null when the name is not `app-NAME`. */
export function appOfParam(param: string): string | null {
  const app = param.slice(appParamPrefix.length);
  return param.startsWith(appParamPrefix) && isName(app) ? app : null;
}

/** A digest as lists show it. */
export function shortDigest(digest: string): string {
  return digest.slice(0, shortDigestCharacters);
}

// i[impl signing.shown]
/** A value as lists show it. Of an app, the digest and the beginning of the signer stand in place of the text. */
export function listedValue({ kind, value }: { readonly kind: string; readonly value: string }): string {
  if (kind !== 'app') return value;
  const read = readSignedApp(value);
  if (!read.ok) return value === '' ? '(exempt from the app)' : `(${read.reason})`;
  return `${shortDigest(read.value.digest)} by ${read.value.signer.slice(0, 'SHA256:'.length + shortDigestCharacters)}`;
}

/** A value as differences show it. One line replaces a signature, whose lines all change with any change of the text. */
export function comparedValue(value: string): string {
  const read = readSignedApp(value);
  return read.ok ? `# ${shortDigest(read.value.digest)} by ${read.value.signer}\n${read.value.text}` : value;
}

export interface SignerKey {
  /** Type and key without a comment: `ssh-ed25519 AAAA…`. It has no character that a shell reads inside quotes. */
  readonly key: string;
  /** As `SignedApp.signer`. */
  readonly fingerprint: string;
}

/** How many strings a public key of each type consists of. The count shows a key that was cut short. */
const stringsOfKeyType = new Map([
  ['ssh-ed25519', 2],
  ['ssh-rsa', 3],
  ['ecdsa-sha2-nistp256', 3],
  ['ecdsa-sha2-nistp384', 3],
  ['ecdsa-sha2-nistp521', 3],
  ['sk-ssh-ed25519@openssh.com', 3],
  ['sk-ecdsa-sha2-nistp256@openssh.com', 4],
]);

/** Reads a line of a `.pub` file, or a line of OpenSSH's allowed signers that has no options. */
export function readSignerKey(line: string): Verdict<SignerKey, string> {
  const words = line.trim().split(/\s+/);
  const at = words.findIndex((word) => stringsOfKeyType.has(word));
  if (at === -1) return { ok: false, reason: 'is no public SSH key such as "ssh-ed25519 AAAA…"' };
  if (at > 1 || (at === 1 && /=|^cert-authority/i.test(words[0] ?? '')))
    return { ok: false, reason: 'has options, which a signer of apps cannot have' };
  const [type = '', base64 = ''] = words.slice(at);
  const bytes = decodeBase64(base64) ?? new Uint8Array();
  const count = stringsOfKeyType.get(type) ?? 0;
  const strings = sshStrings(bytes, count);
  const isWhole =
    strings.length === count && strings.reduce((sum, { length }) => sum + 4 + length, 0) === bytes.length;
  if (!isWhole || new TextDecoder().decode(strings[0]) !== type)
    return { ok: false, reason: 'has a key that is damaged or cut short' };
  return { ok: true, value: { key: `${type} ${base64}`, fingerprint: fingerprintOf(bytes) } };
}

export interface AppSigners {
  readonly keys: readonly SignerKey[];
  /** One sentence for each refused line. The keys on the other lines are still used. */
  readonly problems: readonly string[];
}

/** Reads a list of keys, one a line. Empty lines and lines that begin with `#` are skipped. */
export function parseAppSigners(text: string): AppSigners {
  const keys = new Map<string, SignerKey>();
  const problems: string[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const read = readSignerKey(line);
    if (read.ok) keys.set(read.value.fingerprint, read.value);
    else problems.push(`line ${index + 1} ${read.reason}`);
  }
  return { keys: [...keys.values()], problems };
}

function fingerprintOf(key: Uint8Array): string {
  return `SHA256:${encodeBase64url(sha256(key)).replaceAll('-', '+').replaceAll('_', '/')}`;
}

function decodeBase64(text: string): Uint8Array | null {
  if (text.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(text)) return null;
  return decodeBase64url(text.replaceAll('=', '').replaceAll('+', '-').replaceAll('/', '_'));
}

/** Up to `count` strings of SSH's encoding (RFC 4251, section 5): four bytes of length, then the content. */
function sshStrings(bytes: Uint8Array, count: number): Uint8Array[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const strings: Uint8Array[] = [];
  for (let at = 0; strings.length < count && at + 4 <= bytes.length; ) {
    const end = at + 4 + view.getUint32(at);
    if (end > bytes.length) break;
    strings.push(bytes.subarray(at + 4, end));
    at = end;
  }
  return strings;
}
