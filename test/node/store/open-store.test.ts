/** Behaviour of the file-backed store beyond the port's contract: its files, its errors and a full disk. */
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { SqlConnection } from '../../../src/node/store/database.ts';
import { openStore, StoreError } from '../../../src/node/store/index.ts';
import { toStoreError } from '../../../src/node/store/store-error.ts';
import { event, fingerprint, groveId, leaderFingerprint, payloadCommit, text } from './payload-fixture.ts';
import { temporaryDirectory } from './temporary-directory.ts';

let directory: ReturnType<typeof temporaryDirectory>;
let file: string;
beforeEach(() => {
  directory = temporaryDirectory();
  file = join(directory.path, 'grove.db');
});
afterEach(() => directory.remove());

describe('rows that were damaged', () => {
  // g[verify store.damaged-rows]
  it('damaged rows are skipped and reported once, and all other rows are returned', () => {
    const warnings: unknown[] = [];
    const store = openStore({
      directory: directory.path,
      warn: (message, details) => warnings.push([message, details]),
    });
    const parked = (seq: number) => {
      const { version, signature, leaderKey: leader_key } = payloadCommit(seq);
      const signed = { payload: { seq }, signature, leader_key };
      const peerFingerprint = leaderFingerprint;
      store.park({
        ...version,
        signed,
        reason: 'seq_jump',
        peerFingerprint,
        parkedAt: '2026-05-07T12:00:00Z',
      });
    };
    for (const seq of [1, 2, 3]) parked(seq);
    for (let number = 1; number <= 8; number += 1) store.appendEvents([event(number)]);
    const database = new SqliteDatabase(file);
    database.exec('UPDATE grove_parked_payloads SET payload = CAST(\'{"seq"\' AS BLOB) WHERE seq = 2');
    database.exec("UPDATE grove_parked_payloads SET payload = CAST('7' AS BLOB) WHERE seq = 3");
    database.exec("UPDATE node_events SET data_json = '{' WHERE sequence BETWEEN 2 AND 6");
    database.close();
    for (let round = 0; round < 2; round += 1) {
      expect(store.parked().map(({ seq }) => seq)).toEqual([1]);
      expect(store.eventsSince(null, 2).map(({ id }) => id)).toEqual([event(1).id, event(7).id]);
      expect(store.eventsSince(event(1).id, 10).map(({ id }) => id)).toEqual([event(7).id, event(8).id]);
    }
    expect(store.damaged()).toEqual([
      { table: 'grove_parked_payloads', rows: 2 },
      { table: 'node_events', rows: 5 },
    ]);
    expect(warnings).toHaveLength(7);
    expect(warnings[0]).toEqual([
      'a damaged row is left out',
      { table: 'grove_parked_payloads', row: payloadCommit(2).version.hash },
    ]);
    store.close();
  });
});

