/** Commits that do not wait for the disk: when their log is flushed, and how a failed flush is made good. */
import { cpSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type FlushFile, type NodeStore, openStore } from '../../../src/node/store/index.ts';
import { ManualClock } from '../../machines/manual-clock.ts';
import { groveId, leaderFingerprint, payloadCommit, text } from './payload-fixture.ts';
import { temporaryDirectory } from './temporary-directory.ts';

let directory: ReturnType<typeof temporaryDirectory>;
let clock: ManualClock;
let store: NodeStore;
/** The flushes in progress. The test decides when each one ends. */
let flushes: ((error: Error | null) => void)[];
let warnings: unknown[];

const flushFile: FlushFile = (_descriptor, done) => flushes.push(done);
const brokenDisk = Object.assign(new Error('EIO: i/o error, fdatasync'), { code: 'EIO' });

beforeEach(() => {
  directory = temporaryDirectory();
  clock = new ManualClock();
  flushes = [];
  warnings = [];
  store = opened();
});
afterEach(() => {
  store.close();
  directory.remove();
});

function opened(): NodeStore {
  const warn = (message: string, details: unknown) => void warnings.push([message, details]);
  return openStore({ directory: directory.path, clock, flushFile, warn });
}

function commit(seq: number): void {
  store.commitPayloadUnflushed(payloadCommit(seq, { params: [text('greeting', `${seq}`)] }));
}

function logBytes(): number {
  return statSync(join(directory.path, 'grove.db-wal')).size;
}

// g[verify store.flush-later]
describe('a commit that does not wait for the disk', () => {
  it('a commit is readable at once and flushed within a second, together with later commits', () => {
    commit(1);
    clock.advance(900);
    commit(2);
    expect([store.membership()?.current.seq, store.params()[0]?.value, flushes.length]).toEqual([2, '2', 0]);
    clock.advance(100);
    expect(flushes).toHaveLength(1);
    clock.advance(10_000);
    expect(flushes).toHaveLength(1);
  });

  it('a commit during a flush gets a flush of its own', () => {
    commit(1);
    clock.advance(1_000);
    commit(2);
    flushes.shift()?.(null);
    clock.advance(1_000);
    expect(flushes).toHaveLength(1);
  });

  it('waits for a slow disk: a second flush begins only after the first has ended', () => {
    commit(1);
    clock.advance(1_000);
    commit(2);
    clock.advance(5_000);
    expect(flushes).toHaveLength(1);
    flushes.shift()?.(null);
    clock.advance(1_000);
    expect(flushes).toHaveLength(1);
  });

  it('is found by the next start, and a store that was closed flushes nothing any more', () => {
    commit(1);
    store.close();
    clock.advance(1_000);
    expect(flushes).toEqual([]);
    store = opened();
    expect(store.membership()?.current.seq).toBe(1);
  });

  it('waits for the disk after all in a store without a clock', () => {
    store.close();
    store = openStore({ directory: directory.path, flushFile });
    commit(1);
    expect([store.membership()?.current.seq, flushes.length, clock.pending]).toEqual([1, 0, 0]);
  });
});

// g[verify store.flush-failed]
describe('a flush that failed', () => {
  beforeEach(() => {
    commit(1);
    clock.advance(1_000);
    flushes.shift()?.(brokenDisk);
  });

  it('a failed flush is reported and the commit stays', () => {
    const detail = brokenDisk.message;
    expect(warnings).toEqual([
      ['the disk did not take what was stored last: it is written again', { detail }],
    ]);
    expect(store.membership()?.current.seq).toBe(1);
  });

  it('after a failed flush the next payload writes the whole log to the database with a flush, and later payloads are flushed late again', () => {
    expect(logBytes()).toBeGreaterThan(0);
    commit(2);
    clock.advance(1_000);
    expect([store.membership()?.current.seq, flushes.length]).toEqual([2, 0]);
    commit(3);
    clock.advance(1_000);
    expect([store.membership()?.current.seq, flushes.length]).toEqual([3, 1]);
  });

  it.each<[string, () => void]>([
    ['a payload of a leader', () => store.commitPayload(payloadCommit(2))],
    ['the end of a membership', () => store.leave({ groveId, leaderFingerprint, seqMax: 1 })],
    ['a payload that is set aside', park],
  ])('is made good before %s is written', (_what, write) => {
    const before = logBytes();
    write();
    // The log began anew: it holds this write, and not the commits that came before it.
    expect(logBytes()).toBeLessThan(before);
  });
});

// g[verify store.interrupted]
describe('a store that is opened again', () => {
  it('is interrupted and flushed within a second if its process was killed', () => {
    commit(1);
    const killed = temporaryDirectory();
    onTestFinished(() => killed.remove());
    cpSync(directory.path, killed.path, { recursive: true });
    store.close();
    store = openStore({ directory: killed.path, clock, flushFile });
    clock.advance(1_000);
    expect([store.wasInterrupted, store.membership()?.current.seq, flushes.length]).toEqual([true, 1, 1]);
  });

  it('a new store and a closed store are not interrupted', () => {
    expect(store.wasInterrupted).toBe(false);
    commit(1);
    store.close();
    store = opened();
    expect(store.wasInterrupted).toBe(false);
  });
});

function park(): void {
  const { version, signature, leaderKey: leader_key } = payloadCommit(9);
  const signed = { payload: { seq: 9 }, signature, leader_key };
  const parkedAt = '2026-05-07T12:00:00Z';
  store.park({ ...version, signed, reason: 'seq_jump', peerFingerprint: leaderFingerprint, parkedAt });
}
