/** What an upload costs its line and the leader, with a leader in memory and a real cache. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { brotli } from '../../src/deploy/files/brotli.ts';
import type { UploadPiece } from '../../src/deploy/ports.ts';
import { refuse } from '../../src/node/protocol/index.ts';
import { hexNoise, madeSource, noise } from '../../src/simulation/world/made-source.ts';
import { refOf, SimulatedBlocks } from '../../src/simulation/world/simulated-blocks.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';
import { makeSigningKey } from '../deploy/apps/signing-key.ts';
import { type OperatorNode, startNode } from '../node/operator/fixture.ts';

type Files = { readonly [name: string]: Uint8Array };

const script = hexNoise('script', 200_000);
const edited = (times: number) => Buffer.concat([noise('inserted', times), script]);
let laptop: ReturnType<typeof temporaryDirectory>;
let node: OperatorNode;
let blocks: SimulatedBlocks;
let key: string;
const at = (...names: string[]) => join(laptop.path, ...names);
const cached = () => readdirSync(at('cache'), { recursive: true }).map((path) => at('cache', `${path}`));
const cachedFiles = () => cached().filter((path) => statSync(path).isFile());

beforeEach(async () => {
  laptop = temporaryDirectory();
  key = makeSigningKey(laptop.path).file;
  blocks = new SimulatedBlocks();
  node = await startNode({ blocks });
  await node.own.found();
});
afterEach(async () => {
  await node.stop();
  laptop.remove();
});

async function run(...words: string[]): Promise<void> {
  const ran = await ctl(['--data-dir', node.directory, ...words], { env: { XDG_CACHE_HOME: at('cache') } });
  expect(ran).toMatchObject({ exitCode: 0, stderr: '' });
}

function write(files: Files, source = 'site/'): void {
  mkdirSync(at(source), { recursive: true });
  for (const [name, bytes] of Object.entries(files)) writeFileSync(at(source, name), bytes);
  const render = [{ source, target: '/var/www/kiosk/' }];
  writeFileSync(at('kiosk.json'), JSON.stringify({ app: 'kiosk', user: 'root', confirm: false, render }));
}

/** Resolves with the bytes of the pieces that the leader has taken. */
async function upload(
  files: Files,
  { source = 'site/', isRefused = (_piece: UploadPiece): boolean => false } = {},
) {
  write(files, source);
  const { uploads } = node.own.system;
  const put = uploads.put.bind(uploads);
  let bytes = 0;
  const spy = vi.spyOn(uploads, 'put').mockImplementation(async (pin, piece, pause) => {
    if (isRefused(piece)) return refuse('server_busy', 'try again');
    bytes += piece.bytes.length;
    return put(pin, piece, pause);
  });
  await run('apps', 'sign', at('kiosk.json'), '--key', key);
  await run('apps', 'upload', at('kiosk.json'));
  spy.mockRestore();
  blocks.losePower();
  const stored = new Set([...blocks.objects.values()].map((object) => refOf(object).sha256));
  expect(madeSource(files).objects.every((object) => stored.has(refOf(object).sha256))).toBe(true);
  return bytes;
}

// g[verify transfer.upload-pieces]
describe('the unfinished objects of uploads', () => {
  /** Begins an upload of `count` files. Each function of the result sends one half of a file. */
  function begin(name: string, count: number, size = 100) {
    const files = Array.from({ length: count }, (_, index) => [index, noise(`${name} ${index}`, size)]);
    const { ref, objects } = madeSource(Object.fromEntries(files));
    const [manifest, ...contents] = objects as [Uint8Array, ...Uint8Array[]];
    const { sources, uploads } = node.own.system;
    sources.beginUpload(ref);
    sources.put(ref.sha256, manifest);
    const halves = (offset: number) => () =>
      Array.fromAsync(contents, async (content) => {
        const bytes = content.subarray(offset, offset + size / 2);
        const put = await uploads.put(ref, { sha256: refOf(content).sha256, offset, bytes });
        return put.ok ? 'taken' : put.reason.code;
      });
    return { sendStarts: halves(0), sendEnds: halves(size / 2), isWhole: () => uploads.holds(ref) };
  }

  it('are all kept while ten uploads run at once', async () => {
    const all = Array.from({ length: 10 }, (_, index) => begin(`upload ${index}`, 4));
    for (const { sendStarts } of all) await sendStarts();
    for (const { sendEnds, isWhole } of all) {
      await sendEnds();
      expect(isWhole()).toBe(true);
    }
  });

  it('are bounded for each upload, and a piece whose start is gone is refused', async () => {
    const [modest, greedy] = [begin('modest', 1), begin('greedy', 17)];
    await modest.sendStarts();
    await greedy.sendStarts();
    expect(await greedy.sendEnds()).toEqual(['server_busy', ...Array(16).fill('taken')]);
    await modest.sendEnds();
    expect([modest.isWhole(), greedy.isWhole()]).toEqual([true, false]);
  });

  it('take at most 64 MiB in all', async () => {
    const oldest = begin('oldest', 1);
    await oldest.sendStarts();
    for (let index = 0; index < 16; index += 1) await begin(`upload ${index}`, 16, 262_144).sendStarts();
    expect(await oldest.sendEnds()).toEqual(['server_busy']);
  });
});

