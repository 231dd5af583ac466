/** Changes that the grove went on without: how they reach the leader, and what it does about them. */
import { cpSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { namedVersion } from '../../actors/index.ts';
import { dismissUndone, undoneVersions } from '../../src/monitoring/problems/changes-undone.ts';
import {
  openKey,
  openWith,
  parseMessage,
  payloadView,
  secretsOf,
  shortHash,
  signRecovery,
  type UndoneChanges,
  wrappedFor,
} from '../../src/node/protocol/index.ts';
import { groveKeyName } from '../../src/node/protocol/secrets/secret-values.ts';
import { forged, HandMadePeer } from './hand-made-peer.ts';
import { problemsOf, signerOf, TestGrove, type TestNode } from './test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

const force = { force: true };
const gone = { fp: signerOf(9).fingerprint, label: 'gone' };

function sources({ system, store, clock, fingerprint: ownFingerprint }: TestNode) {
  return { system, store, clock, ownFingerprint, startedMs: 0, loopbackOnly: false };
}

const undoneOn = (node: TestNode) => undoneVersions(sources(node));

function dismiss(node: TestNode, name: string) {
  return dismissUndone(sources(node), name, (change) => node.change(change));
}

function setSecret(node: TestNode, readers: readonly string[] | null = null) {
  const change = { kind: 'secret', name: 'vault', secretKind: 'password', for: readers } as const;
  return node.change(change, { secretValue: `hunter${node.seq}`, force: true });
}

type Changes = (leader: TestNode, holder: TestNode) => Promise<unknown>;

async function revocationParamAndSecret(leader: TestNode): Promise<void> {
  await leader.change({ kind: 'revoke', fp: gone.fp });
  await leader.set('motd', 'lost');
  await setSecret(leader);
}

/** Node 2 takes over without the `lost` changes, which node 3 holds. Then node 3 returns. */
async function afterBlindTakeOver(changes: { readonly before?: Changes; readonly lost?: Changes } = {}) {
  const directories = [grove.directory(), grove.directory(), grove.directory()] as const;
  const options = (number: number) => ({ directory: directories[number - 1] ?? '' });
  const [old, behind, holder] = (await grove.formed(3, options)) as [TestNode, TestNode, TestNode];
  await old.change({ kind: 'invite', member: gone });
  await old.change({ kind: 'standby', add: true, fp: behind.fingerprint });
  await changes.before?.(old, holder);
  grove.advance(5_000);
  await behind.stop();
  await (changes.lost ?? revocationParamAndSecret)(old, holder);
  grove.advance(1_000);
  const lost = { seq: holder.seq, hash: holder.hash };
  await old.stop();
  await holder.stop();
  const leader = grove.node(2, options(2));
  await leader.change({ kind: 'take-over' }, force);
  const member = grove.node(3, options(3));
  grove.advance(60_000);
  return { leader, member, lost };
}

describe('after a takeover by a standby that was behind', () => {
  // g[verify undone.named] g[verify undone.handed] g[verify undone.readable]
  it('the leader names the member that came back, the param and the secret, and has the lost version', async () => {
    const { leader, lost } = await afterBlindTakeOver();
    expect(undoneOn(leader)).toMatchObject([
      { ...lost, members_back: [{ label: 'gone' }], members_lost: [], params: ['motd'], secrets: ['vault'] },
    ]);
    expect(problemsOf(leader).find(({ code }) => code === 'changes-undone')?.message).toMatch(
      new RegExp(`gone.*motd.*vault.*dismiss ${shortHash(lost.hash)}`),
    );
    expect(leader.context.membership?.members).toContain(gone.fp);
    for (const name of [shortHash(lost.hash), lost.seq])
      expect(namedVersion(leader.store, name)).toMatchObject({ value: { version: lost } });
  });

  // g[verify undone.no-secrets] g[verify undone.ends]
  it('secrets that the member could open are refused until it is revoked, and each change made again is struck off', async () => {
    const { leader, member } = await afterBlindTakeOver();
    const { seq } = leader;
    expect(await setSecret(leader)).toMatchObject({ reason: { details: { members: [gone.fp] } } });
    expect(leader.seq).toBe(seq);
    expect(await setSecret(leader, [member.fingerprint])).toMatchObject({ ok: true });
    await leader.change({ kind: 'revoke', fp: gone.fp });
    expect(undoneOn(leader)).toMatchObject([{ members_back: [], params: ['motd'], secrets: [] }]);
    await leader.set('motd', 'another');
    await leader.change({ kind: 'invite', member: gone });
    expect(undoneOn(leader)).toEqual([]);
    expect(await setSecret(leader)).toMatchObject({ ok: true });
  });

  // g[verify undone.told]
  it.each([
    ['names it too', false, 1],
    ['does not name what was dismissed', true, 0],
  ])('the next leader %s', async (_title, dismisses, count) => {
    const { leader, member, lost } = await afterBlindTakeOver();
    if (dismisses) expect(await dismiss(leader, shortHash(lost.hash))).toMatchObject({ ok: true });
    grove.advance(1_000);
    await leader.change({ kind: 'hand-over', fp: member.fingerprint }, force);
    grove.advance(60_000);
    expect(member.state).toEqual({ member: 'leading' });
    expect(undoneOn(member)).toHaveLength(count);
    expect((await setSecret(member)).ok).toBe(dismisses);
  });
});

// g[verify undone.new-key]
describe('after a takeover that missed an invitation', () => {
  const invited = { fp: signerOf(8).fingerprint, label: 'invited' };

  /**
   * `opens`: whether the grove key of the lost version, which the invited node may have, opens the secret in
   * force.
   */
  async function takenOver() {
    const { leader, member, lost } = await afterBlindTakeOver({
      before: (old) => setSecret(old),
      lost: (old) => old.change({ kind: 'invite', member: invited }),
    });
    const aside = payloadView(leader.store.setAsideAt(lost.hash)?.signed.payload ?? {});
    const wrapped = wrappedFor(aside, {}, member.fingerprint) ?? '';
    const key = openKey(aside.grove_id, { name: groveKeyName }, wrapped, member.signer) ?? new Uint8Array();
    const opens = () =>
      secretsOf(inForce(leader)).some((secret) => openWith(aside.grove_id, secret, key) !== null);
    expect(opens()).toBe(true);
    return { leader, member, lost, opens };
  }

  const inForce = ({ store, seq }: TestNode) => payloadView(store.payloadAt(seq)?.signed.payload ?? {});

  it('the next secret has a new key, which the members get and later versions keep', async () => {
    const { leader, member, opens } = await takenOver();
    await setSecret(leader);
    expect(opens()).toBe(false);
    const { secrets } = inForce(leader);
    await leader.set('motd', 'later');
    expect(inForce(leader).secrets).toEqual(secrets);
    expect(member.system.unreadableSecrets(inForce(leader))).toEqual([]);
  });

  it('a dismissal publishes the new key first', async () => {
    const { leader, lost, opens } = await takenOver();
    expect(await dismiss(leader, lost.hash)).toMatchObject({ value: { dismissed: true } });
    expect(opens()).toBe(false);
  });
});

describe('after a takeover that missed changes of groups, of their values and of a trial', () => {
  const ntp = (value: string, on: string) => ({ name: 'ntp', kind: 'text', value, on }) as const;
  const vault = (on: string) =>
    ({ kind: 'settings', secrets: [{ name: 'vault', kind: 'password', on }] }) as const;
  const north = (add: readonly string[], remove: readonly string[]) =>
    ({ kind: 'settings', groups: [{ name: 'north', add, remove }] }) as const;

  const takenOver = () =>
    afterBlindTakeOver({
      before: (old, { fingerprint }) =>
        old.change({ ...north([gone.fp], []), set: [ntp('first', 'north'), ntp('own', fingerprint)] }),
      lost: async (old, { fingerprint }) => {
        await old.change({ ...north([fingerprint], [gone.fp]), set: [ntp('lost', 'north')] });
        await old.change({ kind: 'settings', unset: [{ name: 'ntp', on: fingerprint }] });
        const tryOn = { members: [fingerprint], bakeSeconds: 600, promotes: false };
        await old.change({ kind: 'settings', set: [{ name: 'motd', kind: 'text', value: 'tried' }], tryOn });
      },
    });

  // g[verify undone.named]
  it('the leader names each with its level', async () => {
    const { leader, member } = await takenOver();
    const { fingerprint } = member;
    expect(undoneOn(leader)).toMatchObject([
      {
        params: ['ntp'],
        values: [{ source: 'member', member: { fingerprint } }, { group: 'north' }],
        groups: [
          { group: 'north', fingerprint, change: 'joined' },
          { group: 'north', label: 'gone', change: 'left' },
        ],
        trials: [{ change: 'started' }],
      },
    ]);
    expect(problemsOf(leader).find(({ code }) => code === 'changes-undone')?.message).toMatch(
      /ntp on north.*gone in north.*Trials that began/,
    );
  });

  // g[verify undone.no-secrets] g[verify undone.ends]
  it("the group gets no secret while its former member is back in it, and a value ends only its own level's entry", async () => {
    const { leader, member } = await takenOver();
    const secret = { secretValue: 'hunter2', force: true };
    expect(await leader.change(vault('north'), secret)).toMatchObject({
      reason: { message: expect.stringContaining('group remove'), details: { members: [gone.fp] } },
    });
    expect(await leader.change(vault(member.fingerprint), secret)).toMatchObject({ ok: true });
    await leader.set('ntp', 'of the grove');
    await leader.change({ ...north([], [gone.fp]), set: [ntp('again', 'north')] });
    expect(undoneOn(leader)).toMatchObject([
      { values: [{ source: 'member' }], groups: [{ change: 'joined' }] },
    ]);
    expect(await leader.change(vault('north'), secret)).toMatchObject({ ok: true });
  });
});

// g[verify undone.standbys]
describe('after a takeover that missed changes of standbys', () => {
  const standby = (fp: string, add: boolean) => ({ kind: 'standby', add, fp }) as const;

  /**
   * Nodes 2, 3 and 4 are standbys. Node 3 takes over and makes the `lost` change. Then node 2 takes over
   * alone, and wins.
   */
  async function afterTwoTakeOvers(lost: (second: TestNode) => Promise<unknown>) {
    const directories = [1, 2, 3, 4].map(() => grove.directory());
    const options = (number: number) => ({ directory: directories[number - 1] ?? '' });
    const nodes = await grove.formed(4, options);
    const [old, first, second, third] = nodes as [TestNode, TestNode, TestNode, TestNode];
    for (const { fingerprint } of [first, second, third]) await old.change(standby(fingerprint, true));
    grove.advance(60_000);
    for (const node of [first, old, third]) await node.stop();
    await second.change({ kind: 'take-over' }, force);
    await lost(second);
    await second.stop();
    const leader = grove.node(2, options(2));
    await leader.change({ kind: 'take-over' }, force);
    const member = grove.node(3, options(3));
    grove.advance(60_000);
    expect(member.hash).toBe(leader.hash);
    return { leader, member };
  }

  // g[verify undone.no-secrets] g[verify undone.ends]
  it('a standby that came back is named, and only secrets that it reads as a member are set until it is removed', async () => {
    const fp = signerOf(4).fingerprint;
    const { leader, member } = await afterTwoTakeOvers((second) => second.change(standby(fp, false), force));
    expect(undoneOn(leader)).toMatchObject([
      { standbys_back: [{ fingerprint: fp }], standbys_lost: [], blocks_secrets: true },
    ]);
    expect(problemsOf(leader).find(({ code }) => code === 'changes-undone')?.message).toContain(
      'standby remove',
    );
    const setOn = (on: string) =>
      leader.change(
        { kind: 'settings', secrets: [{ name: 'own', kind: 'password', on }] },
        { secretValue: 'hunter2', force: true },
      );
    const refused = {
      reason: { message: expect.stringContaining('standby remove'), details: { members: [fp] } },
    };
    expect(await setSecret(leader, [member.fingerprint])).toMatchObject(refused);
    expect(await setOn(member.fingerprint)).toMatchObject(refused);
    expect(await setOn(fp)).toMatchObject({ ok: true });
    expect(await setSecret(leader)).toMatchObject({ ok: true });
    await leader.change(standby(fp, false), force);
    expect(undoneOn(leader)).toEqual([]);
    expect(await setSecret(leader, [member.fingerprint])).toMatchObject({ ok: true });
  });

  it('a removed standby that leads is named, and blocks nothing', async () => {
    const fingerprint = signerOf(2).fingerprint;
    const { leader } = await afterTwoTakeOvers((second) => second.change(standby(fingerprint, false), force));
    expect(undoneOn(leader)).toMatchObject([{ standbys_back: [{ fingerprint }], blocks_secrets: false }]);
  });

  it('the takeovers themselves are not named', async () => {
    const { leader } = await afterTwoTakeOvers(async () => {});
    expect(undoneOn(leader)).toEqual([]);
  });

  it.each([
    ['added again', standby(gone.fp, true)],
    ['revoked', { kind: 'revoke', fp: gone.fp } as const],
  ])('a lost standby is named until it is %s', async (_how, change) => {
    const { leader } = await afterBlindTakeOver({ lost: (old) => old.change(standby(gone.fp, true), force) });
    expect(undoneOn(leader)).toMatchObject([
      { standbys_back: [], standbys_lost: [{ label: 'gone' }], blocks_secrets: false },
    ]);
    await leader.change(change, force);
    expect(undoneOn(leader)).toEqual([]);
  });

  it('a row without lists of standbys, as an earlier program stored it, is still named', async () => {
    const { leader } = await afterBlindTakeOver();
    for (const row of leader.store.replacedPayloads()) {
      const { standbysBack: _back, standbysLost: _lost, ...earlier } = row.undone as UndoneChanges;
      leader.store.noteReplaced({ ...row, undone: earlier as UndoneChanges });
    }
    await leader.set('motd', 'another');
    expect(undoneOn(leader)).toMatchObject([
      { members_back: [{ label: 'gone' }], standbys_back: [], params: [] },
    ]);
  });
});

describe('the version at which two sides parted', () => {
  const shop = { fp: signerOf(8).fingerprint, label: 'shop' };

  /**
   * Node 1 leads, node 2 is its standby, and `gone` was invited after that. Nodes start again with their
   * disks.
   */
  async function withStandby() {
    const directories = [1, 2, 3].map(() => grove.directory());
    const options = (number: number) => ({ directory: directories[number - 1] ?? '' });
    const [old, standby, member] = (await grove.formed(3, options)) as [TestNode, TestNode, TestNode];
    await old.change({ kind: 'recovery-key', key: signerOf(7).publicKey });
    await old.change({ kind: 'standby', add: true, fp: standby.fingerprint });
    await old.change({ kind: 'invite', member: gone });
    await old.set('debug', 'on');
    grove.advance(5_000);
    return {
      old,
      standby,
      member,
      directories,
      start: (number: number) => grove.node(number, options(number)),
    };
  }

  async function count(leader: TestNode, versions: number): Promise<void> {
    for (let number = 0; number < versions; number += 1) await leader.set('count', `${number}`, force);
  }

  // g[verify undone.named] g[verify terms.cut-off]
  it('shows the removal that a cancelled takeover undoes', async () => {
    const { old, standby, member, start } = await withStandby();
    await Promise.all([old.stop(), member.stop()]);
    await standby.change({ kind: 'take-over' }, force);
    await standby.change({ kind: 'revoke', fp: gone.fp }, force);
    await standby.change({ kind: 'settings', unset: [{ name: 'debug' }] }, force);
    await standby.stop();
    const leader = start(1);
    await count(leader, 5);
    const withdrawal = { kind: 'standby', add: false, fp: standby.fingerprint } as const;
    for (const change of [withdrawal, { kind: 'no-standby' }, { kind: 'revoke', fp: withdrawal.fp }] as const)
      expect(await leader.change(change)).toMatchObject({
        reason: { details: { guards: [{ code: 'cut-off' }] } },
      });
    await leader.change(withdrawal, force);
    start(2);
    grove.advance(60_000);
    expect(undoneOn(leader)).toMatchObject([{ members_back: [{ label: 'gone' }], params: ['debug'] }]);
  });

  // g[verify terms.set-aside]
  it.each(['hand-over', 'recovery'])('is no old issue for a member that was off during a %s', async (how) => {
    const { old, standby, member, start } = await withStandby();
    await member.stop();
    await count(old, 2);
    const grant = signRecovery(
      { groveId: old.context.membership?.groveId ?? '', recovery: 0, leaderFingerprint: standby.fingerprint },
      signerOf(7),
    );
    const recovery = how === 'recovery' && { recovery: { number: 0, grant } };
    await old.change({ kind: 'hand-over', fp: standby.fingerprint, ...recovery });
    grove.advance(5_000);
    const back = start(3);
    grove.advance(60_000);
    expect([back.context.membership?.leaderFingerprint, back.store.setAside(), undoneOn(standby)]).toEqual([
      standby.fingerprint,
      [],
      [],
    ]);
  });

  it('is the last one of the ended term, when a former leader takes the grove back', async () => {
    const { old, standby, member, start } = await withStandby();
    await standby.change({ kind: 'take-over' }, force);
    await standby.set('debug', 'off', force);
    grove.advance(5_000);
    await member.stop();
    await standby.set('debug', 'again', force);
    grove.advance(5_000);
    await old.change({ kind: 'take-over' }, force);
    start(3);
    grove.advance(60_000);
    expect([old.state, undoneOn(old)]).toEqual([{ member: 'leading' }, []]);
  });

  const [lost, unknown] = [{ params: ['lost'] }, { params: [], is_base_unknown: true }];
  it.each([
    ['is found by a former leader that followed it', false, 0, lost],
    ['is found by a former leader that has withdrawn a grant since', false, 1, lost],
    ['is found by a former leader that has withdrawn two grants since', false, 2, lost],
    ['is unknown to a former leader that was off', true, 0, unknown],
    ['is unknown to a former leader that was off, and has withdrawn a grant since', true, 1, unknown],
  ])('of a takeover within the ended term %s', async (_title, wasOff, withdrawals, named) => {
    const { old, standby, member, start } = await withStandby();
    if (wasOff) await old.stop();
    await standby.change({ kind: 'take-over' }, force);
    await standby.set('shared', 'old', force);
    grove.advance(60_000);
    await standby.change({ kind: 'standby', add: true, fp: member.fingerprint }, force);
    grove.advance(5_000);
    await Promise.all([standby.stop(), old.stop()]);
    await member.change({ kind: 'take-over' }, force);
    await member.set('lost', 'yes', force);
    await member.stop();
    const between = start(2);
    await between.change({ kind: 'no-standby' }, force);
    await between.set('shared', 'new', force);
    // The first version above the lost one is then no longer the one that takes the grove back.
    if (withdrawals > 0) await count(between, 2);
    const leader = start(1);
    grove.advance(60_000);
    await leader.change({ kind: 'take-over' }, force);
    for (let round = 0; round < withdrawals; round += 1)
      for (const add of [true, false])
        expect(await leader.change({ kind: 'standby', add, fp: gone.fp }, force)).toMatchObject({ ok: true });
    start(3);
    grove.advance(60_000);
    expect(undoneOn(leader)).toMatchObject([named]);
  });

  // g[verify undone.cannot-tell]
  it.each([
    ['a grant and missed a takeover', true, 0, []],
    ['two grants and missed a takeover', true, 1, []],
    ['a grant and missed a removal', false, 0, [{ label: 'gone' }]],
  ])('is unknown to a restored leader that has withdrawn %s', async (_title, takesOver, further, back) => {
    const { old, standby, member, start, directories } = await withStandby();
    await Promise.all([old.stop(), member.stop()]);
    const backup = grove.directory();
    cpSync(directories[0] ?? '', backup, { recursive: true });
    const first = start(1);
    await count(first, 5);
    if (!takesOver) await first.change({ kind: 'revoke', fp: gone.fp }, force);
    grove.advance(60_000);
    await first.stop();
    if (takesOver) await standby.change({ kind: 'take-over' }, force);
    await standby.stop();
    grove.advance(5_000);
    const leader = grove.node(1, { directory: backup });
    await leader.change({ kind: 'invite', member: shop }, force);
    await leader.change({ kind: 'no-standby' }, force);
    for (let round = 0; round < further; round += 1)
      for (const add of [true, false]) await leader.change({ kind: 'standby', add, fp: shop.fp }, force);
    start(2);
    grove.advance(60_000);
    expect(undoneOn(leader)).toMatchObject([{ is_base_unknown: true, members_back: back }]);
  });

  // g[verify recovery.daily-versions]
  it('stays in the history of the new leader, which names only what was lost', async () => {
    const { old, standby, member, start } = await withStandby();
    await Promise.all([standby.stop(), member.stop()]);
    await old.set('lost', 'yes');
    await old.stop();
    const leader = start(2);
    await leader.change({ kind: 'take-over' }, force);
    await leader.change({ kind: 'invite', member: shop }, force);
    await count(leader, 205);
    await leader.stop();
    grove.advance(40 * 24 * 60 * 60_000);
    const later = start(2);
    await count(later, 205);
    start(1);
    grove.advance(60_000);
    expect(undoneOn(later)).toMatchObject([{ members_back: [], params: ['lost'] }]);
  });

  // g[verify undone.cannot-tell]
  it.each([
    ['names nothing', false, []],
    ['names only the certain removal', true, [{ label: 'gone' }]],
  ])('is unknown to a later leader, which says so and %s', async (_title, revokes, back) => {
    const { old, standby, member, start } = await withStandby();
    await member.stop();
    await old.set('shared', 'old');
    grove.advance(5_000);
    await standby.stop();
    await (revokes ? old.change({ kind: 'revoke', fp: gone.fp }) : old.set('lost', 'yes'));
    await old.stop();
    const between = start(2);
    await between.change({ kind: 'take-over' }, force);
    await between.change({ kind: 'invite', member: shop }, force);
    await between.set('shared', 'new', force);
    const leader = start(3);
    grove.advance(60_000);
    await between.change({ kind: 'hand-over', fp: leader.fingerprint }, force);
    grove.advance(5_000);
    start(1);
    grove.advance(60_000);
    expect(undoneOn(leader)).toMatchObject([{ is_base_unknown: true, members_back: back, params: [] }]);
    const { message } = problemsOf(leader).find(({ code }) => code === 'changes-undone') ?? {};
    expect(message).toContain('cannot tell');
    expect(message).not.toMatch(/shop|shared/);
    expect((await setSecret(leader)).ok).toBe(!revokes);
    await dismiss(leader, undoneOn(leader)[0]?.hash ?? '');
    expect(undoneOn(leader)).toEqual([]);
  });
});

// g[verify undone.judged]
describe('after two changes of leader in a row', () => {
  /** Node 1 leads, and node 2 is its standby. Nodes start again with their disks. */
  async function fourNodes() {
    const directories = [1, 2, 3, 4].map(() => grove.directory());
    const options = (number: number) => ({ directory: directories[number - 1] ?? '' });
    const nodes = (await grove.formed(4, options)) as [TestNode, TestNode, TestNode, TestNode];
    const [old, standby, third, fourth] = nodes;
    await old.change({ kind: 'recovery-key', key: signerOf(7).publicKey });
    await old.change({ kind: 'standby', add: true, fp: standby.fingerprint });
    await old.change({ kind: 'invite', member: gone });
    grove.advance(60_000);
    const start = (number: number) => {
      const node = grove.node(number, options(number));
      grove.advance(60_000);
      return node;
    };
    return { old, standby, third, fourth, start };
  }

  async function recover(node: TestNode): Promise<void> {
    const groveId = node.context.membership?.groveId ?? '';
    const grant = signRecovery({ groveId, recovery: 0, leaderFingerprint: node.fingerprint }, signerOf(7));
    expect(await node.change({ kind: 'take-over', recovery: { number: 0, grant } }, force)).toMatchObject({
      ok: true,
    });
    grove.advance(60_000);
  }

  async function handOver(from: TestNode, to: TestNode): Promise<void> {
    await from.change({ kind: 'hand-over', fp: to.fingerprint }, force);
    grove.advance(60_000);
    expect(to.state).toEqual({ member: 'leading' });
  }

  async function pruneHistory(leader: TestNode): Promise<void> {
    for (let number = 0; number < 205; number += 1) await leader.set('count', `${number}`, force);
  }

  /**
   * Only node 1 has the lost changes, and it is off. Node 2 has taken over and is off too. Node 3 has
   * recovered, and node 4 has missed both.
   */
  async function afterTakeOverAndRecovery() {
    const { old, standby, third, fourth, start } = await fourNodes();
    await Promise.all([standby.stop(), third.stop(), fourth.stop()]);
    await old.change({ kind: 'revoke', fp: gone.fp }, force);
    await old.set('motd', 'lost', force);
    await old.stop();
    const between = start(2);
    await between.change({ kind: 'take-over' }, force);
    const leader = start(3);
    await between.stop();
    await recover(leader);
    return { leader, start };
  }

  it('the leader names what the takeover lost, and seals no secret for the member that is back', async () => {
    const { leader, start } = await afterTakeOverAndRecovery();
    start(1);
    expect(undoneOn(leader)).toMatchObject([{ members_back: [{ label: 'gone' }], params: ['motd'] }]);
    expect(await setSecret(leader)).toMatchObject({ reason: { details: { members: [gone.fp] } } });
  });

  // g[verify undone.cannot-tell]
  it('a leader that missed both cannot tell what is undone, and still names the member', async () => {
    const { leader, start } = await afterTakeOverAndRecovery();
    const later = start(4);
    await handOver(leader, later);
    start(1);
    expect(undoneOn(later)).toMatchObject([
      { is_base_unknown: true, members_back: [{ label: 'gone' }], params: [] },
    ]);
    expect(problemsOf(later).find(({ code }) => code === 'changes-undone')?.message).toContain('cannot tell');
    expect((await setSecret(later)).ok).toBe(false);
  });

  it('a leader that has pruned the versions before the takeover still reports the loss', async () => {
    const { leader, start } = await afterTakeOverAndRecovery();
    await leader.stop();
    grove.advance(40 * 24 * 60 * 60_000);
    const later = start(3);
    await pruneHistory(later);
    start(1);
    expect(undoneOn(later)).toMatchObject([{ is_base_unknown: true }]);
  });

  it('a site that was only off raises nothing, although the leader has pruned its version', async () => {
    const { old, standby, third, fourth, start } = await fourNodes();
    const { seq } = fourth;
    await fourth.stop();
    await old.set('motd', 'later', force);
    grove.advance(5_000);
    await standby.change({ kind: 'take-over' }, force);
    grove.advance(60_000);
    await recover(third);
    await pruneHistory(third);
    expect(third.store.payloadAt(seq)).toBeNull();
    const back = start(4);
    expect([back.hash, undoneOn(third), back.store.replacedPayloads()]).toEqual([third.hash, [], []]);
  });

  it('a site that was only off raises nothing on a leader whose history has a long gap around it', async () => {
    const { old, standby, third, fourth, start } = await fourNodes();
    await third.stop();
    await standby.change({ kind: 'take-over' }, force);
    grove.advance(60_000);
    await fourth.stop();
    await standby.set('motd', 'later', force);
    await recover(standby);
    const leader = start(3);
    await handOver(standby, leader);
    // These nodes would vouch for the site's version.
    await Promise.all([old.stop(), standby.stop()]);
    const back = start(4);
    expect([back.hash, undoneOn(leader), back.store.replacedPayloads()]).toEqual([leader.hash, [], []]);
  });

  it('a site that was only off raises nothing on a leader that missed a recovery without a takeover', async () => {
    const { old, standby, third, fourth, start } = await fourNodes();
    await standby.stop();
    await old.set('motd', 'seen', force);
    grove.advance(5_000);
    await fourth.stop();
    await old.set('motd', 'later', force);
    grove.advance(5_000);
    await recover(third);
    const leader = start(2);
    await handOver(third, leader);
    const back = start(4);
    expect([back.hash, undoneOn(leader), back.store.replacedPayloads()]).toEqual([leader.hash, [], []]);
  });
});

// g[verify undone.noticed]
it('a restored leader names what it published alone, when a member brings a higher number', async () => {
  const directory = grove.directory();
  const [leader, member] = (await grove.formed(2, (number) => (number === 1 ? { directory } : {}))) as [
    TestNode,
    TestNode,
  ];
  await leader.stop();
  const backup = grove.directory();
  cpSync(directory, backup, { recursive: true });
  const first = grove.node(1, { directory });
  for (const value of ['1', '2', '3', '4']) await first.set('release', value);
  grove.advance(1_000);
  await first.crash();
  const restored = grove.node(1, { directory: backup });
  await Promise.all([restored.set('one', 'alone', force), restored.set('two', 'alone', force)]);
  grove.advance(60_000);
  expect(restored.hash).toBe(member.hash);
  expect(undoneOn(restored)).toMatchObject([{ params: ['one', 'two'] }]);
});

it('a member that was off for some versions causes no problem, and forgets the one it replaced', async () => {
  const directory = grove.directory();
  const nodes = await grove.formed(3, (number) => (number === 3 ? { directory } : {}));
  const [leader, , away] = nodes as [TestNode, TestNode, TestNode];
  await away.stop();
  for (const value of ['1', '2', '3']) await leader.set('release', value);
  const back = grove.node(3, { directory });
  grove.advance(60_000);
  expect([back.hash, undoneOn(leader), back.store.replacedPayloads()]).toEqual([leader.hash, [], []]);
});

// g[verify undone.verified]
it('a word without a payload of a leader raises the problem and blocks nothing', async () => {
  const [leader] = (await grove.formed(1)) as [TestNode];
  const liar = new HandMadePeer(grove, 2);
  await leader.change({ kind: 'invite', member: { fp: liar.fingerprint, label: 'liar' } });
  liar.dial(leader);
  liar.hello(leader);
  const own = { leader_fp: liar.fingerprint, members: [{ fp: liar.fingerprint, label: 'liar' }] };
  const { hash, message } = forged(leader, own, signerOf(2));
  liar.say({ type: 'replaced', step: 'told', seq: leader.seq, hash, left_out: true });
  expect(liar.received.at(-1)).toMatchObject({ type: 'replaced', step: 'wanted', hash });
  liar.say({ ...message, type: 'set-aside' });
  grove.advance(6_000);
  expect(undoneOn(leader)).toMatchObject([{ hash, is_verified: false, heard_from: { label: 'liar' } }]);
  expect(leader.store.setAside()).toEqual([]);
  expect(await setSecret(leader)).toMatchObject({ ok: true });
  await dismiss(leader, hash);
  expect(undoneOn(leader)).toEqual([]);
});

// g[verify message.replaced]
it('only the leader can settle a claim', async () => {
  const { member, leader, lost } = await afterBlindTakeOver();
  const returned = new HandMadePeer(grove, 9);
  returned.dial(member);
  returned.hello(member, { protocol_version: 2, line: member.context.membership?.version.termChain ?? '' });
  const settled = { type: 'replaced', step: 'settled', ...lost, left_out: true };
  returned.say({ ...settled, signature: signerOf(9).sign(Buffer.from('settled')) });
  expect(returned.end).toBeNull();
  expect([member.store.replacedPayloads().length, undoneOn(leader).length]).toEqual([1, 1]);
  const read = (message: object) => parseMessage(Buffer.from(JSON.stringify(message)));
  expect(read(settled)).toMatchObject({ ok: false });
  expect(read({ ...settled, step: 'newer' })).toMatchObject({ value: { type: 'unknown' } });
});
