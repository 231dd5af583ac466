/** The publisher of a large grove wraps keys in parts, however a change reaches it. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { nodeSealing } from '../../../src/node/keys/node-sealing.ts';
import type { GroveStore } from '../../../src/node/ports/index.ts';
import {
  assert,
  awaitedReaders,
  fingerprintOfKey,
  groveKeyOf,
  openSecret,
  payloadView,
  recoveryBytes,
  undoneChanges,
} from '../../../src/node/protocol/index.ts';
import type { Change } from '../../../src/node/protocol/types.ts';
import { operator, signerOf, TestGrove, type TestNode, until } from '../test-grove.ts';

const sites = Array.from({ length: 150 }, (_, index) => signerOf(index + 2));
const [first, second, third] = [signerOf(2), signerOf(3), signerOf(4)];

let grove: TestGrove;
let leader: TestNode;
let directory: string;
/** The number of keys that the leader has wrapped in each turn of its event loop. */
let turns: number[];

beforeEach(async () => {
  grove = new TestGrove({ isBare: true });
  directory = grove.directory();
  turns = [];
  const setTimer = grove.manual.setTimeout.bind(grove.manual);
  vi.spyOn(grove.manual, 'setTimeout').mockImplementation((callback, delayMs) =>
    setTimer(() => {
      turns.push(0);
      callback();
    }, delayMs),
  );
  leader = grove.node(1, { directory });
  await leader.found();
  await leader.change(
    { kind: 'secret', name: 'pin', secretKind: 'password', for: null },
    { secretValue: '7' },
  );
  const newcomers = sites.map(({ fingerprint: fp }) => ({ fp, wanted: 'site', isNumbered: true }));
  await leader.change({ kind: 'enrol', newcomers });
  grove.advance(60_000);
  await restartLeader();
});
afterEach(() => grove.close());

/**
 * The leader starts with a report of each site. The sites are off, so it holds its changes until the
 * time-out.
 */
async function restartLeader(): Promise<void> {
  await leader.stop();
  const reports = (store: GroveStore) => {
    const [row] = store.reports();
    assert(row !== undefined, 'the leader has stored its own report');
    return sites.map(({ fingerprint, publicKey: key }) => ({
      ...row,
      fingerprint,
      report: { ...row.report, key },
    }));
  };
  const agreeOnce: typeof nodeSealing.agreeOnce = (publicKey) => {
    turns.push((turns.pop() ?? 0) + 1);
    return nodeSealing.agreeOnce(publicKey);
  };
  leader = grove.node(1, {
    directory,
    wrapSigner: (signer) => ({ ...signer, sealing: { ...nodeSealing, agreeOnce } }),
    wrapStore: (store) => ({ ...store, reports: () => reports(store) }),
  });
}

const ask = (requestId: string, change: Change, isWithdrawn?: () => boolean) =>
  leader.system.request(
    { type: 'publish', requestId, change, expectSeq: null, force: false, actor: operator },
    undefined,
    isWithdrawn,
  );
const revoke = ({ fingerprint: fp }: typeof first) => ask(fp, { kind: 'revoke', fp });
const wrapped = () => turns.splice(0).filter((count) => count > 0);
const payloadAt = (seq: number) => payloadView(leader.store.payloadAt(seq)?.signed.payload ?? {});
const readers = (payload = payloadAt(leader.seq)) =>
  [first, second, third].map((site) => openSecret(payload, 'pin', site).ok);

// g[verify secret.prepared] g[verify secret.revoked]
it('two removals that waited together each get a new key, in parts', async () => {
  await until(grove, Promise.all([revoke(first), revoke(second)]));
  expect([wrapped(), readers()]).toEqual([
    [100, 50, 100, 49],
    [false, false, true],
  ]);
  const [between, last] = [payloadAt(leader.seq - 1), payloadAt(leader.seq)];
  const earlierKeys = { ...between, secrets: [...between.secrets.slice(0, 1), ...last.secrets.slice(1)] };
  expect(readers(earlierKeys)).toEqual([false, false, false]);
});

