/** Tokens on a leader, and machines that ask it over real QUIC to become members. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { enrolmentLimits } from '../../../src/node/operator/enrolment/limits.ts';
import { askToEnrol, type ClosableOperatorClient } from '../../../src/node/operator/index.ts';
import { decodeEnrolmentToken, type EnrolmentToken } from '../../../src/node/protocol/index.ts';
import type { Json } from '../../../src/node/protocol/types.ts';
import { createEndpoint, createEphemeralIdentity, type Identity } from '../../../src/node/transport/index.ts';
import type { Endpoint } from '../../../src/node/transport/types.ts';
import { type OperatorNode, startNode } from './fixture.ts';

const hourMs = 3_600_000;
let nowMs: number;
/** By how much the leader's wall clock was stepped. */
let stepMs: number;
let node: OperatorNode;
let client: ClosableOperatorClient;
let machines: Endpoint[];

beforeEach(async () => {
  nowMs = Date.UTC(2026, 4, 7, 12);
  stepMs = 0;
  machines = [];
  node = await startNode({ now: () => nowMs + stepMs, elapsedMs: () => nowMs });
  client = await node.connect();
  await done('/grove/init', { label: 'office' });
});
afterEach(async () => {
  await Promise.all(machines.map((machine) => machine.close()));
  await node.stop();
});

async function done(method: string, params: { [key: string]: Json } = {}): Promise<Json> {
  const answer = await client.request(method, params);
  if (!answer.ok) throw new Error(`${method}: ${JSON.stringify(answer.reason)}`);
  return answer.value;
}

async function createToken(params: { [key: string]: Json } = {}) {
  const created = (await done('/grove/token/create', params)) as { id: string; token: string };
  const decoded = decodeEnrolmentToken(created.token);
  if (!decoded.ok) throw new Error(decoded.reason);
  return { ...created, decoded: decoded.value };
}

async function startMachine(identity: Identity = createEphemeralIdentity()): Promise<Endpoint> {
  const endpoint = await createEndpoint({ identity, listen: ['127.0.0.1:0'] });
  machines.push(endpoint);
  return endpoint;
}

async function ask(token: EnrolmentToken, host = 'vm', machine?: Endpoint) {
  return askToEnrol({ endpoint: machine ?? (await startMachine()), token, host });
}

const refused = (message: RegExp) => ({
  ok: false,
  reason: { kind: 'refused', message: expect.stringMatching(message) },
});
const shut = { ok: false, reason: { kind: 'shut', message: expect.stringContaining('no valid token') } };
const members = async () =>
  ((await done('/grove/members')) as { label: string }[]).map(({ label }) => label).sort();