describe('files', () => {
  // g[verify store.private]
  it('the files are readable by their owner only, in a directory that the store creates', () => {
    const made = join(directory.path, 'data', 'grove');
    const store = openStore({ directory: made });
    store.commitPayload(payloadCommit(1));
    expect(mode(made)).toBe(0o700);
    for (const name of ['grove.db', 'grove.db-wal', 'grove.db-shm', 'lock.db', 'lock.pid']) {
      expect([name, mode(join(made, name))]).toEqual([name, 0o600]);
    }
    store.close();
  });

  it('keep their rows when the store is opened again', () => {
    const store = openStore({ directory: directory.path });
    store.commitPayload(payloadCommit(7, { params: [text('greeting', 'hi')] }));
    store.appendEvents([event(1)]);
    const before = [store.membership(), store.params(), store.eventsSince(null, 10)];
    store.close();
    store.close();
    const again = openStore({ directory: directory.path });
    expect([again.membership(), again.params(), again.eventsSince(null, 10)]).toEqual(before);
    again.close();
  });

  it('go into an image, which another store in memory begins as, apart from the first', () => {
    const store = openStore({ directory: directory.path });
    store.commitPayload(payloadCommit(7, { params: [text('greeting', 'hi')] }));
    const copy = openStore({ directory: ':memory:', image: store.image() });
    expect([copy.membership(), copy.params()]).toEqual([store.membership(), store.params()]);
    store.commitPayload(payloadCommit(8));
    expect(copy.membership()?.current.seq).toBe(7);
    copy.close();
    store.close();
  });

  // g[verify store.leave]
  it('keep the mappings after the node leaves the grove', () => {
    openStore({ directory: directory.path }).close();
    const database = new SqliteDatabase(file);
    database.exec("INSERT INTO grove_param_mappings VALUES ('web', 'hello', 'greeting')");
    const store = openStore({ directory: directory.path });
    store.leave({ groveId, leaderFingerprint, seqMax: 1 });
    expect(database.prepare('SELECT * FROM grove_param_mappings').all()).toHaveLength(1);
    database.close();
    store.close();
  });

  // g[verify store.version-seq]
  it('have only those param rows written that changed', () => {
    const store = openStore({ directory: directory.path });
    store.commitPayload(payloadCommit(1, { params: [text('alpha', '1'), text('beta', '1')] }));
    const database = new SqliteDatabase(file);
    database.exec(`CREATE TABLE written (name TEXT);
      CREATE TRIGGER watch_insert AFTER INSERT ON grove_params BEGIN INSERT INTO written VALUES (new.name); END;
      CREATE TRIGGER watch_update AFTER UPDATE ON grove_params BEGIN INSERT INTO written VALUES (new.name); END;`);
    store.commitPayload(payloadCommit(2, { params: [text('alpha', '1'), text('beta', '2')] }));
    expect(database.prepare('SELECT name FROM written').pluck().all()).toEqual(['beta']);
    database.close();
    store.close();
  });
});

describe('connections', () => {
  // g[verify store.durable]
  it('flush every commit of the durable kind and log ahead of writing', () => {
    const store = openStore({ directory: directory.path });
    // An event is not flushed, so the commit has to turn the flushes on again.
    store.appendEvents([event(1)]);
    const write = vi.spyOn(SqlConnection.prototype, 'write');
    onTestFinished(() => write.mockRestore());
    store.commitPayload(payloadCommit(1));
    const [connection] = write.mock.contexts as SqlConnection[];
    const pragmas = {
      synchronous: 2,
      journal_mode: 'wal',
      foreign_keys: 1,
      fullfsync: 1,
      checkpoint_fullfsync: 1,
    };
    const found = Object.keys(pragmas).map((name) => [name, connection?.pragma(name)]);
    expect(Object.fromEntries(found)).toEqual(pragmas);
    store.close();
  });

  // g[verify store.durable] g[verify store.flush-later]
  it('flush again after a commit that left its flush to another', () => {
    const connection = new SqlConnection({ path: file, durability: 'full' });
    connection.useWriteAheadLog();
    connection.execute('CREATE TABLE notes (note TEXT)');
    const insert = connection.prepare("INSERT INTO notes VALUES ('x')");
    const modes = [
      () => connection.writeUnflushed(() => insert.run()),
      () => insert.run(),
      () => connection.writeUnflushed(() => connection.write(() => insert.run())),
      () => connection.write(() => insert.run()),
      () => connection.writeUnflushed(() => insert.run()),
      () => connection.checkpoint(),
    ].map((step) => {
      step();
      return connection.pragma('synchronous');
    });
    expect(modes).toEqual([1, 2, 1, 2, 1, 2]);
    connection.close();
  });

  // g[verify store.relaxed]
  it('do not flush commits of the relaxed kind', () => {
    const connection = new SqlConnection({ path: file, durability: 'normal' });
    expect(connection.pragma('synchronous')).toBe(1);
    connection.close();
  });
});

