/**
 * Whole nodes in this process, whose leader cannot be dialled: invites and tokens name a closed port in its
 * place.
 */
import { randomBytes } from 'node:crypto';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { GroveSystem } from '../../actors/index.ts';
import { InvitedDials } from '../../src/daemon/control/invited-dials.ts';
import { type GroveNode, startNode } from '../../src/daemon/node.ts';
import type { NodeOptions } from '../../src/daemon/node-options.ts';
import { systemClock } from '../../src/daemon/system-ports.ts';
import type { ControlSources } from '../../src/monitoring/problems/control-sources.ts';
import { singleHubAdvice } from '../../src/monitoring/problems/reach.ts';
import { enrolmentLimits } from '../../src/node/operator/enrolment/limits.ts';
import { passingAlpn } from '../../src/node/operator/enrolment/passing-member.ts';
import { currentPayload, wantedVersion } from '../../src/node/operator/grove-view.ts';
import { askToEnrol, connectOver } from '../../src/node/operator/index.ts';
import {
  decodeEnrolmentToken,
  decodeInvite,
  type EnrolmentMessage,
  encodeEnrolmentToken,
  encodeInvite,
  type Invite,
  isAnswerTo,
  isSealed,
  mayHavePassedNat,
  openEnrolment,
  openValue,
  parseMessage,
  sealEnrolment,
  signAnswer,
  utf8Bytes,
  valuesOf,
} from '../../src/node/protocol/index.ts';
import type { Result } from '../../src/node/protocol/types.ts';
import { createEndpoint, createEphemeralIdentity, createNodeSigner } from '../../src/node/transport/index.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';
import { withDatabase } from '../support/migrated-database.ts';

const closedPort = '127.0.0.1:1';
const soon = (check: () => unknown) => vi.waitFor(check, { timeout: 40_000, interval: 20 });

function must<Value>(result: Result<Value, unknown>): Value {
  if (!result.ok) throw new Error(JSON.stringify(result.reason));
  return result.value;
}

/** On TCP, where a closed port fails at once. */
async function start(options: Partial<NodeOptions> = {}) {
  const { path: dataDir, remove } = temporaryDirectory();
  const node = await startNode({
    dataDir: withDatabase(dataDir),
    listen: ['127.0.0.1:0'],
    quic: false,
    ...options,
  });
  onTestFinished(async () => {
    await node.close();
    remove();
  });
  const run = (...words: readonly string[]) => ctl(['--data-dir', dataDir, ...words]);
  const json = async (...words: readonly string[]) => JSON.parse((await run('--json', ...words)).stdout);
  return { ...node, address: node.listening[0] ?? '', run, json };
}

function hidingLeader(invite: Invite): Invite {
  const inviters = invite.inviters.map((inviter) =>
    inviter.fingerprint === invite.leader_fp ? { ...inviter, address: closedPort } : inviter,
  );
  return { ...invite, inviters };
}

const stateOf = ({ control }: GroveNode) => control.status().state;

async function officeAndHub() {
  const [office, hub] = await Promise.all([start(), start()]);
  await office.run('grove', 'init', '--label', 'office');
  const invited = await office.json('grove', 'invite', hub.fingerprint, 'hub', '--at', hub.address);
  const joined = hub.run('grove', 'join', encodeInvite(hidingLeader(must(decodeInvite(invited.invite)))));
  await soon(() => expect(stateOf(hub)).not.toBe('outside'));
  // The command again dials at once, and spares the test ten seconds.
  await office.run('grove', 'invite', 'hub', '--at', hub.address);
  expect(await joined).toMatchObject({ exitCode: 0 });
  return { office, hub };
}

async function starWithToken(uses: number) {
  const { office, hub } = await officeAndHub();
  const offers: EnrolmentMessage[] = [];
  hub.system.enrolments.listen({ greeted: () => {}, gone: () => {}, heard: (_, line) => offers.push(line) });
  const created = await office.json('grove', 'token', 'create', '--uses', `${uses}`);
  await soon(() => expect(offers).toHaveLength(1));
  const whole = must(decodeEnrolmentToken(created.token));
  return {
    office,
    hub,
    heard: offers,
    id: created.id,
    token: { ...whole, invite: hidingLeader(whole.invite) },
  };
}

