/** `node.config` on real nodes: what the program gets, and what the leader hears. */
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import * as v from 'valibot';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import * as z from 'zod';
import type { RequestOf } from '../../src/daemon/index.ts';
import { rolloutOf } from '../../src/deploy/operate/fleet/rollout.ts';
import { KeptConfig } from '../../src/library/kept-config.ts';
import type { NodeLog } from '../../src/node/ports/index.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';
import {
  codesOf,
  expectToFollow,
  groveOf,
  type OperatedNode,
  operatedNode,
  restarted,
} from '../daemon/secret-nodes.ts';

const items = { 'max-items': z.coerce.number({ error: 'write digits' }).default(10) };
const host = { host: z.string() };
const soon = <Value>(read: () => Value) => expect.poll(read, { timeout: 30_000 });
const never = () => new Promise(() => {});

async function lone(values: Record<string, string>, options: Parameters<typeof operatedNode>[0] = {}) {
  const node = await operatedNode(options);
  await node.request('/grove/init', { label: 'office' });
  for (const [name, value] of Object.entries(values)) await set(node, name, value);
  return node;
}

async function set(node: OperatedNode, name: string, value: string) {
  const kind = name.includes('password') ? ({ kind: 'password', for_all: true } as const) : {};
  expect(await node.request('/grove/params/set', { name, value, ...kind })).toMatchObject({ ok: true });
}

