/** Manifests and frames: what is written is read back, and anything else is refused without a throw. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  encodeFileFrame,
  encodeManifest,
  type FileFrame,
  fileBlockBytes,
  readFileFrame,
  readManifest,
  type SourceFile,
} from '../../../src/deploy/rules.ts';
import { encodeHex } from '../../../src/node/protocol/index.ts';

const hex = (bytes: number) => fc.uint8Array({ minLength: bytes, maxLength: bytes }).map(encodeHex);

function file(path: string, size = 1): SourceFile {
  const blocks = Array.from({ length: Math.ceil(size / fileBlockBytes) }, (_, index) =>
    `${size}a${index}`.padStart(64, '0'),
  );
  return { path, size, blocks, isExecutable: size % 2 === 0 };
}
const link = (path: string, text: string) => ({ ...file(path, 0), isExecutable: false, link: text });
const directory = (files: readonly SourceFile[]) => encodeManifest({ kind: 'directory', files });

// g[verify source.manifest]
describe('a manifest', () => {
  const name = fc.string({ unit: fc.constantFrom(...'a .-é\\\u2028🌳'), maxLength: 6 });
  const files = fc.array(fc.tuple(name, name, fc.nat(3 * fileBlockBytes), fc.nat(7))).map((rows) =>
    rows.map(([folder, inner, size, dice], index) => {
      const path = `d${index % 2}/x${folder}/${inner}${index}`;
      return dice === 0 ? link(path, `../${inner}`) : file(path, size);
    }),
  );

  it.each([
    [10_000, 1],
    [25_000, 2],
  ])('of %i files with long paths has form %i', (length, form) => {
    const deep = 'node_modules/@scope/package/'.repeat(6);
    const bytes = directory(Array.from({ length }, (_, index) => file(`${deep}${index % 999}/${index}.js`)));
    expect(new TextDecoder().decode(bytes.subarray(0, 14))).toBe(`grove-source ${form}`);
    expect(readManifest(bytes).ok).toBe(true);
  });

  it('has the same bytes for any order of its files, and gives them back', async () => {
    await fc.assert(
      fc.property(files, (listed) => {
        const read = readManifest(directory(listed));
        expect(read.ok && new Set(read.value.files)).toEqual(new Set(listed));
        expect(encodeHex(directory(listed.toReversed()))).toBe(encodeHex(directory(listed)));
      }),
    );
  });

  it('with a changed byte is refused, or is the one spelling of other files', async () => {
    await fc.assert(
      fc.property(files, fc.nat(), fc.nat(255), (listed, place, byte) => {
        const bytes = directory(listed);
        bytes[place % bytes.length] = byte;
        const read = readManifest(bytes);
        return !read.ok || encodeHex(encodeManifest(read.value)) === encodeHex(bytes);
      }),
    );
  });

  it.each<[string, readonly SourceFile[]]>([
    ['does not stay below', [file('a/../../etc/passwd')]],
    ['does not stay below', [file('/etc/passwd')]],
    ['belongs to git', [file('a/.Git/config')]],
    ['control character', [file('a\0')]],
    ['both a file and a directory', [file('a'), file('a.b'), file('a/b')]],
    ['both a file and a directory', [link('a', '/etc'), file('a/b/c')]],
    ['malformed', [link('a', 'b\0')]],
    ['malformed', [file('a'), file('a')]],
    ['malformed', [file('a'), { ...file('b'), size: 2 }]],
    ['more than 1 GiB', [file('a', 2 ** 30), file('b')]],
    ['more than 25,000 files', Array.from({ length: 25_001 }, (_, index) => file(`${index}`))],
    ['more than 4 MiB', [file('a'.repeat(2 ** 22))]],
  ])('is refused with "%s"', (reason, listed) => {
    expect(readManifest(directory(listed))).toEqual({ ok: false, reason: expect.stringContaining(reason) });
  });
});

// g[verify transfer.frames]
describe('a frame for files', () => {
  const id = fc.nat(2 ** 32 - 1);
  const request = fc.record({
    type: fc.constant('request'),
    id,
    source: hex(32),
    object: hex(32),
    offset: fc.nat(2 ** 21),
    length: fc.nat(2 ** 17),
    hops: fc.nat(8),
    isOnlyLink: fc.boolean(),
  });
  const frames: fc.Arbitrary<FileFrame> = fc.oneof(
    request,
    request.map((plain) => ({ ...plain, length: plain.length >> 1, takesPacked: true as const })),
    fc.tuple(request, fc.integer({ min: 2, max: 255 })).map(([single, parts]) => ({ ...single, parts })),
    fc.record({ type: fc.constant('batches'), id }),
    fc.record({ type: fc.constant('bases'), id, bases: fc.array(hex(32), { maxLength: 3 }) }),
    fc.record({ type: fc.constant('packed'), id, size: id, tag: id, bytes: fc.uint8Array() }),
    fc.record({ type: fc.constant('bytes'), id, bytes: fc.uint8Array() }),
    fc.record({ type: fc.constant('later'), id, via: fc.array(hex(8), { maxLength: 8 }) }),
    fc.record({ type: fc.constant('missing'), id }),
    fc.record({ type: fc.constant('news'), id }),
  );

  it('is read as it was written', async () => {
    await fc.assert(
      fc.property(
        frames,
        (value) => void expect(readFileFrame(encodeFileFrame(value))).toEqual({ ok: true, value }),
      ),
    );
  });

  it('is refused when a request is cut short, or asks beyond a limit', async () => {
    const beyond = fc.constantFrom(
      { length: 2 ** 17 + 1 },
      { length: 2 ** 17, takesPacked: true },
      { offset: 2 ** 32 - 1 },
      { hops: 9 },
      { parts: 1 },
    );
    await fc.assert(
      fc.property(request, beyond, fc.nat(78), (valid, change, length) =>
        [encodeFileFrame({ ...valid, ...change }), encodeFileFrame(valid).subarray(0, length)].every(
          (bytes) => !readFileFrame(bytes).ok,
        ),
      ),
    );
  });

  it.each([
    ['four bases', 5, 128],
    ['half a base', 5, 16],
    ['a packed slice that lacks its tag', 6, 7],
  ])('with %s is refused', (_title, type, bodyBytes) => {
    expect(readFileFrame(new Uint8Array(5 + bodyBytes).with(0, type)).ok).toBe(false);
  });

  it('of an unknown type is ignored', () => {
    expect(readFileFrame(Uint8Array.of(9, 0, 0, 0, 1, 7))).toEqual({ ok: true, value: null });
  });
});
