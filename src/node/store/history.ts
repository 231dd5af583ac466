/**
 * `grove_versions`: the history. It keeps the newest payloads, and the first payload of each recent day,
 * exactly as they were signed.
 */
import type { HandedPayload } from '../ports/replaced-store.ts';
import type {
  GroveStore,
  PayloadCommit,
  SetAsideHead,
  SetAsideVersion,
  StoredVersion,
  VersionHead,
} from '../ports/store.ts';
import {
  formatTimestamp,
  historyVersionsMax,
  parseBeside,
  parseTimestamp,
  readSuccession,
  versionOf,
} from '../protocol/index.ts';
import type { Authentic } from './authentic.ts';
import type { DamageReport } from './damage.ts';
import type { SqlConnection, Statement } from './database.ts';
import {
  bytesToHex,
  damagedRow,
  hasTrialMark,
  hexToBytes,
  type PayloadCells,
  parsePayload,
} from './encoding.ts';
import {
  boundedLimit,
  checkedHistoryBytesMax,
  historyBytesMaxOf,
  limitSql,
  setAsideBytesMaxOf,
  setAsideMax,
} from './limits.ts';
import { StoreError } from './store-error.ts';

interface VersionColumns {
  readonly seq: number;
  readonly payload: Uint8Array;
  readonly signature: Uint8Array;
  readonly received_at: string;
}

/**
 * Besides the newest versions, the history keeps the first version of each day, for this many days. These
 * daily versions do not count against the history's limits of count and size.
 */
const historyDays = 30;
const dayMs = 24 * 60 * 60_000;

export interface HistoryTable
  extends Pick<
    GroveStore,
    | 'history'
    | 'historyHeads'
    | 'payloadAt'
    | 'payloadBeside'
    | 'preparePayload'
    | 'mayHaveTrial'
    | 'setAside'
    | 'setAsideHeads'
    | 'setAsideAt'
  > {
  /**
   * Adds a committed version to the history. `cell` and `signature` are its payload and signature, encoded
   * for their columns.
   */
  keep(commit: PayloadCommit, cell: Uint8Array, signature: Uint8Array): void;
  /**
   * Ends the current leader's term, because another leader's term begins with version `untilSeq`. The new
   * leader built on version `sharedUpTo`, so any stored versions after `sharedUpTo` are set aside.
   */
  endTerm(sharedUpTo: number, untilSeq: number): void;
  /**
   * Adds a payload to the set-aside versions, which are those that the grove has discarded. The leader calls
   * this when a member has sent it such a payload. If the same payload is in this node's history, it is
   * removed from there.
   */
  putAside(seq: number, payload: HandedPayload, receivedAt: string, untilSeq: number): void;
  /**
   * Verifies the newest versions, and returns the numbers of the damaged ones. An older version is verified
   * when it is read.
   */
  check(): readonly number[];
  /** Deletes the stored versions whose number is the commit's or higher, and then inserts the commit. */
  replaceFrom(commit: PayloadCommit, cell: Uint8Array): void;
  /**
   * Deletes the oldest versions for as long as `isNeeded` returns true, even if the history is within its
   * usual limits. The newest version and the first version of each recent day stay. Call `recount`
   * afterwards.
   */
  retireWhile(isNeeded: () => boolean, at: string): void;
  /** Called after a rollback, which makes the cached number of rows stale. */
  recount(): void;
  clear(): void;
}

export interface HistoryReading {
  readonly cells: PayloadCells;
  readonly isAuthentic: Authentic;
  /** Receives the versions that are skipped because their hash or signature is wrong. */
  readonly damage: DamageReport;
}

/**
 * Opens the history. `leaderKey` returns the current leader's key. A stored version is verified with that
 * key, unless it is recorded as signed by a former leader.
 */
