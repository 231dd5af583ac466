/** `grove_release_records` and `grove_release_texts`: the releases to which a rollback can return. */

import type { DamageReport } from '../../../node/store/damage.ts';
import type { SqlConnection } from '../../../node/store/database.ts';
import { parseJson } from '../../../node/store/encoding.ts';
import { type Declared, reads, write } from '../../../node/store/write-needs.ts';
import type { ReleaseLogProgress, ReleaseLogStep, ReleaseStore } from '../ports/release-store.ts';
import { type ReleaseLog, recordedEntries } from '../rules/release-log.ts';

/** `put` and `clear` are part of the caller's transaction. */
export interface ReleasesTable extends Declared<ReleaseStore> {
  put(step: ReleaseLogStep): void;
  clear(): void;
}

/** The logs of apps that are set nowhere any more. The oldest go first. */
const endedAppsMax = 64;

export function releasesTable(connection: SqlConnection, damage: DamageReport): ReleasesTable {
  const select = connection.prepare<{ readonly json: string }>(
    'SELECT json FROM grove_release_records WHERE app = ?',
  );
  const selectApps = connection.prepare<{ readonly app: string }>(
    "SELECT app FROM grove_release_records WHERE app != ''",
  );
  const selectText = connection.prepare<{ readonly value: string }>(
    'SELECT value FROM grove_release_texts WHERE app = ? AND digest = ?',
  );
  const replace = connection.prepare(
    `INSERT INTO grove_release_records VALUES (?, ?, ?)
     ON CONFLICT DO UPDATE SET ended_seq = excluded.ended_seq, json = excluded.json WHERE json != excluded.json`,
  );
  const insertText = connection.prepare('INSERT OR IGNORE INTO grove_release_texts VALUES (?, ?, ?)');
  const pruneTexts = connection.prepare(
    'DELETE FROM grove_release_texts WHERE app = ? AND digest NOT IN (SELECT value FROM json_each(?))',
  );
  const pruneEnded = connection.prepare<{ readonly app: string }>(
    `DELETE FROM grove_release_records WHERE app IN (SELECT app FROM grove_release_records
       WHERE ended_seq NOT NULL ORDER BY ended_seq DESC LIMIT -1 OFFSET ${endedAppsMax}) RETURNING app`,
  );
  const read = <Row>(app: string) =>
    damage.readable(
      'grove_release_records',
      select.all(app),
      () => app,
      ({ json }) => parseJson<Row>(json, connection.path),
    )[0] ?? null;
  const put = ({ progress, apps }: ReleaseLogStep) => {
    replace.run('', null, JSON.stringify(progress));
    for (const { app, releaseLog: log, texts } of apps) {
      replace.run(app, texts.size === 0 ? progress.seq : null, JSON.stringify(log));
      for (const [digest, text] of texts) insertText.run(app, digest, text);
      pruneTexts.run(app, JSON.stringify(recordedEntries(log).map(({ valueDigest }) => valueDigest)));
    }
    if (apps.length > 0) for (const { app } of pruneEnded.all()) pruneTexts.run(app, '[]');
  };
  return {
    ...reads({
      progress: () => read<ReleaseLogProgress>(''),
      apps: () => selectApps.all().map(({ app }) => app),
      releaseLog: (app: string) => read<ReleaseLog>(app),
      text: (app: string, digest: string) => selectText.get(app, digest)?.value ?? null,
    }),
    keep: write('plain', (step) => connection.writeUnflushed(() => put(step))),
    put,
    clear: () => connection.execute('DELETE FROM grove_release_records; DELETE FROM grove_release_texts'),
  };
}
