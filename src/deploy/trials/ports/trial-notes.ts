/** What the leader remembers of its trials. */
import { declareNote } from '../../../node/ports/index.ts';
import type { TrialNotes } from '../rules/trial-notes.ts';

export const trialsNote = declareNote<TrialNotes | undefined>('trials', undefined);