export function historyTable(
  connection: SqlConnection,
  reading: HistoryReading,
  leaderKey: () => string | null,
): HistoryTable {
  const { damage } = reading;
  const columns = 'seq, payload, signature, received_at';
  const select = connection.prepare<VersionColumns>(
    `SELECT ${columns} FROM grove_versions WHERE seq < ? ORDER BY seq DESC ${limitSql}`,
  );
  const selectHeads = connection.prepare<VersionHead>(
    `SELECT seq, lower(hex(signature)) AS signature, received_at AS receivedAt FROM grove_versions
     WHERE seq < ? ORDER BY seq DESC ${limitSql}`,
  );
  const selectOne = connection.prepare<VersionColumns>(`SELECT ${columns} FROM grove_versions WHERE seq = ?`);
  const selectIfTrial = connection.prepare<Pick<VersionColumns, 'payload'>>(
    `SELECT payload FROM grove_versions WHERE seq = ? AND ${reading.cells.mayHaveTrialSql}`,
  );
  const insert = connection.prepare(`INSERT OR IGNORE INTO grove_versions (${columns}) VALUES (?, ?, ?, ?)`);
  const replace = connection.prepare(
    `INSERT OR REPLACE INTO grove_versions (${columns}) VALUES (?, ?, ?, ?)`,
  );
  const formerLeaders = formerLeadersTable(connection);
  const removeAfter = connection.prepare('DELETE FROM grove_versions WHERE seq > ?');
  const removeFrom = connection.prepare('DELETE FROM grove_versions WHERE seq >= ?');
  const removeOne = connection.prepare('DELETE FROM grove_versions WHERE seq = ?');
  const selectAfter = connection.prepare<VersionColumns>(
    `SELECT ${columns} FROM grove_versions WHERE seq > ? ORDER BY seq DESC`,
  );
  const seqs = connection.prepare<Pick<VersionColumns, 'seq'>>(
    'SELECT seq FROM grove_versions ORDER BY seq DESC',
  );
  const aside = setAsideTable(connection, reading);
  const pruner = historyPruner(connection);

  const signedBy = (seq: number) => formerLeaders.keyAt(seq) ?? leaderKey();

  function toStoredVersion(row: VersionColumns): StoredVersion {
    return storedVersion(row, reading, connection.path, signedBy(row.seq));
  }

  /**
   * Reads the rows before `beforeSeq`. One damaged page fails the whole statement, so in that case the rows
   * are read one by one.
   */
  function rowsBefore<Row>(statement: Statement<Row>, beforeSeq: number, limit: number): Row[] {
    try {
      return statement.all(beforeSeq, limit);
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'corrupt') throw error;
    }
    const rows: Row[] = [];
    const read = (seq: number) => statement.all(seq + 1, 1);
    for (const { seq } of seqs.all())
      if (seq < beforeSeq && rows.length < limit)
        rows.push(...damage.readable('grove_versions', [seq], String, read).flat());
    return rows;
  }

  /**
   * Reads up to `limit` versions before `beforeSeq`. It continues past damaged ones, so that they do not look
   * like the end of the history.
   */
  function readBefore(beforeSeq: number, limit: number): StoredVersion[] {
    const found: StoredVersion[] = [];
    let before = beforeSeq;
    while (found.length < limit) {
      const wanted = limit - found.length;
      const rows = rowsBefore(select, before, wanted);
      found.push(...damage.readable('grove_versions', rows, ({ seq }) => String(seq), toStoredVersion));
      before = rows.at(-1)?.seq ?? 0;
      if (rows.length < wanted) break;
    }
    return found;
  }

  const payloadAt = (seq: number) => readAt(seq, toStoredVersion);

  function check(): readonly number[] {
    const damaged: number[] = [];
    let bytes = 0;
    for (const { seq } of seqs.all()) {
      const cell = readAt(seq, (row) => authenticCell(row, reading, connection.path, signedBy(seq)));
      if (cell === null) damaged.push(seq);
      bytes += cell?.canonical.length ?? 0;
      if (bytes >= checkedHistoryBytesMax) break;
    }
    return damaged;
  }

  function readAt<Read>(seq: number, readRow: (row: VersionColumns) => Read): Read | null {
    // Run the query inside the damage check too, because the row's page may be damaged.
    const read = () => {
      const row = selectOne.get(seq);
      return row === undefined ? null : readRow(row);
    };
    return damage.readable('grove_versions', [seq], String, read)[0] ?? null;
  }

  return {
    setAside: aside.read,
    setAsideHeads: aside.heads,
    setAsideAt: aside.find,
    putAside: (seq, { canonical, signature, leaderKey }, received_at, untilSeq) => {
      const { cell: payload, hash } = reading.cells.put(canonical);
      aside.keep([{ seq, payload, signature: hexToBytes(signature, 64), received_at, leaderKey }], untilSeq);
      if (payloadAt(seq)?.version.hash !== hash) return;
      removeOne.run(seq);
      pruner.recount();
    },
    history: ({ limit, beforeSeq }) =>
      readBefore(beforeSeq ?? Number.MAX_SAFE_INTEGER + 1, boundedLimit(limit, historyVersionsMax)),
    historyHeads: ({ limit, beforeSeq }) => {
      const read = (seq: number) => rowsBefore(selectHeads, seq, boundedLimit(limit, historyVersionsMax));
      return damage.readable('grove_versions', [beforeSeq], (seq) => `before ${seq}`, read).flat();
    },
    preparePayload: reading.cells.prepare,
    payloadAt,
    payloadBeside: (seq, similar) =>
      readAt(seq, (row) => {
        const { canonical, parsed } = authenticCell(row, reading, connection.path, signedBy(seq));
        const payload = parsed ?? parseBeside(similar, canonical) ?? parsePayload(canonical, connection.path);
        return { canonical, payload };
      }),
    mayHaveTrial: (seq) => {
      const read = () =>
        selectIfTrial.all(seq).some(({ payload }) => hasTrialMark(reading.cells.get(payload).canonical));
      return damage.readable('grove_versions', [seq], String, read)[0] ?? true;
    },
    check,
    replaceFrom: ({ version, signature, receivedAt }, payload) => {
      removeFrom.run(version.seq);
      insert.run(version.seq, payload, hexToBytes(signature, 64), receivedAt);
      pruner.recount();
    },
    // g[impl store.byte-exact] g[impl store.fork-replaces]
    keep: (commit, cell, signature) => {
      const statement = commit.replacesSameSeq ? replace : insert;
      const { seq } = commit.version;
      const loser = commit.replacesSameSeq ? selectOne.get(seq) : undefined;
      if (loser !== undefined) aside.keep([{ ...loser, leaderKey: commit.leaderKey }], seq);
      statement.run(commit.version.seq, cell, signature, commit.receivedAt);
      if (commit.replacesSameSeq) pruner.recount();
      pruner.added(commit, cell);
    },
    endTerm: (sharedUpTo, untilSeq) => {
      const rows = selectAfter.all(sharedUpTo).map((row) => ({ ...row, leaderKey: signedBy(row.seq) }));
      aside.keep(rows, untilSeq);
      formerLeaders.end(sharedUpTo, signedBy(sharedUpTo));
      removeAfter.run(sharedUpTo);
      pruner.recount();
    },
    retireWhile: pruner.retireWhile,
    recount: () => pruner.recount(),
    clear: () => {
      aside.clear();
      formerLeaders.clear();
      connection.execute('DELETE FROM grove_versions');
      pruner.recount();
    },
  };
}

