/** Apps in a database of version 0.2.0, in each state that it knew. */
import { join } from 'node:path';
import SqliteDatabase from 'better-sqlite3';
import { expect, it, onTestFinished } from 'vitest';
import { openDeployStore } from '../../../src/deploy/store/index.ts';
import { readMigrations } from '../../../src/node/store/migrate.ts';
import { temporaryDirectory } from './temporary-directory.ts';

const link = { fingerprint: 'ab', address: '10.0.0.1:7891', needsInbound: true };
const subject = { generation: 3, revision: 1, link, unknowns: 1 };
const change = { ...subject, starts: 0 };
const cause = { step: 'link', message: 'no connection', exitCode: null, direction: 'outbound' };
const undoing = { trial: { ...change, phase: 'undoing', cause, isBad: true } };
const undone = { undone: { ...subject, cause, isInDoubt: true, templates: '1.2' } };
const failedUndo = { is: 'undoing', change, cause, isBad: true, failures: 1 };
const remembered = { is: 'undone', change, cause, retry: 'when-linked', templates: '1.2' };
const cancelled = 'cancelled by an operator';

interface Earlier {
  readonly safety?: object;
  readonly held?: string;
  /** Given for an app whose values are the confirmed ones. */
  readonly owed?: string;
  readonly reasons?: readonly string[];
}

const apps: { readonly [name: string]: readonly [Earlier, object] } = {
  idle: [{}, { is: 'settled' }],
  'on-hold': [{ safety: { hold: { until: null } } }, { is: 'settled' }],
  cancelled: [{ held: cancelled }, { is: 'stopped', why: cancelled, resumes: { is: 'settled' } }],
  changing: [
    { safety: { trial: { ...change, phase: 'changing', isInherited: true } } },
    { is: 'changing', change, isInherited: true },
  ],
  probation: [
    { safety: { trial: { ...change, phase: 'probation' } } },
    { is: 'probation', change, isRepair: false },
  ],
  undoing: [{ safety: undoing }, { ...failedUndo, failures: 0 }],
  'undo-failed': [{ safety: undoing, held: 'the undo failed' }, failedUndo],
  'undo-cancelled': [
    { safety: undoing, held: cancelled },
    { is: 'stopped', why: cancelled, resumes: failedUndo },
  ],
  undone: [{ safety: undone }, remembered],
  'repair-undone': [
    { safety: undone, owed: 'drift' },
    { is: 'repairing', change },
  ],
  'definition-undone': [
    { safety: undone, owed: 'run', reasons: ['definition', 'undo', 'run', 'undo'] },
    remembered,
  ],
};

// g[verify change.upgrade]
it('every app of a database of 0.2.0 goes on in its phase', () => {
  const directory = temporaryDirectory();
  onTestFinished(() => directory.remove());
  const file = join(directory.path, 'grove.db');
  const database = new SqliteDatabase(file);
  for (const { sql } of readMigrations().slice(0, 18)) database.exec(sql);
  database.pragma('user_version = 18');
  for (const [name, [{ safety, held = null, owed: pendingRun = null, reasons = [] }]] of Object.entries(
    apps,
  )) {
    const json =
      safety === undefined ? null : JSON.stringify({ trial: null, undone: null, hold: null, ...safety });
    database
      .prepare(`INSERT INTO apps (name, definition_json, installed, generation, told_generation, attempts, created_at,
          has_good_values, safety_json, held, owed) VALUES (?, ?, 1, 3, ?, 1, '', 1, ?, ?, ?)`)
      .run(name, JSON.stringify({ name }), pendingRun === null ? 2 : 3, json, held, pendingRun);
    for (const reason of reasons)
      database
        .prepare(`INSERT INTO app_operations (app_name, kind, reason, attempt, generation, changes_json, actor_json, state,
            started_at) VALUES (?, 'on_change', ?, 1, 3, '[]', '{}', 'succeeded', '')`)
        .run(name, reason);
  }
  database.exec(`INSERT INTO app_operations (app_name, kind, reason, attempt, generation, grove_seq, changes_json, actor_json,
      state, started_at) VALUES ('undone', 'on_change', 'changed', 1, 2, 7, '[]', '{}', 'succeeded', ''),
      ('undone', 'on_change', 'changed', 1, 3, 9, '[]', '{}', 'succeeded', '')`);
  database.close();
  const store = openDeployStore({ directory: directory.path });
  const found = store.apps.apps().map(({ definition, phase, hold }) => [definition.name, { phase, hold }]);
  const listed = store.apps.listing?.rows(['undone'], 1);
  store.close();
  expect(listed).toMatchObject([{ app: 'undone', runsSeq: 7 }]);
  const expected = Object.entries(apps).map(([name, [, phase]]) => [
    name,
    { phase, hold: name === 'on-hold' ? { until: null } : null },
  ]);
  expect(Object.fromEntries(found)).toEqual(Object.fromEntries(expected));
});

it('an app of a database of 0.3.0 keeps its phase, and the store then keeps the runs in which the node ended', () => {
  const directory = temporaryDirectory();
  onTestFinished(() => directory.remove());
  const database = new SqliteDatabase(join(directory.path, 'grove.db'));
  for (const { sql } of readMigrations().slice(0, 23)) database.exec(sql);
  database.pragma('user_version = 23');
  database
    .prepare(`INSERT INTO apps (name, definition_json, installed, generation, told_generation, attempts, created_at,
      phase_json, health_json) VALUES ('web', '{"name":"web"}', 1, 3, 2, 1, '', ?, '{"is":"healthy"}')`)
    .run(JSON.stringify(failedUndo));
  database.close();
  const store = openDeployStore({ directory: directory.path });
  const before = store.apps.app('web');
  const endings = { run: 'undo', count: 2, includesNewest: true } as const;
  store.apps.changeSafety('web', { phase: { is: 'settled' }, endings });
  const after = store.apps.app('web');
  store.close();
  expect([before?.phase, before?.endings, after?.endings]).toEqual([failedUndo, undefined, endings]);
});
