/**
 * Where the Node of a package comes from, tried with a local server that is laid out like that of Node's
 * makers.
 */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { downloadNode, NodeUnreachable, nodeOfArchive, nodeVersion } from '../../scripts/node-release.mjs';

const name = `node-v${nodeVersion}-linux-x64.tar.gz`;
const [x64, arm64, riscv] = [62, 183, 243];

beforeEach(() => {
  const progress = vi.spyOn(console, 'log').mockReturnValue();
  return () => progress.mockRestore();
});

function archiveOf({ version = nodeVersion, machine = x64, program = 'bin/node' } = {}) {
  const place = mkdtempSync(join(tmpdir(), 'grove-node-release-'));
  onTestFinished(() => rmSync(place, { recursive: true }));
  const header = ['MAJOR', 'MINOR', 'PATCH'].map(
    (part, at) => `#define NODE_${part}_VERSION ${version.split('.')[at]}`,
  );
  const files = {
    [program]: Buffer.from(`7f454c46${'00'.repeat(14)}${machine.toString(16)}00`, 'hex'),
    'include/node/node_version.h': header.join('\n'),
    LICENSE: 'the licence',
  };
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(place, 'node', path)), { recursive: true });
    writeFileSync(join(place, 'node', path), content);
  }
  execFileSync('tar', ['-czf', name, 'node'], { cwd: place });
  const file = join(place, name);
  const bytes = readFileSync(file);
  return { file, bytes, sums: `${hash('sha256', bytes)}  ${name}\n`, cache: join(place, 'cache') };
}

async function serve(sums: string, archive: Buffer | undefined) {
  const files: { readonly [path: string]: string | Buffer | undefined } = {
    [`/v${nodeVersion}/SHASUMS256.txt`]: sums,
    [`/v${nodeVersion}/${name}`]: archive,
  };
  const http = createServer(({ url = '' }, response) =>
    response.writeHead(files[url] === undefined ? 404 : 200, { connection: 'close' }).end(files[url]),
  );
  await once(http.listen(0, '127.0.0.1'), 'listening');
  const close = () => void http.close();
  onTestFinished(close);
  return { server: `http://127.0.0.1:${(http.address() as AddressInfo).port}/`, close };
}

describe('the download of Node', () => {
  it('unpacks an archive with the published sum, and needs no network the second time', async () => {
    const { sums, bytes, cache } = archiveOf();
    const { server, close } = await serve(sums, bytes);
    const node = await downloadNode('x64', { server, cache });
    expect(node).toMatchObject({ version: nodeVersion, processor: 'x64' });
    expect(readFileSync(join(node.directory, 'LICENSE'), 'utf8')).toBe('the licence');
    close();
    expect(await downloadNode('x64', { server, cache })).toEqual(node);
  });

  it.each([
    ['has another sum', `${'0'.repeat(64)}  ${name}\n`, 'is damaged or was replaced'],
    ['has no published sum', '<html>Please log in</html>', 'does not list'],
  ])('refuses an archive that %s, and keeps nothing of it', async (_what, sums, message) => {
    const { bytes, cache } = archiveOf();
    const refused = downloadNode('x64', { ...(await serve(sums, bytes)), cache });
    await expect(refused).rejects.toThrow(message);
    await expect(refused).rejects.not.toBeInstanceOf(NodeUnreachable);
    expect(readdirSync(join(cache, 'x64'))).toEqual([]);
  });

  it('says why the archive could not be fetched', async () => {
    const { sums, cache } = archiveOf();
    const { server, close } = await serve(sums, undefined);
    await expect(downloadNode('x64', { server, cache })).rejects.toThrow('HTTP 404');
    close();
    const refused = downloadNode('x64', { server, cache });
    await expect(refused).rejects.toThrow('ECONNREFUSED');
    await expect(refused).rejects.toBeInstanceOf(NodeUnreachable);
  });
});

describe('an archive of Node on the disk', () => {
  it('has the version and processor of its content, whatever its name says', async () => {
    const { file, cache } = archiveOf({ version: '26.2.0', machine: arm64 });
    expect(await nodeOfArchive(file, { cache })).toMatchObject({ version: '26.2.0', processor: 'arm64' });
  });
  it.each(['26.1.0', '27.0.0'])('may have Node %s', async (version) => {
    const { file, cache } = archiveOf({ version });
    expect(await nodeOfArchive(file, { cache })).toMatchObject({ version });
  });

  it('is checked against the sums beside it, also when Windows saved them', async () => {
    const { file, sums, cache } = archiveOf();
    writeFileSync(join(dirname(file), 'SHASUMS256.txt'), `\ufeff${sums.replace('\n', '\r\n')}`);
    expect(await nodeOfArchive(file, { cache })).toMatchObject({ version: nodeVersion });
    writeFileSync(file, 'more', { flag: 'a' });
    await expect(nodeOfArchive(file, { cache })).rejects.toThrow('is damaged or was replaced');
  });

  it.each([
    ['Grove needs Node.js 26.1 or newer, and this is 26.0.0', { version: '26.0.0' }],
    ['Grove needs Node.js 26.1 or newer, and this is 24.22.0', { version: '24.22.0' }],
    ['not a Node for Linux on x64 or arm64', { machine: riscv }],
    ['it has no bin/node', { program: 'node.exe' }],
  ])('is refused with "%s"', async (message, content) => {
    const { file, cache } = archiveOf(content);
    await expect(nodeOfArchive(file, { cache })).rejects.toThrow(message);
  });

  it('is refused when it is cut short or missing', async () => {
    const { file, bytes, cache } = archiveOf();
    writeFileSync(file, bytes.subarray(0, 100));
    await expect(nodeOfArchive(file, { cache })).rejects.toThrow('could not be unpacked');
    await expect(nodeOfArchive(`${file}.gone`, { cache })).rejects.toThrow('is not a file');
  });
});
