/**
 * Three small tables:
 * - `grove_notes` holds notes, which are small named JSON values that this node keeps about its grove.
 * - `grove_former_labels` holds the labels that members once had. A machine that enrols with a token is never
 *   given one of them.
 * - `grove_chosen_labels` holds the labels that an admin gave to a key.
 */
import type { Note, NoteChanges, NotesStore } from '../ports/notes.ts';
import type { DamageReport } from './damage.ts';
import type { SqlConnection } from './database.ts';
import { parseJson } from './encoding.ts';
import { type Writes, write } from './write-needs.ts';

/**
 * How many labels of former members are kept. That is enough to replace every machine of a full grove thirty
 * times.
 */
const formerLabelsMax = 65_536;

type NoteRow = { readonly name: string; readonly json: string };

export interface NotesTable
  extends Omit<NotesStore, 'keepNotes' | 'chooseLabel'>,
    Writes<'keepNotes' | 'chooseLabel'> {
  /** Stores notes. Like `putLabels` and `clearLabels`, it runs as part of the caller's transaction. */
  put(notes: NoteChanges): void;
  putLabels(labels: readonly string[]): void;
  clearLabels(): void;
}

export function notesTable(connection: SqlConnection, damage: DamageReport): NotesTable {
  const select = connection.prepare<NoteRow>('SELECT name, json FROM grove_notes');
  const selectOne = connection.prepare<NoteRow>('SELECT name, json FROM grove_notes WHERE name = ?');
  const replace = connection.prepare('INSERT OR REPLACE INTO grove_notes (name, json) VALUES (?, ?)');
  const selectLabels = connection.prepare<{ readonly label: string }>(
    'SELECT label FROM grove_former_labels',
  );
  const insertLabel = connection.prepare('INSERT OR IGNORE INTO grove_former_labels (label) VALUES (?)');
  const pruneLabels = connection.prepare(
    `DELETE FROM grove_former_labels WHERE id <= (SELECT max(id) FROM grove_former_labels) - ${formerLabelsMax}`,
  );
  const selectChosen = connection.prepare<{ readonly fingerprint: string | null }>(
    'SELECT fingerprint FROM grove_chosen_labels WHERE label = ?',
  );
  const replaceChosen = connection.prepare(
    'INSERT OR REPLACE INTO grove_chosen_labels (label, fingerprint) VALUES (?, ?)',
  );
  const pruneChosen = connection.prepare(
    `DELETE FROM grove_chosen_labels WHERE id <= (SELECT max(id) FROM grove_chosen_labels) - ${formerLabelsMax}`,
  );
  /**
   * True once every note has been read without damage. While it is false, a request for one note reads all of
   * them, so that a damaged note is reported even if no code has asked for it yet.
   */
  let areAllReadable = false;
  const put = (notes: NoteChanges) => {
    for (const [name, { json }] of Object.entries(notes)) replace.run(name, json);
  };

  return {
    note: <Value>({ key, absent }: Note<Value>) => {
      const rows = areAllReadable ? selectOne.all(key) : select.all();
      const read = ({ name, json }: NoteRow) =>
        [name, parseJson<Value | null>(json, connection.path)] as const;
      const notes = new Map(damage.readable('grove_notes', rows, ({ name }) => name, read));
      areAllReadable = notes.size === rows.length;
      return notes.get(key) ?? absent;
    },
    formerLabels: () => selectLabels.all().map(({ label }) => label),
    labelChosenFor: (label) => selectChosen.get(label.toLowerCase())?.fingerprint ?? null,
    chooseLabel: write('plain', (label, fingerprint) =>
      connection.write(() => {
        replaceChosen.run(label.toLowerCase(), fingerprint);
        pruneChosen.run();
      }),
    ),
    keepNotes: write('plain', (...changes) => connection.write(() => changes.forEach(put))),
    put,
    putLabels: (labels) => {
      for (const label of labels) insertLabel.run(label);
      pruneLabels.run();
    },
    clearLabels: () => {
      connection.execute('DELETE FROM grove_former_labels');
      connection.execute('DELETE FROM grove_chosen_labels');
    },
  };
}
