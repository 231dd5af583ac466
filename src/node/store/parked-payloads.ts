/**
 * `grove_parked_payloads`: verified payloads that are not applied, because their date or their number is too
 * far ahead. They wait until their date has come, or until an operator acts.
 */

import type { GroveStore, ParkedPayload } from '../ports/store.ts';
import { isLater, parkedPayloadsMax, versionFrom } from '../protocol/index.ts';
import type { VersionId } from '../protocol/types.ts';
import type { DamageReport } from './damage.ts';
import type { SqlConnection } from './database.ts';
import { columnsToSigned, type SignedColumns, signedToColumns } from './encoding.ts';
import { type Writes, write } from './write-needs.ts';

type ParkedColumns = SignedColumns &
  Omit<ParkedPayload, 'signed' | 'termChain'> & { readonly line: string | null };

export interface ParkedPayloadsTable extends Pick<GroveStore, 'parked'>, Writes<'park'> {
  /**
   * Deletes the parked payloads that are the same as the applied version or older. It runs as part of that
   * version's transaction.
   */
  forgetOvertaken(applied: VersionId): void;
  /**
   * Called after a rollback, which may have brought deleted payloads back, so that the table is read again.
   */
  reread(): void;
}

// g[impl store.parked]
export function parkedPayloadsTable(connection: SqlConnection, damage: DamageReport): ParkedPayloadsTable {
  const select = connection.prepare<ParkedColumns>(
    `SELECT hash, seq, line, payload, signature, leader_key, reason, peer_fingerprint AS peerFingerprint,
       parked_at AS parkedAt FROM grove_parked_payloads ORDER BY sequence`,
  );
  const insert = connection.prepare(
    `INSERT INTO grove_parked_payloads (hash, seq, line, payload, signature, leader_key, reason, peer_fingerprint, parked_at)
     VALUES (@hash, @seq, @line, @payload, @signature, @leader_key, @reason, @peerFingerprint, @parkedAt)
     ON CONFLICT (hash) DO UPDATE SET reason = excluded.reason`,
  );
  const prune = connection.prepare(
    `DELETE FROM grove_parked_payloads WHERE sequence IN
       (SELECT sequence FROM grove_parked_payloads ORDER BY sequence DESC LIMIT -1 OFFSET ${parkedPayloadsMax})`,
  );
  const remove = connection.prepare('DELETE FROM grove_parked_payloads WHERE hash = ?');
  const any = connection.prepare('SELECT 1 FROM grove_parked_payloads LIMIT 1');
  const selectVersions = connection.prepare<Pick<ParkedColumns, 'hash' | 'seq' | 'line'>>(
    'SELECT hash, seq, line FROM grove_parked_payloads',
  );

  /** True when the table is known to be empty, which saves reading it. */
  let isEmpty = false;

  return {
    parked: () =>
      damage.readable(
        'grove_parked_payloads',
        isEmpty ? [] : select.all(),
        ({ hash }) => hash,
        (row) => ({
          ...versionFrom(row.line, row.seq, row.hash),
          signed: columnsToSigned(row, connection.path),
          reason: row.reason,
          peerFingerprint: row.peerFingerprint,
          parkedAt: row.parkedAt,
        }),
      ),
    park: write('plain', ({ termChain = null, signed, ...columns }) => {
      isEmpty = false;
      connection.write(() => {
        insert.run({ ...columns, line: termChain, ...signedToColumns(signed) });
        prune.run();
      });
    }),
    forgetOvertaken: (applied) => {
      if (isEmpty) return;
      for (const { hash, seq, line: termChain } of selectVersions.all()) {
        if (hash === applied.hash || isLater(applied, versionFrom(termChain, seq, hash))) remove.run(hash);
      }
      isEmpty = any.get() === undefined;
    },
    reread: () => {
      isEmpty = false;
    },
  };
}
