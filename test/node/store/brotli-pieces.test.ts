/** Earlier releases read a stored version with a plain Brotli decoder. */
import { createHash } from 'node:crypto';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { brotliPieces } from '../../../src/node/store/brotli-pieces.ts';

const noise = (seed: number, outputLength: number) =>
  createHash('shake128', { outputLength }).update(`${seed}`).digest();
const entries = Array.from({ length: 4_000 }, (_, index) => ({
  name: 'site-name',
  on: noise(index, 32).toString('hex'),
  value: `${index}`,
}));
const version = Buffer.from(JSON.stringify(entries));

// g[verify store.compressed]
it('gives a stream of exactly these bytes, whatever was compressed before', async () => {
  const length = fc.oneof(fc.nat(3), fc.nat(200_000));
  const inserted = fc.tuple(length, fc.nat(3)).map(
    ([bytes, form]) =>
      // Brotli stores noise as it is, and runs and repeats as copies.
      [noise(bytes, bytes + 1), Buffer.alloc(bytes, 'a'), version.subarray(0, bytes), Buffer.alloc(0)][
        form
      ] ?? version,
  );
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(), length, inserted), { maxLength: 6 }), (splices) => {
      let bytes = version;
      for (const [position, removed, text] of splices) {
        const at = position % (bytes.length + 1);
        bytes = Buffer.concat([bytes.subarray(0, at), text, bytes.subarray(at + removed)]);
        expect(brotliDecompressSync(Buffer.concat(brotliPieces(bytes, 23))).equals(bytes)).toBe(true);
      }
    }),
    { numRuns: 40 },
  );
});

it('compresses only the pieces that changed, and takes hardly more room than one piece', () => {
  const before = new Set(brotliPieces(version, 23));
  const changed = Buffer.from(version.toString().replace('"7"', '"seven"').replace('"3000"', '""'));
  const pieces = brotliPieces(changed, 23);
  expect(pieces.slice(1).filter((piece) => !before.has(piece))).toHaveLength(2);
  const whole = brotliCompressSync(changed, { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } });
  expect(Buffer.concat(pieces).length).toBeLessThan(1.05 * whole.length);
});

it.each([22, 23])('begins with the bits of a window of %i, as Brotli writes them', (bits) => {
  const params = { [constants.BROTLI_PARAM_LGWIN]: bits };
  const [ours, plain] = [Buffer.concat(brotliPieces(version, bits)), brotliCompressSync('{}', { params })];
  expect(ours.readUInt8(0) & 0x0f).toBe(plain.readUInt8(0) & 0x0f);
});
