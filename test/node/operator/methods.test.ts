/** How each method of the operator interface calls the node and answers. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { ClosableOperatorClient } from '../../../src/node/operator/index.ts';
import { decodeInvite, encodeInvite } from '../../../src/node/protocol/index.ts';
import type { Json } from '../../../src/node/protocol/types.ts';
import { createEphemeralIdentity } from '../../../src/node/transport/index.ts';
import { describePeers, type OperatorNode, startNode } from './fixture.ts';

let node: OperatorNode;
let client: ClosableOperatorClient;

beforeEach(async () => {
  node = await startNode();
  client = await node.connect();
});
afterEach(() => node.stop());

const other = createEphemeralIdentity().fingerprint;

async function done(method: string, params: { [key: string]: Json } = {}): Promise<Json> {
  const answer = await client.request(method, params);
  if (!answer.ok) throw new Error(`${method}: ${JSON.stringify(answer.reason)}`);
  return answer.value;
}

async function refused(method: string, params: { [key: string]: Json } = {}): Promise<unknown> {
  const answer = await client.request(method, params);
  return answer.ok ? answer : answer.reason;
}

describe('/server', () => {
  // i[verify server.status]
  it('says what the node is', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    expect(await done('/server/status')).toEqual({
      version: '0.16.0',
      hostname: 'clinic-1',
      uptime_secs: 90_061,
      spki_fingerprint: node.identity.fingerprint,
      listen: [node.address],
      addresses: [node.address],
      carriers: { quic: null, tcp: null },
      leader_clock_ahead_secs: null,
      connections: 1,
      grove: await done('/grove/status'),
    });
  });
});

describe('/server/audit', () => {
  // i[verify server.audit]
  it('lists who made which request, newest first and up to the requested number', async () => {
    await done('/keys/authorise', { fingerprint: other, label: 'Ana' });
    await done('/keys/revoke', { fingerprint: other });
    const line = {
      at: '2026-05-07T12:00:00Z',
      actor: { kind: 'ctl' },
      summary: expect.stringContaining('Ana'),
    };
    const both = await done('/server/audit');
    expect(both).toMatchObject([
      { ...line, method: '/keys/revoke' },
      { ...line, method: '/keys/authorise' },
    ]);
    expect(await done('/server/audit', { limit: 1 })).toEqual((both as Json[]).slice(0, 1));
    for (const limit of [0, 1_001, 1.5])
      expect(await refused('/server/audit', { limit })).toMatchObject({ code: 'invalid_request' });
  });
});

describe('/grove', () => {
  // i[verify grove.methods]
  it('founds a grove, publishes in it and leaves it again', async () => {
    const own = node.identity.fingerprint;
    expect(await done('/grove/status')).toEqual({
      is_member: false,
      state: 'outside',
      own_fp: own,
      problems: [],
    });
    expect(await done('/grove/init', { label: 'clinic-1' })).toEqual({
      grove_id: node.own.context.membership?.groveId,
      seq: 1,
      leader_fp: own,
    });
    expect(await done('/grove/invite', { fingerprint: other, label: 'clinic-7' })).toEqual({
      seq: 2,
      members_count: 2,
      changes: [{ change: 'member-added', fingerprint: other, label: 'clinic-7' }],
      invite: expect.stringMatching(/^grove1:/),
    });
    const set = [
      { name: 'banner', kind: 'multiline', value: 'one\ntwo' },
      { name: 'greeting', kind: 'text', value: 'kia ora' },
    ];
    expect(await done('/grove/params/apply', { set, unset: [] })).toMatchObject({ seq: 3 });
    expect(await done('/grove/params/set', { name: 'greeting', kind: 'text', value: 'hello' })).toEqual({
      seq: 4,
      changes: [
        { change: 'param-set', name: 'greeting', kind: 'text', old_value: 'kia ora', new_value: 'hello' },
      ],
    });
    expect(await done('/grove/params/unset', { name: 'banner' })).toMatchObject({ seq: 5 });
    expect(await done('/grove/params')).toMatchObject([
      { name: 'greeting', kind: 'text', value: 'hello', version_seq: 4, source: 'grove' },
    ]);
    expect(await done('/grove/members')).toMatchObject(
      [
        { fingerprint: own, label: 'clinic-1' },
        { fingerprint: other, label: 'clinic-7' },
      ].sort((one, two) => (one.fingerprint < two.fingerprint ? -1 : 1)),
    );
    expect(await done('/grove/history', { limit: 1, before_seq: 5 })).toMatchObject([
      {
        seq: 4,
        changes: [{ change: 'param-set', name: 'greeting', old_value: 'kia ora', new_value: 'hello' }],
      },
    ]);
    expect(await done('/grove/payload', { seq: 1 })).toMatchObject({
      payload: { seq: 1 },
      leader_key: node.identity.publicKey,
    });
    expect(await done('/grove/revoke', { fingerprint: other })).toEqual({ seq: 6, members_count: 1 });
    expect(await refused('/grove/leave')).toMatchObject({ code: 'requirements_invalid' });
    expect(await done('/grove/leave', { accept: ['leader-leaves'] })).toEqual({});
    expect(await done('/grove/status')).toMatchObject({ is_member: false });
  });

  // i[verify grove.methods]
  it('hands the options of a change over', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    const change = { name: 'greeting', kind: 'text', value: 'kia ora', expect_seq: 1, accept: ['holding'] };
    const execute = vi.spyOn(node.served, 'execute');
    await done('/grove/params/set', change);
    expect(execute.mock.lastCall?.[0]).toMatchObject({ accept: ['holding'] });
    expect(await refused('/grove/params/set', change)).toMatchObject({
      code: 'requirements_invalid',
      details: { current_seq: 2 },
    });
  });

  // i[verify grove.secrets]
  it('sets a secret for members by name, and answers with its readers instead of its value', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    const secret = { name: 'token', kind: 'password', value: 'hunter2' };
    await done('/grove/params/set', { ...secret, for: ['clinic-1'] });
    const readers = [node.identity.fingerprint];
    expect(await done('/grove/params')).toMatchObject([
      {
        name: 'token',
        kind: 'password',
        value: '',
        version_seq: 2,
        source: 'grove',
        readers,
        for_all: false,
        reader_labels: ['clinic-1'],
      },
    ]);
    expect(JSON.stringify(await done('/grove/payload'))).not.toContain('hunter2');
    expect(await refused('/grove/params/set', { ...secret, for: ['nobody'] })).toMatchObject({
      code: 'not_found',
    });
    const plain = { name: 'greeting', kind: 'text', value: 'x', for: ['clinic-1'] };
    expect(await refused('/grove/params/set', plain)).toMatchObject({ code: 'requirements_invalid' });
  });

  // i[verify grove.methods]
  it.each([
    ['/grove/init', { label: 'again' }, 'already_installed'],
    ['/grove/invite', { fingerprint: 'OWN', label: 'again' }, 'already_installed'],
    ['/grove/revoke', { fingerprint: other }, 'not_found'],
    ['/grove/revoke', { fingerprint: 'OWN' }, 'requirements_invalid'],
    ['/grove/params/unset', { name: 'nothing' }, 'not_found'],
    ['/grove/params/apply', { set: [{ name: 'token', kind: 'email', value: 'x' }] }, 'requirements_invalid'],
    ['/grove/params/set', { name: 'big', kind: 'text', value: 'x'.repeat(65_537) }, 'requirements_invalid'],
    ['/grove/payload', { seq: 99 }, 'not_found'],
    ['/grove/accept-jump', { seq: 99 }, 'not_found'],
    ['/grove/accept-jump', { seq: 0 }, 'invalid_request'],
  ])('passes on why the leader refuses %s %j', async (method, params, code) => {
    await done('/grove/init', { label: 'clinic-1' });
    const own = Object.entries(params).map(([name, value]) => [
      name,
      value === 'OWN' ? node.identity.fingerprint : value,
    ]);
    expect(await refused(method, Object.fromEntries(own))).toMatchObject({ code });
    expect(await done('/grove/status')).toMatchObject({ current_seq: 1 });
  });

  // i[verify grove.methods]
  it.each(['/grove/members', '/grove/params', '/grove/peers', '/grove/history', '/grove/payload'])(
    'answers %s with not_found outside a grove',
    async (method) => {
      expect(await refused(method)).toMatchObject({ code: 'not_found' });
    },
  );

  // i[verify grove.member-names]
  it('finds the member to revoke by its label or the beginning of its fingerprint', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    for (const name of ['clinic-7', other.slice(0, 8)]) {
      await done('/grove/invite', { fingerprint: other, label: 'clinic-7' });
      expect(await done('/grove/revoke', { fingerprint: name })).toMatchObject({ members_count: 1 });
    }
    expect(await refused('/grove/revoke', { fingerprint: 'clinic-7' })).toMatchObject({ code: 'not_found' });
  });

  // i[verify grove.invite-again]
  it('prints the invitation of a member again without publishing, by any of its names', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    const { invite } = (await done('/grove/invite', { fingerprint: other, label: 'clinic-7' })) as {
      invite: string;
    };
    for (const params of [{ fingerprint: 'clinic-7' }, { fingerprint: other, label: 'clinic-7' }]) {
      expect(await done('/grove/invite', params)).toEqual({
        seq: 2,
        members_count: 2,
        invite,
        already_member: true,
      });
    }
    const unlabelled = { fingerprint: createEphemeralIdentity().fingerprint };
    expect(await refused('/grove/invite', unlabelled)).toMatchObject({ details: { field: 'label' } });
    expect(await refused('/grove/invite', { fingerprint: 'clinic-8', label: 'clinic-8' })).toMatchObject({
      code: 'invalid_request',
      details: { field: 'fingerprint' },
    });
  });

  // i[verify grove.invite-revoked]
  it('invites a member that was revoked lately by its label alone, and of two with one label the later', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    const twin = createEphemeralIdentity().fingerprint;
    for (const [fingerprint, label] of [
      [other, 'clinic-7'],
      [twin, 'Nelson'],
      ['ab'.repeat(32), 'Nelson'],
    ] as const) {
      await done('/grove/invite', { fingerprint, label });
      await done('/grove/revoke', { fingerprint });
    }
    expect(await done('/grove/invite', { fingerprint: 'clinic-7' })).toMatchObject({ members_count: 2 });
    const again = expect.objectContaining({ fingerprint: other, label: 'clinic-7' });
    expect(await done('/grove/members')).toEqual(expect.arrayContaining([again]));
    await done('/grove/invite', { fingerprint: 'Nelson' });
    const later = expect.objectContaining({ fingerprint: 'ab'.repeat(32), label: 'Nelson' });
    expect(await done('/grove/members')).toEqual(expect.arrayContaining([later]));
    const earlier = { fingerprint: twin.slice(0, 12), label: 'Picton' };
    expect(await done('/grove/invite', earlier)).toMatchObject({ members_count: 4 });
    expect(await refused('/grove/invite', { fingerprint: 'Westport' })).toMatchObject({
      message: expect.stringContaining('no member is called "Westport"'),
    });
  });

  // i[verify grove.member-names]
  it('renames a member, and replaces one whose label a new machine is to have', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    await done('/grove/invite', { fingerprint: other, label: 'clinic-7' });
    expect(await done('/grove/rename', { fingerprint: 'clinic-7', label: 'Nelson' })).toMatchObject({
      seq: 3,
      members_count: 2,
    });
    const anew = { fingerprint: createEphemeralIdentity().fingerprint, label: 'nelson' };
    expect(await refused('/grove/invite', anew)).toMatchObject({ code: 'already_installed' });
    expect(await done('/grove/invite', { ...anew, replace: true })).toMatchObject({
      seq: 4,
      members_count: 2,
    });
    expect(await done('/grove/members')).toContainEqual(expect.objectContaining(anew));
  });

  // i[verify grove.revert]
  it('puts params back to a version in one change, and leaves the members alone', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    const greeting = { name: 'greeting', kind: 'text', value: 'kia ora' };
    await done('/grove/params/set', greeting);
    await done('/grove/params/apply', {
      set: [
        { ...greeting, value: 'hello' },
        { name: 'banner', kind: 'text', value: 'x' },
      ],
    });
    await done('/grove/invite', { fingerprint: other, label: 'clinic-7' });
    const wanted = { set: [greeting], unset: ['banner'] };
    expect(await done('/grove/revert', { seq: 2, dry_run: true })).toMatchObject({ seq: 4, ...wanted });
    expect(await done('/grove/revert', { seq: 2 })).toMatchObject({ seq: 5, ...wanted });
    expect(await done('/grove/members')).toHaveLength(2);
    expect(await done('/grove/revert', { seq: 2 })).toMatchObject({
      seq: 5,
      set: [],
      unset: [],
      changes: [],
    });
    expect(await done('/grove/revert', { seq: 3, names: ['banner'] })).toMatchObject({ unset: [], seq: 6 });
    expect(await refused('/grove/revert', { seq: 99 })).toMatchObject({ code: 'not_found' });
    expect(await refused('/grove/revert', { seq: 2, names: ['nothing'] })).toMatchObject({
      code: 'not_found',
    });
    const late = { seq: 2, expect_seq: 3 };
    expect(await refused('/grove/revert', late)).toMatchObject({ details: { current_seq: 6 } });
  });

  // i[verify grove.no-secrets]
  it('takes no param that is marked as secret', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    const secret = { name: 'token', kind: 'text', value: 'x', secret: true };
    expect(await refused('/grove/params/set', secret)).toMatchObject({ code: 'requirements_invalid' });
    expect(await done('/grove/params/set', { ...secret, secret: false })).toMatchObject({ seq: 2 });
  });
});

describe('an invite', () => {
  // i[verify grove.invite]
  it('names the leader first, then the members it is linked to', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    const linked = await node.addMember('clinic-2');
    await done('/grove/invite', { fingerprint: 'c'.repeat(64), label: 'clinic-3' });
    const answer = await done('/grove/invite', { fingerprint: other, label: 'clinic-7' });
    const text = (answer as { invite: string }).invite;
    const own = node.identity;
    expect(decodeInvite(text)).toEqual({
      ok: true,
      value: {
        inviters: [
          { address: node.address, fingerprint: own.fingerprint },
          { address: linked.transport.address, fingerprint: linked.fingerprint },
        ],
        leader_fp: own.fingerprint,
        leader_key: own.publicKey,
        grove_id: node.own.context.membership?.groveId,
      },
    });
  });

  // g[verify enrolment.reachable]
  it('names a hub before the members that were reached in the same site', async () => {
    await done('/grove/init', { label: 'clinic-1' });
    const addresses = ['192.168.1.3:7891', '192.168.1.4:7891', '192.168.1.5:7891', '192.0.2.8:7891'];
    for (const index of addresses.keys()) await node.addMember(`site-${index}`);
    describePeers(node, (index) => ({ reached_at: addresses[index] ?? '' }));
    const { invite } = (await done('/grove/invite', { fingerprint: other, label: 'clinic-7' })) as {
      invite: string;
    };
    const decoded = decodeInvite(invite);
    expect(decoded.ok && decoded.value.inviters[0]?.address).toBe('192.0.2.8:7891');
  });

  // i[verify grove.join]
  it('can be said in three fields, and a damaged one never reaches the node', async () => {
    const { transport, fingerprint } = await node.addLeader();
    const parts = { address: transport.address, inviter_fp: fingerprint, leader_fp: fingerprint };
    const good = encodeInvite({
      inviters: [{ address: '192.0.2.7:7891', fingerprint: other }],
      leader_fp: other,
      leader_key: null,
      grove_id: null,
    });
    const damaged = good.slice(0, -3) + (good.endsWith('AAA') ? 'BBB' : 'AAA');
    for (const params of [
      { invite: damaged },
      { invite: 'hello' },
      { ...parts, address: 'clinic-7' },
      { ...parts, invite: good },
    ]) {
      expect(await refused('/grove/join', params)).toMatchObject({ code: 'invalid_request' });
    }
    expect(node.own.settled).toEqual([]);
    expect(await done('/grove/join', parts)).toMatchObject({ seq: 2, leader_fp: fingerprint });
  });
});
