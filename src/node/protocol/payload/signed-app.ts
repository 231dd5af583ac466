/**
 * The value of a param of the kind `app`: the text of a definition, followed by an OpenSSH signature of that
 * text.
 *
 * This file only takes the value apart. It verifies nothing and does not parse the definition, so the signer
 * that it names is a claim until `ssh-keygen` has checked the signature
 * (`src/deploy/apps/definitions/ssh-signatures.ts`).
 */

import { sha256Hex } from '../crypto/hash.ts';
import { decodeBase64 } from '../encoding/base64.ts';
import { utf8Bytes } from '../encoding/bytes.ts';
import { sshFingerprint, sshStrings } from '../signers/ssh-key.ts';
import type { Result } from '../types.ts';
import { isName } from './names.ts';

/**
 * The namespace of the SSH signature. It keeps a signature that was made for git or for a file from being
 * valid for an app.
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
  /** The signed bytes: a definition in YAML, with its last line end. */
  readonly text: string;
  /** The signature, as `ssh-keygen -Y sign` writes it. */
  readonly signature: string;
  /** SHA-256 of `text` in hex. The signature is not hashed, so signing again keeps the digest. */
  readonly digest: string;
  /** The fingerprint of the key in the signature, as `ssh-keygen -l` prints it: `SHA256:…`. */
  readonly signer: string;
}

/**
 * Splits a signed app into its text and its signature. The reason of a refusal is worded to end a sentence
 * that begins with the name of the param or file.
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

/** The param that carries the definition of an app. */
export function paramOfApp(app: string): string {
  return appParamPrefix + app;
}

/** The app whose definition a param of this name can carry; null when the name is not `app-NAME`. */
export function appOfParam(param: string): string | null {
  const app = param.slice(appParamPrefix.length);
  return param.startsWith(appParamPrefix) && isName(app) ? app : null;
}

/** The line with which a params file names the app of this param. */
export function appLine(param: string, file = `${appOfParam(param) ?? param}.yaml`): string {
  return `${param}: {kind: app, file: ${/^[\w./-]+$/.test(file) ? file : JSON.stringify(file)}}`;
}

/** Shortens a digest for display in lists. */
export function shortDigest(digest: string): string {
  return digest.slice(0, shortDigestCharacters);
}

/**
 * Returns a value as lists show it. An app is shown by its digest and the beginning of its signer, in place
 * of its text.
 */
export function listedValue({ kind, value }: { readonly kind: string; readonly value: string }): string {
  if (kind !== 'app') return value;
  const read = readSignedApp(value);
  if (!read.ok) return value === '' ? '(exempt from the app)' : `(${read.reason})`;
  return `${shortDigest(read.value.digest)} by ${read.value.signer.slice(0, 'SHA256:'.length + shortDigestCharacters)}`;
}

/**
 * Returns a value as diffs show it. An app's signature is replaced by one line, because all of its lines
 * change with any change of the text.
 */
export function comparedValue(value: string): string {
  const read = readSignedApp(value);
  return read.ok ? `# ${shortDigest(read.value.digest)} by ${read.value.signer}\n${read.value.text}` : value;
}
