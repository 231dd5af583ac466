import { describe, expect, it, vi } from 'vitest';
import { nodeSealing } from '../../../../src/node/keys/node-sealing.ts';
import { decodeHex, openSealed, sealFor } from '../../../../src/node/protocol/index.ts';
import { agreementOfSeed, createPureSigner } from '../../../support/pure-signer.ts';

const context = { info: Uint8Array.of(1) };
const message = Uint8Array.of(2, 3);

function recipientOf(seed: string) {
  const { publicKey } = createPureSigner(seed);
  const sealed = sealFor(publicKey, message, context, new Uint8Array(32).fill(4)) ?? '';
  const readKey = vi.fn(() => publicKey);
  const own = {
    get publicKey() {
      return readKey();
    },
    agree: agreementOfSeed(decodeHex(seed)),
    sealing: { ...nodeSealing, hmacSha256: vi.fn(nodeSealing.hmacSha256) },
  };
  return { own, sealed, readKey };
}

describe('a node that opens many messages', () => {
  it('converts its key once, and uses the HMAC of its library', () => {
    const { own, sealed, readKey } = recipientOf('03'.repeat(32));
    for (let count = 0; count < 3; count += 1) expect(openSealed(sealed, context, own)).toEqual(message);
    expect(readKey).toHaveBeenCalledOnce();
    expect(own.sealing.hmacSha256).toHaveBeenCalled();
  });

  it('keeps its key apart from that of another node in the process', () => {
    const one = recipientOf('03'.repeat(32));
    const other = recipientOf('05'.repeat(32));
    expect(openSealed(one.sealed, context, one.own)).toEqual(message);
    expect(openSealed(other.sealed, context, other.own)).toEqual(message);
    expect(openSealed(one.sealed, context, other.own)).toBeNull();
  });
});
