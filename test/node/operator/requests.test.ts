/** The rules that apply to requests of every method. */
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterEach, describe, expect, it, vi } from 'vitest';
import {
  connectOperator,
  type RawEventLine,
  readLocalOperatorKey,
} from '../../../src/node/operator/index.ts';
import { createEphemeralIdentity } from '../../../src/node/transport/index.ts';
import {
  describePeers,
  ManualTimers,
  type NodeOptions,
  type OperatorNode,
  rawConnection,
  sendRaw,
  startNode,
} from './fixture.ts';

const started: OperatorNode[] = [];
const closers: (() => Promise<void>)[] = [];

async function node(options: NodeOptions = {}): Promise<OperatorNode> {
  const fresh = await startNode(options);
  started.push(fresh);
  return fresh;
}

async function raw(on: OperatorNode): Promise<Awaited<ReturnType<typeof rawConnection>>['connection']> {
  const { connection, close } = await rawConnection(on, readLocalOperatorKey(on.directory));
  closers.push(close);
  return connection;
}

afterEach(async () => {
  await Promise.all(closers.splice(0).map((close) => close()));
  await Promise.all(started.splice(0).map((one) => one.stop()));
});

function bytes(value: unknown): Uint8Array {
  return new TextEncoder().encode(typeof value === 'string' ? value : JSON.stringify(value));
}

