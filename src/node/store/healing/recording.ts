/**
 * Database functions that are needed only to write the recovery file and to rebuild a damaged database. They
 * are not part of the `GroveStore` interface.
 */

import { recordSerialNote } from '../../ports/index.ts';
import type { GroveFloor, PeerRow } from '../../ports/store.ts';
import type { SqlConnection } from '../database.ts';
import type { GroveTables } from '../grove-tables.ts';

export interface Recording {
  /** Whether this node is the leader. The answer does not require reading the payload. */
  leads(): boolean;
  /**
   * The rows of the address book for peers that have a known address, or that this node has been linked with.
   */
  reachedPeers(): readonly PeerRow[];
  /**
   * The floor of the grove that this node left most recently. A floor is the highest version that the node
   * had in that grove.
   */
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
   * Stores and returns the serial number for the next write of the recovery file. The new number is higher
   * than `recorded`. The caller has to flush the write-ahead log.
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
      // Copy the very first serial number into the database file at once. If it were lost with the
      // write-ahead log, the database would have no serial number. It would then look like one from a release
      // without recovery files, and the lost writes would go unnoticed.
      if (stored === undefined) connection.pragma('wal_checkpoint(PASSIVE)');
      return recordSerial;
    },
  };
}