async function pair(): Promise<[OperatedNode, OperatedNode]> {
  const [leader, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  await leader.run('set', 'max-items', '20', '--wait');
  return [leader, shop];
}

function warningsLog(): { readonly log: NodeLog; readonly warnings: string[] } {
  const warnings: string[] = [];
  return {
    warnings,
    log: { debug() {}, info() {}, error() {}, warn: (_fields, said) => void warnings.push(said) },
  };
}

const refusalOf = ({ control }: OperatedNode) =>
  control.status().problems.find(({ code }) => code === 'config-refused')?.message;

function withFakeTimers(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
}

describe('the calls of a config', () => {
  it('change `current` only after the function, one at a time, and go on with the newest set', async () => {
    const node = await lone({ host: 'a' });
    const calls: { host: string; signal: AbortSignal; end(): void }[] = [];
    const config = await node.config(host, (values, { signal }) =>
      values.host === 'a' ? null : new Promise<void>((end) => calls.push({ ...values, signal, end })),
    );
    for (const value of ['b', 'c', 'd']) await set(node, 'host', value);
    expect(calls).toMatchObject([{ host: 'b', signal: { aborted: true } }]);
    expect(config.current).toEqual({ host: 'a' });
    calls[0]?.end();
    await soon(() => calls.map((call) => call.host)).toEqual(['b', 'd']);
    expect(config.current).toEqual({ host: 'b' });
    config.stop();
    expect(calls[1]?.signal.aborted).toBe(true);
  });

  it.each([
    ['with values', 'good', [5, 10, 20, 40, 80, 160, 300, 300]],
    ['without values', 'bad', [5, 10, 15, 15]],
  ])('offer a refused set again after growing pauses, %s', async (_when, first, pauses) => {
    const { log, warnings } = warningsLog();
    withFakeTimers();
    const node = await lone({ host: first }, { log });
    const timesMs: number[] = [];
    let isDown = true;
    const ready = node.config(host, (values) => {
      if (values.host === 'good' || !isDown) return;
      timesMs.push(performance.now());
      throw new Error('no route');
    });
    await vi.advanceTimersByTimeAsync(0);
    await set(node, 'host', 'bad');
    await vi.advanceTimersByTimeAsync(0);
    expect(warnings).toEqual([
      expect.stringMatching(first === 'bad' ? /waits.*no route/ : /keeps.*no route/),
    ]);
    await vi.advanceTimersByTimeAsync(pauses.reduce((sum, seconds) => sum + seconds, 1) * 1_000);
    expect(timesMs.slice(1).map((ms, index) => Math.round((ms - (timesMs[index] ?? 0)) / 1_000))).toEqual(
      pauses,
    );
    isDown = false;
    await vi.advanceTimersByTimeAsync(300_000);
    expect((await ready).current).toEqual({ host: 'bad' });
    expect(warnings).toHaveLength(1);
  });

  it('put the accepted set back when a call succeeds after its limit', async () => {
    const node = await lone({ host: 'a' });
    const seen: string[] = [];
    let late = { end() {}, signal: new AbortController().signal };
    const apply = (values: { host: string }, { signal }: { signal: AbortSignal }) => {
      seen.push(values.host);
      return values.host === 'slow' && new Promise<void>((end) => (late = { end, signal }));
    };
    const config = await node.config(host, apply, { timeoutMs: 50 });
    await set(node, 'host', 'slow');
    await soon(() => refusalOf(node)).toContain('within 0.05 s');
    expect(late.signal.aborted).toBe(true);
    late.end();
    await soon(() => seen).toEqual(['a', 'slow', 'a']);
    expect(config.current).toEqual({ host: 'a' });
  });

  it('repeat a call that a late success has overlapped, and run each clean-up once', async () => {
    const node = await lone({ host: 'a' });
    const [ends, seen, left] = [new Map<string, () => void>(), [] as string[], [] as string[]];
    const apply = async (values: { host: string }) => {
      if (seen.push(values.host) === 2 || seen.length === 3)
        await new Promise<void>((end) => ends.set(values.host, end));
      return () => left.push(values.host);
    };
    withFakeTimers();
    await node.config(host, apply);
    await set(node, 'host', 'slow');
    await vi.advanceTimersByTimeAsync(31_000);
    await set(node, 'host', 'b');
    for (const name of ['slow', 'b']) {
      ends.get(name)?.();
      await vi.advanceTimersByTimeAsync(0);
    }
    expect([seen, left]).toEqual([
      ['a', 'slow', 'b', 'b'],
      ['a', 'slow', 'b'],
    ]);
    vi.useRealTimers();
    await node[Symbol.asyncDispose]();
    expect(left).toEqual(['a', 'slow', 'b', 'b']);
  });

  it('name what is wrong with a value, whatever the schema or the function throws', async () => {
    const node = await lone({ 'max-items': '5', 'min-items': '1', flags: '{"beta":{"share":1}}', host: 'a' });
    const unreadable = Object.defineProperty({}, 'message', { get: () => JSON.parse('') });
    const flags = z.object({ beta: z.object({ share: z.number('no number') }) });
    const schema = z
      .object({
        maxItems: z.coerce.number().default(10),
        minItems: z.coerce.number(),
        flags: z
          .string()
          .transform((json) => JSON.parse(json))
          .pipe(flags),
        host: z.string().refine(async (name) => name !== 'gone' || Promise.reject(new Error('no such name'))),
      })
      .refine(({ minItems, maxItems }) => minItems <= maxItems, 'the bounds cross');
    const config = await node.config(schema, (values) => values.host === 'odd' && Promise.reject(unreadable));
    for (const [name, value, good, said] of [
      ['min-items', ' ', '1', /refuses min-items,.*min-items: it is empty/],
      ['min-items', '9', '1', /refuses min-items,.*the bounds cross/],
      ['flags', '{"beta":{"share":"x"}}', '{"beta":{"share":1}}', /flags: at beta.share: no number/],
      ['host', 'gone', 'a', /refuses host,.*no such name/],
      ['host', 'odd', 'a', /cannot be read/],
    ] as const) {
      const change = { name, value, accept: ['holding'] };
      expect(await node.request('/grove/params/set', change)).toMatchObject({ ok: true });
      await soon(() => refusalOf(node)).toMatch(said);
      await set(node, name, good);
    }
    expect(config.current).toMatchObject({ maxItems: 5, minItems: 1 });
  });

  it('refuse a set for which the function throws a string', async () => {
    const node = await lone({ host: 'a' });
    const config = await node.config(
      host,
      (values) => values.host === 'odd' && Promise.reject('plain words'),
    );
    await set(node, 'host', 'odd');
    await soon(() => refusalOf(node)).toContain('plain words');
    expect(config.current).toEqual({ host: 'a' });
  });

  it('do not blame a later param while the function throws for the same reason', async () => {
    const node = await lone({ host: 'a', town: 'Nelson' });
    const apply = vi.fn((values: { host: string; town: string }) => {
      if (values.host === 'gone') throw new Error('no such name');
    });
    await node.config({ ...host, town: z.string() }, apply);
    await set(node, 'host', 'gone');
    await soon(() => refusalOf(node)).toContain('refuses host,');
    const change = { name: 'town', value: 'Picton', accept: ['holding'] };
    expect(await node.request('/grove/params/set', change)).toMatchObject({ ok: true });
    await soon(() => apply.mock.lastCall?.[0].town).toBe('Picton');
    await soon(() => refusalOf(node)).toContain('refuses');
    expect(refusalOf(node)).not.toContain('town');
  });

  it('end the first wait with the signal, and free the name', async () => {
    const node = await lone({});
    const waiting = node.config(host, undefined, { signal: AbortSignal.timeout(50) });
    await expect(waiting).rejects.toThrow('aborted before program had values');
    expect((await node.config(items)).current).toEqual({ 'max-items': 10 });
  });

  it('refuse wrong arguments and a name that is taken, and end with the node', async () => {
    const node = await lone({});
    for (const wrong of [
      [{}],
      [{ host: 1 }],
      [v.object({ host: v.string() })],
      [{ '!': host.host }],
      [host, 1],
      [host, undefined, { timeoutMs: 0 }],
    ])
      await expect(Reflect.apply(node.config, null, wrong)).rejects.toThrow(TypeError);
    const waiting = expect(node.config(host)).rejects.toThrow(
      /closed before program had values: host: this member has no value/,
    );
    await expect(node.config(items)).rejects.toThrow('has a config named program');
    (await node.config(items, undefined, { name: 'other' })).stop();
    expect((await node.config(items, undefined, { name: 'other' })).current).toEqual({ 'max-items': 10 });
    await node.close();
    await waiting;
  });
});

it('shows no part of a secret, and keeps none readable on the disk', async () => {
  const node = await lone({ password: 'sk_Zq81xKv0' });
  const config = await node.config({ password: v.pipe(v.string(), v.startsWith('sk_')) }, ({ password }) => {
    if (password.endsWith('whole')) throw new Error(`no login with ${password} or sk_Zq81xKv0`);
    if (password.endsWith('part')) throw new Error(`unexpected "${password.slice(3, 7).toUpperCase()}"`);
  });
  for (const [value, reason] of [
    ['Jw9_x', '(password: the secret does not fit its schema)'],
    ['sk_77whole', '(no login with [secret] or [secret])'],
    ['sk_q5y5part', '(the error is withheld, because it may quote a secret)'],
  ] as const) {
    await set(node, 'password', value);
    await soon(() => refusalOf(node)).toContain(reason);
  }
  expect(config.current.password).toBe('sk_Zq81xKv0');
  await node.close();
  for (const file of readdirSync(node.dataDir, { withFileTypes: true }).filter((one) => one.isFile()))
    expect(readFileSync(join(node.dataDir, file.name)).includes('Zq81xKv0'), file.name).toBe(false);
});

it('hides a secret in the message about another value', async () => {
  const node = await lone({ host: 'a', 'db-password': 'Zq81xKv0' });
  const reachable = z.string().refine((name) => name === 'a', 'no login with Zq81xKv0');
  await node.config({ host: reachable, 'db-password': z.string() });
  await set(node, 'host', 'b');
  await soon(() => refusalOf(node)).toContain('no login with [secret]');
});

it("runs the reference's recipe for hot reloads, also when two loads overlap", async () => {
  const page = readFileSync(join(import.meta.dirname, '../../docs/reference/embedding.md'), 'utf8');
  const [, recipe] = /A hot reload.*?```ts\n(.*?)```/s.exec(page) ?? [];
  const module = `return (async () => { ${recipe} return config; })();`;
  const load = new Function('globalThis', 'startNode', 'options', 'schemas', 'apply', module);
  const [node, kept, seen] = [await lone({ host: 'a' }), {}, [] as string[]];
  const loaded = (name: string) =>
    load(
      kept,
      async () => node,
      {},
      host,
      (values: { host: string }) => {
        seen.push(`${name} ${values.host}`);
      },
    );
  await loaded('first');
  await Promise.all([loaded('second'), loaded('third')]);
  await set(node, 'host', 'b');
  await soon(() => seen).toEqual(['first a', 'second a', 'third a', 'third b']);
});

it('withholds only the password of a secret address, also in base64, and a webhook whole', async () => {
  const node = await lone({ host: 'a', 'db-password': 'postgres://app:Zq81%40xKv0@db-1.example/shop' });
  await set(node, 'hook-password', 'https://hooks.example:8443/T0@t1/q5y5w7');
  const errors: Record<string, string> = {
    b: 'connect ECONNREFUSED db-1.example',
    c: `401 for Basic ${btoa('app:Zq81@xKv0')}`,
    d: 'no hook at /q5y5w7',
  };
  await node.config({ ...host, 'db-password': z.string(), 'hook-password': z.string() }, (values) => {
    if (values.host !== 'a') throw new Error(errors[values.host]?.replace('.example', ''));
  });
  for (const [value, reason] of [
    ['b', '(connect ECONNREFUSED db-1)'],
    ['c', '(401 for Basic YXBwOl[secret]==)'],
    ['d', 'withheld'],
  ] as const) {
    await set(node, 'host', value);
    await soon(() => refusalOf(node)).toContain(reason);
  }
});

it('forgives one failed health check, and fails a check that hangs', async () => {
  const node = await lone({ host: 'a' });
  const answers: unknown[] = [true, true, true, 'yes'];
  const hang = vi.fn(never);
  const isUnhealthy = () => codesOf(node).includes('app-unhealthy');
  withFakeTimers();
  const config = await node.config(host, undefined, {
    healthy: (): boolean => (config.current.host === 'hangs' ? hang() : (answers.shift() ?? true)) as never,
  });
  for (let second = 0; second < 40; second += 1) {
    await vi.advanceTimersByTimeAsync(1_000);
    expect(isUnhealthy()).toBe(false);
  }
  await set(node, 'host', 'hangs');
  // Fake timers do not begin the first check.
  await soon(() => hang.mock.calls).toHaveLength(1);
  await vi.advanceTimersByTimeAsync(71_000);
  expect(isUnhealthy()).toBe(true);
});

it('counts a health check that throws as failed', async () => {
  const node = await lone({ host: 'a' });
  withFakeTimers();
  const healthy = vi.fn((): boolean => {
    throw new Error('no database');
  });
  await node.config(host, undefined, { healthy });
  await soon(() => healthy).toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(25_000);
  expect(codesOf(node)).toContain('app-unhealthy');
});

it.each([
  [15, []],
  [25, ['app-unhealthy']],
])('checks new values every second, and those that warm up for %i s cause %j', async (seconds, problems) => {
  const node = await lone({ host: 'a' });
  withFakeTimers();
  const healthy = vi.fn((): boolean => healthy.mock.calls.length > seconds);
  await node.config(host, undefined, { healthy });
  await soon(() => healthy.mock.calls.length).toBeGreaterThan(0);
  await vi.advanceTimersByTimeAsync(21_000);
  expect(codesOf(node).filter((code) => code === 'app-unhealthy')).toEqual(problems);
  expect(healthy.mock.calls.length).toBeGreaterThanOrEqual(18);
});

describe('a config after a restart', () => {
  async function changedWhileOff(value: string): Promise<OperatedNode> {
    const node = await lone({ host: 'good' });
    (await node.config(host)).stop();
    await set(node, 'host', value);
    return restarted(node);
  }

  it('gives a job the new values', async () => {
    const node = await changedWhileOff('new');
    expect((await node.config(host, () => node.request('/grove/status'))).current).toEqual({ host: 'new' });
  });

  it('starts on the last accepted set while the new one hangs', async () => {
    const node = await changedWhileOff('hangs');
    withFakeTimers();
    const seen: string[] = [];
    const apply = (values: { host: string }) => seen.push(values.host) && values.host === 'hangs' && never();
    const ready = node.config(host, apply, { timeoutMs: 3_600_000 });
    await vi.advanceTimersByTimeAsync(9_000);
    expect(seen).toEqual(['hangs']);
    await vi.advanceTimersByTimeAsync(5_000);
    expect([(await ready).current, refusalOf(node)]).toEqual([{ host: 'good' }, undefined]);
  });

  it('tries new values first and once, and then starts on the last accepted set', async () => {
    const node = await changedWhileOff('bad');
    const seen: string[] = [];
    const apply = (values: { host: string }) => {
      seen.push(values.host);
      if (values.host === 'bad') throw new Error('no route');
    };
    await node.config(host, apply);
    expect([seen, refusalOf(node)]).toEqual([['bad', 'good'], expect.stringContaining('no route')]);
    await (await restarted(node)).config(host, apply);
    expect(seen[2]).toBe('good');
  });

  it('does not wait for the last accepted set when that one hangs', async () => {
    const node = await changedWhileOff('new');
    const apply = (values: { host: string }, { signal }: { signal: AbortSignal }) =>
      values.host === 'good' && new Promise((_done, fail) => signal.addEventListener('abort', fail));
    expect((await node.config(host, apply, { timeoutMs: 3_600_000 })).current).toEqual({ host: 'new' });
  });

  /** The next process of a node that dies while its function takes `deadly`. */
  async function killedAt(node: OperatedNode, deadly: string): Promise<OperatedNode> {
    await new Promise<void>((called) => {
      const apply = (values: { host: string }) => values.host === deadly && new Promise(() => called());
      node.config(host, apply).catch(() => 'a killed program has no values');
    });
    return killed(node);
  }

  async function killed(node: OperatedNode): Promise<OperatedNode> {
    const ended = vi.spyOn(KeptConfig.prototype, 'endOffer').mockReturnValue();
    await node.close().finally(() => ended.mockRestore());
    return restarted(node);
  }

  it('starts on the last accepted set although a kill has hit a call of that set too', async () => {
    const node = await killedAt(await killedAt(await changedWhileOff('deadly'), 'deadly'), 'good');
    const apply = (values: { host: string }) => values.host === 'deadly' && never();
    expect((await node.config(host, apply, { timeoutMs: 3_600_000 })).current).toEqual({ host: 'good' });
  });

  /** The next process of a node that ran on `good`, and died while its function took `new`. */
  async function killedWhileRunning(): Promise<OperatedNode> {
    const node = await lone({ host: 'good' });
    const apply = vi.fn((values: { host: string }) => values.host === 'new' && never());
    await node.config(host, apply);
    await set(node, 'host', 'new');
    await soon(() => apply).toHaveBeenCalledTimes(2);
    return killed(node);
  }

  it('does not offer a set again that has killed its first try, also minutes and kills later', async () => {
    let node = await killedAt(await changedWhileOff('deadly'), 'deadly');
    const seen: string[] = [];
    onTestFinished(() => void vi.useRealTimers());
    for (const minutes of [0, 6]) {
      const now = Date.now() + minutes * 60_000;
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'], now });
      await node.config(host, (values) => seen.push(values.host));
      await vi.advanceTimersByTimeAsync(60_000);
      vi.useRealTimers();
      node = await killed(node);
    }
    expect(seen).toEqual(['good', 'good']);
  });

  it('gives a job such a set after a `retry` that reaches it before its first call', async () => {
    const node = await killedAt(await changedWhileOff('new'), 'new');
    const ready = node.config(host);
    node.system.supervisor.send({
      type: 'child.happened',
      events: [{ type: 'grove.retry-asked', seq: 1, app: null, param: null }],
    });
    expect((await ready).current).toEqual({ host: 'new' });
  });

  it('starts on a cure whose call the accepted set has interrupted, when that set kills again', async () => {
    const node = await killedWhileRunning();
    expect((await node.config(host)).current).toEqual({ host: 'good' });
    const seen: string[] = [];
    await (await killed(node)).config(host, (values) => seen.push(values.host));
    expect(seen).toEqual(['new']);
  });

  it('gives a job the set again some minutes after one kill', async () => {
    const soonAfter = await killedWhileRunning();
    expect((await soonAfter.config(host)).current).toEqual({ host: 'good' });
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 6 * 60_000 });
    onTestFinished(() => void vi.useRealTimers());
    expect((await (await restarted(soonAfter)).config(host)).current).toEqual({ host: 'new' });
  });

  it('has its set after a restore, and none in another grove', async () => {
    const node = await changedWhileOff('bad');
    const { path, remove } = temporaryDirectory();
    onTestFinished(remove);
    const [file, dataDir] = [join(path, 'backup'), join(path, 'restored')];
    await node.run('backup', file);
    expect(await ctl(['restore', file, '--data-dir', dataDir])).toMatchObject({ exitCode: 0 });
    const restored = await operatedNode({ dataDir });
    const schemas = { host: z.string().refine((value) => value !== 'bad') };
    expect((await restored.config(schemas)).current).toEqual({ host: 'good' });

    const other = await lone({ host: 'bad' });
    await restored.run('join', (await other.json('token', 'create')).token, '--instead');
    await expectToFollow(other, restored);
    const moved = await restarted(restored);
    const waiting = expect(moved.config(schemas)).rejects.toThrow('before program had values');
    await soon(() => refusalOf(moved)).toContain('waits for values');
    await moved.close();
    await waiting;
  });

  it('is awaited until it is declared, for a minute at most', async () => {
    const before = await changedWhileOff('new');
    await before.close();
    withFakeTimers();
    const node = await restarted(before);
    const waiting = () => rolloutOf(node.served).members[0]?.apps?.waiting;
    await vi.advanceTimersByTimeAsync(55_000);
    expect(waiting()).toBe(1);
    await vi.advanceTimersByTimeAsync(10_000);
    expect(waiting()).toBe(0);
  });
});