describe('a request', () => {
  // i[verify request.strict]
  it.each([
    ['no JSON', 'hello', 'strict JSON'],
    ['a key given twice', '{"method":"/server/ping","method":"/server/status"}', 'strict JSON'],
    ['an empty request', '', 'strict JSON'],
    ['an array', '[]', 'the request'],
    ['no method', '{"params":{}}', 'method'],
    ['params that are no object', '{"method":"/server/ping","params":[]}', 'params'],
    ['a field nobody knows', '{"method":"/server/ping","id":1}', 'id'],
    ['an actor without a kind', '{"method":"/server/ping","actor":{"id":"x","display":"x"}}', 'actor.kind'],
  ])('is refused for %s', async (_name, text, named) => {
    const connection = await raw(await node());
    const answer = await sendRaw(connection, bytes(text));
    expect(answer).toMatchObject({ error: { code: 'invalid_request' } });
    expect(JSON.stringify(answer)).toContain(named);
  });

  // i[verify request.gzip]
  it('gets the same answer as gzip when it accepts that', async () => {
    const server = await node();
    const connection = await raw(server);
    await sendRaw(connection, bytes({ method: '/grove/init', params: { label: 'office' } }));
    for (const label of ['van', 'shop']) await server.addMember(label);
    const method = '/grove/rollout';
    const unpacked = await sendRaw(connection, bytes({ method, accept: 'gzip' }), true, gunzipSync);
    const plain = await sendRaw(connection, bytes({ method }));
    expect(unpacked).toEqual(Object.assign({ accept: 'gzip' }, plain));
  });

  // i[verify request.gzip]
  it('may be gzip, unless it is damaged or unpacks beyond the limit', async () => {
    const connection = await raw(await node());
    const ping = (spaces: number) => gzipSync(`{"method":"/server/ping"}${' '.repeat(spaces)}`);
    expect(await sendRaw(connection, ping(0))).toHaveProperty('result');
    expect(await sendRaw(connection, ping(2 ** 20))).toMatchObject({
      error: { code: 'invalid_request', details: { bytes_max: 2 ** 20 } },
    });
    expect(await sendRaw(connection, ping(0).subarray(0, 20))).toMatchObject({
      error: { code: 'invalid_request', message: expect.stringContaining('damaged gzip') },
    });
  });

  // i[verify request.params]
  it('refuses a number outside its range and names the range', async () => {
    const client = await (await node()).connect();
    const refused = await client.request('/grove/history', { limit: 0 });
    expect(refused).toMatchObject({
      ok: false,
      reason: { message: 'limit: must be a whole number from 1 to 200', details: { field: 'limit' } },
    });
  });

  // i[verify request.params]
  it.each([
    ['/server/ping', { verbose: true }, 'verbose'],
    ['/grove/init', {}, 'label'],
    ['/grove/init', { label: 'a\u0007b' }, 'label'],
    ['/grove/invite', { fingerprint: 'AB', label: 'clinic-7' }, 'fingerprint'],
    ['/grove/params/set', { name: 'x', kind: 'text', value: '' }, 'name'],
    ['/grove/params/set', { name: 'greeting', kind: 'number', value: '' }, 'kind'],
    ['/grove/params/set', { name: 'greeting', kind: 'text', value: 7 }, 'value'],
    ['/grove/params/apply', { set: [{ name: 'greeting', kind: 'text' }], unset: [] }, 'set.0.value'],
    ['/grove/history', { limit: 0 }, 'limit'],
    ['/grove/payload', { seq: '3' }, 'seq'],
    ['/grove/join', {}, 'address'],
    ['/grove/join', { address: '127.0.0.1:1', inviter_fp: 'a'.repeat(64) }, 'leader_fp'],
    ['/events/subscribe', { since: 'one two' }, 'since'],
    ['/keys/revoke', { fingerprint: null }, 'fingerprint'],
  ])('to %s with %j names the field that is wrong', async (method, params, field) => {
    const client = await (await node()).connect();
    const answer = await client.request(method, params);
    expect(answer).toMatchObject({ ok: false, reason: { code: 'invalid_request', details: { field } } });
    expect(answer.ok || answer.reason.message).toContain(field);
  });

  // i[verify request.unknown-method]
  it('for a method that does not exist is answered with unknown_method', async () => {
    const client = await (await node()).connect();
    expect(await client.request('/grove/elect')).toEqual({
      ok: false,
      reason: { code: 'unknown_method', message: 'this node has no method /grove/elect' },
    });
  });

  // i[verify request.bounds]
  it('of exactly 1 MiB is read, and one byte more is refused while it is still being sent', async () => {
    const connection = await raw(await node());
    const request = (size: number): Uint8Array => bytes('{"method":"/server/ping"}'.padEnd(size, ' '));
    expect(await sendRaw(connection, request(1_048_576))).toEqual({ result: {}, release: '0.16.0' });
    expect(await sendRaw(connection, request(1_048_577))).toMatchObject({
      error: { code: 'invalid_request', details: { bytes_max: 1_048_576 } },
    });
    expect(await sendRaw(connection, request(2_500_000))).toMatchObject({
      error: { code: 'invalid_request' },
    });
  });

  // i[verify request.bounds]
  it('that stays half-sent is answered at its deadline and frees its place', async () => {
    const timers = new ManualTimers();
    const server = await node({ timers });
    const connection = await raw(server);
    const half = sendRaw(connection, bytes('{"method":'), false);
    await expect.poll(() => server.server.requestsInFlight()).toBe(1);
    expect(timers.fire(10_000)).toBe(1);
    expect(await half).toMatchObject({
      error: { code: 'invalid_request', message: expect.stringContaining('not complete') },
    });
    expect(server.server.requestsInFlight()).toBe(0);
  });

  // i[verify request.in-flight]
  it('is answered with server_busy while 64 others are in flight on any connection, and not afterwards', async () => {
    const server = await node();
    let open = (): void => {};
    const gate = new Promise<void>((resolve) => {
      open = resolve;
    });
    const { execute } = server.served;
    vi.spyOn(server.served, 'execute').mockImplementation((...asked) => gate.then(() => execute(...asked)));
    const [first, second] = [await server.connect(), await server.connect()];
    const waiting = Array.from({ length: 64 }, (_, index) =>
      (index % 2 === 0 ? first : second).request('/grove/init', { label: 'clinic-1' }),
    );
    await expect.poll(() => server.server.requestsInFlight()).toBe(64);
    expect(await first.request('/server/ping')).toMatchObject({ ok: false, reason: { code: 'server_busy' } });
    expect(await second.request('/server/ping')).toMatchObject({
      ok: false,
      reason: { code: 'server_busy' },
    });
    open();
    const outcomes = await Promise.all(waiting);
    expect(outcomes.filter((outcome) => outcome.ok)).toHaveLength(1);
    expect(await first.request('/server/ping')).toEqual({ ok: true, value: {} });
  });

  // i[verify request.in-flight]
  it('gets the 65th refused on a single connection too', async () => {
    const server = await node();
    const connection = await raw(server);
    const half = Array.from({ length: 64 }, () => sendRaw(connection, bytes('{'), false).catch(() => null));
    await expect.poll(() => server.server.requestsInFlight()).toBe(64);
    expect(await sendRaw(connection, bytes({ method: '/server/ping' }))).toMatchObject({
      error: { code: 'server_busy', details: { requests_max: 64 } },
    });
    connection.close(0, '');
    await Promise.all(half);
    await expect.poll(() => server.server.requestsInFlight()).toBe(0);
  });

  // i[verify request.faults]
  it('that makes the node fail is answered with internal and nothing of the fault', async () => {
    const server = await node();
    const error = new Error('SQLITE_CORRUPT at /secret/path');
    vi.spyOn(server.served, 'execute').mockRejectedValue(error);
    const client = await server.connect();
    const answer = await client.request('/grove/init', { label: 'clinic-1' });
    expect(answer).toEqual({
      ok: false,
      reason: { code: 'internal', message: 'the node could not do this: its log says why' },
    });
    expect(server.faults).toEqual([{ method: '/grove/init', error }]);
  });

  // i[verify request.actor]
  it('without an actor is recorded under the key that signed the connection', async () => {
    const server = await node();
    const ana = createEphemeralIdentity();
    server.keys.authorise({ fingerprint: ana.fingerprint, label: 'Ana, laptop' });
    const client = await server.connect(ana);
    await client.request('/grove/init', { label: 'clinic-1' });
    expect(server.served.store.audit(50).map(({ actor }) => actor)).toEqual([
      { kind: 'ctl', id: ana.fingerprint, display: 'Ana, laptop' },
    ]);
  });

  // i[verify request.user]
  it('names the system’s user beside the actor, for commands on the node’s own machine only', async () => {
    const server = await node();
    const ana = createEphemeralIdentity();
    server.keys.authorise({ fingerprint: ana.fingerprint, label: 'Ana, laptop' });
    const { address, identity } = server;
    for (const key of [readLocalOperatorKey(server.directory), ana]) {
      const client = await connectOperator({
        address,
        fingerprint: identity.fingerprint,
        identity: key,
        user: 'ana as root',
      });
      await client.request('/keys/authorise', { fingerprint: 'ab'.repeat(32), label: 'Ben' });
      await client.request('/keys/revoke', { fingerprint: 'Ben' });
      await client.dispose();
    }
    const local = await server.connect();
    const audit = await local.request('/server/audit');
    const lines = audit.ok ? (audit.value as readonly { actor: object; user: string | null }[]) : [];
    const stated = { kind: 'ctl', id: expect.any(String) };
    expect(lines.map(({ actor, user }) => ({ actor, user }))).toEqual([
      { actor: { ...stated, display: 'Ana, laptop' }, user: null },
      { actor: { ...stated, display: 'Ana, laptop' }, user: null },
      { actor: { ...stated, display: 'local' }, user: 'ana as root' },
      { actor: { ...stated, display: 'local' }, user: 'ana as root' },
    ]);
    server.emit('grove.member-revoked', {}, server.served.store.audit(50).at(-1)?.actor);
    const events: RawEventLine[] = [];
    const followed = await local.subscribe('', (event) => events.push(event), { follow: false });
    if (followed.ok) await followed.value.ended;
    expect(events[0]).toMatchObject({ actor: { display: 'local' }, user: 'ana as root' });
    expect(events[0]?.actor).not.toHaveProperty('user');
  });

  it('a request with an actor is recorded under that actor', async () => {
    const server = await node();
    const client = await server.connect();
    const actor = { kind: 'web', id: 'ana', display: 'Ana', session: 's1' };
    await client.request('/grove/init', { label: 'clinic-1' }, actor);
    expect(server.served.store.audit(50).map((one) => one.actor)).toEqual([actor]);
  });

  // i[verify request.actor-grove]
  it('a request cannot claim that the grove itself made the change', async () => {
    const server = await node();
    const client = await server.connect();
    const actor = { kind: 'grove', id: 'g', display: 'grove:7' };
    const answer = await client.request('/grove/init', { label: 'clinic-1' }, actor);
    expect(answer).toMatchObject({
      ok: false,
      reason: { code: 'invalid_request', details: { field: 'actor.kind' } },
    });
    expect(server.served.store.audit(50)).toEqual([]);
  });
});

describe('an answer', () => {
  // i[verify request.slow-reader]
  it('that its client does not read is dropped at its deadline and frees its place', async () => {
    const timers = new ManualTimers();
    const server = await node({ timers });
    await (await server.connect()).request('/grove/init', { label: 'clinic-1' });
    const huge = 'x'.repeat(4_000_000);
    await server.addMember('clinic-7');
    describePeers(server, () => ({ last_error: huge }));
    const stream = (await raw(server)).openStream('bidirectional');
    let reading = false;
    const dropped = new Promise<string>((resolve) => {
      stream?.open({ data: () => reading, end: () => resolve('a clean end'), aborted: resolve });
    });
    stream?.write(bytes({ method: '/grove/peers' }));
    stream?.end();
    await expect.poll(() => server.server.requestsInFlight()).toBe(1);
    await expect.poll(() => timers.fire(30_000)).toBe(1);
    await expect.poll(() => server.server.requestsInFlight()).toBe(0);
    reading = true;
    stream?.resume();
    expect(await dropped).not.toBe('a clean end');
    const read = await (await server.connect()).request('/grove/peers');
    expect(read).toMatchObject({ ok: true, value: [{ last_error: huge }] });
  });
});