function authenticCell(row: VersionColumns, reading: HistoryReading, path: string, key: string | null) {
  const cell = reading.cells.get(row.payload);
  if (reading.isAuthentic(cell.canonical, bytesToHex(row.signature), key)) return cell;
  throw damagedRow(path, 'the signature is not valid for the version');
}

function storedVersion(
  row: VersionColumns,
  reading: HistoryReading,
  path: string,
  leader_key: string | null,
): StoredVersion {
  const { canonical, hash, parsed } = authenticCell(row, reading, path, leader_key);
  const signature = bytesToHex(row.signature);
  const payload = parsed ?? parsePayload(canonical, path);
  const terms = readSuccession(payload);
  return {
    version: versionOf(terms.ok ? terms.value : {}, row.seq, hash),
    signed: { payload, signature, leader_key },
    receivedAt: row.received_at,
  };
}

/** `grove_former_leaders`: who signed the payloads from before the last change of leaders. */
function formerLeadersTable(connection: SqlConnection) {
  const select = connection.prepare<{ readonly leader_key: Uint8Array }>(
    'SELECT leader_key FROM grove_former_leaders WHERE until_seq >= ? ORDER BY until_seq LIMIT 1',
  );
  const forget = connection.prepare('DELETE FROM grove_former_leaders WHERE until_seq >= ?');
  const insert = connection.prepare('INSERT INTO grove_former_leaders (until_seq, leader_key) VALUES (?, ?)');

  return {
    /** The key of the former leader that signed version `seq`, or null if the current leader signed it. */
    keyAt: (seq: number) => {
      const row = select.get(seq);
      return row === undefined ? null : bytesToHex(row.leader_key);
    },
    end: (untilSeq: number, leaderKey: string | null) => {
      forget.run(untilSeq);
      if (leaderKey !== null) insert.run(untilSeq, hexToBytes(leaderKey, 32));
    },
    clear: () => connection.execute('DELETE FROM grove_former_leaders'),
  };
}