async function stranger() {
  const identity = createEphemeralIdentity();
  const endpoint = await createEndpoint({ identity, listen: ['127.0.0.1:0'], quic: false });
  onTestFinished(() => endpoint.close());
  return { endpoint, signer: createNodeSigner(identity), host: 'site' };
}

it.each([
  { source: '203.0.113.7:7891', own: '192.168.1.2:7891', isDoubtful: true },
  { source: '192.168.1.3:7891', own: '192.168.1.2:7891', isDoubtful: false },
  { source: '203.0.113.7:7891', own: '203.0.113.8:7891', isDoubtful: false },
])(
  'a link from $source to $own may have passed a NAT mapping: $isDoubtful',
  ({ source, own, isDoubtful }) => {
    expect(mayHavePassedNat(source, [own])).toBe(isDoubtful);
  },
);

describe('a leader that cannot be dialled', () => {
  // g[verify membership.join-dialled]
  it('takes its first member by dialling it, and both say who was dialled', async () => {
    const { office, hub } = await officeAndHub();
    expect(await hub.json('grove', 'peers')).toMatchObject([{ label: 'office', direction: 'inbound' }]);
    expect((await hub.run('doctor')).stdout).toContain('others reach it at');
    expect((await hub.run('status')).stdout).toContain('others reach it');
    for (const command of ['doctor', 'status']) {
      const { stdout } = await office.run(command);
      expect(stdout).toMatch(/nobody has ever dialled this node.*NAT/);
      expect(stdout).not.toContain('others reach it');
    }
    expect((await hub.run('grove', 'invite', 'office', '--at', office.address)).stderr).toContain(
      'on the leader',
    );
  });

  // g[verify membership.invite-at]
  it('dials an invited member every 10 s for an hour', async () => {
    const office = await start();
    await office.run('grove', 'init', '--label', 'office');
    const { fingerprint } = createNodeSigner(createEphemeralIdentity());
    await office.run('grove', 'invite', fingerprint, 'hub');
    const timers: { run: () => void; delayMs: number }[] = [];
    const clock = {
      ...systemClock,
      setTimeout: (run: () => void, delayMs: number) => timers.push({ run, delayMs }),
    };
    const ask = vi.fn();
    const target = { fingerprint, address: closedPort };
    new InvitedDials({ ...office.system, ask }, clock).repeat(target, { kind: 'node', id: '', display: '' });
    for (const { run } of timers) if (timers.length < 1_000) run();
    expect(timers.map(({ delayMs }) => delayMs)).toEqual(Array(360).fill(10_000));
    expect(ask).toHaveBeenCalledTimes(360);
    expect(ask.mock.lastCall?.[0]).toMatchObject({ type: 'addresses.learn', targets: [target] });
  });

  // g[verify membership.invite-at]
  it('leaves a member that has joined and reported to the dial loop', async () => {
    const [office, hub] = await Promise.all([start(), start()]);
    await office.run('grove', 'init', '--label', 'office');
    await hub.run('grove', 'join', (await office.json('grove', 'invite', hub.fingerprint, 'hub')).invite);
    await office.run('grove', 'rollout', '--wait');
    const timers: (() => void)[] = [];
    const clock = { ...systemClock, setTimeout: (run: () => void) => timers.push(run) };
    const target = { fingerprint: hub.fingerprint, address: hub.address };
    new InvitedDials(office.system, clock).repeat(target, { kind: 'node', id: '', display: '' });
    timers[0]?.();
    expect(timers).toHaveLength(1);
  });

  it('is explained with NAT and the three ways out when nobody dials', async () => {
    const [office, site] = await Promise.all([start(), start()]);
    await office.run('grove', 'init', '--label', 'office');
    const { invite } = await office.json('grove', 'invite', site.fingerprint, 'site');
    const { token } = await office.json('grove', 'token', 'create');
    const whole = must(decodeEnrolmentToken(token));
    const waysOut = /NAT.*public address.*--advertise.*--at ADDRESS/s;
    const joined = await site.run('grove', 'join', encodeInvite(hidingLeader(must(decodeInvite(invite)))));
    expect(joined.stderr).toMatch(waysOut);
    expect((await office.run('status')).stderr).toMatch(waysOut);
    const asked = await askToEnrol({
      ...(await stranger()),
      token: { ...whole, invite: hidingLeader(whole.invite) },
    });
    expect(asked).toMatchObject({
      reason: { message: expect.stringContaining('another member takes over') },
    });
    expect(asked).toMatchObject({ reason: { kind: 'later', message: expect.stringMatching(waysOut) } });
  });
});

