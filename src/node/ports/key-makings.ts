/** The record of what the keys of operators have made. */

/** The key with this fingerprint and label made a token, or authorised another key. */
export interface Making {
  /** The id of the token, or the fingerprint of the other key. */
  readonly made: string;
  readonly fingerprint: string;
  readonly label: string;
}
