/** Checks that stored payloads are what their leader signed, because a damaged disk may return anything. */
import { signatureDomains, signedBytes } from '../protocol/index.ts';

/** Verifies a signature, like `Signer.verify`. */
export type VerifySignature = (signature: string, message: Uint8Array, publicKey: string) => boolean;

/**
 * Whether a payload that was read from the database has a valid signature of its leader. The result is also
 * true if the leader's key is unknown.
 */
export type Authentic = (canonical: Uint8Array, signature: string, leaderKey: string | null) => boolean;

// g[impl store.authentic]
/**
 * Builds the check of stored payloads. If no `verify` function is given, every payload counts as authentic.
 * Stores that exist only in memory work that way.
 */
export function authenticity(verify: VerifySignature | undefined): Authentic {
  if (verify === undefined) return () => true;
  return (canonical, signature, leaderKey) =>
    leaderKey === null || verify(signature, signedBytes(signatureDomains.payload, canonical), leaderKey);
}
