/** `grove_versions`: the newest payloads, byte for byte. */
import type { GroveStore, PayloadCommit, StoredVersion, VersionHead } from '../ports/store.ts';
import { readSuccession, versionOf } from '../protocol/index.ts';
import type { Authentic } from './authentic.ts';
import type { DamageReport } from './damage.ts';
import type { Connection } from './database.ts';
import { bytesToHex, damagedRow, hexToBytes, type PayloadCells, parsePayload } from './encoding.ts';
import { boundedLimit, historyBytesMax, historyVersionsMax, setAsideMax } from './limits.ts';

interface VersionColumns {
  readonly seq: number;
  readonly payload: Uint8Array;
  readonly signature: Uint8Array;
  readonly received_at: string;
}

export interface HistoryTable
  extends Pick<GroveStore, 'history' | 'historyHeads' | 'payloadAt' | 'setAside'> {
  /** `cell` and `signature` are the commit's payload and signature as the columns take them. */
  keep(commit: PayloadCommit, cell: Uint8Array, signature: Uint8Array): void;
  /**
   * Called when another leader's terms begin with payload `untilSeq`. They build on payload `sharedUpTo`, and stored
   * payloads after it are set aside.
   */
  endTerm(sharedUpTo: number, untilSeq: number): void;
  /** Reads every version once, and returns the numbers of the damaged ones. */
  check(): readonly number[];
  /** Deletes all versions from this number on, and inserts this version. */
  replaceFrom(commit: PayloadCommit, cell: Uint8Array): void;
  /** Called after a rollback, which makes the cached number of rows stale. */
  recount(): void;
  clear(): void;
}

export interface HistoryReading {
  readonly cells: PayloadCells;
  readonly isAuthentic: Authentic;
  /** Versions with a wrong hash or signature are skipped. */
  readonly damage: DamageReport;
}

/** `leaderKey` gives the key of the leader in force, which signed all versions that name no other. */
export function historyTable(
  connection: Connection,
  reading: HistoryReading,
  leaderKey: () => string | null,
): HistoryTable {
  const { damage } = reading;
  const columns = 'seq, payload, signature, received_at';
  const select = connection.prepare<VersionColumns>(
    `SELECT ${columns} FROM grove_versions WHERE seq < ? ORDER BY seq DESC LIMIT ?`,
  );
  const selectOne = connection.prepare<VersionColumns>(`SELECT ${columns} FROM grove_versions WHERE seq = ?`);
  const insert = connection.prepare(`INSERT OR IGNORE INTO grove_versions (${columns}) VALUES (?, ?, ?, ?)`);
  const replace = connection.prepare(
    `INSERT OR REPLACE INTO grove_versions (${columns}) VALUES (?, ?, ?, ?)`,
  );
  const formerLeaders = formerLeadersTable(connection);
  const removeAfter = connection.prepare('DELETE FROM grove_versions WHERE seq > ?');
  const removeFrom = connection.prepare('DELETE FROM grove_versions WHERE seq >= ?');
  const seqs = connection.prepare<Pick<VersionColumns, 'seq'>>('SELECT seq FROM grove_versions');
  const aside = setAsideTable(connection, reading);
  const clear = connection.prepare('DELETE FROM grove_versions');
  const pruner = historyPruner(connection);

  function toStoredVersion(row: VersionColumns): StoredVersion {
    return storedVersion(row, reading, connection.path, formerLeaders.keyAt(row.seq) ?? leaderKey());
  }

  /** Continues behind damaged versions, so that a damaged version does not look like the end of the history. */
  function readBefore(beforeSeq: number, limit: number): StoredVersion[] {
    const found: StoredVersion[] = [];
    let before = beforeSeq;
    while (found.length < limit) {
      const wanted = limit - found.length;
      const rows = select.all(before, wanted);
      found.push(...damage.readable('grove_versions', rows, ({ seq }) => String(seq), toStoredVersion));
      before = rows.at(-1)?.seq ?? 0;
      if (rows.length < wanted) break;
    }
    return found;
  }

  function payloadAt(seq: number): StoredVersion | null {
    // Reading is part of it: the page of the row may be damaged.
    const read = () => {
      const row = selectOne.get(seq);
      return row === undefined ? null : toStoredVersion(row);
    };
    return damage.readable('grove_versions', [seq], String, read)[0] ?? null;
  }

  return {
    setAside: aside.read,
    history: ({ limit, beforeSeq }) =>
      readBefore(beforeSeq ?? Number.MAX_SAFE_INTEGER + 1, boundedLimit(limit, historyVersionsMax)),
    historyHeads: headsReader(connection, damage),
    payloadAt,
    // Reads row by row: the whole history may be large.
    check: () => seqs.all().flatMap(({ seq }) => (payloadAt(seq) === null ? [seq] : [])),
    replaceFrom: ({ version, signature, receivedAt }, payload) => {
      removeFrom.run(version.seq);
      insert.run(version.seq, payload, hexToBytes(signature, 64), receivedAt);
      pruner.recount();
    },
    // g[impl store.byte-exact] g[impl store.fork-replaces]
    keep: (commit, cell, signature) => {
      const statement = commit.replacesSameSeq ? replace : insert;
      statement.run(commit.version.seq, cell, signature, commit.receivedAt);
      if (commit.replacesSameSeq) pruner.recount();
      pruner.added(commit.canonical.length);
    },
    endTerm: (sharedUpTo, untilSeq) => {
      const signedBy = (seq: number) => formerLeaders.keyAt(seq) ?? leaderKey();
      const rows = select.all(Number.MAX_SAFE_INTEGER + 1, historyVersionsMax);
      aside.keep(
        rows.filter(({ seq }) => seq > sharedUpTo).map((row) => ({ ...row, leaderKey: signedBy(row.seq) })),
        untilSeq,
      );
      formerLeaders.end(sharedUpTo, signedBy(sharedUpTo));
      removeAfter.run(sharedUpTo);
      pruner.recount();
    },
    recount: () => pruner.recount(),
    clear: () => {
      aside.clear();
      formerLeaders.clear();
      clear.run();
      pruner.recount();
    },
  };
}

