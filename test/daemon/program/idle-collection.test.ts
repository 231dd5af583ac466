/**
 * The collection of an idle process. Each case runs in a process of its own, whose timers it advances by
 * hand.
 */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const root = new URL('../../../', import.meta.url);
const urlOf = (path: string) => JSON.stringify(new URL(path, root));

/** `work` leaves 32 MiB of garbage. `wait` notes whether the process has given that back in the meantime. */
const prelude = `
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mock } from 'node:test';
import { collectWhenIdle, keepHeapSmall } from ${urlOf('src/support/heap/index.ts')};
keepHeapSmall();
mock.timers.enable({ apis: ['setTimeout'] });
collectWhenIdle();
const mebibytes = () => /RssAnon:\\s*(\\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))[1] / 1024;
const arraysOf = (mebibytes) => Array.from({ length: 16 * mebibytes }, () => Array(8192).fill(0));
const work = () => void arraysOf(32);
const notes = [];
let busyMs = 0;
process.cpuUsage = () => ({ user: busyMs * 1000, system: 0 });
function wait(seconds) {
  const before = mebibytes();
  mock.timers.tick(seconds * 1000);
  notes.push(mebibytes() < before - 16 ? 'given back' : 'kept');
}`;

async function notesOf(steps: string): Promise<unknown> {
  const program = `${prelude}\n${steps}\nconsole.log(JSON.stringify(notes));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]);
  return JSON.parse(stdout);
}

it('memory is given back after an idle minute, and not after a busy one', async () => {
  const steps = 'work(); wait(59); busyMs = 5000; wait(1); busyMs = 100; wait(60); work(); wait(60);';
  expect(await notesOf(steps)).toEqual(['kept', 'kept', 'given back', 'given back']);
});

it('a slow machine is idle when it allocates little, and steady work is not', async () => {
  const steps = 'busyMs = 900; work(); wait(60); work(); wait(60); wait(60);';
  expect(await notesOf(steps)).toEqual(['kept', 'kept', 'given back']);
});

it('a process that has not grown since its last collection does not collect again', async () => {
  const steps = `
    let held = {};
    const weak = new WeakRef(held);
    await new Promise(setImmediate);
    work(); wait(60);
    held = null;
    wait(60); wait(60);
    notes.push(weak.deref() ? 'not collected' : 'collected');`;
  expect(await notesOf(steps)).toEqual(['given back', 'kept', 'kept', 'not collected']);
});

it('a large heap is not collected, because that would block the node for too long', async () => {
  expect(await notesOf('globalThis.held = arraysOf(130); work(); wait(60);')).toEqual(['kept']);
});

it('the collection waits for a health check over HTTP, which does not load the library of fetch', async () => {
  const steps = `
    const { probeHttp } = await import(${urlOf('src/deploy/apps/host/http-probe.ts')});
    const server = process.getBuiltinModule('node:http').createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const address = 'http://127.0.0.1:' + server.address().port + '/';
    const checked = new Promise((done) => probeHttp({ address, values: {}, timeoutMs: 600_000 }, done));
    const [, response] = await once(server, 'request');
    work(); wait(60);
    response.end();
    notes.push(await checked);
    wait(2);
    server.close();
    notes.push(...process.moduleLoadList.filter((name) => name.includes('undici')));`;
  expect(await notesOf(steps)).toEqual(['kept', { ok: true, result: 200 }, 'given back']);
});

it('the collection waits for the command of an app', async () => {
  const steps = `
    const { createHookRunner } = await import(${urlOf('src/deploy/apps/host/hook-runner.ts')});
    const runner = createHookRunner({ clock: { setTimeout, clearTimeout }, environment: process.env, node: 'idle' });
    const run = { id: '1', command: ['true'], environment: {}, stdin: Buffer.alloc(0), timeoutMs: 600_000, secrets: [] };
    const ran = new Promise((ended) => runner.run({ ...run, workingDirectory: null }, { started() {}, ended }));
    work(); wait(60);
    notes.push((await ran).exitCode);
    wait(2);`;
  expect(await notesOf(steps)).toEqual(['kept', 0, 'given back']);
});

it('the preloaded modules leave out TLS, which would load all root certificates', async () => {
  expect(await notesOf(`notes.push(process.moduleLoadList.includes('NativeModule tls'));`)).toEqual([false]);
});

it.each(['daemon', 'helper'])(
  'the bundles of the %s take one byte a letter, and do not import HTTP',
  (program) => {
    const folder = new URL(`dist/src/${program}/`, root);
    const bundles = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) =>
      name.endsWith('.js'),
    );
    const costly = /[\u0100-\uffff]|(from |import\()"(node:)?https?"/;
    expect(bundles).not.toEqual([]);
    expect(bundles.filter((name) => costly.test(readFileSync(new URL(name, folder), 'utf8')))).toEqual([]);
  },
);