describe('a full disk', () => {
  // g[verify store.disk-full]
  it('is named as such where the file that readers share cannot grow', () => {
    const refused = new SqliteDatabase.SqliteError('disk I/O error', 'SQLITE_IOERR_SHMSIZE');
    expect(toStoreError(refused, 'grove.db')).toMatchObject({
      code: 'disk_full',
      message: expect.stringContaining('free some space'),
    });
  });

  // g[verify store.disk-full] g[verify store.one-transaction]
  it('a full disk stores no part of a commit, keeps the previous payload readable, and accepts the next commit once there is room', () => {
    const params = [text('greeting', 'hi')];
    const store = openStore({ directory: directory.path, databaseBytesMax: 512 * 1024 });
    store.commitPayload(payloadCommit(1, { params }));
    const large = payloadCommit(
      2,
      { params: [text('greeting', 'x'.repeat(300_000))] },
      {
        removedFingerprints: [fingerprint(2)],
        audit: {
          at: '2026-05-07T12:35:00Z',
          actor: { kind: 'ctl', id: 'a', display: 'a' },
          method: 'm',
          summary: 's',
        },
      },
    );
    const before = [store.membership(), store.history({ limit: 5 }), store.params(), store.peers()];
    for (let attempt = 0; attempt < 3; attempt += 1) {
      expect(() => store.commitPayload(large)).toThrow(
        expect.objectContaining({
          name: 'StoreError',
          code: 'disk_full',
          message: expect.stringContaining('free some space'),
        }),
      );
      expect([store.membership(), store.history({ limit: 5 }), store.params(), store.peers()]).toEqual(
        before,
      );
      expect(store.formerMembers()).toEqual([]);
      expect(store.audit(5)).toEqual([]);
    }
    store.commitPayload(payloadCommit(2, { params }));
    store.close();

    const roomier = openStore({ directory: directory.path });
    expect(roomier.membership()?.current.seq).toBe(2);
    roomier.commitPayload({ ...large, ...payloadCommit(3, { params: large.params }) });
    expect(roomier.membership()?.current.seq).toBe(3);
    roomier.close();
  });

  // g[verify store.disk-full] g[verify store.version-seq] g[verify store.history-bound]
  it('leaves nothing of a failed commit in what the next one builds on', () => {
    const store = openStore({ directory: directory.path, databaseBytesMax: 1024 * 1024 });
    for (let seq = 1; seq <= 199; seq += 1) store.commitPayload(payloadCommit(seq));
    const params = [text('greeting', 'hi')];
    const commit = payloadCommit(200, { params }, { revokesUs: true });
    const at = '2026-05-07T12:35:00Z';
    // The audit line is written last.
    const audit = {
      at,
      actor: { kind: 'ctl', id: 'a', display: 'a' },
      method: 'm',
      summary: 'x'.repeat(900_000),
    };
    expect(() => store.commitPayload({ ...commit, audit })).toThrow(
      expect.objectContaining({ code: 'disk_full' }),
    );
    store.commitPayload(commit);
    expect(store.params().map(({ name, version_seq }) => [name, version_seq])).toEqual([['greeting', 200]]);
    expect(store.membership()?.revokedAtSeq).toBe(200);
    expect(store.history({ limit: 300 }).map(({ version }) => version.seq)).toEqual(
      Array.from({ length: 200 }, (_, index) => 200 - index),
    );
    store.close();
  });

  // g[verify store.disk-full]
  it('refuses events whole as well', () => {
    const store = openStore({ directory: directory.path, databaseBytesMax: 384 * 1024 });
    const events = Array.from({ length: 3 }, (_, index) =>
      event(index + 2, { data: { text: 'x'.repeat(100_000) } }),
    );
    store.appendEvents([event(1)]);
    expect(() => store.appendEvents(events)).toThrow(expect.objectContaining({ code: 'disk_full' }));
    expect(store.eventsSince(null, 10)).toEqual([event(1)]);
    store.close();
  });
});