interface SetAsideColumns extends VersionColumns {
  readonly leader_key: Uint8Array | null;
  readonly until_seq: number;
}

/**
 * `grove_set_aside`: payloads that were once in force, but that the grove has since discarded, for example
 * because a new leader had missed them.
 */
function setAsideTable(connection: SqlConnection, reading: HistoryReading) {
  const { cells, damage } = reading;
  const selectWhere = (condition: string) =>
    connection.prepare<SetAsideColumns>(
      `SELECT seq, payload, signature, received_at, leader_key, until_seq FROM grove_set_aside ${condition}`,
    );
  const select = selectWhere('ORDER BY sequence DESC');
  const selectHeads = connection.prepare<SetAsideHead>(
    'SELECT seq, hash, until_seq AS untilSeq FROM grove_set_aside ORDER BY sequence DESC',
  );
  const selectBySeq = selectWhere('WHERE seq = ? ORDER BY sequence DESC LIMIT 1');
  // Finds a hash by its first digits. `g` sorts after every hex digit, so all hashes with the prefix lie
  // between the prefix itself and the prefix followed by `g`.
  const selectByHash = selectWhere("WHERE hash >= @hash AND hash < @hash || 'g' ORDER BY hash LIMIT 1");
  const insert = connection.prepare(
    `INSERT INTO grove_set_aside (seq, hash, payload, signature, leader_key, received_at, until_seq)
     VALUES (@seq, @hash, @payload, @signature, @leaderKey, @received_at, @untilSeq) ON CONFLICT (hash) DO NOTHING`,
  );
  // When old set-aside versions are deleted, the first version of each day stays, as it does in the history.
  // A thief who has the leader's key can cause the whole history to be set aside, and the operator then needs
  // a version from before the theft.
  const prune = connection.prepare(
    `DELETE FROM grove_set_aside WHERE sequence IN
       (SELECT sequence FROM
         (SELECT sequence, count(*) OVER newer AS versions, sum(length(payload)) OVER newer AS bytes
          FROM grove_set_aside WINDOW newer AS (ORDER BY sequence DESC))
        WHERE versions > ${setAsideMax} OR bytes > ?)
     AND sequence NOT IN
       (SELECT min(sequence) FROM grove_set_aside GROUP BY substr(received_at, 1, 10)
        ORDER BY substr(received_at, 1, 10) DESC LIMIT ${historyDays + 1})`,
  );

  const readable = (rows: readonly SetAsideColumns[]): SetAsideVersion[] =>
    damage.readable(
      'grove_set_aside',
      rows,
      ({ seq, until_seq }) => `${seq}, until ${until_seq}`,
      (row) => {
        const key = row.leader_key === null ? null : bytesToHex(row.leader_key);
        return { ...storedVersion(row, reading, connection.path, key), untilSeq: row.until_seq };
      },
    );

  return {
    read: () => readable(select.all()),
    heads: () => selectHeads.all(),
    find: (name: number | string) =>
      readable(typeof name === 'number' ? selectBySeq.all(name) : selectByHash.all({ hash: name }))[0] ??
      null,
    /** Sets versions aside. `rows` must be sorted newest first. */
    keep: (rows: readonly (VersionColumns & { readonly leaderKey: string | null })[], untilSeq: number) => {
      let largestBytes = 0;
      for (const row of rows.toReversed()) {
        const { hash, canonical } = cells.get(row.payload);
        largestBytes = Math.max(largestBytes, canonical.length);
        const leaderKey = row.leaderKey === null ? null : hexToBytes(row.leaderKey, 32);
        insert.run({ ...row, hash, leaderKey, untilSeq });
      }
      if (rows.length > 0) prune.run(setAsideBytesMaxOf(largestBytes));
    },
    clear: () => connection.execute('DELETE FROM grove_set_aside'),
  };
}

