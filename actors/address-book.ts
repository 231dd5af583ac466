/**
 * Reads the address book directly from the dial loop, the actor that connects to peers, so that operators see
 * its current state. Other actors do not use this file. They read the last saved copy of the address book
 * from the notice board.
 */
import type { SnapshotFrom } from 'xstate';
import type { supervisorMachine } from '../machines/supervisor/supervisor-machine.ts';

/** The addresses that the dial loop knows, with one row for each peer's fingerprint. */
export function bookOf({ children }: SnapshotFrom<typeof supervisorMachine>) {
  const dialLoop = children.dialLoop?.getSnapshot();
  return dialLoop !== undefined && 'context' in dialLoop && 'book' in dialLoop.context
    ? dialLoop.context.book
    : {};
}