// g[verify secret.at-admission]
it('the version that admits a machine has its keys: directly, through a member, and by an invite after a refusal', async () => {
  const { office, heard } = await starWithToken(1);
  await office.run('group', 'add', 'north', 'hub');
  await office.run('group', 'add', 'south', 'office');
  for (const [name, ...level] of [
    ['for-all', '--for-all'],
    ['for-north', '--on', 'north'],
    ['for-south', '--on', 'south'],
  ])
    await office.run('set', `${name}`, 'hunter2', '--kind', 'password', ...level);
  const created = await office.json('token', 'create', '--uses', '2', '--group', 'north');
  await soon(() => expect(heard).toHaveLength(2));
  const whole = must(decodeEnrolmentToken(created.token));
  const inviters = whole.invite.inviters.filter(({ fingerprint }) => fingerprint === office.fingerprint);
  const leaderOnly = { ...whole, invite: { ...whole.invite, inviters } };
  // These machines never link, so the leader has no report of theirs.
  const [direct, passed, late] = [await stranger(), await stranger(), await stranger()];
  const opened = ({ signer }: typeof direct) => {
    const payload = must(wantedVersion(office.served));
    return valuesOf(payload, signer.fingerprint).flatMap((value) =>
      isSealed(value) ? [`${value.name} ${must(openValue(payload, value, signer))}`] : [],
    );
  };
  const wanted = ['for-all hunter2', 'for-north hunter2'];
  must(await askToEnrol({ ...direct, token: leaderOnly }));
  expect(opened(direct)).toEqual(wanted);
  must(await askToEnrol({ ...passed, token: { ...whole, invite: hidingLeader(whole.invite) } }));
  expect(opened(passed)).toEqual(wanted);
  expect(await askToEnrol({ ...late, token: leaderOnly })).toMatchObject({ reason: { kind: 'refused' } });
  await office.run('invite', late.signer.fingerprint, 'late', '--group', 'north');
  expect(opened(late)).toEqual(wanted);
  const south = must(wantedVersion(office.served)).values?.find(({ on }) => on === 'south');
  expect(south).toMatchObject({ for: [{ fp: office.fingerprint }] });
});

