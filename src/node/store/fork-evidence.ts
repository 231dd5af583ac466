/**
 * `grove_fork_evidence`: the proof of forks. A fork arises when the leader signs a second payload with a
 * version number that it has already used.
 */
import type { ForkEvidence, GroveStore } from '../ports/store.ts';
import { forkEvidenceMax } from '../protocol/index.ts';
import type { SignedPayload } from '../protocol/types.ts';
import type { DamageReport } from './damage.ts';
import type { SqlConnection } from './database.ts';
import { columnsToSigned, type SignedColumns, signedToColumns } from './encoding.ts';
import { type Writes, write } from './write-needs.ts';

type EvidenceColumns = SignedColumns & Omit<ForkEvidence, 'signed'>;

export interface ForkEvidenceTable extends Pick<GroveStore, 'forkEvidence'>, Writes<'keepForkEvidence'> {
  clear(): void;
}

// g[impl store.fork-evidence]
export function forkEvidenceTable(connection: SqlConnection, damage: DamageReport): ForkEvidenceTable {
  const select = connection.prepare<EvidenceColumns>(
    `SELECT seq, hash, payload, signature, leader_key, peer_fingerprint AS peerFingerprint, seen_at AS seenAt
     FROM grove_fork_evidence ORDER BY sequence`,
  );
  const insert = connection.prepare(
    `INSERT INTO grove_fork_evidence (seq, hash, payload, signature, leader_key, peer_fingerprint, seen_at)
     VALUES (@seq, @hash, @payload, @signature, @leader_key, @peerFingerprint, @seenAt)
     ON CONFLICT (seq, hash) DO NOTHING`,
  );
  const prune = connection.prepare(
    `DELETE FROM grove_fork_evidence WHERE sequence IN
       (SELECT sequence FROM grove_fork_evidence ORDER BY sequence DESC LIMIT -1 OFFSET ${forkEvidenceMax})`,
  );

  /**
   * The parsed payloads, by hash. They are cached because every status request reads the evidence, and
   * parsing one large payload strictly takes 20 ms.
   */
  const parsed = new Map<string, SignedPayload>();

  return {
    forkEvidence: () =>
      damage.readable(
        'grove_fork_evidence',
        select.all(),
        ({ seq, hash }) => `${seq} ${hash}`,
        ({ payload, signature, leader_key, ...row }) => {
          const read = () => columnsToSigned({ payload, signature, leader_key }, connection.path);
          return { ...row, signed: parsed.getOrInsertComputed(row.hash, read) };
        },
      ),
    keepForkEvidence: write('plain', (evidence) => {
      connection.write(() => {
        for (const { seq, hash, signed, peerFingerprint, seenAt } of evidence) {
          insert.run({ seq, hash, ...signedToColumns(signed), peerFingerprint, seenAt });
        }
        if (prune.run() > 0) parsed.clear();
      });
    }),
    clear: () => {
      connection.execute('DELETE FROM grove_fork_evidence');
      parsed.clear();
    },
  };
}
