/**
 * Reads the dial loop's current address book, so that it can be shown to operators. Actors do not use this:
 * they read the last saved book from the notice board.
 */
import type { SnapshotFrom } from 'xstate';
import type { supervisorMachine } from '../machines/supervisor/supervisor-machine.ts';

/** The dial loop's address book, with one row for each fingerprint. */
export function bookOf({ children }: SnapshotFrom<typeof supervisorMachine>) {
  const dialLoop = children.dialLoop?.getSnapshot();
  return dialLoop !== undefined && 'context' in dialLoop && 'book' in dialLoop.context
    ? dialLoop.context.book
    : {};
}
