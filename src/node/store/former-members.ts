/**
 * Two tables about members that have lost access:
 * - `grove_former_members` lists removed members. Each row has the number of the payload that removed the
 *   member, and the secrets that the member could read.
 * - `grove_former_readers` lists the secrets that members could read until they left a group, or ceased to be
 *   the leader or a standby.
 */
import type { GroveStore } from '../ports/store.ts';
import type { Exposure } from '../protocol/index.ts';
import type { SqlConnection } from './database.ts';
import { formerMembersMax } from './limits.ts';

/**
 * The size limit for the list of secrets that a removed member could read. A longer list is not stored, and
 * the node then assumes that the member may have read any secret.
 */
const exposureCharactersMax = 4_096;
/**
 * The most rows in `grove_former_readers`, which records members that lost access to secrets by leaving a
 * group or a role. The limit is twice the members of a full grove.
 */
const formerReadersMax = 4_096;

export interface FormerMembersTable extends Pick<GroveStore, 'formerMembers' | 'exposures'> {
  /** Remembers the members that a payload removed, and forgets former members that it lists again. */
  update(change: {
    removed: readonly string[];
    members: readonly string[];
    seq: number;
    exposures?: readonly Exposure[] | undefined;
  }): void;
  /**
   * Records which secrets members could read until they left a group, or ceased to be the leader or a
   * standby.
   */
  noteFormerReaders(exposures: readonly Exposure[]): void;
}

export function formerMembersTable(connection: SqlConnection): FormerMembersTable {
  const select = connection.prepare<{ readonly fingerprint: string; readonly removedAtSeq: number }>(
    `SELECT fingerprint, removed_at_seq AS removedAtSeq FROM grove_former_members
     ORDER BY removed_at_seq, fingerprint`,
  );
  const remember = connection.prepare(
    `INSERT INTO grove_former_members (fingerprint, removed_at_seq) VALUES (?, ?)
     ON CONFLICT (fingerprint) DO UPDATE SET removed_at_seq = excluded.removed_at_seq`,
  );
  const record = connection.prepare('UPDATE grove_former_members SET exposure = ? WHERE fingerprint = ?');
  const selectExposures = connection.prepare<{ readonly exposure: string }>(
    `SELECT exposure FROM grove_former_members WHERE json_valid(exposure)
     UNION ALL SELECT exposure FROM grove_former_readers WHERE json_valid(exposure)`,
  );
  const forgetListed = connection.prepare(
    'DELETE FROM grove_former_members WHERE fingerprint IN (SELECT value FROM json_each(?))',
  );
  const prune = connection.prepare(
    `DELETE FROM grove_former_members WHERE fingerprint IN (SELECT fingerprint FROM grove_former_members
       ORDER BY removed_at_seq DESC, fingerprint DESC LIMIT -1 OFFSET ${formerMembersMax})`,
  );
  const rememberReader = connection.prepare('INSERT INTO grove_former_readers (exposure) VALUES (?)');
  const pruneReaders = connection.prepare(
    `DELETE FROM grove_former_readers WHERE id <= (SELECT max(id) FROM grove_former_readers) - ${formerReadersMax}`,
  );

  return {
    formerMembers: () => select.all(),
    exposures: () => selectExposures.all().map(({ exposure }) => JSON.parse(exposure)),
    // g[impl store.former-members]
    update: ({ removed, members, seq, exposures = [] }) => {
      for (const fingerprint of removed) remember.run(fingerprint, seq);
      // g[impl secret.exposure-recorded]
      for (const exposure of exposures) {
        const text = JSON.stringify(exposure);
        if (text.length <= exposureCharactersMax) record.run(text, exposure.fingerprint);
      }
      forgetListed.run(JSON.stringify(members));
      if (removed.length > 0) prune.run();
    },
    // g[impl secret.left-group] g[impl secret.former-roles]
    noteFormerReaders: (exposures) => {
      for (const exposure of exposures) rememberReader.run(JSON.stringify(exposure));
      if (exposures.length > 0) pruneReaders.run();
    },
  };
}
