/**
 * One SQLite connection, opened with the pragmas that the store relies on. It wraps SQLite's errors, and all
 * SQL of the store runs through it.
 */
import { chmodSync } from 'node:fs';
import type SqliteDatabase from 'better-sqlite3';
import {
  busyTimeoutMs,
  cacheKibibytes,
  checkpointPages,
  memoryPageBytes,
  rewindAfterWrites,
  writeAheadLogBytesMax,
} from './limits.ts';
import { openSqlite } from './open-sqlite.ts';
import { checkError, StoreError, toStoreError, wrapErrors } from './store-error.ts';

export type SqlValue = string | number | Uint8Array | null;
type Prepared<Row> = SqliteDatabase.Statement<unknown[], Row>;
export type SqlParameter = SqlValue | { readonly [name: string]: SqlValue };

/**
 * With `full`, a transaction is on the disk when it returns. With `normal`, it survives a killed process, but
 * not a power failure.
 */
type Durability = 'full' | 'normal';

export interface SqlConnectionOptions {
  /** A file, or `:memory:`. */
  readonly path: string;
  /** Default: `normal`. */
  readonly durability?: Durability;
  /** The initial content of a database in memory, as another connection's `image` returned it. */
  readonly image?: Uint8Array | undefined;
  /** Writes that would make the file larger fail as `disk_full`. */
  readonly databaseBytesMax?: number | undefined;
  /** The page size of a new database in memory. Default: `memoryPageBytes`. */
  readonly pageBytes?: number;
  /** Opens the database so that neither the file nor its log is changed. */
  readonly isReadOnly?: boolean;
  /**
   * Keeps the index of the write-ahead log in memory, so that it needs no file. No other connection can open
   * the database then.
   */
  readonly isExclusive?: boolean;
}

const pagesMax = 0x7fff_ffff;

// g[impl store.durable]
export class SqlConnection {
  readonly path: string;
  readonly #database: SqliteDatabase.Database;
  readonly #transaction: SqliteDatabase.Transaction<(body: () => unknown) => unknown>;
  readonly #durability: Durability;
  /** The current value of SQLite's `synchronous` pragma, or null before it is first set. */
  #flushed: Durability | null = null;
  /**
   * The number of durable transactions since the write-ahead log was last copied into the database file and
   * restarted.
   */
  #durableWrites = 0;
  #rewindFailed: ((error: StoreError) => void) | null = null;
  #beforeDurable: (() => void) | null = null;