describe('the leader', () => {
  it('hears a refusal whose reason has half a character', async () => {
    const [leader, shop] = await pair();
    await shop.config(items, (values) => {
      if (values['max-items'] === 30) throw new Error(`half \ud83d ${'😀'.repeat(2_000)}`);
    });
    await soon(() => leader.json('apps', 'fleet')).toMatchObject({ apps: [{ app: 'program' }] });
    const answer = await leader.request('/grove/params/set', { name: 'max-items', value: '30' });
    const verdict = await leader.wait(answer);
    expect([verdict.ok, JSON.stringify(verdict)]).toEqual([false, expect.stringContaining('half')]);
  });

  it('judges a value by its own present facts, and only if it follows the value', async () => {
    const node = await lone({ 'max-items': '20', host: 'b' });
    await node.config(items);
    await set(node, 'max-items', 'many');
    await vi.waitFor(() => expect(refusalOf(node)).toBeDefined(), { interval: 1, timeout: 30_000 });
    const facts = vi.spyOn(node.served.system.reporter, 'presentReport');
    await set(node, 'host', 'a');
    expect(facts).not.toHaveBeenCalled();
    await set(node, 'max-items', '30');
    expect(facts).toHaveBeenCalled();
    const again = await node.request('/grove/revert', { seq: 4 });
    expect(JSON.stringify(again)).toContain('failed-value');
  });

  it('names a refusal in its waits, its status and its notifier, and can ask for another try', async () => {
    const posts: string[] = [];
    const receiver = createServer(async (request, response) =>
      response.end(String(posts.push(await text(request)))),
    );
    await new Promise<void>((listening) => receiver.listen(0, '127.0.0.1', listening));
    onTestFinished(() => void receiver.close());
    const [first, shop] = await pair();
    const notify = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
    const leader = await restarted(first, { notify, notifyAfter: 1 });
    let isDown = false;
    const config = await shop.config({ ...items, title: z.string().optional() }, () => {
      if (isDown) throw new Error('the cache is down');
    });
    await soon(() => leader.json('apps', 'fleet')).toMatchObject({ apps: [{ app: 'program' }] });
    const named =
      /shop.*program refuses max-items, and keeps its last accepted values \(max-items: write digits\)/s;
    for (const words of [
      ['set', 'max-items', 'twenty', '--wait'],
      ['set', 'title', 'Shop', '--wait'],
    ]) {
      const { exitCode, stdout, stderr } = await leader.attempt(...words, '--timeout', '10m');
      expect([exitCode > 0, stdout + stderr]).toEqual([true, expect.stringMatching(named)]);
    }
    expect(refusalOf(shop)).toContain('max-items: write digits');
    for (const command of ['rollout', 'status'])
      expect((await leader.attempt(command)).stdout).toMatch(/shop.*max-items: write digits/s);
    await soon(() => posts.join()).toContain(
      'Member shop is failing: program refuses max-items (max-items: write digits)',
    );
    await leader.run('set', 'motd', 'hello', '--wait');
    isDown = true;
    expect((await leader.attempt('set', 'max-items', '30', '--wait')).stdout).toContain('the cache is down');
    isDown = false;
    await leader.run('retry', 'program', '--on', 'shop', '--wait');
    expect(config.current).toEqual({ 'max-items': 30, title: 'Shop' });
    const tried = await leader.attempt('set', 'max-items', 'x', '--try-on', '1', '--promote', '--wait');
    expect(tried.stderr).toMatch(named);
    await soon(() => posts.join()).toContain(
      'aborted: program refuses max-items (max-items: write digits) on shop',
    );
  }, 120_000);

  it('ends a wait and aborts a trial for an unhealthy program, and advises no restart', async () => {
    const [leader, shop] = await pair();
    let limit = 0;
    const schemas = { ...items, extra: z.coerce.number().default(0) };
    const healthy = () => limit < 100;
    await shop.config(schemas, (values) => (limit = values['max-items'] + values.extra), {
      healthy,
      timeoutMs: 500,
    });
    const change = async (params: RequestOf<'/grove/params/set'>) =>
      leader.wait(await leader.request('/grove/params/set', params), { timeoutMs: 600_000 });
    expect(await change({ name: 'max-items', value: '30' })).toMatchObject({ ok: true });
    const tried = await change({
      name: 'extra',
      value: '500',
      try_on: ['shop'],
      bake_secs: 1,
      promote: true,
    });
    expect(tried).toMatchObject({ reason: { code: 'trial_aborted' } });
    expect(JSON.stringify(tried) + (await leader.attempt('trial')).stdout).not.toMatch(
      /keep it|restart program/,
    );
    for (const _repeated of [false, true])
      expect(await change({ name: 'max-items', value: '500' })).toMatchObject({
        reason: { code: 'not_followed', message: expect.stringContaining('program is unhealthy on shop') },
      });
    for (const words of [['status'], ['apps', 'fleet', 'program'], ['members', 'shop']])
      expect((await leader.attempt(...words)).stdout).not.toMatch(/restart program|apps run/);
    expect(await change({ name: 'max-items', value: '40' })).toMatchObject({ ok: true });
  }, 120_000);

  // g[verify trial.bystanders] g[verify trial.excuse]
  it('aborts each trial that makes another config unhealthy, unless that one fails outside a trial', async () => {
    const [leader, shop] = await pair();
    const flags = await shop.config(items, undefined, { name: 'flags' });
    let isDown = false;
    const healthy = () => !isDown && flags.current['max-items'] < 100;
    await shop.config({ host: z.string().optional() }, undefined, { name: 'database', healthy });
    await leader.run('set', 'host', 'a', '--wait');
    const trial = { name: 'max-items', try_on: ['shop'], bake_secs: 1, promote: true };
    const verdictOf = async (value: string) => {
      const verdict = await leader.wait(await leader.request('/grove/params/set', { ...trial, value }));
      return verdict.ok || verdict.reason.message;
    };
    for (const value of ['500', '600'])
      expect(await verdictOf(value)).toMatch(/aborted.*database is unhealthy/);
    expect(await verdictOf('30')).toBe(true);
    isDown = true;
    await soon(() => codesOf(shop)).toContain('app-unhealthy');
    expect(await verdictOf('40')).toBe(true);
  }, 180_000);

  // g[verify trial.excuse]
  it('keeps the excuse of a failing config that gets another value during a trial', async () => {
    const [leader, shop] = await pair();
    await leader.run('set', 'host', 'a', '--wait');
    const mayAccept = Promise.withResolvers<void>();
    const apply = vi.fn((values: { 'max-items': number }) => values['max-items'] === 30 && mayAccept.promise);
    await shop.config(items, apply, { name: 'flags', timeoutMs: 600_000 });
    const healthy = vi.fn(() => false);
    const database = await shop.config(host, undefined, { name: 'database', healthy, timeoutMs: 500 });
    await soon(() => codesOf(shop)).toContain('app-unhealthy');
    const trial = { name: 'max-items', value: '30', try_on: ['shop'], bake_secs: 1, promote: true };
    const answer = await leader.request('/grove/params/set', trial);
    await soon(() => apply).toHaveBeenCalledTimes(2);
    await set(leader, 'host', 'b');
    await soon(() => database.current.host).toBe('b');
    healthy.mockClear();
    await soon(() => healthy).toHaveBeenCalled();
    mayAccept.resolve();
    const verdict = await leader.wait(answer);
    expect(verdict.ok || verdict.reason.message).toBe(true);
  }, 120_000);

  // g[verify trial.excuse]
  it('takes one failed check before a trial for no excuse', async () => {
    const [leader, shop] = await pair();
    const flags = await shop.config(items, undefined, { name: 'flags' });
    let checks = 0;
    const healthy = () => ++checks !== 4 && flags.current['max-items'] < 100;
    await shop.config({ host: z.string().optional() }, undefined, { name: 'database', healthy });
    await soon(() => checks).toBe(4);
    const trial = { name: 'max-items', value: '500', try_on: ['shop'], bake_secs: 1, promote: true };
    const verdict = await leader.wait(await leader.request('/grove/params/set', trial));
    expect(verdict).toMatchObject({ reason: { code: 'trial_aborted' } });
  }, 120_000);

  // g[verify trial.choice]
  it('gives each of two programs without a name a canary', async () => {
    const [leader, ...members] = (await groveOf('shop-1', 'shop-2', 'mailer')) as [
      OperatedNode,
      ...OperatedNode[],
    ];
    const ofMailer = { ...items, relay: z.string().optional() };
    await Promise.all(members.map((member, index) => member.config(index < 2 ? items : ofMailer)));
    await soon(() => leader.json('apps', 'fleet')).toMatchObject({ apps: [{ members_count: 3 }] });
    await leader.run('set', 'max-items', '30', '--try-on', '1');
    const labels = (await leader.json('trial')).trial.members.map(({ label }: { label: string }) => label);
    expect(labels.toSorted()).toEqual(['mailer', expect.stringMatching(/^shop/)]);
  });

  // g[verify report.last] g[verify trial.unwatched]
  it('hears a job that closes at once, and lets a trial go on without it', async () => {
    const [leader, shop] = await pair();
    await shop.config(items);
    await shop.close();
    await soon(() => rolloutOf(leader.served).members.find(({ label }) => label === 'shop')).toMatchObject({
      state: 'off',
      lost_after: null,
      apps: { followed: 1, waiting: 0 },
    });
    const trial = ['set', 'max-items', '30', '--try-on', '1', '--bake', '1s', '--promote'];
    expect((await leader.attempt(...trial)).stderr).toContain('--accept unwatched');
    await leader.run(...trial, '--accept', 'unwatched');
    await soon(() => leader.json('trial')).toMatchObject({ trial: { state: 'promoted' } });
    expect((await (await restarted(shop)).config(items)).current).toEqual({ 'max-items': 30 });
  });

  // g[verify trial.watchers]
  it('counts no orderly restart against a trial, and promotes when its canary has accepted and closed', async () => {
    const [leader, first, other] = (await groveOf('shop', 'other')) as [
      OperatedNode,
      OperatedNode,
      OperatedNode,
    ];
    const [, config] = await Promise.all([first.config(items), other.config(items)]);
    await soon(() => leader.json('apps', 'fleet')).toMatchObject({ apps: [{ members_count: 2 }] });
    await leader.run('set', 'max-items', '30', '--try-on', 'shop', '--bake', '6s', '--promote');
    const trial = async () => (await leader.json('trial')).trial;
    await soon(trial).toMatchObject({ members: [{ state: 'confirmed' }] });
    const shop = await restarted(first);
    await soon(async () => (await trial()).members[0].text).toContain('is taking the new values');
    await shop.config(items);
    await shop.close();
    expect((await trial()).setbacks ?? []).toEqual([]);
    await soon(() => config.current).toEqual({ 'max-items': 30 });
  }, 120_000);
});