describe('the audit log', () => {
  // g[verify store.audit]
  it('keeps the newest 10,000 lines', () => {
    const store = openStore({ directory: directory.path });
    const database = new SqliteDatabase(file);
    database.exec(`WITH RECURSIVE number (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM number WHERE n < 10000)
      INSERT INTO node_audit SELECT n, '2026-05-07T12:35:00Z', '{}', 'm', 'line ' || n FROM number`);
    const actor = { kind: 'ctl', id: 'a', display: 'a' };
    store.appendAudit({ at: '2026-05-07T12:35:00Z', actor, method: 'm', summary: 'line 10001' });
    const kept = database.prepare('SELECT summary FROM node_audit ORDER BY sequence').pluck().all();
    expect([kept.length, kept[0], kept.at(-1)]).toEqual([10_000, 'line 2', 'line 10001']);
    database.close();
    store.close();
  });
});

describe('errors', () => {
  // g[verify store.errors]
  it('report `corrupt` for a file that is not a database, and do not change the file', () => {
    writeFileSync(file, 'this is not a database, but it is long enough to be looked at as one\n'.repeat(20));
    const before = readFileSync(file);
    const error = failure(() => openStore({ directory: directory.path }));
    expect(error).toMatchObject({ code: 'corrupt', details: { path: file, reason: 'SQLITE_NOTADB' } });
    expect(error.message).toContain('restore the file from a backup');
    expect(error.cause).toBeInstanceOf(SqliteDatabase.SqliteError);
    expect(readFileSync(file)).toEqual(before);
    // The refused start let go of the directory.
    expect(failure(() => openStore({ directory: directory.path })).code).toBe('corrupt');
  });

  // g[verify store.errors]
  it('report `corrupt` for an unreadable payload', () => {
    const store = openStore({ directory: directory.path });
    store.commitPayload(payloadCommit(1));
    const database = new SqliteDatabase(file);
    database.exec("UPDATE grove_membership SET current_payload = x'7b22'");
    database.close();
    expect(failure(() => store.membership()).code).toBe('corrupt');
    store.close();
  });

  // g[verify store.errors]
  it('say busy while another program writes, and the commit works afterwards', () => {
    const store = openStore({ directory: directory.path });
    const shell = new SqliteDatabase(file);
    shell.exec('BEGIN IMMEDIATE');
    const error = failure(() => store.commitPayload(payloadCommit(1)));
    expect(error).toMatchObject({ code: 'busy', details: { reason: 'SQLITE_BUSY' } });
    expect(store.membership()).toBeNull();
    shell.exec('ROLLBACK');
    shell.close();
    store.commitPayload(payloadCommit(1));
    expect(store.membership()?.current.seq).toBe(1);
    store.close();
  });

  // g[verify store.errors]
  it('report `io` when the directory or the database cannot be created', () => {
    writeFileSync(join(directory.path, 'file'), '');
    expect(failure(() => openStore({ directory: join(directory.path, 'file', 'data') }))).toMatchObject({
      code: 'io',
      details: { reason: 'ENOTDIR' },
    });
    mkdirSync(file);
    expect(failure(() => openStore({ directory: directory.path }))).toMatchObject({
      code: 'io',
      details: { reason: 'SQLITE_CANTOPEN' },
    });
  });

  // g[verify store.errors]
  it('do not wrap errors of our own code', () => {
    const connection = new SqlConnection({ path: ':memory:', durability: 'full' });
    expect(() => connection.prepare('SELECT nonsense FROM nowhere').get()).toThrow(
      SqliteDatabase.SqliteError,
    );
    connection.close();
  });
});

