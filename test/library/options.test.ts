/**
 * A program in JavaScript gives `startNode` texts from its environment, and what its conditions leave behind.
 */
import { execFileSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { NodeOptions } from '../../src/daemon/index.ts';
import { silentNodeLog } from '../../src/daemon/log.ts';
import { readOptions } from '../../src/daemon/read-options.ts';
import { settingRows } from '../../src/daemon/settings-table.ts';
import { temporaryDirectory } from '../cli/ctl.ts';
import { operatedNode, payloadOf } from '../daemon/secret-nodes.ts';

function read(given: object) {
  const warnings: string[] = [];
  const log = { ...silentNodeLog, warn: (_: object, message: string) => void warnings.push(message) };
  const { dataDir: _, log: __, ...options } = readOptions({ dataDir: 'data', log, ...given } as NodeOptions);
  return { options, warnings };
}

it.each([
  [
    { filesMax: '2GiB', filesRate: '400kbit/s' },
    { filesMax: 2 ** 31, filesRate: 50_000 },
  ],
  [
    { filesMax: '1e9', inboundLinksMax: '8' },
    { filesMax: 1e9, inboundLinksMax: 8 },
  ],
  [
    { filesRate: '500B', inboundLinksMax: 0 },
    { filesRate: 500, inboundLinksMax: 0 },
  ],
  [{ filesRate: null, inboundLinksMax: null, logLevel: 5 }, { logLevel: 5 }],
  [
    { quic: 'false', metered: ' False' },
    { quic: false, metered: false },
  ],
  [
    { tcp: false, strictTimestampWindow: 'true' },
    { tcp: false, strictTimestampWindow: true },
  ],
  [{ metrics: 'true' }, { metrics: '127.0.0.1:7893' }],
  [{ metrics: 'false', inspector: 'false' }, {}],
  [
    { inspector: { address: '', readOnly: 'false', hosts: false, tls: false } },
    { inspector: { readOnly: false } },
  ],
  [{ join: '' }, { join: '' }],
])('reads %j as %j', (given, options) => {
  expect(read(given)).toEqual({ options, warnings: [] });
});

it.each([Number.NaN, '', false])(
  'takes %o as not set, but for a switch that is off and an empty token',
  (value) => {
    const fields = settingRows.filter(({ ofPage }) => ofPage === undefined).map(({ field }) => field);
    const others = ['helper', 'limits', 'inspect', 'inspector', 'reload', 'failed', 'joinRefused'];
    const off = { quic: false, tcp: false, strictTimestampWindow: false, metered: false };
    expect(read(Object.fromEntries([...fields, ...others].map((field) => [field, value])))).toEqual({
      options: value === false ? off : value === '' ? { join: '' } : {},
      warnings: [],
    });
    expect(() => read({ dataDir: value })).toThrow('options.dataDir');
  },
);

it.each(['plenty', '-1', ' ', true, {}])('takes the default for the size %j, and warns', (filesMax) => {
  expect(read({ filesMax })).toEqual({
    options: {},
    warnings: [expect.stringContaining('options.filesMax')],
  });
});

it('reads every option that is inherited or a getter', () => {
  const all: Required<NodeOptions> = {
    ...{ dataDir: 'data', listen: ['127.0.0.1:0'], advertise: [], proxy: 'http://127.0.0.1:1' },
    ...{ quic: false, tcp: true, strictTimestampWindow: true, metered: true },
    ...{ announceFirstBytes: 1, inboundLinksMax: 2, filesMax: 3, filesRate: 4, notifyAfter: 5 },
    ...{ appsDir: '/apps', helper: '/helper', join: 'token', label: 'shop', notify: 'http://127.0.0.1:1' },
    ...{ joinRefused: vi.fn(), reload: vi.fn(), inspect: () => {}, failed: vi.fn(), log: silentNodeLog },
    ...{ limits: { lingeringMax: 6 }, inspector: { readOnly: true }, metrics: '127.0.0.1:0' },
    ...{ followSockets: ['shop'], passedSockets: ['shop'], ownsProcess: true },
  };
  const getters = Object.entries(all).map(([name, value]) => [name, { get: () => value }]);
  for (const prototype of [all, Object.create(null, Object.fromEntries(getters))]) {
    const given = Object.create(prototype);
    const options = readOptions(given);
    expect(options).toEqual({ ...all, dataDir: resolve('data'), reload: expect.any(Function) });
    options.reload();
    expect(vi.mocked(all.reload).mock.contexts.at(-1)).toBe(given);
  }
});

it('refuses a URL of notify that is none without repeating it, and a grace time below a second', () => {
  expect(() => read({ notify: 'chat.example.org/hunter2' })).toThrow(/^(?!.*hunter).*options\.notify/);
  expect(read({ notify: null }).options).toEqual({ notify: null });
  expect(() => read({ notifyAfter: 0 })).toThrow('options.notifyAfter');
  expect(read({ notify: new URL('https://chat.example.org/a'), notifyAfter: '60' }).options).toEqual({
    notify: 'https://chat.example.org/a',
    notifyAfter: 60,
  });
});

it('enrols under its label, which gets a number if it is taken, and yields to a prefix', async () => {
  const leader = await operatedNode();
  await leader.run('grove', 'init', '--label', 'office');
  const tokenOf = async (...words: string[]) => (await leader.json('token', 'create', ...words)).token;
  const labels = () => payloadOf(leader).members.map(({ label }) => label);
  await operatedNode({ label: 'shop', join: await tokenOf() });
  await expect.poll(labels, { timeout: 30_000 }).toContain('shop');
  for (const token of [await tokenOf(), await tokenOf('--label-prefix', 'till-')])
    await (await operatedNode({ label: 'shop' })).run('join', token);
  expect(labels().toSorted()).toEqual(['office', 'shop', 'shop-2', 'till-1']);
  for (const label of [7, 'x'.repeat(65), 'two\nlines'])
    expect(() => read({ label })).toThrow('options.label');
});

it('gives a process warning for a wrong size to a program without a log', async () => {
  const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => emitWarning.mockRestore());
  await operatedNode({ filesMax: 'plenty' } as never);
  expect(emitWarning.mock.calls).toEqual([[expect.stringContaining('options.filesMax'), 'GroveWarning']]);
});

