/**
 * Deltas and packed objects: what is written is read back, and no input from a peer builds more than the
 * object.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { brotli } from '../../../src/deploy/files/brotli.ts';
import { applyDelta, makeDelta } from '../../../src/deploy/files/rules/delta.ts';
import {
  basesBetween,
  fileBlockBytes,
  type Manifest,
  packObject,
  predecessorOf,
  unpackObject,
} from '../../../src/deploy/rules.ts';
import { joinBytes } from '../../../src/node/protocol/encoding/bytes.ts';
import { noise } from '../../../src/simulation/world/made-source.ts';

const base = joinBytes([noise('base', 1_500), new Uint8Array(500)]);
const stretch = fc
  .tuple(fc.nat(base.length), fc.nat(500))
  .map(([from, length]) => base.subarray(from, from + length));
const edited = fc.array(fc.oneof(stretch, fc.uint8Array())).map(joinBytes);

// g[verify transfer.delta]
describe('a delta', () => {
  it('builds its result, from any base', async () => {
    await fc.assert(
      fc.property(edited, edited, (old, result) => {
        expect(applyDelta(old, makeDelta(old, result), result.length)).toEqual(result);
      }),
    );
  });

  it('is hardly longer than an insertion that some kilobytes of the base follow', async () => {
    // After many new bytes, the search takes long steps, so it can miss a rest of some hundred bytes.
    const old = noise('base', 8_000);
    await fc.assert(
      fc.property(fc.nat(1_000), fc.nat(20_000), (at, length) => {
        const result = joinBytes([old.subarray(0, at), noise('new', length), old.subarray(at)]);
        expect(makeDelta(old, result).length).toBeLessThan(length + 40);
      }),
      { examples: [[995, 12_651]] },
    );
  });

  it('is refused when it is cut short, prolonged, or meant for another size', async () => {
    await fc.assert(
      fc.property(edited, fc.nat(), (result, cut) => {
        const delta = makeDelta(base, result);
        expect(applyDelta(base, delta.subarray(0, cut % delta.length), result.length)).toBeNull();
        expect(applyDelta(base, Uint8Array.of(...delta, 0), result.length)).toBeNull();
        expect(applyDelta(base, delta, result.length + 1)).toBeNull();
      }),
    );
  });

  it('with any changed bytes is refused, or builds the expected size', async () => {
    await fc.assert(
      fc.property(edited, fc.array(fc.tuple(fc.nat(30), fc.nat(255))), (result, changes) => {
        const delta = makeDelta(base, result);
        for (const [at, byte] of changes) delta[at] = byte;
        return [undefined, result.length].includes(applyDelta(base, delta, result.length)?.length);
      }),
      { numRuns: 1_000 },
    );
  });

  it.each([
    ['copies from before the base', [3, 0, 8, 1]],
    ['copies from beyond the base', [3, 0, 8, 2]],
    ['copies 256 MB', [6, 0, 255, 255, 255, 127, 0]],
    ['has a number of five bytes', [7, 0, 8, 128, 128, 128, 128, 0]],
  ])('that %s is refused', (_title, delta) => {
    expect(applyDelta(base.subarray(0, 8), Uint8Array.from(delta), 8)).toBeNull();
  });
});

// g[verify transfer.packed]
describe('packing', () => {
  const packing = {
    compressor: brotli,
    bases: ['lost', 'held'],
    read: (name: string) => (name === 'held' ? base : null),
  };

  it('uses the bases that the sender has', () => {
    const { bytes } = packObject(base.slice(9), packing) ?? expect.unreachable();
    expect(bytes.length).toBeLessThan(20);
    expect(unpackObject(bytes, base.length - 9, packing)).toEqual({ ok: true, value: base.slice(9) });
  });

  it('leaves bytes plain that do not compress', () => {
    expect(packObject(noise('picture', 5_000), packing)).toBeNull();
  });

  it('stops a decompression bomb at its bound', () => {
    expect(brotli.decompress(brotli.compress(new Uint8Array(1_000_000)), 5_000)).toBeNull();
  });
});

// g[verify transfer.bases]
describe('the bases', () => {
  /** Takes each file's size in blocks. A block is named by its path and its place. */
  const manifest = (sizes: { readonly [path: string]: number }): Manifest => ({
    kind: 'directory',
    files: Object.entries(sizes).map(([path, size]) => ({
      path,
      isExecutable: false,
      size: size * fileBlockBytes,
      blocks: Array.from({ length: Math.ceil(size) }, (_, index) => `${path}#${index}`),
    })),
  });

  it.each([
    ['a block are its neighbours', { a: 9 }, { a: 9.5 }, 'a#4', ['a#3', 'a#4', 'a#5']],
    ['a block follow a long insertion', { a: 9 }, { a: 13.5 }, 'a#7', ['a#2', 'a#3', 'a#7']],
    ['a block follow a long removal', { a: 9 }, { a: 4.5 }, 'a#1', ['a#1', 'a#5', 'a#6']],
    [
      'a new name are dropped files of its directory and type',
      { 'admin-d2.js': 1, 'app-f1.css': 1, 'app-f1.js': 0.5, 'app.js': 1, 'lib/app-f1.js': 1 },
      { 'app-c7.js': 1, 'app.js': 1 },
      'app-c7.js#0',
      ['app-f1.js#0', 'admin-d2.js#0'],
    ],
    [
      'a name that ends with a version are the version before',
      { 'till-1.2': 1 },
      { 'till-1.3': 1 },
      'till-1.3#0',
      ['till-1.2#0'],
    ],
    [
      'a file follow a version in its directory',
      { 'qs@6.1_a@1/lib/a.js': 1, 'ws@6.1/lib/a.js': 1 },
      { 'qs@6.2-rc/lib/a.js': 1 },
      'qs@6.2-rc/lib/a.js#0',
      ['qs@6.1_a@1/lib/a.js#0'],
    ],
    [
      'a file are in the version that stays beside it',
      { 'v1/a': 1 },
      { 'v1/a': 1, 'v2/a': 1 },
      'v2/a#0',
      ['v1/a#0'],
    ],
    [
      'a new name follow a version too',
      { '1.2/app-f1.js': 1 },
      { '1.3/app-c7.js': 1 },
      '1.3/app-c7.js#0',
      ['1.2/app-f1.js#0'],
    ],
    ['a moved file are its earlier self', { 'src/a': 1, 'src/b': 1 }, { 'lib/b': 1 }, 'lib/b#0', ['src/b#0']],
    [
      'a file are found among hundreds of its name',
      Object.fromEntries(Array.from({ length: 300 }, (_, index) => [`v1/${index}/a`, 1])),
      { 'v2/150/a': 1 },
      'v2/150/a#0',
      ['v1/150/a#0'],
    ],
  ])('of %s', (_title, earlier, next, block, bases) => {
    expect(
      basesBetween(manifest(earlier), manifest(next))(block).guesses.map(({ sha256 }) => sha256),
    ).toEqual(bases);
  });

  it('come from the newest source of the same app and architecture', () => {
    const source = (path: string, app = 'till') => ({ app, path, sha256: app + path, size: 1 });
    const held = [
      source('t_3_arm64.deb', 'other'),
      ...['t_3_amd64.deb', 't_2_arm64.deb', 't_1_arm64.deb'].map((path) => source(path)),
    ];
    expect(predecessorOf(source('t_3_arm64.deb'), held)?.path).toBe('t_2_arm64.deb');
  });
});
