/**
 * The port for encrypting secret values at rest. Every method is one synchronous step and never throws. A
 * sealed text reveals only the length of its value, opens only for its own app and param, and stays valid
 * after restarts and upgrades.
 */
import type { Result } from '../protocol/types.ts';

/** The app and param that a secret belongs to. A sealed text cannot be opened for any other app or param. */
export interface SecretOwner {
  readonly app: string;
  readonly param: string;
}

/**
 * Why sealing or opening failed. `message` is printable, says what an operator can do, and never contains a
 * value or a key.
 */
export interface SecretFailure {
  /** Only `open` fails with `key_missing`, because `seal` makes a key when there is none. */
  readonly kind: /** Values were sealed, and the key file is gone. */
    | 'key_missing'
    /** The key file's permissions allow its group or other users to read it. */
    | 'key_exposed'
    /** The key file cannot be read or created, or does not contain a key. */
    | 'key_unusable'
    /** The text was sealed with another key. */
    | 'wrong_key'
    /** The text was altered, or was sealed for another app or param. */
    | 'damaged'
    /** The text is not a sealed value, or a newer version of the program wrote it. */
    | 'unknown_format';
  readonly message: string;
}

export interface SecretBox {
  /**
   * Encrypts a value into ASCII text without white space. Sealing the same value twice gives different texts.
   */
  seal(value: string, place: SecretOwner): Result<string, SecretFailure>;
  open(sealed: string, place: SecretOwner): Result<string, SecretFailure>;
}
