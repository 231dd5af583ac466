/**
 * Tries each "cannot" of the table in docs/threat-model.md, on real nodes over real QUIC. The tests share one
 * grove and run in order: the last ones change its leader.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { askToEnrol, connectOperator, readLocalOperatorKey } from '../../src/node/operator/index.ts';
import {
  closeCodes,
  decodeEnrolmentToken,
  type Json,
  payloadView,
  type SignedPayload,
} from '../../src/node/protocol/index.ts';
import { createEphemeralIdentity, type Identity } from '../../src/node/transport/index.ts';
import { startRelay } from '../node/transport/relay.ts';
import { hostileEndpoint, signedBy } from '../processes/hostile-peer.ts';
import { PreparedGrove, type RealNode, secretValues, talk } from './prepared-grove.ts';

const grove = new PreparedGrove();
let leader: RealNode;
let member: RealNode;
/** The payload that all held when the played nodes stopped: it has the grants of both standbys. */
let early: SignedPayload;

beforeAll(async () => {
  await grove.prepare();
  [leader, member] = [grove.named('leader'), grove.named('member')];
  early = leader.held();
});
afterAll(() => grove.close());

type Fields = { readonly [field: string]: Json };
const seqOf = ({ payload }: SignedPayload) => Number(payload.seq);
const evil = { params: [{ name: 'greeting', kind: 'text', value: 'evil' }] };

/** The payload after `base`, with other params, signed by that key. */
function next(base: SignedPayload, by: Pick<RealNode, 'identity'>, change: Fields = {}): SignedPayload {
  return signedBy(by.identity, { ...base.payload, seq: seqOf(member.held()) + 1, ...evil, ...change });
}

/** The payload with which `by` begins a term on top of `base`, with the grant of the standby `granted`. */
function takeOver(base: SignedPayload, by: RealNode, granted = by): SignedPayload {
  const { issue = 1, after: _after, standby, terms, ...rest } = base.payload;
  const { rank = null, grant = null } =
    (standby as Fields[]).find(({ leader_fp }) => leader_fp === granted.fingerprint) ?? {};
  const after = { seq: seqOf(base), hash: 'ab'.repeat(32) };
  const term = { issue, rank, grant, leader_key: by.identity.publicKey, after };
  return next({ ...base, payload: rest }, by, {
    leader_fp: by.fingerprint,
    terms: [...(terms as Json[]), term],
  });
}

/** Whether the honest member applies a payload that `from` offers it. */
async function isTaken(from: Pick<RealNode, 'identity'>, offer: SignedPayload): Promise<boolean> {
  await talk(from, member, { offers: [offer] });
  return member.held().signature === offer.signature;
}

/** What a node answers to an operator's request with this key. Rejects when the key is refused. */
async function ping(identity: Identity, { address, fingerprint }: Pick<RealNode, 'address' | 'fingerprint'>) {
  const client = await connectOperator({ address, fingerprint, identity });
  try {
    return await client.request('/server/ping');
  } finally {
    await client.dispose();
  }
}
const unauthorised = { failure: 'unauthorized' };

/** The secrets of the leader's payload that this node's key does not open. */
function closedTo({ node }: RealNode): readonly string[] {
  const payload = payloadView(leader.held().payload);
  if (payload === null) throw new Error('the leader holds a payload');
  return node.system.unreadableSecrets(payload);
}

async function enrol(identity: Identity, secret?: string) {
  const token = decodeEnrolmentToken(grove.token);
  if (!token.ok) throw new Error(token.reason);
  const endpoint = await hostileEndpoint(identity);
  try {
    return await askToEnrol({
      endpoint,
      host: 'vm',
      token: { ...token.value, secret: secret ?? token.value.secret },
    });
  } finally {
    await endpoint.close();
  }
}

describe('somebody on the network path, or a name server', () => {
  it('cannot read or change what is inside', async () => {
    const relay = await startRelay(leader.address);
    const identity = readLocalOperatorKey(leader.dataDir);
    const client = await connectOperator({
      address: relay.address,
      fingerprint: leader.fingerprint,
      identity,
    });
    await client.request('/server/ping');
    const value = 'kia ora '.repeat(50).trim();
    const seen: Buffer[] = [];
    relay.onClientDatagram = (datagram) => {
      if (datagram.length < value.length) return;
      seen.push(Buffer.from(datagram));
      const middle = datagram.length >> 1;
      if (seen.length === 1) datagram.writeUInt8(datagram.readUInt8(middle) ^ 1, middle);
    };
    expect(
      await client.request('/grove/params/set', { name: 'greeting', kind: 'text', value }),
    ).toMatchObject({ ok: true });
    await client.dispose();
    expect(seen.length).toBeGreaterThan(1);
    expect(Buffer.concat(seen).includes('kia ora')).toBe(false);
    expect(leader.held().payload.params).toContainEqual(expect.objectContaining({ value }));
    await grove.spread();
  });

  it.each(['127.0.0.1', 'localhost'])('cannot pose as a node at %s', async (host) => {
    const wrong = { address: member.address.replace('127.0.0.1', host), fingerprint: leader.fingerprint };
    await expect(ping(readLocalOperatorKey(leader.dataDir), wrong)).rejects.toThrow(
      /not the node that was expected/,
    );
  });
});