describe('a member that passes an enrolment on', () => {
  // g[verify enrolment.reachable] g[verify enrolment.passed-on]
  it('is named first in a token, and makes a machine a member', async () => {
    const { office, hub, token } = await starWithToken(1);
    expect(token.invite.inviters.map(({ address }) => address)).toEqual([hub.address, closedPort]);
    const site = await start({ join: encodeEnrolmentToken(token), metered: true });
    await soon(() => expect(stateOf(site)).toBe('following'));
    expect(await office.json('grove', 'token', 'list')).toMatchObject([
      { state: 'used-up', members: [{ fingerprint: site.fingerprint }] },
    ]);
    const adviceAfter = (laterMs: number) => {
      const clock = { ...systemClock, now: () => systemClock.now() + laterMs };
      const parts = {
        system: site.system as GroveSystem,
        clock,
        ownFingerprint: site.fingerprint,
      } as ControlSources;
      const payload = currentPayload(parts);
      return payload === null ? null : singleHubAdvice(parts, payload);
    };
    expect(adviceAfter(-10_000)).toEqual([]);
    expect(adviceAfter(10_000)).toMatchObject([{ code: 'single-hub', fingerprint: hub.fingerprint }]);
  });

  // g[verify enrolment.passed-on]
  it("returns the leader's refusal, and shuts when no token is valid, except to a member", async () => {
    const { office, heard, token } = await starWithToken(1);
    const [first, second] = [await stranger(), await stranger()];
    const guess = await askToEnrol({ ...first, token: { ...token, secret: '0'.repeat(64) } });
    expect(guess).toMatchObject({ reason: { kind: 'refused', message: expect.stringContaining('no such') } });
    expect(await askToEnrol({ ...first, token })).toMatchObject({ value: { label: 'site' } });
    await soon(() => expect(heard.at(-1)).toMatchObject({ step: 'offer', valid_ms: 0 }));
    const shut = { reason: { kind: 'later', message: expect.stringContaining('no valid token') } };
    expect(await askToEnrol({ ...second, token })).toMatchObject(shut);
    expect(await askToEnrol({ ...first, token })).toMatchObject({ value: { label: 'site' } });

    const { id } = await office.json('grove', 'token', 'create');
    await office.run('grove', 'token', 'withdraw', id);
    await soon(() => expect(heard.slice(-2)).toMatchObject([{ step: 'offer' }, { valid_ms: 0 }]));
    expect(await askToEnrol({ ...second, token })).toMatchObject(shut);
  });

  // g[verify enrolment.any-hub]
  it('may have another key than the token names, as after its replacement', async () => {
    const { token } = await starWithToken(1);
    const inviters = token.invite.inviters.map(({ address, fingerprint }) => ({
      address,
      fingerprint: address === closedPort ? fingerprint : 'ab'.repeat(32),
    }));
    const site = await start({
      join: encodeEnrolmentToken({ ...token, invite: { ...token.invite, inviters } }),
    });
    await soon(() => expect(stateOf(site)).toBe('following'));
  });

  // g[verify enrolment.refused]
  it('names a machine with a withdrawn token to the leader, and the machine asks until it is invited', async () => {
    const { office, heard, id, token } = await starWithToken(1);
    await office.run('token', 'withdraw', id);
    await soon(() => expect(heard.at(-1)).toMatchObject({ valid_ms: 0 }));
    const site = await start({ join: encodeEnrolmentToken(token) });
    await soon(async () =>
      expect((await office.run('token', 'refused')).stdout).toMatch(
        new RegExp(`through hub.*invite ${site.fingerprint}`, 's'),
      ),
    );
    expect((await office.run('status')).stderr).toContain(site.fingerprint.slice(0, 12));
    await office.run('invite', site.fingerprint, 'site');
    await soon(() => expect(stateOf(site)).toBe('following'));
  });

  it('is not asked again by a refused machine that has joined by hand and left', async () => {
    const { office, heard, id, token } = await starWithToken(1);
    await office.run('token', 'withdraw', id);
    await soon(() => expect(heard.at(-1)).toMatchObject({ valid_ms: 0 }));
    const site = await start({ join: encodeEnrolmentToken(token) });
    const codes = () => site.control.status().problems.map(({ code }) => code);
    await soon(() => expect(codes()).toContain('not-enrolled'));
    await office.run('invite', site.fingerprint, 'site');
    const actor = { kind: 'ctl', id: 'test', display: 'test' };
    await soon(async () => {
      await site.served.execute({ type: 'join', invite: token.invite }, actor);
      expect(stateOf(site)).toBe('following');
    });
    await site.run('leave');
    await soon(() => expect(codes()).not.toContain('not-enrolled'));
    expect(stateOf(site)).toBe('outside');
  });

  // g[verify enrolment.passed-bounds]
  it('is declined beyond its requests of a minute, and reads no request that is too long', async () => {
    const { hub, heard, token } = await starWithToken(1);
    const machine = await stranger();
    const [leader] = hub.system.enrolments.peers();
    for (let id = 1; id <= enrolmentLimits.passedPerMinuteMax; id += 1)
      leader?.send({ type: 'enrolment', step: 'request', id: 1_000 + id, sealed: 'AAAA' });
    await soon(() => expect(heard).toHaveLength(1 + enrolmentLimits.passedPerMinuteMax));
    expect(await askToEnrol({ ...machine, token })).toMatchObject({
      reason: { kind: 'later', message: expect.stringContaining('did not take the request') },
    });
    const { address, fingerprint } = hub;
    const client = await connectOver({ ...machine, address, fingerprint, alpn: passingAlpn });
    const long = await client.request('/enrol', { sealed: 'A'.repeat(2_000) });
    expect(long).toMatchObject({ reason: { code: 'invalid_request' } });
  });

  // g[verify enrolment.sealed]
  it('can neither read a request, nor put another key into it, nor answer it', async () => {
    const newSigner = () => createNodeSigner(createEphemeralIdentity());
    const [leader, member, machine] = [newSigner(), newSigner(), newSigner()];
    const seal = (by = machine) => sealEnrolment('secret', by, leader.publicKey, randomBytes(32));
    const sealed = seal();
    expect(openEnrolment(sealed, leader)).toEqual({
      request: 'secret',
      fingerprint: machine.fingerprint,
      key: machine.publicKey,
    });
    expect(openEnrolment(sealed, member)).toBeNull();
    expect(openEnrolment(seal({ ...member, publicKey: machine.publicKey }), leader)).toBeNull();
    const signed = signAnswer('yes', sealed, leader);
    const believes = (answer: typeof signed, request = sealed) =>
      isAnswerTo(answer, request, leader.publicKey, machine);
    expect(believes(signed)).toBe(true);
    expect(believes({ ...signed, answer: 'no' })).toBe(false);
    expect(believes(signed, seal())).toBe(false);
    expect(believes(signAnswer('no', sealed, member))).toBe(false);
  });

  // g[verify enrolment.lines]
  it('refuses a malformed line, and ignores a step that it does not know', () => {
    const read = (fields: object) =>
      parseMessage(utf8Bytes(JSON.stringify({ type: 'enrolment', ...fields })));
    expect(read({ step: 'offer', valid_ms: -1 }).ok).toBe(false);
    expect(read({ step: 'request', id: 1, sealed: 'A'.repeat(1_025) }).ok).toBe(false);
    expect(read({ step: 'answer', id: 1, answer: '', signature: 'x' }).ok).toBe(false);
    expect(read({ step: 'later' })).toMatchObject({ value: { type: 'unknown' } });
  });
});

