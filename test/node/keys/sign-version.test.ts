/** Which packages a leader signs a version with. */
import { sign } from 'node:crypto';
import { hashes } from '@noble/ed25519';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createNodeSigner } from '../../../src/node/keys/index.ts';
import { signPayload } from '../../../src/node/protocol/index.ts';
import { createEphemeralIdentity } from '../../../src/node/transport/index.ts';

const identity = createEphemeralIdentity();
const signer = createNodeSigner(identity);

it('signs a version with @noble/ed25519, and gets the signature that OpenSSL makes', () => {
  const hashOfNoble = vi.spyOn(hashes as { sha512(message: Uint8Array): Uint8Array }, 'sha512');
  onTestFinished(() => hashOfNoble.mockRestore());
  const { signed, digest } = signPayload({ seq: 1 }, signer);
  expect(hashOfNoble).toHaveBeenCalled();
  expect(signed.signature).toBe(sign(null, digest.signedBytes, identity.privateKey).toString('hex'));
});

it('takes the signed bytes from canonicalize, also when the fields are already sorted', () => {
  const readers: unknown[] = [];
  const payload = {
    get seq() {
      readers.push(new Error('the payload is read').stack);
      return 1;
    },
  };
  signPayload(payload, signer);
  expect(readers.at(-1)).toMatch(/node_modules.canonicalize/);
});
