/**
 * `grove_floors`: for each grove that this node has left, the highest version number that it saw there (the
 * floor). It protects against a rollback if the node joins that grove again.
 */

import type { GroveFloor, GroveStore } from '../ports/store.ts';
import { isLater, versionFrom } from '../protocol/index.ts';
import type { VersionId } from '../protocol/types.ts';
import type { SqlConnection } from './database.ts';
import { bytesToUuid, uuidToBytes } from './encoding.ts';
import { floorsMax } from './limits.ts';

export interface FloorsTable extends Pick<GroveStore, 'floor'> {
  /** Stores a floor, unless a higher one is already stored for that grove. */
  keep(floor: GroveFloor): void;
  /** The floor that was added to the table last, or null if the table is empty. */
  last(): GroveFloor | null;
}

export function floorsTable(connection: SqlConnection): FloorsTable {
  const select = connection.prepare<{ readonly seqMax: number; readonly line: string | null }>(
    'SELECT seq_max AS seqMax, line FROM grove_floors WHERE grove_id = ? AND leader_fingerprint = ?',
  );
  const newest = connection.prepare<{ readonly groveId: Uint8Array; readonly beginner: string }>(
    'SELECT grove_id AS groveId, leader_fingerprint AS beginner FROM grove_floors ORDER BY sequence DESC LIMIT 1',
  );
  const upsert = connection.prepare(
    `INSERT INTO grove_floors (grove_id, leader_fingerprint, seq_max, line) VALUES (?, ?, ?, ?)
     ON CONFLICT (grove_id, leader_fingerprint) DO UPDATE SET seq_max = excluded.seq_max, line = excluded.line`,
  );
  const prune = connection.prepare(
    `DELETE FROM grove_floors WHERE sequence IN
       (SELECT sequence FROM grove_floors ORDER BY sequence DESC LIMIT -1 OFFSET ${floorsMax})`,
  );

  const floor: FloorsTable['floor'] = (groveId, leaderFingerprint) => {
    const row = select.get(uuidToBytes(groveId), leaderFingerprint);
    return row === undefined ? null : floorAt(groveId, leaderFingerprint, versionFrom(row.line, row.seqMax));
  };

  return {
    floor,
    last: () => {
      const row = newest.get();
      return row === undefined ? null : floor(bytesToUuid(row.groveId), row.beginner);
    },
    // g[impl store.floor]
    keep: ({ groveId, leaderFingerprint, seqMax, line: termChain }) => {
      const kept = floor(groveId, leaderFingerprint);
      if (kept !== null && !isLater(versionFrom(termChain, seqMax), versionFrom(kept.line, kept.seqMax)))
        return;
      upsert.run(uuidToBytes(groveId), leaderFingerprint, seqMax, termChain ?? null);
      prune.run();
    },
  };
}

/**
 * Builds a grove's floor, which records the given version as the highest one that the node has seen. The
 * grove is identified by its id together with the fingerprint of its founder, or of its recovery key.
 */
export function floorAt(
  groveId: string,
  leaderFingerprint: string,
  { seq, termChain }: VersionId,
): GroveFloor {
  return { groveId, leaderFingerprint, seqMax: seq, ...(termChain !== undefined && { line: termChain }) };
}
