/** `request`, `watch` and the callbacks of a node inside a program. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createWebSocketInspector } from '@statelyai/inspect';
import Database from 'better-sqlite3';
import { expect, it, onTestFinished, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import { systemClock } from '../../src/daemon/system-ports.ts';
import {
  codesOf,
  expectToFollow,
  groveOf,
  type OperatedNode,
  operatedNode,
  payloadOf,
  restarted,
} from '../daemon/secret-nodes.ts';

function watched(node: OperatedNode, name: string) {
  const seen: unknown[] = [];
  return { seen, stop: node.watch(name, (value) => seen.push(value)) };
}

function watchedTogether(node: OperatedNode, ...names: string[]) {
  const seen: unknown[] = [];
  return { seen, stop: node.watch(names, (values) => seen.push(values)) };
}

it('checks a request as the operator interface does, and names the alternative of what it cannot serve', async () => {
  const [node] = (await groveOf()) as [OperatedNode];
  const request = node.request as (...given: unknown[]) => ReturnType<OperatedNode['request']>;
  const refusal = async (...given: unknown[]) => {
    const answer = await request(...given);
    return answer.ok ? 'ok' : answer.reason.message;
  };
  expect(await refusal('/grove/params/set', { name: 'port', value: 80 })).toBe('value: must be text');
  expect(await refusal('/grove/params/set', { name: 'port', value: '80', on: () => 'north' })).toContain(
    'on is no text',
  );
  expect(await refusal('/grove/nothing')).toContain('has no method');
  expect(await refusal('/events/subscribe')).toContain('node.control.subscribe');
  expect(await refusal('/server/feed')).toContain('`inspect`');
  expect(await refusal('/server/reload')).toContain('`startNode`');
  await node.close();
  for (const method of ['/grove/history', '/grove/params'])
    expect(await refusal(method)).toContain('this node is closed');
});

it('calls back for each change of its own value, also by a trial and its abort, until it is stopped', async () => {
  const [leader, member] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  const [ofLeader, ofMember] = [watched(leader, 'motd'), watched(member, 'motd')];
  for (const words of [
    'set motd one',
    'set other value',
    'set motd two --try-on site',
    'trial abort',
    'unset motd',
  ]) {
    await leader.run(...words.split(' '));
    await expectToFollow(leader, member);
  }
  ofLeader.stop();
  await leader.run('set', 'motd', 'three');
  await expectToFollow(leader, member);
  await member.run('leave');
  expect(ofLeader.seen).toEqual([undefined, 'one', undefined]);
  expect(ofMember.seen).toEqual([undefined, 'one', 'two', 'one', undefined, 'three', undefined]);
});

it('compares a secret decrypted, and keeps its last value while the key is late', async () => {
  const [leader, member] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  await leader.run('set', 'token', 'hunter2', '--kind', 'password');
  const { seen } = watched(leader, 'token');
  // A removal seals every secret anew.
  await leader.run('revoke', member.fingerprint, '--accept=holding,last-hub');
  const late = vi.spyOn(leader.system, 'openSecret').mockReturnValue(null);
  await leader.run('set', 'token', 'hunter3');
  expect(seen).toEqual(['hunter2']);
  late.mockRestore();
  await leader.run('set', 'other', 'value');
  expect(seen).toEqual(['hunter2', 'hunter3']);
});

// g[verify levels.together]
it('calls a list back only in a grove, after watch has returned, and not once it is stopped', async () => {
  const node = await operatedNode();
  const early = watchedTogether(node, 'host', 'port');
  await node.request('/grove/status');
  expect(early.seen).toEqual([]);
  await node.request('/grove/init', { label: 'office' });
  const [late, stopped] = [watchedTogether(node, 'host'), watchedTogether(node, 'host')];
  stopped.stop();
  expect(late.seen).toEqual([]);
  const set = [
    { name: 'host', value: 'db-1' },
    { name: 'port', value: '5432' },
  ];
  await node.request('/grove/params/apply', { set });
  await node.request('/grove/params/set', { name: 'other', value: 'value' });
  expect(early.seen).toStrictEqual([
    { host: undefined, port: undefined },
    { host: 'db-1', port: '5432' },
  ]);
  expect([late.seen, stopped.seen]).toStrictEqual([[{ host: undefined }, { host: 'db-1' }], []]);
  expect(() => node.watch(['host', 80] as never, () => {})).toThrow('a name or a list of names');
});

// g[verify levels.together]
it('keeps all values of a list while a key is late, and names that secret after a minute', async () => {
  const warn = vi.fn();
  const node = await operatedNode({ log: { debug: () => {}, info: () => {}, warn, error: () => {} } });
  await node.request('/grove/init', { label: 'office' });
  const publish = (host: string) =>
    node.request('/grove/params/apply', {
      set: [
        { name: 'host', value: host },
        { name: 'token', value: `of-${host}`, kind: 'password', for_all: true },
      ],
    });
  await publish('db-1');
  const running = watchedTogether(node, 'host', 'token');
  await node.request('/grove/status');
  const late = vi.spyOn(node.system, 'openSecret').mockReturnValue(null);
  const [set, cleared] = [vi.spyOn(systemClock, 'setTimeout'), vi.spyOn(systemClock, 'clearTimeout')];
  onTestFinished(() => void vi.restoreAllMocks());
  const lastMinute = () => {
    const index = set.mock.calls.findLastIndex(([, delayMs]) => delayMs === 60_000);
    return { pass: set.mock.calls[index]?.[0], timer: set.mock.results[index]?.value };
  };
  await publish('db-2');
  const starting = watchedTogether(node, 'host', 'token');
  await Promise.resolve();
  const minute = lastMinute();
  expect([running.seen.length, starting.seen, warn.mock.calls]).toEqual([1, [], []]);
  minute.pass?.();
  expect(warn.mock.calls).toEqual([[{ secret: 'token' }, expect.stringContaining('the secret token')]]);

  late.mockRestore();
  await node.request('/grove/params/set', { name: 'other', value: 'value' });
  const second = { host: 'db-2', token: 'of-db-2' };
  expect([running.seen, starting.seen]).toEqual([[{ host: 'db-1', token: 'of-db-1' }, second], [second]]);
  expect(cleared.mock.calls.some(([timer]) => timer === minute.timer)).toBe(true);

  vi.spyOn(node.system, 'openSecret').mockReturnValue(null);
  watchedTogether(node, 'token');
  await Promise.resolve();
  const { timer } = lastMinute();
  await node.close();
  expect(cleared.mock.calls.some(([one]) => one === timer)).toBe(true);
});

// g[verify levels.removal]
it('gives a revoked node the values that it had in every read, also after a restart', async () => {
  const [leader, member] = (await groveOf('site')) as [OperatedNode, OperatedNode];
  await leader.run('group', 'add', 'staging', 'site');
  for (const [prefix, ...level] of [['production'], ['staging', '--on', 'staging']]) {
    await leader.run('set', 'host', `${prefix}-db`, ...level);
    await leader.run(
      'set',
      'token',
      `${prefix}-token`,
      '--kind',
      'password',
      ...(level.length > 0 ? level : ['--for-all']),
    );
  }
  await expectToFollow(leader, member);
  const running = watched(member, 'host');
  await leader.run('revoke', 'site', '--accept=holding,last-hub');
  await expect.poll(() => codesOf(member), { timeout: 30_000 }).toContain('revoked');
  const { current_seq: removal } = await member.json('grove', 'status');

  async function expectKept(node: OperatedNode): Promise<void> {
    const values = await new Promise((ready) => node.watch(['host', 'token'], ready));
    expect(values).toEqual({ host: 'staging-db', token: 'staging-token' });
    for (const { value } of [node.control.params(), await node.request('/grove/params')] as {
      value?: unknown;
    }[])
      expect(value).toMatchObject([{ value: 'staging-db', group: 'staging' }, { group: 'staging' }]);
    expect(await node.run('get', 'host')).toContain('staging-db');
    expect(await node.run('get', 'host', '--seq', String(removal))).toContain('staging-db');
  }
  await expectKept(member);
  const again = await restarted(member);
  await expectKept(again);
  expect(running.seen).toEqual(['staging-db']);

  // A full disk makes a node delete its history.
  await again.close();
  const database = new Database(`${again.dataDir}/grove.db`);
  database.prepare('DELETE FROM grove_versions WHERE seq < ?').run(removal);
  database.close();
  expect(watched(await restarted(again), 'host').seen).toEqual(['staging-db']);
});

it('lets the event loop turn in every asynchronous function, also for a refusal and after close', async () => {
  const [node] = (await groveOf()) as [OperatedNode];
  const calls: Record<string, () => Promise<unknown>> = {
    change: () => node.request('/grove/params/set', { name: 'motd', value: 'hi' }),
    read: () => node.request('/grove/status'),
    refusal: () => node.request('/events/subscribe', {}),
    misshapen: () => node.request('/grove/params/set', 80 as never),
    wait: () => node.wait({ seq: 1 }),
    close: () => node.close(),
    closeAgain: () => node.close(),
    afterClose: () => node.request('/grove/status'),
  };
  for (const [name, call] of Object.entries(calls)) {
    const turned = vi.fn();
    setImmediate(turned);
    await call();
    expect(turned, name).toHaveBeenCalled();
  }
});

it('has functions that a program can compare, replace and freeze', async () => {
  const [node] = (await groveOf()) as [OperatedNode];
  const { status } = node.control;
  expect(node.control.status).toBe(status);
  const spy = vi.spyOn(node.control, 'status');
  expect(node.control.status()).toMatchObject({ is_member: true });
  expect(node.control.status).toHaveBeenCalled();
  spy.mockRestore();
  expect(node.control.status).toBe(status);
  expect(await Object.freeze({ ...node }).request('/grove/trial')).toHaveProperty('ok');
});

// g[verify levels.together]
it("calls a member's watcher before its other work on the version", async () => {
  const [leader, member] = (await groveOf('north')) as [OperatedNode, OperatedNode];
  const order: string[] = [];
  member.control.subscribe(null, (delivery) => {
    if (delivery.kind === 'event' && delivery.event.type === 'grove.payload-applied') order.push('event');
    return true;
  });
  member.watch('flag', (value) => value && order.push(value));
  await leader.request('/grove/params/set', { name: 'flag', value: 'on' });
  await expect.poll(() => order.slice(-2)).toEqual(['on', 'event']);
});

it('makes a member a candidate for trials while it watches, in either form', async () => {
  const [leader, north, south] = (await groveOf('north', 'south')) as [
    OperatedNode,
    OperatedNode,
    OperatedNode,
  ];
  await leader.request('/grove/params/set', { name: 'flag', value: 'off' });
  async function canaries(): Promise<readonly string[] | undefined> {
    await leader.request('/grove/params/set', { name: 'flag', value: 'on', try_on: 1, bake_secs: 3_600 });
    const members = payloadOf(leader).trial?.members;
    await leader.request('/grove/trial/abort');
    return members;
  }
  const expectCanaries = (...nodes: OperatedNode[]) =>
    expect
      .poll(canaries, { timeout: 30_000, interval: 500 })
      .toEqual(nodes.map(({ fingerprint }) => fingerprint));
  for (const watch of [() => watched(south, 'flag'), () => watchedTogether(south, 'other', 'flag')]) {
    const watcher = watch();
    await expectCanaries(south);
    watcher.stop();
    // Without a watcher, any member may have a script that reads the flag, and the first label is chosen.
    await expectCanaries(north);
  }
});

// g[verify healing.leader]
it.each(['SQLITE_IOERR_READ', 'SQLITE_CORRUPT'])(
  'answers with the problem, and advises no restore, whichever read of the status meets a passing %s',
  async (code) => {
    const [leader] = (await groveOf('site')) as [OperatedNode];
    const database = new Database(':memory:');
    const statements = Object.getPrototypeOf(database.prepare('SELECT 1'));
    database.close();
    onTestFinished(() => void vi.restoreAllMocks());
    let [reads, soundReads] = [0, Number.POSITIVE_INFINITY];
    for (const name of ['get', 'all']) {
      const read = statements[name];
      vi.spyOn(statements, name).mockImplementation(function (this: unknown, ...given: unknown[]) {
        reads += 1;
        if (reads > soundReads) throw new Database.SqliteError('a read failed', code);
        return read.apply(this, given);
      });
    }
    // The first status fills caches.
    leader.control.status();
    reads = 0;
    leader.control.status();
    // The last read fails first, because the store remembers a failure.
    for (soundReads = reads - 1; soundReads >= 0; soundReads -= 1) {
      reads = 0;
      const status = leader.control.status();
      expect(status).toMatchObject({ is_member: true, members_count: 2 });
      expect(status.problems.map(({ code }) => code)).toContain('store-unreadable');
      expect(JSON.stringify(status.problems)).not.toMatch(/restore|backup/);
    }
    vi.restoreAllMocks();
    await expect.poll(() => codesOf(leader), { timeout: 30_000 }).not.toContain('store-unreadable');
    expect(codesOf(leader)).not.toContain('store-damaged');
  },
);

it('throws the errors of inspect, log and watch from a timer, and goes on', async () => {
  const thrown = new Set<unknown>();
  const { setTimeout } = systemClock;
  const timers = vi.spyOn(systemClock, 'setTimeout').mockImplementation((due, delayMs) =>
    setTimeout(() => {
      try {
        due();
      } catch (error) {
        thrown.add(error);
      }
    }, delayMs),
  );
  onTestFinished(() => timers.mockRestore());
  let throws = true;
  const throwing = (what: string) => () => {
    if (throws) throw what;
  };
  const write = throwing('log');
  const node = await operatedNode({
    inspect: throwing('inspect'),
    log: { debug: write, info: write, warn: write, error: write },
  });
  node.watch('motd', throwing('watch'));
  await node.request('/grove/init', { label: 'office' });
  const answer = await node.request('/grove/params/set', { name: 'motd', value: 'hi' });
  throws = false;
  expect([answer.ok, node.system.supervisor.getSnapshot().context.restarts]).toEqual([true, 0]);
  await expect.poll(() => [...thrown].sort()).toEqual(['inspect', 'log', 'watch']);
});

it("takes Stately's observer for inspect", async () => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  const heard: string[] = [];
  server.on('connection', (socket) => socket.on('message', (message) => heard.push(String(message))));
  const inspector = createWebSocketInspector({
    url: `ws://127.0.0.1:${(server.address() as AddressInfo).port}`,
  });
  inspector.start();
  onTestFinished(() => {
    inspector.stop();
    server.close();
  });
  const node = await operatedNode({ inspect: inspector.inspect });
  await node.request('/grove/init', { label: 'office' });
  await expect.poll(() => heard.some((message) => message.includes('payload.published'))).toBe(true);
});
