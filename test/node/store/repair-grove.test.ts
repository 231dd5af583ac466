/**
 * What a node does about a stored grove that the disk damaged: real signatures, and bits changed in a real
 * database.
 */
import { truncateSync } from 'node:fs';
import { join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  type DeployNodeStore,
  deployStoreExtension,
  openDeployStore,
} from '../../../src/deploy/store/index.ts';
import { createNodeSigner, createVerifier } from '../../../src/node/keys/index.ts';
import { rejoinRouteNote } from '../../../src/node/ports/index.ts';
import { signPayload } from '../../../src/node/protocol/index.ts';
import type { Param } from '../../../src/node/protocol/types.ts';
import { recoveryStateOf } from '../../../src/node/store/healing/current-state.ts';
import { DiskReserve } from '../../../src/node/store/healing/disk-reserve.ts';
import { openOrHeal } from '../../../src/node/store/healing/open-or-heal.ts';
import { checkedHistoryBytesMax } from '../../../src/node/store/limits.ts';
import { createEphemeralIdentity } from '../../../src/node/transport/identity.ts';
import { groveId, payloadCommit, payloadOf, text } from './payload-fixture.ts';
import { temporaryDirectory } from './temporary-directory.ts';

const signer = createNodeSigner(createEphemeralIdentity());
const leader = { fp: signer.fingerprint, label: 'leader' };

let directory: ReturnType<typeof temporaryDirectory>;
beforeEach(() => {
  directory = temporaryDirectory();
  const store = open();
  for (const seq of [1, 2, 3]) store.commitPayload(signedCommit(seq));
  store.close();
});
afterEach(() => directory.remove());

describe('a stored grove that the disk damaged', () => {
  // g[verify store.repair]
  it('gets its newest payload back from the copy in the history', () => {
    damage('UPDATE grove_membership SET current_payload = $', 'current_payload', 'grove_membership');
    const store = open();
    expect(store.repaired).toEqual({ parts: ['payload'], seq: 3, lostSeq: null });
    expect(store.membership()?.signed.payload).toEqual(payloadFor(3));
    store.close();
    expect(repairedAtStart()).toBeNull();
  });

  // g[verify store.repair]
  it('goes back to the newest authentic version when both copies are damaged, and remembers the lost number', () => {
    damage('UPDATE grove_membership SET current_payload = $', 'current_payload', 'grove_membership');
    damage('UPDATE grove_versions SET payload = $ WHERE seq = 3', 'payload', 'grove_versions WHERE seq = 3');
    const store = open();
    expect(store.repaired).toEqual({ parts: ['payload', 'history'], seq: 2, lostSeq: 3 });
    expect(store.membership()?.current.seq).toBe(2);
    expect(store.params()).toMatchObject([{ name: 'door', value: 'open-2' }]);
    expect(store.floor(groveId, leader.fp)?.seqMax).toBe(3);
    // A member sends the lost payload again.
    store.commitPayload(signedCommit(3));
    expect(store.payloadAt(3)?.signed.payload).toEqual(payloadFor(3));
    expect(store.damaged()).toEqual([]);
    store.close();
  });

  // g[verify healing.found]
  it.each([false, true])(
    'is healed on a member that has lost its newest version (after lasting read errors: %s)',
    (healsUnreadable) => {
      const before = open();
      before.commitPayload({ ...signedCommit(4), role: 'follower' });
      const recoveryFile = {
        serial: 0,
        machine: { key: 'a key', listensEverywhere: false },
        node: recoveryStateOf(before),
      };
      before.close();
      damage('UPDATE grove_membership SET current_payload = $', 'current_payload', 'grove_membership');
      damage(
        'UPDATE grove_versions SET payload = $ WHERE seq = 4',
        'payload',
        'grove_versions WHERE seq = 4',
      );
      const { store, lock, healed } = openOrHeal({
        extension: deployStoreExtension,
        directory: directory.path,
        recoveryFile,
        diskReserve: new DiskReserve(directory.path),
        lock: null,
        damage: null,
        healsUnreadable,
        at: '2026-05-07T12:00:00Z',
        verify: createVerifier(),
      });
      const rejoinRoute = store.note(rejoinRouteNote);
      store.close();
      lock?.release();
      expect([healed, rejoinRoute?.confirmed.seq]).toEqual(['the database has lost its newest writes', 4]);
    },
  );

  // g[verify store.authentic]
  it('leaves a damaged version out of the history and reads those before it', () => {
    damage('UPDATE grove_versions SET payload = $ WHERE seq = 2', 'payload', 'grove_versions WHERE seq = 2');
    const store = open();
    expect(store.history({ limit: 2 }).map(({ version }) => version.seq)).toEqual([3, 1]);
    expect(store.payloadAt(2)).toBeNull();
    expect(
      store.payloadBeside(2, { canonical: signedCommit(3).canonical, payload: payloadFor(3) }),
    ).toBeNull();
    expect(store.damaged()).toEqual([{ table: 'grove_versions', rows: 1 }]);
    store.close();
  });

  // g[verify store.repair]
  it('gets params that differ from the payload written anew', () => {
    sql("UPDATE grove_params SET value = 'oqen'");
    const store = open();
    expect(store.repaired).toEqual({ parts: ['params'], seq: 3, lostSeq: null });
    expect(store.params()).toMatchObject([{ name: 'door', value: 'open-3' }]);
    store.close();
  });

  // g[verify store.repair]
  it('is refused when no version is authentic', () => {
    damage('UPDATE grove_membership SET current_payload = $', 'current_payload', 'grove_membership');
    sql('DELETE FROM grove_versions');
    expect(open).toThrow(/no version in it is what its leader signed/);
  });

  // g[verify store.empty]
  it('is refused when its file is empty, and a new directory is not', () => {
    truncateSync(join(directory.path, 'grove.db'), 0);
    expect(() => open(true)).toThrow(/is empty, although this node ran before/);
    open(false).close();
  });
});

