/** What the recovery file and the healing need of a database, beyond the port of the store. */

import { recordSerialNote } from '../../ports/index.ts';
import type { GroveFloor, PeerRow } from '../../ports/store.ts';
import type { SqlConnection } from '../database.ts';
import type { GroveTables } from '../grove-tables.ts';

export interface Recording {
  /** Whether this node is the leader. The answer does not require reading the payload. */
  leads(): boolean;
  /** The rows of the address book that have an address, or have had a link. */
  reachedPeers(): readonly PeerRow[];
  /** The floor of the grove that the node left last. */
  lastFloor(): GroveFloor | null;
  keepFloor(floor: GroveFloor): void;
  /**
   * The id of this machine, or null if the node has never enrolled with a token. Unlike `ownMachine`, this
   * stores nothing.
   */
  machineId(): string | null;
  /** A counter that rises with every written row. */
  changes(): number;
  /**
   * Stores and returns the serial number of the next recovery file, which is above `recorded`. The caller
   * flushes the log.
   */
  raiseSerial(recorded: number): number;
}

export function recordingOf(
  connection: SqlConnection,
  { membership, floors, notes, peers }: GroveTables,
): Recording {
  const changes = connection.prepare<{ readonly count: number }>('SELECT total_changes() AS count');
  const machine = connection.prepare<{ readonly id: string }>('SELECT machine_id AS id FROM own_machine');
  return {
    leads: () => membership.state()?.role === 'leader',
    reachedPeers: peers.reachedPeers,
    lastFloor: floors.last,
    keepFloor: (floor) => connection.write(() => floors.keep(floor)),
    machineId: () => machine.get()?.id ?? null,
    changes: () => changes.get()?.count ?? 0,
    raiseSerial: (recorded) => {
      const stored = notes.note(recordSerialNote);
      const recordSerial = Math.max(recorded, stored ?? 0) + 1;
      connection.writeUnflushed(() => notes.put(recordSerialNote.of(recordSerial)));
      // Copy the first serial number into the database file at once, so that it survives a loss of the log. A
      // database without a number counts as one from a release without recovery files.
      if (stored === undefined) connection.pragma('wal_checkpoint(PASSIVE)');
      return recordSerial;
    },
  };
}