describe('an upload', () => {
  it('is compressed, and the next upload is a delta, also of a renamed source', async () => {
    expect(await upload({ script })).toBeLessThan(110_000);
    expect(await upload({ script: edited(1) }, { source: 'site-2/' })).toBeLessThan(300);
  });

  it('finds content that has moved in a large file', async () => {
    const layers = [noise('base', 900_000), noise('code', 900_000)];
    await upload({ image: Buffer.concat(layers) });
    expect(await upload({ image: Buffer.concat(layers.toReversed()) })).toBeLessThan(30_000);
  });

  it('resumes in the middle of a delta', async () => {
    await upload({ script });
    let refusals = 0;
    const isRefused = ({ offset }: UploadPiece) => offset > 20_000 && refusals++ === 0;
    expect(await upload({ script: edited(50_000) }, { isRefused })).toBeLessThan(51_000);
    expect(refusals).toBeGreaterThan(1);
  });

  // g[verify transfer.upload-batches]
  describe('of small files', () => {
    const treeOf = (count: number, contentOf: (name: string) => Uint8Array) =>
      Object.fromEntries(Array.from({ length: count }, (_, index) => [index, contentOf(`${index}`)]));
    const licence = hexNoise('licence', 2_000);

    it('packs them together, and keeps each as the base of a delta', async () => {
      const pages = treeOf(300, (name) => Buffer.concat([licence, noise(name, 20)]));
      expect(await upload(pages)).toBeLessThan(300 * 150);
      expect(await upload({ ...pages, 7: Buffer.concat([licence, noise('new', 20)]) })).toBeLessThan(300);
    });

    it.each([
      ['packed', (name: string) => hexNoise(name, 4_000), 34_000],
      ['plain', (name: string) => noise(name, 4_000), 62_000],
    ])('resumes in the middle of a %s batch', async (_title, contentOf, bytesMax) => {
      let refusals = 0;
      const isRefused = ({ offset, parts }: UploadPiece) =>
        parts === 15 && offset > 10_000 && refusals++ === 0;
      expect(await upload(treeOf(15, contentOf), { isRefused })).toBeLessThan(bytesMax + 1_000);
      expect(refusals).toBeGreaterThan(1);
    });

    it.each([
      ['the same size', 4_000],
      ['another size', 3_000],
    ])('does not resume the batch of another source, whose second file has %s', async (_title, size) => {
      const photos = treeOf(15, (name) => noise(name, 4_000));
      const { ref, objects } = madeSource(photos);
      const [manifest, first] = objects as [Uint8Array, Uint8Array];
      const { sources, uploads } = node.own.system;
      sources.beginUpload(ref);
      sources.put(ref.sha256, manifest);
      const bytes = Buffer.concat(objects.slice(1, 4));
      await uploads.put(ref, { sha256: refOf(first).sha256, offset: 0, bytes, parts: 15 });
      await upload({ ...photos, 1: noise('retouched', size) });
    });

    it('is refused for a batch that the source does not have', async () => {
      const { ref } = madeSource({ script });
      const client = await node.connect();
      await client.request('/grove/sources/begin', { source: { ...ref } });
      const pieces = [{ sha256: ref.sha256, offset: 0, base64: '', parts: 2 }];
      expect(await client.request('/grove/sources/put', { source: { ...ref }, pieces })).toMatchObject({
        reason: { code: 'invalid_request', message: expect.stringContaining('no batch of 2 objects') },
      });
    });
  });

  it.each([
    ['is malformed', Buffer.from([0, 255, 255]), {}],
    ['is malformed', Buffer.from([0, ...brotli.compress(new Uint8Array(200_000))]), {}],
    ['is longer than the object', Buffer.from([0]), { size: 2 ** 32 }],
    ['bases', Buffer.from([0]), { bases: Array(4).fill('a'.repeat(64)) }],
  ])('is refused with "%s" for a bad packed form', async (words, bytes, fields) => {
    const source = { ...madeSource({ script }).ref };
    const client = await node.connect();
    await client.request('/grove/sources/begin', { source });
    const packed = { size: bytes.length, tag: 1, bases: [], ...fields };
    const pieces = [{ sha256: source.sha256, offset: 0, base64: bytes.toString('base64'), packed }];
    expect(await client.request('/grove/sources/put', { source, pieces })).toMatchObject({
      reason: { message: expect.stringContaining(words) },
    });
    expect(blocks.objects.size).toBe(0);
  });
});