describe('a stranger', () => {
  it('cannot gossip, operate a node, or enrol without the secret of a token', async () => {
    const identity = createEphemeralIdentity();
    for (const node of [leader, member]) {
      expect(await talk({ identity }, node, {})).toMatchObject({
        lines: [],
        closed: { code: closeCodes.unauthorised },
      });
      await expect(ping(identity, node)).rejects.toMatchObject(unauthorised);
    }
    expect(await enrol(identity, 'ab'.repeat(32))).toMatchObject({ reason: { kind: 'refused' } });
    expect(JSON.stringify(leader.held())).not.toContain(identity.fingerprint);
  });
});

describe('whoever has a token', () => {
  it('reads the secrets for every member, but no others, and cannot operate a node', async () => {
    const guest = await grove.start('guest', { join: grove.token });
    await expect.poll(() => closedTo(guest)).toEqual(['few']);
    await expect(ping(guest.identity, leader)).rejects.toMatchObject(unauthorised);
    await grove.stop('guest');
    await grove.spread();
  });
});

describe('a member', () => {
  const insider = () => grove.named('insider');

  it('cannot change a payload, invent one, or turn a node back', async () => {
    const current = member.held();
    const changed = { ...current, payload: { ...current.payload, seq: seqOf(current) + 1, ...evil } };
    const invented = next(current, insider());
    const renamed = next(current, insider(), { leader_fp: insider().fingerprint });
    for (const offer of [changed, invented, renamed, early])
      await talk(insider(), member, { offers: [offer] });
    expect(member.held()).toEqual(current);
  });

  it("cannot become leader with a standby's grant", async () => {
    expect(await isTaken(insider(), takeOver(member.held(), insider(), grove.named('standby')))).toBe(false);
  });

  it('cannot command a node', async () => {
    await expect(ping(insider().identity, member)).rejects.toMatchObject(unauthorised);
  });

  it('cannot open a secret that is not for it', () => {
    expect([closedTo(member), closedTo(grove.named('reader'))]).toEqual([['few'], []]);
    for (const value of Object.values(secretValues))
      expect(JSON.stringify(member.held())).not.toContain(value);
  });

  it('cannot open the secret of another group or member, or one that is tried on others', async () => {
    await leader.ask('grove', 'group', 'add', 'north', 'reader');
    await grove.setSecret('site', 'secret of the north', '--on', 'north');
    await grove.setSecret('site', 'secret of one member', '--on', 'reader');
    await grove.setSecret('tried', 'secret of the trial', '--for-all', '--try-on', 'reader');
    await grove.spread();
    expect([closedTo(member).toSorted(), closedTo(grove.named('reader'))]).toEqual([
      ['few', 'site on north', 'site on reader', 'tried'],
      [],
    ]);
    await leader.ask('grove', 'trial', 'abort');
    for (const level of ['north', 'reader'])
      await leader.ask('grove', 'param', 'unset', 'site', '--on', level);
    await grove.spread();
  });
});

describe('a key with a role', () => {
  const param = ['/grove/params/set', { name: 'greeting', kind: 'text', value: 'from a job' }] as const;
  const forAdmins: readonly (readonly [string, Fields])[] = [
    ['/grove/revoke', { member: 'member' }],
    ['/grove/groups/add', { group: 'south', members: ['member'] }],
    ['/grove/params/apply', { set: [], unset: [], groups: [{ name: 'south', members: ['member'] }] }],
    ['/grove/hand-over', { member: 'member' }],
    ['/grove/token/create', {}],
    ['/apps/create', { name: 'shell' }],
    ['/keys/authorise', {}],
  ];

  it.each([
    ['read', [param, ...forAdmins]],
    ['publish', forAdmins],
  ])('cannot do more than %s', async (role, refused) => {
    const identity = createEphemeralIdentity();
    await leader.ask('keys', 'authorise', identity.fingerprint, role, '--role', role);
    const client = await connectOperator({
      address: leader.address,
      fingerprint: leader.fingerprint,
      identity,
    });
    for (const [method, params] of refused)
      expect(await client.request(method, params), method).toMatchObject({
        reason: { code: 'unauthorized' },
      });
    expect(await client.request('/grove/status')).toMatchObject({ ok: true });
    await client.dispose();
  });
});

