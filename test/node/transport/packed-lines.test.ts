/**
 * Packed lines without a network: what is packed is read back, and anything else is refused within bounds and
 * without a throw.
 */
import { deflateRawSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { LineSplitter, runLineBytesMax, sideMessages } from '../../../src/node/protocol/index.ts';
import { LinePacker, LineUnpacker } from '../../../src/node/transport/packed-lines.ts';
import { noise } from '../../../src/simulation/world/made-source.ts';

const lineOf = (type: string, body: string) => Buffer.from(JSON.stringify({ type, body }));
const sealed = (bytes: number) => Buffer.from(noise(`${bytes}`, bytes)).toString('base64url');
const headOf = (length: number) => Buffer.of(0xf8 | (length >> 16), length >> 8, length);
const framed = (body: Uint8Array) => Buffer.concat([headOf(body.length), body]);

const lines = fc.array(
  fc.oneof(
    fc
      .tuple(fc.constantFrom('hello', 'reports', 'version', 'run', 'peers'), fc.string(), fc.nat(50))
      .map(([type, text, times]) => lineOf(type, text.repeat(times))),
    // Around the size of the history.
    fc.integer({ min: 4_060, max: 4_080 }).map((length) => lineOf('run', sealed(4_000).slice(0, length))),
    fc.nat(20_000).map((bytes) => lineOf('run', sealed(bytes))),
  ),
  { minLength: 1, maxLength: 12 },
);
const chunkLengths = fc.array(fc.integer({ min: 1, max: 3_000 }), { minLength: 1 });

function streamOf(sent: readonly Buffer[]): Buffer {
  const packer = new LinePacker();
  return Buffer.concat(sent.map((line) => packer.pack(line) ?? Buffer.from(`${line}\n`)));
}

function read(stream: Uint8Array, lengths: readonly number[] = [stream.length]) {
  const unpacker = new LineUnpacker(new LineSplitter());
  const outcome = { lines: [] as string[], refusal: null as string | null, pendingBytes: 0 };
  for (let start = 0, turn = 0; start < stream.length; turn += 1) {
    const chunk = stream.subarray(start, start + (lengths[turn % lengths.length] ?? 1));
    const { lines: whole, refusal } = unpacker.push(chunk);
    start += chunk.length;
    outcome.lines.push(...whole.map((line) => Buffer.from(line).toString('latin1')));
    outcome.refusal = refusal;
    outcome.pendingBytes = refusal === null ? unpacker.pendingBytes : 0;
    if (outcome.pendingBytes > unpacker.pendingBytesMax) throw new Error('it holds more than it may');
  }
  return outcome;
}

// t[verify link.packed]
it('plain and packed lines are read back, however the network splits them', async () => {
  await fc.assert(
    fc.property(lines, chunkLengths, (sent, lengths) => {
      expect(read(streamOf(sent), lengths)).toEqual({
        lines: sent.map(String),
        refusal: null,
        pendingBytes: 0,
      });
    }),
  );
});

// t[verify link.packed]
it('only the listed types are packed, and no other line enters the history', () => {
  const others = ['peers', 'abort', 'chunk', 'roster', 'replaced', 'set-aside', ...Object.keys(sideMessages)];
  const hello = lineOf('hello', sealed(300));
  const packer = new LinePacker();
  for (const type of others.filter((other) => other !== 'run'))
    expect(packer.pack(lineOf(type, sealed(300))), type).toBeNull();
  expect(packer.pack(lineOf('version', sealed(300).repeat(11)))).toBeNull();
  expect(packer.pack(hello)).toEqual(new LinePacker().pack(hello));
  expect(packer.pack(hello)?.length).toBeLessThan(hello.length / 10);
});

it('most links of a hub share one packed version, which fits any history', () => {
  const version = lineOf('version', sealed(90));
  const packed = Array.from({ length: 100 }, (_, link) => {
    const hello = lineOf('hello', sealed(90) + sealed(link));
    const stream = streamOf([hello, version, hello]);
    expect(read(stream).lines).toEqual([hello, version, hello].map(String));
    const start = streamOf([hello]).length;
    return stream.toString('hex', start, start + 60);
  });
  expect(new Set(packed.slice(16)).size).toBe(1);
});

it('a long line of run costs about the bytes that its base64 holds', () => {
  expect(new LinePacker().pack(lineOf('run', sealed(65_536)))?.length).toBeLessThan(1.01 * 65_536);
});

// t[verify link.packed-bounds]
it('a damaged stream gives the same bounded result, however the network splits it', async () => {
  const edits = fc.array(fc.tuple(fc.nat(), fc.nat(2), fc.uint8Array({ maxLength: 3 })), {
    minLength: 1,
    maxLength: 4,
  });
  await fc.assert(
    fc.property(lines, edits, chunkLengths, (sent, changes, lengths) => {
      const stream = changes.reduce((bytes, [place, removed, added]) => {
        const at = place % bytes.length;
        return Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at + removed)]);
      }, streamOf(sent));
      const whole = read(stream);
      expect(read(stream, lengths)).toEqual(whole);
      expect(whole.lines.join('').length).toBeLessThanOrEqual(16 * stream.length);
    }),
    { numRuns: 300 },
  );
});

// t[verify link.packed-bounds]
it('a line is refused if it is longer than its body, its type or any packed line allows', async () => {
  const type = fc.constantFrom('hello', 'run', 'version');
  await fc.assert(
    fc.property(type, fc.nat(200_000), fc.nat(15_000), (name, length, paddingBytes) => {
      const line = lineOf(name, 'a'.repeat(length));
      const body = Buffer.concat([deflateRawSync(`${line}\n`), new Uint8Array(paddingBytes)]);
      const bytesMax = Math.min(16 * body.length - 1, name === 'hello' ? 4_096 : runLineBytesMax);
      const { lines: heard, refusal } = read(framed(body));
      expect([heard.length, refusal === null]).toEqual(line.length <= bytesMax ? [1, true] : [0, false]);
    }),
  );
});

// t[verify link.packed-bounds]
it.each([
  ['an empty body', headOf(0)],
  ['a head that announces too much', headOf(runLineBytesMax + 2)],
  ['no deflate', framed(Buffer.of(7, 7, 7))],
  ['no text', framed(deflateRawSync(''))],
  ['half a line', framed(deflateRawSync('{"type":'))],
  ['two lines', framed(deflateRawSync('{}\n{}\n'))],
  [
    'a line from another history',
    framed(deflateRawSync(`${sealed(90)}\n`, { dictionary: Buffer.from(sealed(90)) })),
  ],
])('a packed line with %s is refused, after the lines before it', (_title, bytes) => {
  const stream = Buffer.concat([Buffer.from('before\n'), bytes, Buffer.from('after\n')]);
  expect(read(stream)).toMatchObject({
    lines: ['before'],
    refusal: expect.stringContaining('a packed line'),
  });
});