describe('the cache', () => {
  it.each<[string, () => unknown]>([
    ['it is missing', () => rmSync(at('cache'), { recursive: true })],
    ['it is damaged', () => cachedFiles().map((path) => writeFileSync(path, 'junk'))],
    [
      'a block of it is damaged',
      () =>
        writeFileSync(
          `${cachedFiles().find((path) => path.endsWith(refOf(script).sha256))}`,
          script.with(500, 0),
        ),
    ],
    [
      'its files are pipes',
      () => cachedFiles().map((path) => [rmSync(path), execFileSync('mkfifo', [path])]),
    ],
    ['the leader has lost the bases', () => blocks.objects.clear()],
  ])('costs bytes once when %s', async (_title, spoil) => {
    await upload({ script });
    spoil();
    expect((await upload({ script: edited(1) })) / script.length).toBeCloseTo(0.52, 1);
    expect(await upload({ script: edited(2) })).toBeLessThan(300);
  });

  it('does not fail an upload when it cannot be written', async () => {
    writeFileSync(at('cache'), '');
    expect(await upload({ script })).toBeLessThan(110_000);
  });

  it('is left out of a source that contains it, as on a CI runner', async () => {
    const render = [{ source: './', target: '/var/www/kiosk/', exclude: [`${basename(key)}*`] }];
    writeFileSync(at('script'), script);
    writeFileSync(at('kiosk.json'), JSON.stringify({ app: 'kiosk', user: 'root', confirm: false, render }));
    await run('apps', 'sign', at('kiosk.json'), '--key', key);
    await run('apps', 'upload', at('kiosk.json'));
    expect(cachedFiles()).not.toEqual([]);
    await run('apps', 'upload', at('kiosk.json'));
  });

  it('gains the blocks that another machine has uploaded', async () => {
    await upload({ script });
    rmSync(at('cache'), { recursive: true });
    const logo = noise('logo', 9);
    await upload({ script, logo });
    expect(await upload({ script: edited(1), logo })).toBeLessThan(300);
  });

  it('is private, keeps one release, and drops the oldest source at its limit', async () => {
    const other = (digit: number) => at('cache/seedling/uploads', `${digit}`.repeat(64));
    await upload({ script });
    await upload({ script: edited(1) });
    expect(cached().filter((path) => statSync(path).mode & 0o077)).toEqual([]);
    expect(cachedFiles().reduce((sum, path) => sum + statSync(path).size, 0)).toBeLessThan(201_000);
    for (const digit of [1, 2]) {
      mkdirSync(other(digit));
      writeFileSync(join(other(digit), 'size'), `${2 ** 30}`);
      utimesSync(other(digit), digit, digit);
    }
    await upload({ script: edited(2) });
    expect([1, 2].map((digit) => cached().includes(other(digit)))).toEqual([false, true]);
  });
});

it('the leader reads each block that it had once, flushes fetched ones, and finds a damaged one', async () => {
  const files = Object.fromEntries(Array.from({ length: 600 }, (_, index) => [index, noise(`${index}`, 9)]));
  const fetched = Object.values(files).map((bytes) => ({ ...refOf(bytes), bytes }));
  for (const { sha256, bytes } of fetched) blocks.put(sha256, bytes);
  blocks.damage(refOf(noise('99', 9)).sha256);
  const read = vi.spyOn(blocks, 'read');
  await upload({ ...files, script });
  const { ref } = madeSource({ ...files, script });
  const blocksRead = read.mock.calls.flat().filter((sha256) => sha256 !== ref.sha256);
  expect(blocksRead.sort()).toEqual(fetched.map(({ sha256 }) => sha256).sort());
});

it('a deploy reads its source once', async () => {
  await upload({ script });
  const words = ['apps', 'deploy', at('kiosk.json'), '--key', key, '--on-all', '--dry-run'];
  // The first line is printed after the first reading. A second reading would refuse the added file.
  const onStdout = () => writeFileSync(at('site/late'), '');
  expect(await ctl(['--data-dir', node.directory, ...words], { onStdout })).toMatchObject({ exitCode: 0 });
});

it.each(['\r\n', '\t', 'a\n'])(
  'a list of files with 64 MiB of %j is passed over and replaced',
  async (junk) => {
    await upload({ script });
    const list = Buffer.alloc(2 ** 26, junk);
    list.write('#\n\ndirectory site/\n');
    writeFileSync(at('kiosk.json.signed.files'), list);
    await upload({ script: edited(1) });
    expect(readFileSync(at('kiosk.json.signed.files'), 'utf8')).toContain('script\t-\t200001');
  },
);