interface DatedVersion {
  readonly seq: number;
  /** `YYYY-MM-DD`, in UTC. */
  readonly day: string;
  readonly bytes: number;
}

interface Kept {
  versions: number;
  bytes: number;
  readonly daily: DatedVersion[];
  retiredSeq: number;
}

// g[impl store.history-bound] g[impl recovery.daily-versions]
/**
 * Keeps the history within its limits. It keeps running totals, because reading the history at each commit
 * would cost more than the commit itself.
 */
function historyPruner(connection: SqlConnection) {
  const total = connection.prepare<{ readonly versions: number; readonly bytes: number | null }>(
    'SELECT count(*) AS versions, sum(length(payload)) AS bytes FROM grove_versions',
  );
  const next = connection.prepare<DatedVersion>(
    'SELECT seq, substr(received_at, 1, 10) AS day, length(payload) AS bytes FROM grove_versions WHERE seq > ? ORDER BY seq LIMIT 1',
  );
  const drop = connection.prepare('DELETE FROM grove_versions WHERE seq = ?');

  /**
   * The number and size of the history's recent versions, or null when they have to be counted again. The
   * recent versions are those after `retiredSeq`. Up to `retiredSeq`, the history has already been thinned
   * out to one version a day.
   */
  let kept: Kept | null = null;
  /**
   * The numbers of the versions from which new leaders continued, one for each term. For example, a standby
   * takes over from version 7, and version 8 of the old leader is discarded. The changes that were lost are
   * found by comparing version 8 with version 7. So these versions are never deleted, however old they are.
   */
  let bases: readonly (number | undefined)[] = [];

  function count(): Kept {
    const { versions = 0, bytes = 0 } = total.get() ?? {};
    return { versions, bytes: bytes ?? 0, daily: [], retiredSeq: 0 };
  }

  /**
   * Thins out the history by one version. The history has two parts: all recent versions, and one version a
   * day from before those. This takes the oldest recent version, and keeps it as the version of its day. If
   * that day already has one, the version is deleted instead.
   *
   * Daily versions from before `firstDay` are deleted too. Only the newest of them stays, because it was
   * still in force on `firstDay`. If the leader's key is stolen in a grove that seldom changes, that may be
   * the only version from before the theft.
   */
  function retire(rows: Kept, firstDay: string): void {
    const { daily } = rows;
    const leaving = next.get(rows.retiredSeq);
    rows.versions -= 1;
    if (leaving === undefined) return;
    rows.bytes -= leaving.bytes;
    rows.retiredSeq = leaving.seq;
    const isSpare = leaving.day >= firstDay && leaving.day === daily.at(-1)?.day;
    if (!isSpare) daily.push(leaving);
    const old = daily.filter(({ day }) => day < firstDay).length;
    const outdated = daily.splice(0, Math.max(old - 1, daily.length - historyDays - 1, 0));
    for (const { seq } of isSpare ? [leaving, ...outdated] : outdated)
      if (!bases.includes(seq)) drop.run(seq);
  }

  return {
    added: ({ canonical, payload, receivedAt }: PayloadCommit, { length: bytes }: Uint8Array) => {
      const bytesMax = historyBytesMaxOf(payload?.capacity?.bytes);
      // Also limit the number of versions by their uncompressed size, because a listing of the history may
      // have to decompress them all.
      const versionsMax = Math.min(historyVersionsMax, Math.floor(bytesMax / canonical.length));
      bases = (payload?.terms ?? []).map(({ after }) => after?.seq);
      kept = kept === null ? count() : { ...kept, versions: kept.versions + 1, bytes: kept.bytes + bytes };
      while (kept.versions > (kept.bytes > bytesMax ? 1 : versionsMax)) retire(kept, firstDayAt(receivedAt));
    },
    retireWhile: (isNeeded: () => boolean, at: string) => {
      for (const rows = count(); rows.versions > 1 && isNeeded();) retire(rows, firstDayAt(at));
    },
    recount: () => {
      kept = null;
    },
  };
}

/** The earliest day, as `YYYY-MM-DD`, whose first version the history still keeps at the time `at`. */
function firstDayAt(at: string): string {
  return formatTimestamp((parseTimestamp(at) ?? 0) - (historyDays - 1) * dayMs).slice(0, 10);
}
