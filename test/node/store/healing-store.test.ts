/**
 * When the store of a running node writes its recovery file and reads its pages, on a clock that the test
 * moves.
 */
import { existsSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { deployStoreExtension, openDeployStore } from '../../../src/deploy/store/index.ts';
import { healingNote, recordSerialNote, rejoinRouteNote } from '../../../src/node/ports/index.ts';
import { payloadView } from '../../../src/node/protocol/index.ts';
import { SqlConnection } from '../../../src/node/store/database.ts';
import { salvage } from '../../../src/node/store/healing/salvage.ts';
import { HealingStore, readRecoveryCopies, readRecoveryFile } from '../../../src/node/store/index.ts';
import { appOf } from '../../deploy/apps/actors/app-fixture.ts';
import { temporaryDirectory } from '../../deploy/apps/fixture.ts';
import { ManualClock } from '../../machines/manual-clock.ts';
import { withDatabase } from '../../support/migrated-database.ts';
import { event, payloadCommit, payloadOf } from './payload-fixture.ts';

const dayMs = 24 * 3_600_000;

async function runningMember() {
  const directory = withDatabase(temporaryDirectory());
  const time = new ManualClock();
  const clock = Object.assign(time, { monotonicMs: () => time.now() });
  const verified = vi.fn(() => true);
  function start() {
    const recoveryFile = readRecoveryFile(directory);
    const started = new HealingStore({
      extension: deployStoreExtension,
      directory,
      clock,
      recoveryFile,
      warn: () => {},
      verify: verified,
    });
    onTestFinished(() => started.close());
    return started;
  }
  const keeping = start();
  const { store } = keeping;
  store.commitPayloadUnflushed(payloadCommit(1));
  const machine = () => ({ key: 'a key', listensEverywhere: false });
  await keeping.keepRecoveryFile(machine);
  const serial = () => store.note(recordSerialNote) ?? 0;
  /** Lets the time pass, and each write of the recovery file end. */
  async function pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += 100) {
      time.advance(100);
      await setImmediate();
      while (readRecoveryCopies(directory).some((copy) => copy?.serial !== serial())) await setImmediate();
    }
  }
  const confirmed = () => {
    const node = readRecoveryFile(directory)?.node;
    return node?.is === 'member' ? node.way.confirmed.seq : null;
  };
  /** Writes the recovery file, destroys the database, and lets the store heal. */
  async function loseDatabase(): Promise<void> {
    await keeping.keepRecoveryFile(machine);
    truncateSync(join(directory, 'grove.db'));
    time.advance(dayMs);
    store.care.reopen();
  }
  const applied = { generation: 1, appliedGeneration: 1, attempts: 0, lastError: null };
  const create = (name: string) =>
    store.apps.createApp({
      definition: appOf(name),
      installed: true,
      ...applied,
      createdAt: '2026-05-07T12:00:00Z',
    });
  const close = () => keeping.close();
  return { create, start, close, directory, time, store, serial, pass, confirmed, verified, loseDatabase };
}

// g[verify healing.seldom]
it('the record is written after the turn of a commit, twice for a burst, and not for events', async () => {
  const { store, serial, pass, confirmed } = await runningMember();
  const first = serial();
  store.appendEvents([event(1)]);
  await pass(500);
  store.commitPayloadUnflushed(payloadCommit(2));
  expect([serial(), confirmed()]).toEqual([first, 1]);
  for (let seq = 3; seq <= 30; seq += 1) {
    await pass(200);
    store.commitPayloadUnflushed(payloadCommit(seq));
  }
  await pass(2_000);
  await expect.poll(() => pass(100).then(() => [serial(), confirmed()])).toEqual([first + 2, 30]);
});

// g[verify healing.seldom]
it('a burst of versions is not read for the record, and an operator key and a removal do not wait for its end', async () => {
  const { directory, store, pass, confirmed, verified } = await runningMember();
  const expectRecorded = (part: object) =>
    vi.waitFor(() => expect(readRecoveryFile(directory)?.node).toMatchObject(part), { timeout: 30_000 });
  let seq = 1;
  async function burst(count: number): Promise<void> {
    for (const last = seq + count; seq < last; await pass(200))
      store.commitPayloadUnflushed(payloadCommit(++seq));
  }
  await burst(2);
  verified.mockClear();
  await burst(20);
  expect([confirmed(), verified.mock.calls.length]).toEqual([2, 0]);
  store.operatorKeys.authorise({ fingerprint: 'ab'.repeat(32), label: 'laptop' });
  await burst(2);
  await expectRecorded({ operatorKeys: [{ label: 'laptop' }] });
  store.operatorKeys.setUnconfirmed(['ab'.repeat(32)]);
  await pass(400);
  await expectRecorded({ unconfirmedKeys: ['ab'.repeat(32)] });
  store.commitPayloadUnflushed({ ...payloadCommit(seq + 1), revokesUs: true });
  await pass(400);
  await expectRecorded({ way: { isRevoked: true } });
});