// g[verify secret.prepared] g[verify secret.at-admission]
it('many machines that enrol together get their keys in parts, and an unusable public key keeps nobody out', async () => {
  const secrets = [{ name: 'door', kind: 'password', on: 'north' }] as const;
  const groups = [{ name: 'north', add: [first.fingerprint], remove: [] }];
  await leader.change({ kind: 'settings', groups, secrets }, { secretValue: '8' });
  wrapped();
  const smallOrder = '00'.repeat(32);
  const keys = [smallOrder, ...Array.from({ length: 104 }, (_, index) => signerOf(index + 152).publicKey)];
  const newcomers = keys.map((key) => ({
    fp: fingerprintOfKey(key),
    key,
    wanted: 'new',
    isNumbered: true,
    groups: ['north'],
  }));
  expect(await leader.change({ kind: 'enrol', newcomers })).toMatchObject({ ok: true });
  const payload = payloadAt(leader.seq);
  expect(wrapped()).toEqual([100, 4, 100, 4]);
  expect(awaitedReaders(payload)).toEqual([fingerprintOfKey(smallOrder)]);
  expect(groveKeyOf(payload)?.keys.filter((key) => key === null)).toHaveLength(1);
});

// g[verify secret.prepared] g[verify undone.new-key]
it('a grove key that a lost invitation has exposed is replaced in parts', async () => {
  const current = payloadAt(leader.seq);
  const lost = { ...current, members: [...current.members, { fp: 'f'.repeat(64), label: 'invited' }] };
  leader.store.noteReplaced({
    seq: current.seq + 1,
    hash: 'a'.repeat(64),
    state: 'undone',
    noticedAt: current.created_at,
    heardFrom: null,
    undone: undoneChanges(lost, current, current),
  });
  await leader.change({ kind: 'share-keys' });
  expect([wrapped(), readers()]).toEqual([
    [100, 50, 100, 51],
    [true, true, true],
  ]);
});

// g[verify secret.prepared] g[verify recovery.from]
it('a recovery that leaves a member out gets its new key in parts, also if a version comes first', async () => {
  const recoveryKey = signerOf(999);
  await leader.change({ kind: 'recovery-key', key: recoveryKey.publicKey });
  const { seq: from, grove_id } = payloadAt(leader.seq);
  await leader.change({ kind: 'invite', member: { fp: 'f'.repeat(64), label: 'thief' } });
  wrapped();
  const grant = recoveryKey.sign(
    recoveryBytes({ groveId: grove_id, recovery: 1, leaderFingerprint: leader.fingerprint }),
  );
  const answers = [
    ask('recovery', { kind: 'take-over', from, recovery: { number: 1, grant } }),
    ask('other', { kind: 'republish' }),
  ];
  expect(await until(grove, Promise.all(answers))).toMatchObject([{ ok: true }, { ok: true }]);
  expect([wrapped(), readers()]).toEqual([
    [100, 51],
    [true, true, true],
  ]);
});

// g[verify leader.withdraw]
it('a change can be withdrawn between its parts, and the next one is published', async () => {
  grove.advance(60_000);
  const answers = Promise.all([revoke(first), revoke(second)]);
  leader.system.supervisor.send({ type: 'request.withdraw', requestId: first.fingerprint });
  expect(await until(grove, answers)).toMatchObject([
    { reason: { details: { withdrawn: true } } },
    { ok: true },
  ]);
  expect(readers()).toEqual([true, false, true]);
});

// g[verify leader.withdraw]
it('a recovery can be withdrawn while its keys are wrapped', async () => {
  const recoveryKey = signerOf(999);
  await leader.change({ kind: 'recovery-key', key: recoveryKey.publicKey });
  const { seq: from, grove_id } = payloadAt(leader.seq);
  await leader.change({ kind: 'invite', member: { fp: 'f'.repeat(64), label: 'thief' } });
  const grant = recoveryKey.sign(
    recoveryBytes({ groveId: grove_id, recovery: 1, leaderFingerprint: leader.fingerprint }),
  );
  let isWithdrawn = false;
  const answer = ask(
    'recovery',
    { kind: 'take-over', from, recovery: { number: 1, grant } },
    () => isWithdrawn,
  );
  isWithdrawn = true;
  expect(await until(grove, answer)).toMatchObject({ reason: { details: { withdrawn: true } } });
  expect(leader.seq).toBe(from + 1);
});
