/**
 * Records which operator's key created each token, and which operator's key authorised another operator's
 * key.
 */

/**
 * Records that the operator's key with this fingerprint and label created a token, or authorised another key.
 */
export interface Making {
  /** The id of the token, or the fingerprint of the other key. */
  readonly made: string;
  readonly fingerprint: string;
  readonly label: string;
}
