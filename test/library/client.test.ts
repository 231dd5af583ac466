/** `connect` against real nodes. */
import { generateKeyPairSync } from 'node:crypto';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import * as z from 'zod';
import { dialOf } from '../../src/cli/library/dial-target.ts';
import { connect } from '../../src/cli/library/index.ts';
import { type ClientHost, LeaderSearch } from '../../src/cli/library/leader-search.ts';
import { SharedLine } from '../../src/cli/library/shared-line.ts';
import { methods } from '../../src/daemon/methods/index.ts';
import { readTrial } from '../../src/deploy/operate/changes/trial-steps.ts';
import { operatorAlpn } from '../../src/node/operator/alpn.ts';
import { OperatorError } from '../../src/node/operator/index.ts';
import { closeCodes } from '../../src/node/protocol/index.ts';
import { CarriedConnection } from '../../src/node/transport/connection.ts';
import { codesOf, groveOf, type OperatedNode, payloadOf, restarted } from '../daemon/secret-nodes.ts';

const motd = (value: string) => ['/grove/params/set', { name: 'motd', value }] as const;

async function clientOf(target: Parameters<typeof connect>[0]) {
  const client = await connect(target);
  onTestFinished(client.close);
  return client;
}

/** A target that lists these nodes, each of which has authorised its key. */
async function hostsOf(nodes: readonly OperatedNode[]) {
  const key = generateKeyPairSync('ed25519').privateKey.export({ format: 'pem', type: 'pkcs8' });
  const hosts = nodes.map(({ listening, fingerprint }) => ({ host: listening[0] ?? '', fingerprint }));
  const { fingerprint } = await connect({ hosts, key }).catch((error) => error);
  for (const node of nodes) await node.request('/keys/authorise', { fingerprint, label: 'job' });
  return { hosts, key };
}

it('sends nothing to a stopped leader, and misses no event of its restart', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const client = await clientOf({ dataDir: leader.dataDir });
  const events = await client.events();
  expect(await client.wait(await client.request(...motd('one')))).toMatchObject({ ok: true });
  const { seq } = payloadOf(leader);
  await leader.close();
  await expect
    .poll(() => client.request(...motd('never')))
    .toMatchObject({ reason: { code: 'unreachable' } });
  await (await restarted(leader)).request(...motd('two'));
  expect(await client.request(...motd('three'))).toMatchObject({ value: { seq: seq + 2 } });
  const seqs: number[] = [];
  for await (const event of events)
    if (event.type === 'grove.payload-applied' && seqs.push(event.seq) === 3) break;
  expect(seqs).toEqual([seq, seq + 1, seq + 2]);
  await client[Symbol.asyncDispose]();
  expect(await client.request('/grove/status')).toMatchObject({ reason: { code: 'unreachable' } });
});

