/**
 * The port for encrypting secret values at rest. Every method is one synchronous step and never throws. A
 * sealed text reveals only the length of its value, opens only for its own app and param, and stays valid
 * after restarts and upgrades.
 */
import type { Result } from '../protocol/types.ts';

/** The param a value belongs to: a sealed text moved to another place does not open. */
export interface SecretPlace {
  readonly app: string;
  readonly param: string;
}

/** `message` is printable, says what an operator can do, and never holds a value or a key. */
export interface SecretFailure {
  /** Only `open` fails with `key_missing`, because `seal` makes a key when there is none. */
  readonly kind: /** Values were sealed, and the key file is gone. */
    | 'key_missing'
    /** Group or others may read the key file. */
    | 'key_exposed'
    /** The key file cannot be read or made, or is no key. */
    | 'key_unusable'
    /** Sealed with another key. */
    | 'wrong_key'
    /** Altered, or sealed for another place. */
    | 'damaged'
    /** The text is not a sealed value, or a newer version of the program wrote it. */
    | 'unknown_format';
  readonly message: string;
}

export interface SecretBox {
  /** Plain ASCII text without white space. Two sealings of one value differ. */
  seal(value: string, place: SecretPlace): Result<string, SecretFailure>;
  open(sealed: string, place: SecretPlace): Result<string, SecretFailure>;
}