function headsReader(connection: Connection, damage: DamageReport): GroveStore['historyHeads'] {
  const select = connection.prepare<VersionHead>(
    `SELECT seq, lower(hex(signature)) AS signature, received_at AS receivedAt FROM grove_versions
     WHERE seq < ? ORDER BY seq DESC LIMIT ?`,
  );
  return ({ limit, beforeSeq }) =>
    damage
      .readable(
        'grove_versions',
        [beforeSeq],
        (seq) => `before ${seq}`,
        (seq) => select.all(seq, boundedLimit(limit, historyVersionsMax)),
      )
      .flat();
}

function storedVersion(
  row: VersionColumns,
  { cells, isAuthentic }: HistoryReading,
  path: string,
  leader_key: string | null,
): StoredVersion {
  const { canonical, hash, parsed } = cells.get(row.payload);
  const signature = bytesToHex(row.signature);
  if (!isAuthentic(canonical, signature, leader_key))
    throw damagedRow(path, 'the signature is not valid for the payload');
  const payload = parsed ?? parsePayload(canonical, path);
  const terms = readSuccession(payload);
  return {
    version: versionOf(terms.ok ? terms.value : {}, row.seq, hash),
    signed: { payload, signature, leader_key },
    receivedAt: row.received_at,
  };
}

/** `grove_former_leaders`: who signed the payloads from before the last change of leaders. */
function formerLeadersTable(connection: Connection) {
  const select = connection.prepare<{ readonly leader_key: Uint8Array }>(
    'SELECT leader_key FROM grove_former_leaders WHERE until_seq >= ? ORDER BY until_seq LIMIT 1',
  );
  const forget = connection.prepare('DELETE FROM grove_former_leaders WHERE until_seq >= ?');
  const insert = connection.prepare('INSERT INTO grove_former_leaders (until_seq, leader_key) VALUES (?, ?)');
  const clear = connection.prepare('DELETE FROM grove_former_leaders');

  return {
    /** Null: the leader in force. */
    keyAt: (seq: number) => {
      const row = select.get(seq);
      return row === undefined ? null : bytesToHex(row.leader_key);
    },
    end: (untilSeq: number, leaderKey: string | null) => {
      forget.run(untilSeq);
      if (leaderKey !== null) insert.run(untilSeq, hexToBytes(leaderKey, 32));
    },
    clear: () => {
      clear.run();
    },
  };
}