describe('an operator, or a user who reads a data directory', () => {
  it('cannot operate another node', async () => {
    const key = readLocalOperatorKey(leader.dataDir);
    expect(await ping(key, leader)).toMatchObject({ ok: true });
    await expect(ping(key, member)).rejects.toMatchObject(unauthorised);
  });
});

describe('a former member', () => {
  const former = () => grove.named('former');
  let removalSeq: number;
  beforeAll(async () => {
    await leader.ask('grove', 'revoke', 'former');
    removalSeq = seqOf(leader.held());
    await grove.setSecret('everybody', 'a later value');
    await grove.spread();
  });

  it('cannot get a later payload, reports or addresses, whatever it claims to hold', async () => {
    for (const seq of [1, removalSeq - 1, removalSeq, removalSeq + 100]) {
      const talks = [leader, member].map((node) => talk(former(), node, { seq, stays: true }));
      for (const { lines } of await Promise.all(talks)) {
        const isAllowed = ({ type, payload }: Fields) =>
          type === 'hello' ||
          type === 'abort' ||
          (type === 'version' && (payload as Fields).seq === removalSeq);
        expect(lines.filter((line) => !isAllowed(line))).toEqual([]);
      }
    }
  });

  it('cannot open a later value of a secret, even if a member leaks the payload', () => {
    expect(closedTo(former())).toEqual(['everybody', 'few']);
  });

  it('cannot come back with a token, or with a payload of its own', async () => {
    expect(await enrol(former().identity)).toMatchObject({
      reason: { message: expect.stringContaining('was revoked') },
    });
    expect(await isTaken(former(), takeOver(early, former(), grove.named('standby')))).toBe(false);
  });
});

describe('a token that was withdrawn', () => {
  it('is stopped at the trust gate', async () => {
    await leader.ask('grove', 'token', 'withdraw', grove.token);
    expect(await enrol(createEphemeralIdentity())).toMatchObject({ reason: { kind: 'shut' } });
  });
});

describe("the leader's key", () => {
  const insider = () => grove.named('insider');

  it('cannot make a node accept a lower number, or replace the recovery key', async () => {
    const current = member.held();
    expect(await isTaken(insider(), next(current, leader, { seq: seqOf(current) - 1 }))).toBe(false);
    const recovery_key = createEphemeralIdentity().publicKey;
    expect(await isTaken(insider(), next(current, leader, { recovery_key }))).toBe(false);
  });

  it('cannot operate a member', async () => {
    await expect(ping(leader.identity, member)).rejects.toMatchObject(unauthorised);
  });

  it('cannot sign two payloads under one number without leaving proof', async () => {
    const current = member.held();
    await talk(insider(), member, { offers: [next(current, leader, { seq: seqOf(current) })] });
    expect(member.node.control.status().problems.map(({ code }) => code)).toContain('fork');
    await leader.ask('grove', 'param', 'set', 'greeting', 'after the fork');
    await grove.spread();
  });
});

describe("a standby's key", () => {
  it("cannot sign in the leader's term", async () => {
    const standby = grove.named('standby');
    expect(await isTaken(standby, next(member.held(), standby))).toBe(false);
  });

  it('cannot take over after the leader took its grant back', async () => {
    const [before, dropped] = [member.held(), grove.named('dropped')];
    await leader.ask('grove', 'standby', 'remove', 'dropped');
    await grove.spread();
    expect(await isTaken(dropped, takeOver(before, dropped))).toBe(false);
  });

  it('can take over at any time, and a former leader can take the grove back, but neither after a recovery', async () => {
    const [before, standby, insider] = [member.held(), grove.named('standby'), grove.named('insider')];
    await leader.node.close();
    const again = (issue: number) =>
      next(before, leader, { issue, after: { seq: seqOf(before), hash: 'ab'.repeat(32) }, standby: [] });
    expect(await isTaken(standby, takeOver(before, standby))).toBe(true);
    expect(await isTaken(insider, again(50))).toBe(true);

    await grove.spread(['reader'], 'member');
    await grove
      .named('reader')
      .ask('grove', 'take-over', '--recovery-key', grove.recoveryKey, '--accept=leader-heard');
    await grove.spread(['member'], 'reader');
    expect(await isTaken(standby, takeOver(before, standby))).toBe(false);
    expect(await isTaken(insider, again(51))).toBe(false);
    expect(member.held().payload.leader_fp).toBe(grove.named('reader').fingerprint);
  });
});