describe('a token', () => {
  // g[verify enrolment.same-way]
  it('gives a machine an invite that begins with the address that answered, although the leader does not name it', async () => {
    const { decoded } = await createToken();
    const names = decoded.invite.inviters.map(({ address, fingerprint }) => ({
      address: address.replace('127.0.0.1', 'localhost'),
      fingerprint,
    }));
    const enrolled = await ask({ ...decoded, invite: { ...decoded.invite, names } });
    expect(enrolled).toMatchObject({ value: { invite: { names: names.slice(0, 1) } } });
  });

  // g[verify enrolment.once] g[verify enrolment.protocol] i[verify token.create] i[verify token.list]
  it('admits as many machines as its use count allows, and the token list names them', async () => {
    const { id, decoded } = await createToken({ uses: 1 });
    const machine = await startMachine();
    expect(await ask(decoded, 'reception', machine)).toMatchObject({
      ok: true,
      value: { label: 'reception', invite: { leader_fp: node.identity.fingerprint } },
    });
    expect(await ask(decoded)).toEqual(refused(/used up.*for one machine.*token create/));
    expect(await members()).toEqual(['office', 'reception']);
    expect(await done('/grove/token/list')).toMatchObject([
      {
        id,
        state: 'used-up',
        uses: 1,
        used: 1,
        members: [{ fingerprint: machine.fingerprint, label: 'reception', host: 'reception' }],
      },
    ]);
    const { actor } = node.served.store.audit(1)[0] ?? {};
    expect(actor).toMatchObject({ kind: 'token', id });
  });

  // g[verify enrolment.end]
  it('is refused after its time, with a message', async () => {
    const { decoded } = await createToken({ uses: 5, expires_secs: 7_200 });
    nowMs += 2 * hourMs - 1;
    expect((await ask(decoded)).ok).toBe(true);
    nowMs += 1;
    expect(await ask(decoded)).toEqual(refused(/expired at 2026-05-07T14:00:00/));
    nowMs += 24 * hourMs;
    expect(await ask(decoded)).toEqual(refused(/expired/));
  });

  // g[verify enrolment.clock]
  it.each([-21, 21])(
    'lasts its duration when the clock is stepped by %i days, and stays expired',
    async (days) => {
      const { decoded } = await createToken({ uses: 5, expires_secs: 7_200 });
      stepMs = days * 24 * hourMs;
      nowMs += hourMs;
      const [listed] = (await done('/grove/token/list')) as { state: string; expires_at: string }[];
      expect([listed?.state, Date.parse(listed?.expires_at ?? '')]).toEqual([
        'valid',
        nowMs + stepMs + hourMs,
      ]);
      nowMs += hourMs;
      expect(await ask(decoded)).toEqual(refused(/expired/));
      stepMs -= 3 * hourMs;
      expect(await ask(decoded)).toEqual(refused(/expired/));
    },
  );

  // g[verify enrolment.gate]
  it('keeps the gate open for seven days after it expired or was used up, and not after it was withdrawn', async () => {
    const { decoded } = await createToken({ expires_secs: 3_600 });
    nowMs += hourMs + 7 * 24 * hourMs - 1;
    expect(await ask(decoded)).toEqual(refused(/expired/));
    nowMs += 1;
    expect(await ask(decoded)).toEqual(shut);

    const { decoded: single } = await createToken({ expires_secs: 30 * 86_400 });
    const member = await startMachine();
    await ask(single, 'vm', member);
    expect(await ask(single)).toEqual(refused(/used up/));
    nowMs += 7 * 24 * hourMs;
    expect(await ask(single)).toEqual(shut);

    const withdrawn = await createToken();
    await done('/grove/token/withdraw', { token: withdrawn.id });
    expect(await ask(withdrawn.decoded)).toEqual(shut);
    expect((await ask(single, 'vm', member)).ok).toBe(true);
  });

  // g[verify enrolment.end] i[verify token.withdraw]
  it('is refused after an operator withdrew it, by its id or by its full text', async () => {
    const first = await createToken({ uses: 5 });
    const second = await createToken({ uses: 5 });
    // Keeps the gate open.
    await createToken();
    expect(await done('/grove/token/withdraw', { token: first.id.slice(0, 8) })).toEqual({ id: first.id });
    expect(await done('/grove/token/withdraw', { token: second.token })).toEqual({ id: second.id });
    expect(await done('/grove/token/withdraw', { token: second.token })).toEqual({ id: second.id });
    for (const { decoded } of [first, second]) expect(await ask(decoded)).toEqual(refused(/withdrawn/));
    expect(await client.request('/grove/token/withdraw', { token: 'nobody' })).toMatchObject({
      ok: false,
      reason: { code: 'not_found' },
    });
    expect(
      node.served.store
        .audit(50)
        .toReversed()
        .map(({ method }) => method),
    ).toContain('/grove/token/withdraw');
  });

  // g[verify enrolment.refused] g[verify enrolment.again]
  it('that is refused names its machine on the leader, which strangers cannot hide, until an invite admits it', async () => {
    const { id, decoded } = await createToken({ groups: ['north'] });
    await done('/grove/token/withdraw', { token: id });
    const machine = await startMachine();
    const { fingerprint } = machine;
    await ask(decoded, 'reception', machine);
    expect(await done('/grove/token/refused')).toMatchObject([
      { fingerprint, cause: 'gate-shut', token: null },
    ]);
    await createToken();
    await ask(decoded, 'reception', machine);
    const { refusedStrangersMax } = enrolmentLimits;
    for (let count = 0; count <= refusedStrangersMax; count += 1)
      await ask({ ...decoded, secret: 'ab'.repeat(32) });
    expect(await done('/grove/token/refused')).toMatchObject([
      { fingerprint, cause: 'withdrawn', token: id, host: 'reception', groups: ['north'] },
      ...Array.from({ length: refusedStrangersMax }, () => ({ cause: 'unknown-token', token: null })),
    ]);
    await done('/grove/invite', { fingerprint, label: 'clinic-7' });
    const forgotten = { ...decoded, secret: 'cd'.repeat(32) };
    expect(await ask(forgotten, 'reception', machine)).toMatchObject({ value: { label: 'clinic-7' } });
    expect(await done('/grove/token/refused')).toHaveLength(refusedStrangersMax);
    nowMs += 24 * hourMs;
    expect(await done('/grove/token/refused')).toEqual([]);
  });

  // g[verify enrolment.guesses]
  it('with a guessed secret makes no machine a member', async () => {
    const { decoded } = await createToken();
    expect(await ask({ ...decoded, secret: 'ab'.repeat(32) })).toEqual(refused(/knows no such/));
    expect(await members()).toEqual(['office']);
  });

  // g[verify enrolment.end]
  it('of a grove that the leader left is refused in the leader’s next grove', async () => {
    const { decoded } = await createToken();
    await done('/grove/leave', { accept: ['leader-leaves'] });
    expect((await ask(decoded)).ok).toBe(false);
  });

  // g[verify enrolment.pinned]
  it('is shown to nobody but the leader it names', async () => {
    const { decoded } = await createToken();
    const other = await startNode();
    try {
      const inviters = [{ address: other.address, fingerprint: decoded.invite.leader_fp }];
      const outcome = await ask({ ...decoded, invite: { ...decoded.invite, inviters } });
      expect(outcome).toMatchObject({ ok: false, reason: { kind: 'later' } });
      const leader = {
        leader_fp: other.identity.fingerprint,
        inviters: [{ address: other.address, fingerprint: other.identity.fingerprint }],
      };
      expect(await ask({ ...decoded, invite: { ...decoded.invite, ...leader } })).toEqual(shut);
    } finally {
      await other.stop();
    }
  });

  // g[verify enrolment.hashes]
  it('is printed only when it is created, and never written to the audit log', async () => {
    const { token, decoded } = await createToken();
    const kept = JSON.stringify([await done('/grove/token/list'), await done('/server/audit')]);
    expect(kept).not.toContain(token);
    expect(kept).not.toContain(decoded.secret);
  });

  // i[verify token.create]
  it('is created by the leader alone, and its uses and expiry have limits', async () => {
    for (const params of [{ uses: 0 }, { uses: 2_001 }, { expires_secs: 0 }, { label_prefix: 'a\u202e' }])
      expect(await client.request('/grove/token/create', params)).toMatchObject({
        ok: false,
        reason: { code: 'invalid_request' },
      });
    await done('/grove/leave', { accept: ['leader-leaves'] });
    const leader = await node.addLeader();
    await node.own.join(leader);
    expect(await client.request('/grove/token/create')).toMatchObject({
      ok: false,
      reason: { code: 'requirements_invalid', details: { leader_fp: leader.fingerprint } },
    });
  });
});