interface SetAsideColumns extends VersionColumns {
  readonly leader_key: Uint8Array | null;
  readonly until_seq: number;
}

/** `grove_set_aside`: payloads that were in force here, and that the grove went on without. */
function setAsideTable(connection: Connection, reading: HistoryReading) {
  const { cells, damage } = reading;
  const select = connection.prepare<SetAsideColumns>(
    `SELECT seq, payload, signature, received_at, leader_key, until_seq FROM grove_set_aside
     ORDER BY sequence DESC`,
  );
  const insert = connection.prepare(
    `INSERT INTO grove_set_aside (seq, hash, payload, signature, leader_key, received_at, until_seq)
     VALUES (@seq, @hash, @payload, @signature, @leaderKey, @receivedAt, @untilSeq) ON CONFLICT (hash) DO NOTHING`,
  );
  const prune = connection.prepare(
    `DELETE FROM grove_set_aside WHERE sequence IN
       (SELECT sequence FROM grove_set_aside ORDER BY sequence DESC LIMIT -1 OFFSET ${setAsideMax})`,
  );
  const clear = connection.prepare('DELETE FROM grove_set_aside');

  return {
    read: () =>
      damage.readable(
        'grove_set_aside',
        select.all(),
        ({ seq, until_seq }) => `${seq}, until ${until_seq}`,
        (row) => {
          const key = row.leader_key === null ? null : bytesToHex(row.leader_key);
          return { ...storedVersion(row, reading, connection.path, key), untilSeq: row.until_seq };
        },
      ),
    /** `rows` are the newest first. */
    keep: (rows: readonly (VersionColumns & { readonly leaderKey: string | null })[], untilSeq: number) => {
      for (const row of [...rows].reverse()) {
        insert.run({
          seq: row.seq,
          hash: cells.get(row.payload).hash,
          payload: row.payload,
          signature: row.signature,
          leaderKey: row.leaderKey === null ? null : hexToBytes(row.leaderKey, 32),
          receivedAt: row.received_at,
          untilSeq,
        });
      }
      if (rows.length > 0) prune.run();
    },
    clear: () => {
      clear.run();
    },
  };
}

// g[impl store.history-bound]
/** Counts what is kept instead of looking at it: reading the history with each commit costs more than the commit. */
function historyPruner(connection: Connection): { added(bytes: number): void; recount(): void } {
  const total = connection.prepare<{ readonly versions: number; readonly bytes: number | null }>(
    'SELECT count(*) AS versions, sum(length(payload)) AS bytes FROM grove_versions',
  );
  const dropOldest = connection.prepare(
    'DELETE FROM grove_versions WHERE seq = (SELECT min(seq) FROM grove_versions)',
  );
  const sizes = connection.prepare<{ readonly seq: number; readonly bytes: number }>(
    'SELECT seq, length(payload) AS bytes FROM grove_versions ORDER BY seq DESC',
  );
  const dropUpTo = connection.prepare('DELETE FROM grove_versions WHERE seq <= ?');

  /** `bytes` is an upper bound. Null: not known. */
  let kept: { versions: number; bytes: number } | null = null;

  function count(): { versions: number; bytes: number } {
    const { versions = 0, bytes = 0 } = total.get() ?? {};
    return { versions, bytes: bytes ?? 0 };
  }

  function dropBeyondBytes(): void {
    let bytes = 0;
    for (const version of sizes.all()) {
      bytes += version.bytes;
      if (bytes <= historyBytesMax) continue;
      dropUpTo.run(version.seq);
      return;
    }
  }

  return {
    added: (bytes) => {
      kept = kept === null ? count() : { versions: kept.versions + 1, bytes: kept.bytes + bytes };
      for (; kept.versions > historyVersionsMax; kept.versions -= 1) dropOldest.run();
      if (kept.bytes <= historyBytesMax) return;
      dropBeyondBytes();
      kept = count();
    },
    recount: () => {
      kept = null;
    },
  };
}
