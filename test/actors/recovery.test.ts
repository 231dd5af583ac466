/** A leader that was restored from a backup, and two running copies of one leader. */
import { cpSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { reviveStore } from '../../src/backup/revival.ts';
import { openDeployStore } from '../../src/deploy/store/index.ts';
import { digestPayload, draftPayload, payloadView, toJson } from '../../src/node/protocol/index.ts';
import { TestGrove, type TestNode } from './test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

/** Three nodes; the leader's directory was copied at number 3, then the grove went on to `seq`. */
async function withBackup(seq: number) {
  const [directory, backup] = [grove.directory(), grove.directory()];
  const [founder, one, two] = (await grove.formed(3, (number) => (number === 1 ? { directory } : {}))) as [
    TestNode,
    TestNode,
    TestNode,
  ];
  await founder.stop();
  cpSync(directory, backup, { recursive: true });
  const leader = grove.node(1, { directory });
  for (let number = 4; number <= seq; number += 1) await leader.set('greeting', `${number}`);
  grove.advance(1_000);
  await leader.stop();
  return { backup, one, two };
}

/**
 * Four nodes hold version 5. Then the leader and two members lose power, and only `keeper` has that version:
 * the others' directories are copies from before it, the members' taken while they ran.
 */
async function afterPowerCut() {
  const running = [grove.directory(), grove.directory(), grove.directory(), grove.directory()];
  const nodes = await grove.formed(4, (number) => ({ directory: running[number - 1] ?? '' }));
  const [leader, one, two, keeper] = nodes as [TestNode, TestNode, TestNode, TestNode];
  const copies = running.map((directory) => {
    const copy = grove.directory();
    cpSync(directory, copy, { recursive: true });
    return copy;
  });
  await leader.set('greeting', 'lost by two members');
  grove.advance(500);
  for (const node of [leader, one, two]) await node.crash();
  const start = (number: number) => grove.node(number, { directory: copies[number - 1] ?? '' });
  return { keeper, start };
}

// g[verify leader.restored-alone]
describe('a leader that `restore` has put back', () => {
  const holding = { ok: false, reason: { details: { guards: [{ code: 'holding' }] } } };

  function restore(directory: string): void {
    const store = openDeployStore({ directory });
    reviveStore(store, [], new Date());
    store.close();
  }

  async function restarted(leader: TestNode, directory: string): Promise<TestNode> {
    await leader.stop();
    return grove.node(1, { directory });
  }

  it('refuses changes while it hears nobody, also after a restart, until one change is forced', async () => {
    const { backup, one, two } = await withBackup(6);
    for (const member of [one, two]) await member.stop();
    restore(backup);
    let leader = grove.node(1, { directory: backup });
    expect(await leader.set('greeting', 'lost')).toMatchObject(holding);
    leader = await restarted(leader, backup);
    expect(await leader.change({ kind: 'params', set: [], unset: ['greeting'] })).toMatchObject(holding);
    expect(await leader.set('greeting', 'meant', { force: true })).toMatchObject({ value: { seq: 4 } });
    leader = await restarted(leader, backup);
    expect(await leader.set('greeting', 'next')).toMatchObject({ value: { seq: 5 } });
  });

  it('takes changes for good after a forced one without effect', async () => {
    const { backup, one, two } = await withBackup(6);
    for (const member of [one, two]) await member.stop();
    restore(backup);
    const leader = grove.node(1, { directory: backup });
    const idle = { kind: 'params', set: [], unset: [] } as const;
    expect(await leader.change(idle)).toMatchObject(holding);
    expect(await leader.change(idle, { force: true })).toMatchObject({ value: { unchanged: true } });
    expect(await (await restarted(leader, backup)).set('greeting', 'next')).toMatchObject({ ok: true });
  });

  it('takes changes for good once a member has greeted, and a former member does not count', async () => {
    const directories = [grove.directory(), grove.directory(), grove.directory()] as const;
    const nodes = await grove.formed(3, (number) => ({ directory: directories[number - 1] ?? '' }));
    const [founder, member, former] = nodes as [TestNode, TestNode, TestNode];
    await founder.change({ kind: 'standby', add: true, fp: member.fingerprint });
    await former.stop();
    await founder.change({ kind: 'revoke', fp: former.fingerprint });
    for (const node of [founder, member]) await node.stop();
    restore(directories[0]);

    const leader = grove.node(1, { directory: directories[0] });
    const revoked = grove.node(3, { directory: directories[2] });
    expect(await leader.set('greeting', 'lost')).toMatchObject(holding);
    expect(revoked.state).toBe('removed');

    const back = grove.node(2, { directory: directories[1] });
    grove.advance(10_000);
    await back.stop();
    expect(await (await restarted(leader, directories[0])).set('greeting', 'kept')).toMatchObject({
      ok: true,
    });
  });

  it('takes changes at once if it has no members', async () => {
    const directory = grove.directory();
    const [founder] = (await grove.formed(1, () => ({ directory }))) as [TestNode];
    await founder.stop();
    restore(directory);
    expect(await grove.node(1, { directory }).set('greeting', 'alone')).toMatchObject({ ok: true });
  });
});

describe('a restored leader whose members lost power with it', () => {
  // g[verify leader.hold-after-crash]
  it('waits for the member that kept the newest version, and goes on above that version', async () => {
    const { keeper, start } = await afterPowerCut();
    const restarted = [start(1), start(2), start(3)] as const;
    const [leader] = restarted;
    for (const { transport } of restarted) grove.network.cut(transport, keeper.transport);
    grove.manual.setTimeout(() => grove.network.heal(leader.transport, keeper.transport), 3_000);
    expect(await leader.set('greeting', 'back')).toMatchObject({ ok: true, value: { seq: 6 } });
    expect(leader.eventsOfType('grove.leader-state-recovered')).toEqual([{ seq: 5 }]);
  });

  // g[verify leader.hold-after-crash]
  it('waits as well if it lost its disk and joined through one of these members', async () => {
    const { keeper, start } = await afterPowerCut();
    const restarted = [start(2), start(3), grove.node(1)] as const;
    const [member, , leader] = restarted;
    for (const { transport } of restarted) grove.network.cut(transport, keeper.transport);
    await leader.join(member);
    grove.manual.setTimeout(() => grove.network.heal(member.transport, keeper.transport), 3_000);
    expect(await leader.set('greeting', 'back')).toMatchObject({ ok: true, value: { seq: 6 } });
  });

  // g[verify gossip.recovering]
  it('does not wait for a third member once the two have run for a minute', async () => {
    const { keeper, start } = await afterPowerCut();
    start(2);
    start(3);
    grove.advance(60_000);
    await keeper.stop();
    const leader = start(1);
    const started = grove.manual.now();
    expect(await leader.set('greeting', 'back')).toMatchObject({ ok: true, value: { seq: 6 } });
    expect(grove.manual.now() - started).toBeLessThan(2_000);
  });
});

describe('a leader restored from a backup', () => {
  // g[verify leader.recovery]
  it('takes back the payloads that it signed after the backup, reports it and continues above them', async () => {
    const { backup, one, two } = await withBackup(6);
    const leader = grove.node(1, { directory: backup });
    expect(leader.seq).toBe(3);
    expect(await leader.set('greeting', 'back')).toMatchObject({ ok: true, value: { seq: 7 } });
    grove.advance(1_000);
    expect([one, two].map((node) => [node.seq, node.param('greeting')])).toEqual([
      [7, 'back'],
      [7, 'back'],
    ]);
    expect(leader.eventsOfType('grove.leader-state-recovered')).toEqual([{ seq: 6 }]);
    expect([leader, one, two].flatMap((node) => node.eventsOfType('grove.fork-detected'))).toEqual([]);
  });

  // g[verify leader.hold]
  it('waits for reports of two members before it uses a number, but for 30 seconds at most', async () => {
    const { backup, one, two } = await withBackup(6);
    await one.stop();
    await two.stop();
    const leader = grove.node(1, { directory: backup });
    const started = grove.manual.now();
    expect(await leader.set('greeting', 'alone')).toMatchObject({ ok: true, value: { seq: 4 } });
    expect(grove.manual.now() - started).toBeGreaterThanOrEqual(30_000);
    expect(grove.manual.now() - started).toBeLessThan(31_000);
  });

  // g[verify leader.hold]
  it('publishes without waiting when the operator forces it', async () => {
    const { backup, one, two } = await withBackup(4);
    await one.stop();
    await two.stop();
    const leader = grove.node(1, { directory: backup });
    const started = grove.manual.now();
    expect(await leader.set('greeting', 'alone', { force: true })).toMatchObject({
      ok: true,
      value: { seq: 4 },
    });
    expect(grove.manual.now() - started).toBeLessThan(100);
  });

  // g[verify leader.lost-disk]
  it('leads again after joining its own grove with an empty disk', async () => {
    const [founder, member] = (await grove.formed(2)) as [TestNode, TestNode];
    await founder.set('greeting', 'kia ora');
    grove.advance(1_000);
    await founder.stop();
    const again = grove.node(1);
    expect(await again.join(member)).toMatchObject({ ok: true, value: { seq: 3 } });
    expect([again.state, again.failures]).toEqual([{ member: 'leading' }, []]);
    const started = grove.manual.now();
    expect(await again.set('greeting', 'haere mai')).toMatchObject({ ok: true, value: { seq: 4 } });
    grove.advance(1_000);
    expect(grove.manual.now() - started).toBeLessThan(2_000);
    expect(member.param('greeting')).toBe('haere mai');
  });
});

/** The hash the leader's next payload would have. */
function nextHash(leader: TestNode, value: string): string {
  const current = leader.store.membership()?.signed.payload ?? {};
  const set = [{ name: 'greeting', kind: 'text' as const, value }];
  const draft = draftPayload(
    payloadView(current),
    { kind: 'params', set, unset: [] },
    { now: leader.clock.now() },
  );
  if (!draft.ok || draft.value.unchanged) throw new Error('the draft stands');
  return digestPayload(toJson(draft.value.payload)).hash;
}

describe('a fork', () => {
  /** The members hold one payload number 4, the restored leader publishes another one, unseen. */
  async function forked(smaller: 'theirs' | 'ours') {
    const { backup, one, two } = await withBackup(4);
    const leader = grove.node(1, { directory: backup });
    grove.network.cut(leader.transport, one.transport);
    grove.network.cut(leader.transport, two.transport);
    grove.advance(35_000);
    const value = Array.from({ length: 200 }, (_, index) => `other ${index}`).find((text) => {
      const less = nextHash(leader, text) < one.hash;
      return less === (smaller === 'ours');
    });
    await leader.set('greeting', value ?? '');
    expect([leader.seq, one.seq, leader.hash < one.hash]).toEqual([4, 4, smaller === 'ours']);
    const hashes = [leader.hash, one.hash].sort();
    grove.network.heal(leader.transport, one.transport);
    grove.network.heal(leader.transport, two.transport);
    grove.advance(400_000);
    return { leader, one, two, hashes };
  }

  // g[verify leader.fork]
  it.each(['theirs', 'ours'] as const)(
    'is kept as evidence on every node, reported once, and ended by the next number when %s is smaller',
    async (smaller) => {
      const { leader, one, two, hashes } = await forked(smaller);
      const nodes = [leader, one, two];
      expect(nodes.map(({ failures, warnings }) => [failures, warnings])).toEqual(nodes.map(() => [[], []]));
      expect(new Set(nodes.map(({ hash }) => hash)).size).toBe(1);
      expect(nodes.map(({ seq }) => seq)).toEqual([5, 5, 5]);
      const seen = nodes.filter((node) => node.eventsOfType('grove.fork-detected').length > 0);
      expect(seen).toContain(leader);
      for (const node of seen) {
        expect(node.eventsOfType('grove.fork-detected')).toEqual([
          expect.objectContaining({ seq: 4, hashes }),
        ]);
        expect(
          node.store
            .forkEvidence()
            .map(({ hash }) => hash)
            .sort(),
        ).toEqual(hashes);
      }
      expect(leader.context.restarts).toBe(0);
    },
  );
});
