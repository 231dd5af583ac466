/** Reads the node's notes from any store. */
import type { GroveNotes, GroveStore } from '../src/ports/index.ts';

/** A store that was written for 0.2.0 keeps no notes. */
export function notesIn(store: Pick<GroveStore, 'notes'>): GroveNotes {
  return store.notes?.() ?? {};
}
