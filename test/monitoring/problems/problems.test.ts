/** The problems that a node reports, and when each one disappears. */
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type GroveNode, startNode } from '../../../src/daemon/node.ts';
import { findProblems } from '../../../src/monitoring/problems/problems.ts';
import { formatTimestamp, signPayload } from '../../../src/node/protocol/index.ts';
import { loadIdentity } from '../../../src/node/transport/index.ts';
import { problemsOf, TestGrove, type TestNode } from '../../actors/test-grove.ts';

const dayMs = 24 * 60 * 60_000;

describe('a problem', () => {
  let grove: TestGrove;
  beforeEach(() => {
    grove = new TestGrove();
  });
  afterEach(() => grove.close());

  it('of a fork is listed until the grove moved on and a week is over', async () => {
    const node = grove.node(1);
    await node.found();
    const { system, store, clock, fingerprint: ownFingerprint } = node;
    const codes = () =>
      findProblems({ system, store, clock, ownFingerprint, startedMs: 0, loopbackOnly: false }).map(
        ({ code }) => code,
      );
    expect(codes()).toEqual([]);
    const membership = store.membership();
    if (membership === null) throw new Error('the payload is stored');
    const { current, signed } = membership;
    const { publicKey: leader_key } = node.signer;
    const seenAt = formatTimestamp(clock.now());
    store.keepForkEvidence([
      { ...current, signed: { ...signed, leader_key }, peerFingerprint: ownFingerprint, seenAt },
    ]);
    expect(codes()).toEqual(['fork']);
    clock.wallOffsetMs += 8 * dayMs;
    expect(codes()).toEqual(['fork']);
    clock.wallOffsetMs -= 2 * dayMs;
    await node.set('greeting', 'kia ora', { force: true });
    expect([node.seq, codes()]).toEqual([2, ['fork']]);
    clock.wallOffsetMs += 2 * dayMs;
    expect(codes()).toEqual([]);
  });
});

describe('a linked member that stays behind', () => {
  const grove = new TestGrove();
  afterEach(() => grove.close());

  it('a linked member without the newest version is a problem after 30 seconds, until it has the version', async () => {
    const directory = grove.directory();
    const [leader, member] = (await grove.formed(2, (number) =>
      number === 2 ? { directory, databaseBytesMax: 360_000 } : {},
    )) as [TestNode, TestNode];
    const behind = () => problemsOf(leader).filter(({ code }) => code === 'peer-behind');
    // Too much for the member's disk.
    for (const name of ['one', 'two', 'three']) await leader.set(name, 'x'.repeat(60_000));
    grove.advance(10_000);
    expect([member.seq < leader.seq, behind()]).toEqual([true, []]);
    grove.advance(25_000);
    expect(behind()).toMatchObject([
      { message: expect.stringContaining('node-2 is linked and stays behind: it has version') },
    ]);
    await leader.change({ kind: 'params', set: [], unset: ['one', 'two', 'three'] });
    grove.advance(60_000);
    expect([member.seq, behind()]).toEqual([leader.seq, []]);
  });
});

describe('a value that does not fit its kind', () => {
  const grove = new TestGrove();
  afterEach(() => grove.close());

  // g[verify param.unfit-listed] g[verify param.fits]
  it('and was published before that was refused is listed on the leader, and blocks nothing', async () => {
    const directory = grove.directory();
    const before = grove.node(1, { directory });
    await before.found();
    const membership = before.store.membership();
    if (membership === null) throw new Error('the first payload is stored');
    const params = [{ name: 'contact', kind: 'email', value: 'ops at example' }] as const;
    const payload = { ...membership.signed.payload, seq: 2, params };
    const { signed, digest } = signPayload(payload, before.signer);
    before.store.commitPayload({
      role: 'leader',
      groveId: membership.groveId,
      leaderFingerprint: before.fingerprint,
      leaderKey: before.signer.publicKey,
      version: { seq: 2, hash: digest.hash },
      canonical: digest.canonical,
      signature: signed.signature,
      members: [before.member],
      params,
      removedFingerprints: [],
      receivedAt: formatTimestamp(before.clock.now()),
      revokesUs: false,
      replacesSameSeq: false,
    });
    await before.stop();

    const leader = grove.node(1, { directory });
    const unfit = { code: 'param-unfit', message: expect.stringContaining('contact is no email address') };
    expect(problemsOf(leader)).toContainEqual(expect.objectContaining(unfit));
    expect(await leader.set('greeting', 'kia ora', { force: true })).toMatchObject({ ok: true });
    expect(leader.param('contact')).toBe('ops at example');
    expect(problemsOf(leader)).toContainEqual(expect.objectContaining(unfit));
  });
});

describe('a database that was used with another key', () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'grove-other-key-'));
  afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

  it('a lost secrets key is a problem until the key is back', async () => {
    const options = { dataDir, listen: ['127.0.0.1:0'], advertise: ['192.0.2.7:7891'] };
    const run = async (act: (node: GroveNode) => unknown): Promise<void> => {
      const node = await startNode(options);
      await act(node);
      await node.close();
    };
    const actor = { kind: 'ctl', id: 'test', display: 'test' };
    const codes = (node: GroveNode) => node.control.status().problems.map(({ code }) => code);
    await run((node) => node.served.execute({ type: 'init', label: 'clinic-1' }, actor));
    const key = join(dataDir, 'oi.key');
    renameSync(key, `${key}.kept`);
    loadIdentity(dataDir);
    await run((node) => expect(codes(node)).toContain('key-mismatch'));
    renameSync(`${key}.kept`, key);
    await run((node) => expect(codes(node)).not.toContain('key-mismatch'));
  });
});

describe('a file of addresses that cannot be written', () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'grove-address-file-'));
  afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

  it('is a problem of the node, which starts and stops all the same', async () => {
    const path = join(dataDir, 'oi.address');
    mkdirSync(path);
    const node = await startNode({ dataDir, listen: ['127.0.0.1:0'] });
    const { problems } = node.control.status();
    await node.close();
    expect(problems).toContainEqual(
      expect.objectContaining({ code: 'no-address-file', message: expect.stringContaining(path) }),
    );
    expect(readdirSync(path)).toEqual([]);
  });
});
