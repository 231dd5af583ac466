/**
 * Parses the value of a param of the kind `app`. Such a value is the text of an app's definition, followed by
 * an OpenSSH signature of that text.
 *
 * This file only splits the value into its parts. It does not verify the signature or parse the definition.
 * So do not trust the signer that it returns until `ssh-keygen` has checked the signature
 * (`src/deploy/apps/definitions/ssh-signatures.ts`).
 */

import { sha256Hex } from '../crypto/hash.ts';
import { decodeBase64 } from '../encoding/base64.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { sshFingerprint, sshStrings } from '../signers/ssh-key.ts';
import type { Result } from '../types.ts';
import { isName } from './names.ts';

/**
 * The namespace of the SSH signature. It ensures that a signature made for another purpose, such as a git
 * commit, is not valid for an app.
 */
export const signedAppNamespace = 'grove-app';

const appParamPrefix = 'app-';
const signatureBegin = '-----BEGIN SSH SIGNATURE-----\n';
const signaturePattern =
  /^-----BEGIN SSH SIGNATURE-----\n([A-Za-z0-9+/=\n]+)\n-----END SSH SIGNATURE-----\n?/;
/**
 * An OpenSSH signature begins with `SSHSIG` and a version of four bytes. The public key and the namespace
 * follow.
 */
const signatureHeadBytes = 10;
const shortDigestCharacters = 12;

export interface SignedApp {
  /** The text that was signed: the app's definition in YAML, including its final newline. */
  readonly text: string;
  /** The signature, as `ssh-keygen -Y sign` writes it. */
  readonly signature: string;
  /**
   * The SHA-256 of `text` in hex. It does not cover the signature, so signing the same text again gives the
   * same digest.
   */
  readonly digest: string;
  /** The fingerprint of the key in the signature, as `ssh-keygen -l` prints it: `SHA256:…`. */
  readonly signer: string;
}

/**
 * Splits a signed app into its text and its signature. On failure, the reason is the end of a sentence, such
 * as "has no signature". The caller puts the name of the param or file in front of it.
 */
export function readSignedApp(value: string, wanted = signedAppNamespace): Result<SignedApp, string> {
  const start = value.indexOf(`\n${signatureBegin}`) + 1;
  if (start === 0) return { ok: false, reason: 'has no signature' };
  const [signature, base64] = signaturePattern.exec(value.slice(start)) ?? [];
  const bytes = decodeBase64(base64?.replaceAll('\n', '') ?? '');
  const [key, namespace] = sshStrings(bytes?.subarray(signatureHeadBytes) ?? new Uint8Array(), 2);
  if (signature === undefined || key === undefined || namespace === undefined)
    return { ok: false, reason: 'has a damaged signature' };
  // Refuse text after the signature. `ssh-keygen` ignores it, but a person would assume that it is signed.
  if (start + signature.length < value.length) return { ok: false, reason: 'has text after its signature' };
  if (new TextDecoder().decode(namespace) !== wanted)
    return { ok: false, reason: `is signed in another namespace than ${wanted}` };
  const text = value.slice(0, start);
  return {
    ok: true,
    value: { text, signature, digest: sha256Hex(utf8Bytes(text)), signer: sshFingerprint(key) },
  };
}

/** Returns the name of the param that holds an app's definition, which is `app-NAME`. */
export function paramOfApp(app: string): string {
  return appParamPrefix + app;
}

/** The inverse of `paramOfApp`: returns `NAME` for the param `app-NAME`, and null for any other param. */
export function appOfParam(param: string): string | null {
  const app = param.slice(appParamPrefix.length);
  return param.startsWith(appParamPrefix) && isName(app) ? app : null;
}

/**
 * Returns the line that declares this app in a params file, such as `app-shop: {kind: app, file: shop.yaml}`.
 */
export function appLine(param: string, file = `${appOfParam(param) ?? param}.yaml`): string {
  return `${param}: {kind: app, file: ${/^[\w./-]+$/.test(file) ? file : JSON.stringify(file)}}`;
}

/** Shortens a digest for display in lists. */
export function shortDigest(digest: string): string {
  return digest.slice(0, shortDigestCharacters);
}

/**
 * Formats a value for display in a list. A signed app is shown as its short digest and the start of its
 * signer's fingerprint, instead of its full text.
 */
export function listedValue({ kind, value }: { readonly kind: string; readonly value: string }): string {
  if (kind !== 'app') return value;
  const read = readSignedApp(value);
  if (!read.ok) return value === '' ? '(exempt from the app)' : `(${read.reason})`;
  return `${shortDigest(read.value.digest)} by ${read.value.signer.slice(0, 'SHA256:'.length + shortDigestCharacters)}`;
}

/**
 * Formats a value for display in a diff. An app's signature is replaced by one line with the digest and the
 * signer. Otherwise any edit of the app would show every line of the signature as changed.
 */
export function comparedValue(value: string): string {
  const read = readSignedApp(value);
  return read.ok ? `# ${shortDigest(read.value.digest)} by ${read.value.signer}\n${read.value.text}` : value;
}