it('a suspended key is still suspended after a healing', async () => {
  const { directory, time, store } = await runningMember();
  const suspended = ['00'.repeat(32), 'ab'.repeat(32)];
  store.operatorKeys.authorise({ fingerprint: 'ab'.repeat(32), label: 'laptop' });
  store.operatorKeys.setUnconfirmed(suspended);
  time.advance(dayMs);
  await expect.poll(() => JSON.stringify(readRecoveryCopies(directory))).toContain('00'.repeat(32));
  truncateSync(join(directory, 'grove.db'));
  time.advance(dayMs);
  store.care.reopen();
  expect(store.note(healingNote)).not.toBeNull();
  expect(store.operatorKeys.unconfirmed()).toEqual(suspended);
});

// g[verify healing.daily]
it('damage that no call meets is found within a day, and a damaged copy of the record is written again', async () => {
  const { directory, time, store } = await runningMember();
  const news: string[] = [];
  store.care.watch((reported) => news.push(reported));
  writeFileSync(join(directory, 'record.2'), 'garbage');
  time.advance(dayMs);
  await expect.poll(() => readRecoveryCopies(directory)).not.toContain(null);
  expect(new Set(news)).toEqual(new Set(['checked']));

  truncateSync(join(directory, 'grove.db'));
  time.advance(dayMs / 2 + 600_000);
  expect(news).toContain('reopen-due');
  store.care.reopen();
  expect([store.note(rejoinRouteNote), store.note(healingNote)]).toMatchObject([
    { confirmed: { seq: 1 } },
    { lost: [] },
  ]);
});

// g[verify healing.record]
it('local apps outlive their database, and one that is removed later is no loss', async () => {
  const { store, loseDatabase, create } = await runningMember();
  create('mail');
  create('web');
  await loseDatabase();
  expect(store.apps.apps().map(({ definition }) => definition)).toEqual([appOf('mail'), appOf('web')]);
  store.apps.removeApp('web');
  expect(store.note(healingNote)?.lost).toEqual([]);
});

// g[verify healing.set-aside]
it('a start with a sound database deletes the new one that an interrupted healing left', async () => {
  const { directory, close, start } = await runningMember();
  await close();
  const leftover = join(directory, 'grove.db.healed');
  writeFileSync(leftover, 'a new database');
  expect([start().store.membership()?.current.seq, existsSync(leftover)]).toEqual([1, false]);
});

// g[verify healing.preallocated]
it('a member owns spare pages and a log, whose blocks outlive a stop and whose commits do not', async () => {
  const { directory, store, close, start } = await runningMember();
  const [path, log] = [join(directory, 'grove.db'), join(directory, 'grove.db-wal')];
  const { ino } = statSync(log);
  expect(store.space.heldBytes()).toBeGreaterThan(500_000);
  expect(statSync(path).blocks * 512).toBeGreaterThanOrEqual(statSync(path).size);
  const older = store.image();
  store.commitPayloadUnflushed(payloadCommit(2));
  await close();
  writeFileSync(path, older);
  const started = start().store;
  expect([started.membership()?.current.seq, started.wasInterrupted]).toEqual([1, false]);
  expect(statSync(log)).toMatchObject({ ino, size: 1_048_576 + 5 * 245_760 });
});

// g[verify healing.record]
it('a healed member shows the id with which it enrolled, so the leader does not take it for a copy', async () => {
  const { store, loseDatabase } = await runningMember();
  const id = store.enrolments.ownMachine('ab'.repeat(16));
  await loseDatabase();
  expect(store.enrolments.ownMachine('cd'.repeat(16))).toBe(id);
});

// g[verify healing.preallocated] g[verify healing.salvage]
it('with a raised capacity the reserve holds two versions, and a healing saves only the newest history', async () => {
  const { directory, store, time } = await runningMember();
  const capacity = { bytes: 4 * 1_048_576, roster: '' };
  const payload = { ...payloadView(payloadOf(2)), capacity };
  store.commitPayloadUnflushed(payloadCommit(2, {}, { payload }));
  time.advance(5 * 60_000);
  expect(store.space.heldBytes()).toBeGreaterThan(2 * capacity.bytes);
  expect(statSync(join(directory, 'grove.db-wal')).size).toBeGreaterThan(4 * capacity.bytes);

  const damaged = new SqlConnection({ path: ':memory:', durability: 'normal', image: store.image() });
  onTestFinished(() => damaged.close());
  damaged.execute(`UPDATE grove_versions SET payload = zeroblob(${17 * 1_048_576})`);
  const saved = openDeployStore({ directory: ':memory:', image: salvage(damaged).image });
  onTestFinished(saved.close);
  expect(saved.historyHeads({ limit: 9, beforeSeq: 9 })).toMatchObject([{ seq: 2 }]);
});
