/**
 * Operators can create tokens and authorise the keys of other operators. These records say which operator did
 * so.
 */

/**
 * Records which operator created a token or authorised a key. `fingerprint` and `label` identify that
 * operator's own key.
 */
export interface Making {
  /** The id of the token that was created, or the fingerprint of the key that was authorised. */
  readonly made: string;
  readonly fingerprint: string;
  readonly label: string;
}
