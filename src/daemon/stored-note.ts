/** Reads a note for a part of the node that goes on while the database is damaged. */
import { whenStoreFails } from '../../actors/index.ts';
import type { Note, NotesAccess } from '../ports/index.ts';

/** Empty while the database cannot be read, which is a problem of `status`. */
export function noteOf<Value>(store: Pick<NotesAccess, 'note'>, note: Note<Value>): Value {
  return whenStoreFails(
    () => store.note(note),
    () => note.absent,
  );
}
