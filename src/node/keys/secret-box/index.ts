/**
 * Encrypts secret values at rest with AES-256-GCM. The key is the file `apps.key` in the data directory,
 * which is created when the first secret is stored.
 *
 * An encrypted (sealed) value has the form `s1.KEY.NONCE.DATA`, with its parts in base64url. `s1` is the
 * format's version. `KEY` is the start of the key's hash, which distinguishes a wrong key from damaged data.
 * `NONCE` is random, and `DATA` is the ciphertext with its authentication tag.
 */
import { createCipheriv, createDecipheriv, createHash, type DecipherGCM, randomBytes } from 'node:crypto';
import { closeSync, constants, fstatSync, lstatSync, openSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { createFileDurably, errorCode } from '../../../support/files/index.ts';
import type { SecretBox, SecretFailure, SecretOwner } from '../../ports/index.ts';
import type { Result } from '../../protocol/types.ts';

export const secretKeyFileName = 'apps.key';

const version = 's1';
const cipherName = 'aes-256-gcm';
const keyBytes = 32;
const nonceBytes = 12;
const tagBytes = 16;
const keyIdBytes = 6;
/**
 * Matches only the beginning of an encrypted value. The ciphertext can be megabytes long, and a regular
 * expression with a counted repetition over all of it would overflow the stack.
 */
const headPattern = /^s1\.([\w-]{8})\.([\w-]{16})\.(?=[\w-]{22})/;

type KeyResult = Result<Buffer | null, SecretFailure>;
type Refused = { readonly ok: false; readonly reason: SecretFailure };

/**
 * Returns the functions that encrypt and decrypt secrets with the key in this data directory. The key file is
 * not read or created until one of them is called.
 */
export function openSecretBox(dataDirectory: string): SecretBox {
  const path = join(dataDirectory, secretKeyFileName);
  return {
    seal(value, place) {
      const held = readKey(path);
      if (!held.ok) return held;
      const key = held.value ?? createKey(path);
      if (!Buffer.isBuffer(key)) return key;
      const nonce = randomBytes(nonceBytes);
      const cipher = createCipheriv(cipherName, key, nonce, { authTagLength: tagBytes });
      cipher.setAAD(boundTo(place));
      const data = Buffer.concat([cipher.update(value, 'utf8'), cipher.final(), cipher.getAuthTag()]);
      const parts = [keyId(key), nonce, data].map((part) => part.toString('base64url'));
      return { ok: true, value: [version, ...parts].join('.') };
    },

    open(sealed, place) {
      const [head = '', id = '', nonce = ''] = headPattern.exec(sealed) ?? [];
      const data = sealed.slice(head.length);
      if (head === '' || /[^\w-]/.test(data)) {
        return refuse(
          'unknown_format',
          'the stored secret has a format that this release of Grove cannot read',
        );
      }
      const held = readKey(path);
      if (!held.ok) return held;
      const key = held.value;
      if (key === null) {
        return refuse(
          'key_missing',
          `${path} is gone or damaged, and secrets were sealed with it: ${howToRecover}`,
        );
      }
      if (keyId(key).toString('base64url') !== id) {
        return refuse('wrong_key', `${path} is not the key this secret was sealed with: ${howToRecover}`);
      }
      const cipher = createDecipheriv(cipherName, key, fromText(nonce), { authTagLength: tagBytes });
      return unseal(cipher, fromText(data), place);
    },
  };
}

/**
 * Reads the key that encrypts the secrets in a data directory. The result's `value` is null if the key file
 * is missing or has the wrong size.
 */
export function readSecretKey(dataDirectory: string): KeyResult {
  return readKey(join(dataDirectory, secretKeyFileName));
}

export function isSealedWith(key: Buffer, sealed: string): boolean {
  return headPattern.exec(sealed)?.[1] === keyId(key).toString('base64url');
}

const howToRecover = 'restore it from a backup, or set the secret anew';

function unseal(cipher: DecipherGCM, data: Buffer, place: SecretOwner): Result<string, SecretFailure> {
  cipher.setAAD(boundTo(place));
  cipher.setAuthTag(data.subarray(-tagBytes));
  try {
    const value = Buffer.concat([cipher.update(data.subarray(0, -tagBytes)), cipher.final()]);
    return { ok: true, value: value.toString('utf8') };
  } catch {
    // The caught error is not passed on, because it says nothing except that decryption failed.
    return refuse('damaged', `the secret stored for ${place.param} of ${place.app} was altered: set it anew`);
  }
}

/**
 * Builds the associated data for AES-GCM, which ties an encrypted value to its app and param. The names are
 * encoded as JSON, so that the result is unambiguous whatever characters they contain.
 */
function boundTo({ app, param }: SecretOwner): Buffer {
  return Buffer.from(JSON.stringify(['seedling app param', app, param]));
}

function keyId(key: Buffer): Buffer {
  return createHash('sha256').update('seedling app key').update(key).digest().subarray(0, keyIdBytes);
}

function fromText(text: string): Buffer {
  return Buffer.from(text, 'base64url');
}

/**
 * Reads the key file. The result's `value` is null if the file is missing or has the wrong size. The file is
 * read at each use, so that a replaced key or loosened permissions are noticed at once.
 */
function readKey(path: string): KeyResult {
  let descriptor: number;
  try {
    descriptor = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW);
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return { ok: true, value: null };
    return refuse('key_unusable', `${path} cannot be read (${codeOf(error)}): check its owner and mode`);
  }
  try {
    const { mode, size } = fstatSync(descriptor);
    if (process.platform !== 'win32' && (mode & 0o077) !== 0) {
      const octal = (mode & 0o777).toString(8).padStart(4, '0');
      return refuse('key_exposed', `${path} is open to other users (mode ${octal}): run chmod 600 ${path}`);
    }
    return { ok: true, value: size === keyBytes ? readFileSync(descriptor) : null };
  } catch (error) {
    return refuse('key_unusable', `${path} cannot be read (${codeOf(error)})`);
  } finally {
    closeSync(descriptor);
  }
}

// g[impl healing.made-again]
function createKey(path: string): Buffer | Refused {
  const key = randomBytes(keyBytes);
  try {
    // Keep a damaged key file under another name, because an operator may still recover the key from it.
    if (lstatSync(path, { throwIfNoEntry: false })?.isFile()) renameSync(path, `${path}.damaged`);
    createFileDurably(path, key, 0o600);
    return key;
  } catch (error) {
    return refuse('key_unusable', `${path} cannot be made (${codeOf(error)}): check the data directory`);
  }
}

function codeOf(error: unknown): string {
  return errorCode(error) || String(error);
}

function refuse(kind: SecretFailure['kind'], message: string): Refused {
  return { ok: false, reason: { kind, message } };
}