it("takes a key's content, names the command that authorises it, and the leader of a member", async () => {
  const [leader, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  const key = generateKeyPairSync('ed25519').privateKey.export({ format: 'pem', type: 'pkcs8' });
  const target = { host: leader.listening[0], fingerprint: leader.fingerprint, key };
  const refusal = await connect(target).catch((error) => error);
  const advice: string = refusal.message;
  expect(refusal).toMatchObject({ code: 'unauthorized', fingerprint: /[\da-f]{64}/.exec(advice)?.[0] });
  await leader.run(...(/`seedling-ctl (.*)`/.exec(advice)?.[1]?.split(' ') ?? []));
  expect(await (await clientOf(target)).request(...motd('hi'))).toMatchObject({ ok: true });
  for (const wrong of [{ hosts: [] }, { hosts: [{ host: target.host }] }, { ...target, hosts: [target] }])
    await expect(connect(wrong as typeof target)).rejects.toThrow(TypeError);
  for (const wrong of [{ dataDir: undefined }, { ...target, key: '' }, { ...target, key: './client.key' }])
    await expect(connect(wrong)).rejects.toThrow(TypeError);

  const ofMember = await clientOf({ dataDir: shop.dataDir });
  const naming = { reason: { message: expect.stringContaining('on office') } };
  expect(await ofMember.request(...motd('ho'))).toMatchObject(naming);
  expect(await ofMember.wait({ seq: 1 })).toMatchObject(naming);
});

it('passes over a host that is off and follows a hand-over, but asks only the first host about one node', async () => {
  const [leader, shop, depot] = (await groveOf('shop', 'depot')) as [
    OperatedNode,
    OperatedNode,
    OperatedNode,
  ];
  const { hosts, key } = await hostsOf([depot, shop, leader]);
  await leader.request('/grove/token/create', { uses: 1 });
  const client = await clientOf({ hosts, key });
  expect(await client.request('/grove/token/list')).toMatchObject({ value: { length: 1 } });
  expect(await client.request('/server/status')).toMatchObject({
    value: { spki_fingerprint: depot.fingerprint },
  });

  const handedOver = await leader.request('/grove/hand-over', { member: 'shop' });
  // The client stays busy, so that its connection to the former leader stays open.
  const answerer = () => client.request('/grove/status').then((status) => status.ok && status.value);
  await expect.poll(answerer).toMatchObject({ own_fp: shop.fingerprint });
  expect(await client.wait(handedOver, { all: true })).toMatchObject({ ok: true });
  expect(await client.wait(await client.request(...motd('moved')))).toMatchObject({ ok: true });
  await depot.close();
  const later = await clientOf({ hosts, key });
  expect(await later.request(...motd('again'))).toMatchObject({ value: { seq: expect.any(Number) } });
  expect(await later.request('/apps/list')).toMatchObject({ reason: { code: 'unreachable' } });
});

// i[verify client.hand-over] i[verify client.events]
it('publishes each change once during a hand-over, and reads the events of the new leader after a gap', async () => {
  const [leader, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  const target = await hostsOf([leader, shop]);
  const client = await clientOf(target);
  const events = (await client.events())[Symbol.asyncIterator]();
  await client.request(...motd('before'));
  const { id: since } = (await events.next()).value;

  const handOver = client.request('/grove/hand-over', { member: 'shop' });
  const names = Array.from({ length: 8 }, (_, index) => `value-${index}`);
  const answers = await Promise.all(
    names.map((name) => client.request('/grove/params/set', { name, value: 'set' })),
  );
  expect([await handOver, ...answers].filter(({ ok }) => !ok)).toEqual([]);
  expect(payloadOf(shop).params.map(({ name }) => name)).toEqual(['motd', ...names]);

  const trial = { try_on: ['office'], bake_secs: 1, accept: ['unwatched'] };
  await client.request('/grove/params/set', { ...motd('tried')[1], ...trial });
  const resumed = await (await clientOf(target)).events({ since });
  for (const stream of [{ [Symbol.asyncIterator]: () => events }, resumed]) {
    const types: string[] = [];
    for await (const { type } of stream) if (types.push(type) && type.includes('trial')) break;
    expect(types.filter((type) => type === 'gap')).toHaveLength(1);
  }
});

it('finds the new leader behind a member that names the silent former one, and asks that one only once', async () => {
  const asked: string[] = [];
  const leaders = new Map([
    ['cut-off', 'former'],
    ['standby', 'former'],
  ]);
  const hostOf = (fingerprint: string) => {
    const request = async () => {
      asked.push(fingerprint);
      if (!leaders.has(fingerprint)) throw new OperatorError('unreachable', 'no answer');
      return { ok: true, value: { leader: { fingerprint: leaders.get(fingerprint) } } };
    };
    return { fingerprint, line: { request } } as unknown as ClientHost;
  };
  const search = new LeaderSearch([hostOf('cut-off'), hostOf('standby'), hostOf('former')]);
  expect(await search.find()).toMatchObject({ host: { fingerprint: 'cut-off' }, leader: 'former' });
  leaders.set('standby', 'standby');
  expect(await search.find()).toMatchObject({ host: { fingerprint: 'standby' }, leader: 'standby' });
  expect(asked).toEqual(['cut-off', 'former', 'standby', 'cut-off', 'standby']);

  leaders.clear();
  leaders.set('former', 'former');
  expect(await search.find()).toMatchObject({ host: { fingerprint: 'former' } });
});

it('lets the first host leave its grove, and not the leader', async () => {
  const [leader, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  const client = await clientOf(await hostsOf([shop, leader]));
  const answer = await client.request('/grove/leave');
  expect(answer.ok || answer.reason).toBe(true);
  expect([shop.system.membership, leader.system.membership?.role]).toEqual([null, 'leader']);
});

it('lets a burst wait its turn, and says of a cancelled request whether it was sent', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const client = await clientOf({ dataDir: leader.dataDir });
  const answers = await Promise.all(Array.from({ length: 500 }, () => client.request('/grove/status')));
  expect(answers.filter(({ ok }) => !ok)).toEqual([]);

  const [cancelled, { seq }] = [new AbortController(), payloadOf(leader)];
  const { signal } = cancelled;
  const slow = Array.from({ length: 48 }, () => client.request('/server/debug', { seconds: 3 }, { signal }));
  const queued = client.request(...motd('never'), { signal });
  await leader.request('/server/ping');
  cancelled.abort();
  expect(await slow[0]).toMatchObject({ reason: { code: 'lost' } });
  for (const unsent of [queued, leader.request(...motd('never'), { signal })])
    expect(await unsent).toMatchObject({ reason: { code: 'unreachable' } });
  const author = { kind: 'job', id: '7', display: 'nightly', signal: new AbortController().signal };
  expect(await client.request(...motd('hi'), author)).toMatchObject({ value: { seq: seq + 1 } });
  expect(await client.request('/grove/history', { limit: 1 })).toMatchObject({
    value: [{ actor: { display: 'nightly' } }],
  });
});

// i[verify client.lost]
it('sends nothing into a connection that may have died while the program was blocked', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const dial = vi.fn(dialOf({ dataDir: leader.dataDir }));
  const line = new SharedLine(dial);
  onTestFinished(() => line.close());
  await line.request('/server/ping');
  await line.request('/server/ping');
  expect(dial).toHaveBeenCalledOnce();
  const afterBlock = line.request('/server/ping');
  vi.setSystemTime(Date.now() + 40_000);
  onTestFinished(() => void vi.useRealTimers());
  expect(await afterBlock).toMatchObject({ ok: true });
  expect(dial).toHaveBeenCalledTimes(2);
});

// i[verify client.lost]
describe.each(['dataDir', 'hosts'])('a client with `%s`', (kind) => {
  it('never sends a request twice, although the node that failed to answer is still there', async () => {
    const [leader, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
    const target = kind === 'hosts' ? await hostsOf([shop, leader]) : { dataDir: leader.dataDir };
    using opened = vi.spyOn(CarriedConnection.prototype, 'onStream');
    using arrivals = vi.spyOn(methods['/grove/params/set'], 'run');
    const client = await clientOf(target);
    const hangUp = () => {
      for (const connection of opened.mock.contexts as CarriedConnection[])
        if (connection.alpn === operatorAlpn && connection.direction === 'inbound')
          connection.close(closeCodes.ok, 'the line broke');
      return new Promise(() => {});
    };
    // The node cannot write a bigint, and resets only that stream.
    const resetStream = () => ({ ok: true, value: 1n });
    const garble = () => ({ ok: false, reason: { code: 'no_such_code', message: '' } });
    for (const [fail, code] of [
      [hangUp, 'lost'],
      [resetStream, 'lost'],
      [garble, 'bad_answer'],
    ] as const) {
      arrivals.mockClear().mockImplementationOnce(fail as never);
      expect(await client.request(...motd('unanswered'))).toMatchObject({ reason: { code } });
      expect(await client.request(...motd(fail.name))).toMatchObject({ ok: true });
      expect(arrivals.mock.calls.map(([, { value }]) => value)).toEqual(['unanswered', fail.name]);
    }
  });
});

it('frees the connection of each event stream that ends while it waits for an event', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const client = await clientOf({ dataDir: leader.dataDir });
  for (let visit = 0; visit < 70; visit += 1) {
    const left = new AbortController();
    const events = (await client.events({ signal: left.signal }))[Symbol.asyncIterator]();
    const next = events.next();
    if (visit % 2 === 0) left.abort();
    else await events.return?.();
    expect(await next).toMatchObject({ done: true });
  }
  await expect(client.events({ signal: AbortSignal.abort() })).rejects.toThrow('aborted');
});

it('applies a secret by its kind alone', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  const set = [{ name: 'pin', kind: 'password', value: 'hunter2' }] as const;
  expect(await leader.request('/grove/params/apply', { set })).toMatchObject({ ok: true });
  const pin = z.object({ pin: z.string() }).meta({ id: 'shop/config' });
  expect((await leader.config(pin)).current).toEqual({ pin: 'hunter2' });
  expect(JSON.stringify(payloadOf(leader))).not.toContain('hunter2');
  // @ts-expect-error A value is a text, which this field cannot take.
  const ofNumber = leader.config(z.object({ pin: z.number() }), undefined, { signal: AbortSignal.abort() });
  await expect(ofNumber).rejects.toThrow('aborted');
  const lists = z.looseObject({ pin: z.array(z.string()) });
  // @ts-expect-error Nor can a list, also beside unknown keys.
  await expect(leader.config(lists, undefined, { signal: AbortSignal.abort() })).rejects.toThrow('aborted');
  const waited = await leader.wait({ seq: 1 });
  // @ts-expect-error No wait has this code.
  expect(!waited.ok && waited.reason.code === 'trial_abort').toBe(false);
});