describe('machines that ask', () => {
  // g[verify enrolment.together]
  it('that enrol at the same time become members in few publishes, with distinct labels', async () => {
    const { decoded } = await createToken({ uses: 20, label_prefix: 'clinic-' });
    const before = node.own.seq;
    const asked = await Promise.all(Array.from({ length: 20 }, () => startMachine()));
    const outcomes = await Promise.all(asked.map((machine) => ask(decoded, 'vm', machine)));
    expect(outcomes.every(({ ok }) => ok)).toBe(true);
    expect(new Set(await members()).size).toBe(21);
    expect(await members()).toContain('clinic-20');
    expect(node.own.seq - before).toBeLessThan(10);
  });

  // g[verify enrolment.again]
  it('that repeat their request get the same answer, also with an expired token, and use the token once', async () => {
    const { decoded } = await createToken({ uses: 1 });
    const machine = await startMachine();
    const first = await ask(decoded, 'vm', machine);
    nowMs += 24 * hourMs;
    expect(await ask(decoded, 'another name', machine)).toEqual(first);
    expect(await done('/grove/token/list')).toMatchObject([{ used: 1 }]);
  });

  // g[verify enrolment.copy]
  it('with the key of another machine are refused, whether that one is published or still waits', async () => {
    const { decoded } = await createToken({ uses: 3 });
    const identity = createEphemeralIdentity();
    const askAs = async (id: string, key = identity) =>
      askToEnrol({
        endpoint: await startMachine(key),
        token: decoded,
        host: 'pi',
        machineId: () => id.repeat(32),
      });
    const outcomes = await Promise.all([askAs('a'), askAs('b')]);
    expect(outcomes.filter(({ ok }) => !ok)).toEqual([refused(/same key as .*--new-identity/)]);
    expect((await askAs(outcomes[0].ok ? 'a' : 'b')).ok).toBe(true);
    expect(await askAs('c')).toEqual(refused(/same key as the member pi/));
    expect(await askAs('d', node.identity)).toEqual(refused(/same key as the member office/));
    expect(await done('/grove/token/list')).toMatchObject([{ used: 1 }]);
  });

  // g[verify enrolment.revoked]
  it('after they were revoked are refused, whatever token they have', async () => {
    const { decoded } = await createToken({ uses: 5 });
    const machine = await startMachine();
    await ask(decoded, 'vm', machine);
    await done('/grove/revoke', { fingerprint: 'vm', keep_token: true });
    expect(await ask(decoded, 'vm', machine)).toEqual(refused(/was revoked.*seedling-ctl invite/));
    const { decoded: fresh } = await createToken();
    expect(await ask(fresh, 'vm', machine)).toEqual(refused(/was revoked/));
  });

  // g[verify enrolment.once]
  it('that could not be made members do not count as uses of the token', async () => {
    const { decoded } = await createToken({ uses: 1 });
    const { execute } = node.served;
    node.served.execute = async () => ({ ok: false, reason: { code: 'internal', message: 'disk full' } });
    expect(await ask(decoded)).toMatchObject({ ok: false, reason: { kind: 'later', message: 'disk full' } });
    node.served.execute = execute;
    expect((await ask(decoded)).ok).toBe(true);
  });
});

describe('the protocol for machines that are no members', () => {
  const dial = async (machine: Endpoint) =>
    new Promise<string>((resolve) => {
      machine.dial(
        { alpn: 'bes.enrol/1', address: node.address, fingerprint: node.identity.fingerprint },
        {
          connected: (connection) => {
            connection.onClosed(({ reason }) => resolve(reason));
            for (let count = 0; count < 2; count += 1) {
              const stream = connection.openStream(count === 0 ? 'unidirectional' : 'bidirectional');
              stream?.open({ data: () => {}, end: () => {}, aborted: () => {} });
              stream?.write(new TextEncoder().encode('{}'));
            }
          },
          failed: ({ kind }) => resolve(kind),
        },
      );
    });

  // g[verify enrolment.protocol]
  it('does not listen for strangers before a token exists', async () => {
    const machine = await startMachine();
    expect(await dial(machine)).toBe('tls');
    await createToken();
    expect(await dial(machine)).toBe('one request a connection');
  });
});