// g[verify store.compressed]
it('a payload above the default size is stored compressed, and a damaged copy is repaired from the other', () => {
  const bulk = ['a', 'b', 'c', 'd', 'e'].map((name) => text(`wall-${name}`, name.repeat(60_000)));
  const first = open();
  first.commitPayload(signedCommit(4, bulk));
  first.close();
  const database = new SqliteDatabase(join(directory.path, 'grove.db'));
  const cellBytes = database.prepare('SELECT length(current_payload) FROM grove_membership').pluck().get();
  database.close();
  expect(cellBytes).toBeLessThan(60_000);
  for (const [part, update] of Object.entries({
    payload: 'grove_membership SET current_payload = substr(current_payload, 1, 99)',
    history: 'grove_versions SET payload = substr(payload, 1, 99) WHERE seq = 4',
  })) {
    sql(`UPDATE ${update}`);
    const store = open();
    expect(store.repaired).toEqual({ parts: [part], seq: 4, lostSeq: null });
    for (const copy of [store.membership(), store.payloadAt(4)])
      expect(copy?.signed.payload).toEqual(payloadFor(4, bulk));
    store.close();
  }
});

// g[verify store.repair] g[verify store.authentic]
it('a start reads only the end of a long history, and older damage is found when that version is read', () => {
  const before = open();
  before.commitPayload(signedCommit(4, [text('bulk', 'x'.repeat(checkedHistoryBytesMax))]));
  before.commitPayload(signedCommit(5));
  before.close();
  damage('UPDATE grove_versions SET payload = $ WHERE seq = 2', 'payload', 'grove_versions WHERE seq = 2');
  const store = open();
  expect(store.damaged()).toEqual([]);
  expect(store.payloadAt(2)).toBeNull();
  expect(store.damaged()).toEqual([{ table: 'grove_versions', rows: 1 }]);
  store.close();
});

function open(isUsed = false): DeployNodeStore {
  return openDeployStore({ directory: directory.path, verify: createVerifier(), isUsed });
}

function repairedAtStart(): DeployNodeStore['repaired'] {
  const store = open();
  store.close();
  return store.repaired;
}

function payloadFor(seq: number, others: readonly Param[] = []) {
  return {
    ...payloadOf(seq, { members: [leader], params: [text('door', `open-${seq}`), ...others] }),
    leader_fp: leader.fp,
  };
}

function signedCommit(seq: number, others: readonly Param[] = []) {
  const { signed, digest } = signPayload(payloadFor(seq, others), signer);
  return payloadCommit(
    seq,
    { members: [leader], params: [text('door', `open-${seq}`), ...others] },
    {
      role: 'leader',
      leaderFingerprint: leader.fp,
      leaderKey: signer.publicKey,
      version: { seq, hash: digest.hash },
      canonical: digest.canonical,
      signature: signed.signature,
    },
  );
}

function sql(statement: string, ...values: readonly Uint8Array[]): void {
  const database = new SqliteDatabase(join(directory.path, 'grove.db'));
  database.prepare(statement).run(...values);
  database.close();
}

/** Changes one bit of a param's value: the payload stays readable. */
function damage(update: string, column: string, from: string): void {
  const database = new SqliteDatabase(join(directory.path, 'grove.db'));
  const bytes = database.prepare(`SELECT ${column} FROM ${from}`).pluck().get() as Buffer;
  database.close();
  const at = bytes.indexOf('open-');
  bytes.writeUInt8(bytes.readUInt8(at + 1) ^ 1, at + 1);
  sql(update.replace('$', '?'), bytes);
}
