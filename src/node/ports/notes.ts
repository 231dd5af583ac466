/**
 * The part of the store for what a node has seen of its grove, and no payload says. Each feature declares its
 * notes where it uses them. Notes end with the membership.
 */

/** New values by the keys of their notes. They come from `Note.of`, and are joined by spreading. */
export type NoteChanges = { readonly [key: string]: { readonly json: string } };

export interface Note<Value> {
  /** Its name in the database, which no release may change and no other note may have. */
  readonly key: string;
  /** What it reads as while nothing is stored, or null, or something unreadable. */
  readonly absent: Value;
  of(value: Exclude<Value, undefined>): NoteChanges;
}

export function declareNote<Value>(key: string, absent: Value): Note<Value> {
  return { key, absent, of: (value) => ({ [key]: { json: JSON.stringify(value) } }) };
}

export interface NotesStore {
  note<Value>(note: Note<Value>): Value;
  /** Replaces the given notes durably in one transaction, and leaves the others. */
  keepNotes(...changes: NoteChanges[]): void;
  /**
   * The labels that members had before they were removed or renamed. The node keeps these labels when it
   * changes groves.
   */
  formerLabels(): readonly string[];
  /**
   * The fingerprint of the key for which an admin of this node chose the label, whatever its letter case;
   * null if there is none.
   */
  labelChosenFor(label: string): string | null;
  /** Replaces that fingerprint durably. */
  chooseLabel(label: string, fingerprint: string | null): void;
}

export type NotesAccess = Pick<NotesStore, 'note' | 'keepNotes'>;
