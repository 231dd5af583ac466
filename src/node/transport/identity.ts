/**
 * A node's identity is an Ed25519 key, which is created at the first start and stored as `oi.key` in the data
 * directory. The certificate is made from that key, and exists only in memory. The fingerprint is the SHA-256
 * of the key's SubjectPublicKeyInfo.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createFileDurably, hashOf, isCode, orElse, replaceFileDurably } from '../../support/files/index.ts';
import { selfSignedCertificate } from './certificate.ts';

export interface Identity {
  /** Lowercase hex SHA-256 of the SubjectPublicKeyInfo DER. */
  readonly fingerprint: string;
  /** The raw public key, 64 lowercase hex digits. */
  readonly publicKey: string;
  readonly privateKey: KeyObject;
  /** The self-signed certificate for TLS, as PEM. */
  readonly certificate: string;
}

export const keyFileName = 'oi.key';
export const fingerprintFileName = 'oi.fingerprint';

/** The key file cannot be used. `message` names the file and the operator's next step. */
export class IdentityError extends Error {
  override readonly name = 'IdentityError';
}

/** The key file holds no key at all, for example because the disk has damaged it. */
export class DamagedKeyError extends IdentityError {}

/** An Ed25519 key in PKCS#8 has 48 bytes. A much larger file is not a key. */
const keyFileBytesMax = 4_096;
const spkiPrefixBytes = 12;
const unwritableAdvice = 'check that the directory exists and is writable';

/** Whether a node has run in this data directory. */
export function hasIdentity(dataDirectory: string): boolean {
  return existsSync(join(dataDirectory, keyFileName));
}

/** Reads the identity of a data directory, creating the key at the first start. Throws `IdentityError`. */
export function loadIdentity(dataDirectory: string): Identity {
  const path = join(dataDirectory, keyFileName);
  const existing = readKeyFile(path);
  const identity = identityOf(existing ?? createKeyFile(path));
  const fingerprintPath = join(dataDirectory, fingerprintFileName);
  const line = Buffer.from(`${identity.fingerprint}\n`);
  // Write the fingerprint file only if it differs, so that a restart also works on a full disk.
  const isWritten = orElse(() => readFileSync(fingerprintPath).equals(line), false);
  if (!isWritten) writeFingerprintFile(fingerprintPath, line);
  return identity;
}

// t[impl identity.file]
/**
 * Reads or creates a key at a path of the caller's choice, without a fingerprint file. Throws
 * `IdentityError`.
 */
export function loadIdentityFile(path: string): Identity {
  return identityOf(readKeyFile(path) ?? createKeyFile(path));
}

/** Rebuilds an identity from its private key, given as PKCS#8 DER. */
export function identityOfKey(key: Buffer): Identity {
  return identityOf(createPrivateKey({ key, format: 'der', type: 'pkcs8' }));
}

/** Creates an identity whose key is never stored. It is used to ask an unknown node for its fingerprint. */
export function createEphemeralIdentity(): Identity {
  return identityOf(generateKeyPairSync('ed25519').privateKey);
}

// t[impl identity.fingerprint]
function identityOf(privateKey: KeyObject): Identity {
  const spki = createPublicKey(privateKey).export({ format: 'der', type: 'spki' });
  const fingerprint = hashOf(spki);
  return {
    fingerprint,
    publicKey: spki.subarray(spkiPrefixBytes).toString('hex'),
    privateKey,
    certificate: selfSignedCertificate(privateKey, 'grove node'),
  };
}

/** Reads and checks the private key in a file. Returns null when there is no such file. */
function readKeyFile(path: string): KeyObject | null {
  const stats = readOrRefuse(path, () => statSync(path));
  if (stats === null) return null;
  if (!stats.isFile()) throw new IdentityError(`${path} is no file but should be a key: move it away`);
  const { mode, size } = stats;
  // t[impl identity.permissions]
  if (process.platform !== 'win32' && (mode & 0o077) !== 0) {
    const octal = (mode & 0o777).toString(8).padStart(4, '0');
    throw new IdentityError(`${path} is open to other users (mode ${octal}): run chmod 600 ${path}`);
  }
  if (size > keyFileBytesMax) throw new DamagedKeyError(`${path} is not a PKCS#8 key (${size} bytes)`);
  const bytes = readOrRefuse(path, () => readFileSync(path));
  if (bytes === null) return null;
  let key: KeyObject;
  try {
    key = createPrivateKey({ key: plainPkcs8(bytes), format: 'der', type: 'pkcs8' });
  } catch (cause) {
    throw new DamagedKeyError(
      `${path} is not a PKCS#8 DER key: restore it from a backup, or move it away for a new identity`,
      {
        cause,
      },
    );
  }
  // t[impl identity.key-kind]
  if (key.asymmetricKeyType !== 'ed25519') {
    throw new IdentityError(
      `${path} holds a key of type ${key.asymmetricKeyType ?? 'unknown'}: an Ed25519 key is needed`,
    );
  }
  return key;
}

// t[impl identity.pkcs8-version-2]
/**
 * Converts an Ed25519 key from version 2 of PKCS#8 (RFC 5958) to version 1, because not every OpenSSL can
 * read version 2. Any other input is returned unchanged.
 *
 * Version 2 adds the public key after the private one. Rust's `ring` writes the public key with an explicit
 * tag and `ed25519-dalek` with an implicit one, and both forms are accepted.
 */
function plainPkcs8(bytes: Buffer): Buffer {
  const parts = version2.exec(bytes.toString('hex'));
  if (parts === null || bytes[1] !== bytes.length - 2) return bytes;
  const [, seed = '', publicKey = ''] = parts;
  const plain = Buffer.from(version1Prefix + seed, 'hex');
  const key = createPrivateKey({ key: plain, format: 'der', type: 'pkcs8' });
  const spki = createPublicKey(key).export({ format: 'der', type: 'spki' });
  if (spki.subarray(spkiPrefixBytes).toString('hex') !== publicKey)
    throw new Error('the public key in the file is of another private key');
  return plain;
}

const version1Prefix = '302e020100300506032b657004220420';
/**
 * Matches an Ed25519 key in version 2 of PKCS#8, as hex. Attributes (`a0…`) may come between the private and
 * the public key.
 */
const version2 =
  /^30[0-9a-f]{2}020101300506032b657004220420([0-9a-f]{64})(?:a0[0-9a-f]*)?(?:812100|a123032100)([0-9a-f]{64})$/;

/**
 * Creates the key file. If two processes start at the same time, one creates the key and the other loads it.
 */
function createKeyFile(path: string): KeyObject {
  const { privateKey } = generateKeyPairSync('ed25519');
  try {
    createFileDurably(path, privateKey.export({ format: 'der', type: 'pkcs8' }), 0o600);
    return privateKey;
  } catch (cause) {
    const existing = isCode(cause, 'EEXIST') ? readKeyFile(path) : null;
    if (existing !== null) return existing;
    throw new IdentityError(`cannot create ${path}: ${unwritableAdvice}`, { cause });
  }
}

function writeFingerprintFile(path: string, line: Uint8Array): void {
  try {
    replaceFileDurably(path, line, 0o644);
  } catch (cause) {
    throw new IdentityError(`cannot write ${path}: ${unwritableAdvice}`, { cause });
  }
}

/** Runs `read`, and returns null when the file does not exist. Any other error becomes an `IdentityError`. */
function readOrRefuse<Read>(path: string, read: () => Read): Read | null {
  try {
    return read();
  } catch (cause) {
    if (isCode(cause, 'ENOENT')) return null;
    throw new IdentityError(`cannot read ${path}: check its owner and permissions`, { cause });
  }
}