it('finds a name in capitals, and refuses to set a twin of its param', async () => {
  const node = await lone({ port: '8080' });
  expect(await new Promise((ready) => node.watch(['PORT'], ready))).toEqual({ PORT: '8080' });
  expect((await node.config({ PORT: z.coerce.number() })).current).toEqual({ PORT: 8080 });
  expect((await node.attempt('set', 'PORT', '1')).stderr).toContain('has this param as port');
  await node.attempt('unset', 'PORT');
  expect(await node.run('get', 'port')).toContain('8080');
  await set(node, 'port', 'x');
  await soon(() => refusalOf(node)).toContain('refuses port');
});

it('names a watched secret that is for other members, on the node and on the leader', async () => {
  const { log, warnings } = warningsLog();
  const [leader, first] = await pair();
  await leader.run('set', 'db-password', 'hunter2', '--kind', 'password', '--for', 'office', '--wait');
  const shop = await restarted(first, { log });
  expect(await new Promise((ready) => shop.watch(['db-password'], ready))).toEqual({});
  expect(warnings).toEqual([expect.stringContaining('db-password, which is a secret for other members')]);
  expect(codesOf(shop)).toContain('secret-for-others');
  await soon(async () => (await leader.attempt('status')).stderr).toMatch(/on shop watches db-password/);
  await leader.run('set', 'db-password', 'hunter3', '--kind', 'password', '--on', 'shop', '--wait');
  expect([...codesOf(leader), ...codesOf(shop)]).not.toContain('secret-for-others');
});

it("warns of another grove's token, and not of its own grove's", async () => {
  const { log, warnings } = warningsLog();
  const [staging, production] = [await lone({}), await lone({})];
  const tokens = await Promise.all([staging, production].map((node) => node.json('token', 'create')));
  const own = await restarted(staging, { log, join: tokens[0].token });
  expect([warnings, codesOf(own)]).toEqual([[], expect.not.arrayContaining(['foreign-token'])]);
  const wrong = await restarted(own, { log, join: tokens[1].token });
  expect(warnings).toEqual([expect.stringContaining('a token of another grove')]);
  expect(codesOf(wrong)).toContain('foreign-token');
});
