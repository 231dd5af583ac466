/** `app_offers` and `app_left_values`, and how far each signed app has followed its param. */

import type { StoredParamRow } from '../../../node/ports/store.ts';
import { appOfParam, memoized } from '../../../node/protocol/index.ts';
import type { Writer } from '../../../node/store/database.ts';
import { parseJson } from '../../../node/store/encoding.ts';
import { type Declared, reads, write } from '../../../node/store/write-needs.ts';
import type {
  AssignedText,
  Assignment,
  AssignmentStore,
  LeftValue,
  NewAppRow,
  OfferAnswer,
} from '../../ports.ts';
import { firstRun } from '../rules/index.ts';

interface AssignmentSources {
  readonly assigned: () => readonly AssignedText[];
  /** These three are parts of a transaction. */
  readonly markMissed: () => void;
  readonly insertApp: (row: NewAppRow) => void;
  readonly deleteApp: (app: string) => void;
}

/** The texts in the params of the kind `app`, without the empty ones. */
export const assignedTexts = memoized((rows: readonly StoredParamRow[]): readonly AssignedText[] =>
  rows.flatMap(({ name, value, version_seq: seq }) => {
    const app = value === '' ? null : appOfParam(name);
    return app === null ? [] : [{ app, value, seq }];
  }),
);

// g[impl signed.waiting] g[impl signed.kept-outside]
export function assignmentsTable(connection: Writer, sources: AssignmentSources): Declared<AssignmentStore> {
  const { assigned, insertApp, deleteApp, markMissed } = sources;
  const signedApps = connection.prepare<{ readonly app: string }>(
    `SELECT name AS app FROM apps WHERE signed_value IS NOT NULL AND EXISTS (SELECT 1 FROM grove_membership)
     ORDER BY name`,
  );
  const taken = connection.prepare('SELECT 1 FROM apps WHERE name = ? AND signed_value = ?');
  const answered = connection.prepare<{ readonly json: string }>(
    'SELECT answer_json AS json FROM app_offers WHERE app_name = @app AND seq = @seq AND value = @value',
  );
  const answer = connection.prepare(
    'INSERT OR REPLACE INTO app_offers (app_name, value, seq, answer_json) VALUES (?, ?, ?, ?)',
  );
  const prune = connection.prepare(
    'DELETE FROM app_offers WHERE app_name NOT IN (SELECT value FROM json_each(?))',
  );
  const setPendingRun = connection.prepare("UPDATE apps SET owed = 'definition' WHERE name = ?");
  const setValue = connection.prepare(
    'INSERT INTO app_params (app_name, name, value, generation) VALUES (?, ?, ?, 2)',
  );
  const replace = connection.prepare(
    `UPDATE apps SET definition_json = @json, signed_value = @value, prepared = @prepared,
       owed = iif(installed, owed, 'definition'), installed = 1,
       last_good_json = iif(@lastGood, json_set(last_good_json, '$.definition', json(@json)), last_good_json)
     WHERE name = @app`,
  );
  const leave = connection.prepare(
    `INSERT OR REPLACE INTO app_left_values (app_name, name, value, is_secret)
     SELECT app_name, own.name, own.value, param.value ->> 'secret'
     FROM app_params AS own JOIN apps ON apps.name = app_name, json_each(definition_json, '$.params') AS param
     WHERE app_name = @app AND own.value IS NOT NULL AND param.value ->> 'name' = own.name
       AND own.name NOT IN (SELECT app_param_name FROM grove_param_mappings WHERE app_name = @app)`,
  );
  const left = connection.prepare<Omit<LeftValue, 'isSecret'> & { readonly isSecret: number }>(
    'SELECT name, value, is_secret AS isSecret FROM app_left_values WHERE app_name = ? ORDER BY name',
  );
  const dropOne = connection.prepare('DELETE FROM app_left_values WHERE app_name = ? AND name = ?');
  const dropAll = connection.prepare('DELETE FROM app_left_values WHERE app_name = ?');

  function assignmentOf(text: AssignedText): Assignment {
    if (taken.get(text.app, text.value) !== undefined) return { ...text, is: 'taken' };
    const row = answered.get({ ...text });
    if (row === undefined) return { ...text, is: 'offered' };
    const answer = parseJson<OfferAnswer | 'equal'>(row.json, connection.path);
    if (answer === 'equal') return { ...text, is: 'equal' };
    return answer.ok
      ? { ...text, is: 'accepted', definition: answer.value }
      : { ...text, is: 'refused', refusal: answer.reason };
  }

  const withdrawn = () =>
    signedApps
      .all()
      .flatMap(({ app }): Assignment[] =>
        assigned().some((text) => text.app === app) ? [] : [{ app, is: 'withdrawn' }],
      );

  return {
    ...reads({
      hasAssigned: () => assigned().length > 0,
      all: () => [...assigned().map(assignmentOf), ...withdrawn()],
      of: (app: string) => {
        const text = assigned().find((one) => one.app === app);
        return text === undefined ? (withdrawn().find((one) => one.app === app) ?? null) : assignmentOf(text);
      },
      leftValues: (app: string) => left.all(app).map((row) => ({ ...row, isSecret: row.isSecret === 1 })),
    }),
    noteAnswer: write('plain', ({ app, value, seq }, given) =>
      connection.write(() => {
        answer.run(app, value, seq, JSON.stringify(given));
        prune.run(JSON.stringify(assigned().map((text) => text.app)));
      }),
    ),
    begin: write('plain', (definition, values, createdAt) =>
      connection.write(() => {
        const generation = values.length === 0 ? 1 : 2;
        insertApp({ ...firstRun, definition, installed: true, generation, createdAt });
        markMissed();
        setPendingRun.run(definition.name);
        for (const { name, value } of values) {
          setValue.run(definition.name, name, value);
          dropOne.run(definition.name, name);
        }
      }),
    ),
    replace: write('plain', (definition, { lastGood, prepared }) => {
      const { name: app, signed } = definition;
      replace.run({
        app,
        json: JSON.stringify(definition),
        value: signed?.value ?? null,
        prepared,
        lastGood: Number(lastGood),
      });
    }),
    // g[impl signed.own-values]
    end: write('plain', (app) =>
      connection.write(() => {
        leave.run({ app });
        deleteApp(app);
      }),
    ),
    dropLeftValues: write('plain', (app) => dropAll.run(app) > 0),
  };
}