describe('enrolment tokens', () => {
  const token = (number: number, expiresAt = '2026-05-08T00:00:00Z') => ({
    hash: fingerprint(number),
    groveId: 'a grove',
    labelPrefix: 'clinic-',
    usesMax: 2,
    createdAt: '2026-05-07T00:00:00Z',
    expiresAt,
  });

  // g[verify store.enrolments]
  it('and the machines they admitted are still stored after a restart', () => {
    const store = openStore({ directory: directory.path });
    store.enrolments.addToken(token(1));
    const came = { fingerprint: fingerprint(7), host: 'vm', at: '2026-05-07T01:00:00Z' };
    store.enrolments.reserve(fingerprint(1), came);
    store.enrolments.reserve(fingerprint(1), { ...came, host: 'asked again' });
    store.enrolments.reserve(fingerprint(1), { ...came, fingerprint: fingerprint(8) });
    store.enrolments.admit(fingerprint(1), fingerprint(7), 'clinic-1');
    store.enrolments.release(fingerprint(1), fingerprint(7));
    store.enrolments.release(fingerprint(1), fingerprint(8));
    store.enrolments.withdraw(fingerprint(1), '2026-05-07T02:00:00Z');
    store.enrolments.withdraw(fingerprint(1), '2026-05-07T03:00:00Z');
    store.close();
    const again = openStore({ directory: directory.path });
    expect(again.enrolments.tokens()).toEqual([
      { ...token(1), withdrawnAt: '2026-05-07T02:00:00Z', withdrawnBecause: null, leftMs: null },
    ]);
    expect(again.enrolments.enrolments(fingerprint(1))).toEqual([{ ...came, label: 'clinic-1' }]);
    again.close();
  });

  // g[verify store.enrolments]
  it('number at most 256: a new token replaces an expired one, never a valid one', () => {
    const store = openStore({ directory: ':memory:' });
    store.enrolments.addToken(token(0, '2026-05-06T00:00:00Z'));
    for (let number = 1; number <= 256; number += 1) store.enrolments.addToken(token(number));
    expect(store.enrolments.tokens().map(({ hash }) => hash)).not.toContain(fingerprint(0));
    expect(() => store.enrolments.addToken(token(257))).toThrow(/withdraw some/);
    expect(store.enrolments.tokens()).toHaveLength(256);
    store.close();
  });
});

describe('operator keys', () => {
  // g[verify store.operator-keys]
  it('operator keys keep their labels and roles until they are revoked', () => {
    const store = openStore({ directory: directory.path });
    store.operatorKeys.authorise({
      fingerprint: fingerprint(2),
      label: 'kim',
      role: 'publish',
      addedAt: '2026-05-07T12:35:00Z',
    });
    store.operatorKeys.authorise({ fingerprint: fingerprint(1), label: 'ana' });
    store.operatorKeys.authorise({
      fingerprint: fingerprint(2),
      label: 'kim at work',
      addedAt: '2026-06-01T00:00:00Z',
    });
    store.close();
    const again = openStore({ directory: directory.path });
    expect(again.operatorKeys.list()).toEqual([
      { fingerprint: fingerprint(1), label: 'ana', role: 'admin', addedAt: null },
      { fingerprint: fingerprint(2), label: 'kim at work', role: 'publish', addedAt: '2026-05-07T12:35:00Z' },
    ]);
    expect(again.operatorKeys.revoke(fingerprint(1))).toBe(true);
    expect(again.operatorKeys.revoke(fingerprint(1))).toBe(false);
    expect(again.operatorKeys.list().length).toBe(1);
    again.close();
  });

  // g[verify store.operator-keys]
  it('the store accepts 1,024 operator keys and refuses the next one instead of deleting an old one', () => {
    const { operatorKeys, close } = openStore({ directory: ':memory:' });
    const authorise = (number: number) =>
      operatorKeys.authorise({ fingerprint: fingerprint(number), label: 'x' });
    for (let number = 0; number < 1_024; number += 1) authorise(number);
    expect(() => authorise(2_000)).toThrow('revoke some');
    operatorKeys.authorise({ fingerprint: fingerprint(5), label: 'renamed' });
    const fingerprints = operatorKeys.list().map((key) => key.fingerprint);
    expect(fingerprints.length).toBe(1_024);
    expect(fingerprints).not.toContain(fingerprint(2_000));
    close();
  });
});

function mode(path: string): number {
  return statSync(path).mode & 0o777;
}

function failure(action: () => unknown): StoreError {
  try {
    action();
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
  throw new Error('it did not fail');
}