  constructor(options: SqlConnectionOptions) {
    this.path = options.path;
    this.#durability = options.durability ?? 'normal';
    const { image } = options;
    // The image need not be copied here, because SQLite makes its own copy.
    const content =
      image === undefined ? this.path : Buffer.from(image.buffer, image.byteOffset, image.length);
    const settings = { timeout: busyTimeoutMs, readonly: options.isReadOnly ?? false };
    this.#database = wrapErrors(this.path, () => openSqlite(content, settings));
    this.#transaction = this.#database.transaction((body: () => unknown) => body());
    if (settings.readonly) return;
    try {
      // SQLite gives its journal files the mode of the database file, so the mode is set before the first
      // write.
      if (this.path !== ':memory:') wrapErrors(this.path, () => chmodSync(this.path, 0o600));
      // No other connection can open a database in memory, so no transaction needs to take a lock.
      if (this.path === ':memory:' || options.isExclusive) this.pragma('locking_mode = exclusive');
      // Use small pages in memory, because a process may hold thousands of such databases, and most of their
      // tables have only a few rows.
      if (this.path === ':memory:') this.pragma(`page_size = ${options.pageBytes ?? memoryPageBytes}`);
      // In write-ahead mode, SQLite by default does not flush every commit. A power failure could then lose a
      // version whose number the node has already announced, so set the mode explicitly.
      this.#flushAs(this.#durability);
      if (this.path !== ':memory:') {
        this.pragma(`cache_size = -${cacheKibibytes}`);
        // On macOS, fsync alone leaves data in the cache of the disk. Other systems ignore these two pragmas.
        this.pragma('fullfsync = on');
        this.pragma('checkpoint_fullfsync = on');
      }
      this.pragma('foreign_keys = on');
      this.pragma(`journal_size_limit = ${writeAheadLogBytesMax}`);
      this.pragma(`wal_autocheckpoint = ${checkpointPages}`);
      if (options.databaseBytesMax !== undefined) {
        const pageBytes = Number(this.pragma('page_size'));
        this.pragma(`max_page_count = ${Math.max(1, Math.floor(options.databaseBytesMax / pageBytes))}`);
      }
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /**
   * Switches the file permanently to write-ahead logging. Fails on a file system that does not support shared
   * memory.
   */
  useWriteAheadLog(): void {
    const mode = this.pragma('journal_mode = wal');
    if (mode === 'wal' || mode === 'memory') return;
    throw new StoreError(
      'io',
      `${this.path} is on a file system without shared memory (a network share?): put the data directory on a local disk`,
      { details: { path: this.path, journal_mode: String(mode) } },
    );
  }

  /** The content of the whole database file. */
  image(): Uint8Array {
    // `serialize` reports every failure as "Out of memory". This pragma reads the header and the schema
    // first, and so fails with the real cause.
    this.pragma('page_count');
    const image = wrapErrors(this.path, () => this.#database.serialize());
    // Bytes 18 and 19 of the header are 2 for write-ahead logging, which a database in memory cannot use. Set
    // them to the rollback journal.
    image[18] = 1;
    image[19] = 1;
    return image;
  }

  /**
   * Copies the database to a new file with SQLite's online backup. Other processes may read and write
   * meanwhile.
   */
  async copyTo(path: string): Promise<void> {
    // Copy all pages in one step, because a write of another process between two steps would restart the
    // copy.
    const progress = () => pagesMax;
    await this.#database.backup(path, { progress }).catch((error: unknown) => {
      throw toStoreError(error, this.path);
    });
  }

  /** Runs a pragma and returns the first column of its first row. */
  pragma(source: string): unknown {
    return wrapErrors(this.path, () => this.#database.pragma(source, { simple: true }));
  }

  /**
   * Reads every page. Throws `io` when a read fails, and `corrupt` for a damaged database. An empty database
   * counts as damaged, although SQLite regards it as valid.
   */
  checkPages(): void {
    const found = this.pragma('user_version') === 0 ? 'it is empty' : this.pragma('integrity_check(1)');
    if (found !== 'ok') throw checkError(this.path, String(found).replace(/^\*\*\* .*\n/, ''));
  }

  /** Sets a function that runs before each durable write. It may throw. */
  beforeDurableWrites(prepare: () => void): void {
    this.#beforeDurable = prepare;
  }

  /**
   * Sets a function that is called when the write-ahead log could not be copied into the database file. Such
   * a failure then does not stop the write that triggered the copy.
   */
  whenRewindFails(failed: (error: StoreError) => void): void {
    this.#rewindFailed = failed;
  }

  /** Runs a script of several statements. */
  execute(script: string): void {
    this.#beforeWrite();
    wrapErrors(this.path, () => this.#database.exec(script));
  }

  prepare<Row>(sql: string, beforeChange = () => this.#beforeWrite()): Statement<Row> {
    return new Statement<Row>(this.path, () => this.#database.prepare<unknown[], Row>(sql), beforeChange);
  }

  /**
   * Runs `body` in one transaction, which takes the write lock at its start. If anything throws, the whole
   * transaction is rolled back.
   */
  write<Result>(body: () => Result): Result {
    this.#beforeWrite();
    this.#durableWrites += 1;
    return this.#run(body);
  }

  /**
   * Like `write`, but does not wait for the disk. The transaction survives a killed process at once, and a
   * power failure only after the log has been flushed.
   */
  writeUnflushed<Result>(body: () => Result): Result {
    this.#flushAs('normal');
    return this.#run(body);
  }

  /**
   * Returns a view of this connection whose writes do not wait for the disk, for data that may be lost in a
   * power failure.
   */
  relaxed(): Writer {
    return {
      path: this.path,
      prepare: (sql) => this.prepare(sql, () => this.#flushAs('normal')),
      write: (body) => {
        const before = this.#flushed;
        this.#rewindLog();
        try {
          return this.writeUnflushed(body);
        } finally {
          // Switch back to flushed commits now, while no request is waiting. Otherwise the leader's next
          // publish would be delayed by the switch.
          if (before === 'full') this.#flushAs(before);
        }
      },
    };
  }

  /**
   * Copies the write-ahead log into the database file, flushes it, and starts the log again from the
   * beginning. `TRUNCATE` also empties the log file, while `RESTART` leaves its disk space allocated.
   */
  checkpoint(mode: 'TRUNCATE' | 'RESTART' = 'TRUNCATE'): void {
    this.#flushAs(this.#durability);
    if (this.pragma(`wal_checkpoint(${mode})`) === 0) return;
    throw new StoreError(
      'busy',
      `another program reads ${this.path}: close the shell or backup that has it open`,
      {
        details: { path: this.path },
      },
    );
  }

  /** Closes the connection. Idempotent. */
  close(): void {
    wrapErrors(this.path, () => this.#database.close());
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #run<Result>(body: () => Result): Result {
    return wrapErrors(this.path, () => this.#transaction.immediate(body)) as Result;
  }

  // g[impl store.log-reused]
  /**
   * After every `rewindAfterWrites` durable writes, copies the write-ahead log into the database file (a
   * checkpoint). The next writes then overwrite the log from its start, which helps because a file that does
   * not grow is flushed faster. The checkpoint skips pages that another program is reading.
   */
  #rewindLog(): void {
    if (this.#durableWrites < rewindAfterWrites || this.#database.inTransaction || this.path === ':memory:')
      return;
    this.#durableWrites = 0;
    try {
      this.pragma('wal_checkpoint(PASSIVE)');
    } catch (error) {
      // Report a failed checkpoint, but let the write go ahead. The write-ahead log may have room for it even
      // if the database file cannot grow.
      if (!(error instanceof StoreError) || this.#rewindFailed === null) throw error;
      this.#rewindFailed(error);
    }
  }

  #beforeWrite(): void {
    if (this.#database.inTransaction) return;
    this.#beforeDurable?.();
    this.#flushAs(this.#durability);
  }

  /**
   * Sets whether commits wait for the disk. The mode can change only between transactions. It stays set until
   * a later transaction needs the other mode.
   */
  #flushAs(durability: Durability): void {
    if (this.#flushed === durability || this.#database.inTransaction || this.path === ':memory:') return;
    wrapErrors(this.path, () => this.#database.exec(`PRAGMA synchronous = ${durability}`));
    this.#flushed = durability;
  }
}

/** A prepared statement that is compiled on first use, because most nodes never run most statements. */
export class Statement<Row> {
  readonly #path: string;
  readonly #prepare: () => Prepared<Row>;
  readonly #beforeChange: () => void;
  #prepared: Prepared<Row> | null = null;

  /**
   * `beforeChange` is called before each statement that changes rows, whether or not a transaction is open.
   */
  constructor(path: string, prepare: () => Prepared<Row>, beforeChange: () => void) {
    this.#path = path;
    this.#prepare = prepare;
    this.#beforeChange = beforeChange;
  }

  get #statement(): Prepared<Row> {
    this.#prepared ??= this.#prepare();
    return this.#prepared;
  }

  all(...parameters: readonly SqlParameter[]): Row[] {
    return wrapErrors(this.#path, () => this.#statement.all(...parameters));
  }

  /** Visits the rows one by one, so that those before a damaged page are not lost. */
  each(visit: (row: Row) => void): void {
    wrapErrors(this.#path, () => {
      for (const row of this.#statement.iterate()) visit(row);
    });
  }

  get(...parameters: readonly SqlParameter[]): Row | undefined {
    return wrapErrors(this.#path, () => this.#statement.get(...parameters));
  }

  /** Runs the statement, and returns how many rows it changed. */
  run(...parameters: readonly SqlParameter[]): number {
    this.#beforeChange();
    return wrapErrors(this.#path, () => this.#statement.run(...parameters).changes);
  }
}

/** The part of a connection that the code of a table uses. */
export type Writer = Pick<SqlConnection, 'path' | 'prepare' | 'write'>;

// g[impl store.relaxed]
/** Two ways to write to one database: durable writes wait for the disk, and relaxed writes do not. */
export interface Connections {
  /** For data that must survive a power failure once the node has acknowledged it. */
  readonly durable: SqlConnection;
  /** For data that may be lost in a power failure. Its transactions do not wait for a flush. */
  readonly relaxed: Writer;
}