it('waits for a trial through a restart of the leader, which does not deny that it leads', async () => {
  const [leader, shop] = (await groveOf('shop')) as [OperatedNode, OperatedNode];
  const taken = vi.fn<() => void>();
  let accept = () => {};
  const config = await shop.config(
    { motd: z.string().optional() },
    async (values) => {
      if (values.motd === undefined) return;
      await new Promise<void>((accepted) => {
        accept = accepted;
        taken();
      });
    },
    { timeoutMs: 600_000 },
  );
  const client = await clientOf({ dataDir: leader.dataDir });
  const trial = { try_on: ['shop'], bake_secs: 1, promote: true, accept: ['unwatched'] };
  const waiting = client.wait(await client.request('/grove/params/set', { ...motd('hi')[1], ...trial }));
  await expect.poll(() => taken, { timeout: 30_000 }).toHaveBeenCalled();
  await leader.system.stop();
  expect(await readTrial({ node: leader.served })).toMatchObject({
    reason: { code: 'operation_in_progress' },
  });
  await restarted(leader);
  accept();
  expect(await waiting).toMatchObject({ value: { trial_status: { state: 'promoted' } } });
  expect(config.current).toEqual({ motd: 'hi' });
}, 120_000);

it('ends a wait at the signal of `AbortSignal.timeout`, also after a garbage collection', async () => {
  const [leader] = (await groveOf()) as [OperatedNode];
  await leader.config({ motd: z.string().optional() }, ({ motd }) => motd && new Promise(() => {}));
  setFlagsFromString('--expose-gc');
  const answer = await leader.request(...motd('hangs'));
  const waiting = leader.wait(answer, { signal: AbortSignal.timeout(500) });
  setImmediate(runInNewContext('gc'));
  expect(await waiting).toMatchObject({ reason: { code: 'not_followed' } });
  expect(codesOf(leader)).not.toContain('config-refused');
}, 60_000);
