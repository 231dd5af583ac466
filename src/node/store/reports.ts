/**
 * `grove_reports`: the newest report of each member, stored so that the node still has it after a restart.
 */
import type { GroveStore, ReportRow } from '../ports/store.ts';
import { type Chunks, chunksOf, reportText, withChunks } from '../protocol/index.ts';
import type { Report } from '../protocol/types.ts';
import type { DamageReport } from './damage.ts';
import type { Connections } from './database.ts';
import { parseJson } from './encoding.ts';
import { type Writes, write } from './write-needs.ts';

interface ReportColumns {
  readonly fingerprint: string;
  readonly report_json: string;
  readonly chunks_json: string;
  readonly heard_at: string;
  readonly since: string;
  readonly first_seq: number | null;
}

export interface ReportsTable extends Pick<GroveStore, 'reports'>, Writes<'keepReports'> {
  /** Deletes the reports of removed members, as part of a payload's transaction. */
  forget(removed: readonly string[]): void;
}

// g[impl store.reports]
export function reportsTable({ durable, relaxed }: Connections, damage: DamageReport): ReportsTable {
  // Read only the reports of current members, which are the peers with a label. A report may have been
  // written after its author was removed.
  const select = relaxed.prepare<ReportColumns>(
    `SELECT fingerprint, report_json, chunks_json, heard_at, since, first_seq FROM grove_reports
       JOIN grove_peers USING (fingerprint) WHERE label IS NOT NULL ORDER BY fingerprint`,
  );
  const upsert = relaxed.prepare(
    `INSERT INTO grove_reports (fingerprint, count, report_json, chunks_json, heard_at, since, first_seq)
     VALUES (@fingerprint, @count, @reportJson, @chunksJson, @heardAt, @since, @firstSeq)
     ON CONFLICT (fingerprint) DO UPDATE SET count = excluded.count, report_json = excluded.report_json,
       chunks_json = excluded.chunks_json, heard_at = excluded.heard_at, since = excluded.since,
       first_seq = excluded.first_seq
     WHERE excluded.count >= count`,
  );
  const remove = durable.prepare('DELETE FROM grove_reports WHERE fingerprint = ?');

  return {
    reports: () =>
      damage.readable(
        'grove_reports',
        select.all(),
        ({ fingerprint }) => fingerprint,
        ({ fingerprint, report_json, chunks_json, heard_at: heardAt, since, first_seq }): ReportRow => {
          const chunks = parseJson<Chunks>(chunks_json, relaxed.path);
          const report = withChunks(parseJson<Report>(report_json, relaxed.path), chunks);
          return { fingerprint, report, heardAt, since, ...(first_seq !== null && { firstSeq: first_seq }) };
        },
      ),
    keepReports: write('droppable', (rows) => {
      relaxed.write(() => {
        for (const { fingerprint, report, heardAt, since, firstSeq = null } of rows) {
          const [reportJson, chunksJson] = [reportText(report), JSON.stringify(chunksOf(report))];
          upsert.run({ fingerprint, count: report.count, reportJson, chunksJson, heardAt, since, firstSeq });
        }
      });
    }),
    forget: (removed) => {
      for (const fingerprint of removed) remove.run(fingerprint);
    },
  };
}