// g[verify enrolment.reachable]
it.each(['before', 'after'])(
  'a token has both IP versions of a hub that dialled first, with --at %s its join',
  async (when) => {
    const [office, hub] = await Promise.all([start(), start({ advertise: ['[::1]:1'] })]);
    await office.run('grove', 'init', '--label', 'office');
    // As a forwarded port that does not lead back into the leader's own network.
    const at = when === 'before' ? closedPort : hub.address;
    const { invite } = await office.json(
      'grove',
      'invite',
      hub.fingerprint,
      'hub',
      ...(when === 'before' ? ['--at', at] : []),
    );
    await hub.run('grove', 'join', invite);
    if (when === 'after') await office.run('grove', 'invite', 'hub', '--at', at);
    const { inviters } = must(
      decodeEnrolmentToken((await office.json('grove', 'token', 'create')).token),
    ).invite;
    const ofHub = inviters.filter(({ fingerprint }) => fingerprint === hub.fingerprint);
    expect(ofHub.map(({ address }) => address)).toEqual([at, '[::1]:1']);
  },
);

it('an invite names a member that has just joined, so that the two meet if the leader dies', async () => {
  const [office, first, second] = await Promise.all([start({ quic: true }), start({ quic: true }), start()]);
  await office.run('grove', 'init', '--label', 'office');
  await first.run('grove', 'join', (await office.json('grove', 'invite', first.fingerprint, 'first')).invite);
  const { invite } = await office.json('grove', 'invite', second.fingerprint, 'second');
  expect(must(decodeInvite(invite)).inviters).toContainEqual({
    address: first.address,
    fingerprint: first.fingerprint,
  });
});
