/**
 * The part of the store that keeps notes: facts that a node has observed about its grove, and that no payload
 * contains. Each feature declares its notes where it uses them. All notes are deleted when the membership
 * ends.
 */

/** New values for notes, by key. `Note.of` creates them, and object spread combines them. */
export type NoteChanges = { readonly [key: string]: { readonly json: string } };

export interface Note<Value> {
  /** The note's name in the database. It must be unique, and no release may change it. */
  readonly key: string;
  /** The value that is read if the note is missing, null or unreadable. */
  readonly absent: Value;
  of(value: Exclude<Value, undefined>): NoteChanges;
}

export function declareNote<Value>(key: string, absent: Value): Note<Value> {
  return { key, absent, of: (value) => ({ [key]: { json: JSON.stringify(value) } }) };
}

export interface NotesStore {
  note<Value>(note: Note<Value>): Value;
  /** Durably stores new values for the given notes in one transaction. All other notes stay unchanged. */
  keepNotes(...changes: NoteChanges[]): void;
  /**
   * The labels that members had before they were removed or renamed. The node keeps these labels when it
   * changes groves.
   */
  formerLabels(): readonly string[];
  /**
   * If an admin of this node has chosen this label for a key, returns that key's fingerprint, and otherwise
   * null. The label's letter case is ignored.
   */
  labelChosenFor(label: string): string | null;
  /**
   * Durably records the fingerprint of the key for which an admin chose this label. Null clears the record.
   */
  chooseLabel(label: string, fingerprint: string | null): void;
}

export type NotesAccess = Pick<NotesStore, 'note' | 'keepNotes'>;
