/**
 * Creates and checks the tokens in QUIC Retry packets. A client that sends a token back proves that it can
 * receive packets at its source address.
 *
 * A token contains its expiry time and the client's original connection id. Its MAC covers those two values,
 * the client's address and port, and the new connection id in our Retry packet. Tokens are not stored, and a
 * restart makes all earlier ones invalid.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';

const macBytes = 32;
const deadlineBytes = 6;

export type RetryTokens = ReturnType<typeof createRetryTokens>;

interface TokenSource {
  readonly host: string;
  readonly port: number;
  /** The connection id that our Retry packet told the client to use. */
  readonly retryId: Uint8Array;
}

// t[impl limits.retry-token]
export function createRetryTokens(options: { readonly lifeMs: number; monotonicMs(): number }) {
  const secret = randomBytes(32);
  const macOf = (source: TokenSource, body: Uint8Array): Buffer =>
    createHmac('sha256', secret)
      .update(`${source.host} ${source.port} `)
      .update(Uint8Array.of(source.retryId.length))
      .update(source.retryId)
      .update(body)
      .digest();
  return {
    mint: (source: TokenSource, originalId: Uint8Array): Uint8Array => {
      const body = Buffer.alloc(deadlineBytes + originalId.length);
      body.writeUIntBE(Math.ceil(options.monotonicMs() + options.lifeMs), 0, deadlineBytes);
      body.set(originalId, deadlineBytes);
      return Buffer.concat([macOf(source, body), body]);
    },
    /**
     * Checks a token, and returns the client's original connection id from it. Returns null if the token is
     * forged, belongs to another client, or has expired.
     */
    verify: (source: TokenSource, token: Uint8Array): Uint8Array | null => {
      if (token.length <= macBytes + deadlineBytes) return null;
      const body = Buffer.from(token.subarray(macBytes));
      if (!timingSafeEqual(token.subarray(0, macBytes), macOf(source, body))) return null;
      if (body.readUIntBE(0, deadlineBytes) < options.monotonicMs()) return null;
      return body.subarray(deadlineBytes);
    },
  };
}