it.each([
  { quic: 'false', tcp: 'false' },
  { tcp: 'false', proxy: 'http://127.0.0.1:1' },
])('refuses to start with %j, which leaves no carrier', async (given) => {
  await expect(operatedNode(given as never)).rejects.toThrow(/tcp/i);
});

it('runs a node with the options that it has read', async () => {
  const given = { filesMax: '1MiB', quic: 'false', inspector: false, metrics: '' };
  const node = await operatedNode(given as unknown as NodeOptions);
  expect(node).toMatchObject({ inspector: null, metricsUrl: null });
  expect(await node.request('/server/debug', { seconds: 0 })).toMatchObject({
    value: { configuration: { filesMax: 2 ** 20, quic: false } },
  });
});

it("takes a URL for the proxy and for the page's certificate", async () => {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  const [certificate, key] = [join(path, 'the page.crt'), join(path, 'the page.key')];
  const request = 'req -x509 -newkey ed25519 -nodes -subj /CN=localhost'.split(' ');
  execFileSync('openssl', [...request, '-out', certificate, '-keyout', key], { stdio: 'ignore' });
  const tls = { certificate: pathToFileURL(certificate), key: pathToFileURL(key) };
  const proxy = new URL('http://127.0.0.1:1');
  const node = await operatedNode({ proxy, inspector: { address: '127.0.0.1:0', tls } } as never);
  expect(node.endpoint.proxy).toBe('http://127.0.0.1:1/');
  expect(node.inspector?.url).toMatch(/^https:/);
});
