/** Whether stored payloads are what their leader signed: a damaged disk may return anything. */
import { signatureDomains, signedBytes } from '../protocol/index.ts';

/** As `Signer.verify`. */
export type VerifySignature = (signature: string, message: Uint8Array, publicKey: string) => boolean;

/** Whether the bytes of a column are those that the leader signed. True without a leader's key. */
export type Authentic = (canonical: Uint8Array, signature: string, leaderKey: string | null) => boolean;

// g[impl store.authentic]
/** Without `verify` every payload counts as authentic, as in stores that are in memory only. */
export function authenticity(verify: VerifySignature | undefined): Authentic {
  if (verify === undefined) return () => true;
  return (canonical, signature, leaderKey) =>
    leaderKey === null || verify(signature, signedBytes(signatureDomains.payload, canonical), leaderKey);
}
