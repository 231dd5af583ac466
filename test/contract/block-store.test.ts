/** The promises of the block store, on a real directory and in the simulation. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { open as openFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openBlockFiles } from '../../src/deploy/files/store/block-files.ts';
import { refOf, SimulatedBlocks } from '../../src/simulation/world/simulated-blocks.ts';

const [bytes, otherBytes] = [Buffer.from('a block'), Buffer.from('another')];
const block = refOf(bytes);

function onDisk() {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'grove-blocks-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  const reopen = () => openBlockFiles({ dataDirectory, warn: () => {}, isPinned: () => false });
  return {
    blocks: reopen(),
    reopen,
    damage: () => writeFileSync(join(dataDirectory, 'files', block.sha256), otherBytes),
  };
}

function inMemory() {
  const blocks = new SimulatedBlocks();
  return { blocks, damage: () => blocks.objects.set(block.sha256, otherBytes) };
}

// g[verify blocks.verified]
it.each([
  ['on disk', onDisk],
  ['in memory', inMemory],
])('a block store %s neither takes nor gives bytes without their hash', async (_, open) => {
  const { blocks, damage } = open();
  expect(blocks.put(block.sha256, otherBytes)).toEqual({ kind: 'wrong-bytes' });
  expect([blocks.has(block), blocks.list()]).toEqual([false, []]);
  expect(await blocks.flush([block])).toContain('there is no such file');
  expect(blocks.put(block.sha256, bytes)).toBeNull();
  expect([blocks.has(block), blocks.read(block.sha256), await blocks.flush([block])]).toEqual([
    true,
    bytes,
    null,
  ]);
  expect(blocks.list()).toMatchObject([block]);
  damage();
  expect([blocks.read(block.sha256), blocks.has(block)]).toEqual([null, false]);
});

// g[verify blocks.flushed]
it('a block is flushed once, also across a restart, until it is written again', async () => {
  const { blocks, reopen } = onDisk();
  const handle = await openFile(tmpdir());
  const sync = vi.spyOn(Object.getPrototypeOf(handle), 'sync');
  onTestFinished(() => sync.mockRestore());
  await handle.close();
  const flushesOf = async (store: typeof blocks) => {
    sync.mockClear();
    expect(await store.flush([block])).toBeNull();
    return sync.mock.calls.length;
  };
  const directories = 2;
  blocks.put(block.sha256, bytes);
  expect([await flushesOf(blocks), await flushesOf(blocks), await flushesOf(reopen())]).toEqual([
    1 + directories,
    0,
    directories,
  ]);
  blocks.put(block.sha256, bytes);
  expect(await flushesOf(blocks)).toBe(1 + directories);
});

it('a touched block keeps its time across a restart', () => {
  const { blocks, reopen } = onDisk();
  blocks.put(block.sha256, bytes);
  blocks.touch?.([refOf(otherBytes), block], 5_000);
  expect(reopen().list()).toEqual([{ ...block, storedMs: 5_000 }]);
});
