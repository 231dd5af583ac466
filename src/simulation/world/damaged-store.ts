/**
 * The fault "the store is damaged": what is left of a member's database, healed as the daemon does at its
 * start.
 */

import { type DeployNodeStore, deployStoreExtension } from '../../deploy/store/index.ts';
import { formatTimestamp } from '../../node/protocol/index.ts';
import {
  heal,
  isHealable,
  type PayloadCells,
  recoveryStateOf,
  withoutTable,
} from '../../node/store/index.ts';

/**
 * `gone`: nothing is left. `fell-back`: the database is the node's last backup, as after a lost log. Any
 * other word names a table that is lost.
 */
export const storeDamages = [
  'gone',
  'fell-back',
  'apps',
  'app_params',
  'grove_membership',
  'grove_membership_details',
  'grove_mapping_progress',
  'grove_notes',
  'grove_params',
  'grove_peers',
  'grove_versions',
] as const;
export type StoreDamage = (typeof storeDamages)[number];

interface Damaging {
  readonly how: StoreDamage;
  readonly backup: Uint8Array | undefined;
  readonly cells: PayloadCells;
  readonly nowMs: number;
  readonly salt: string;
}

/**
 * The healed database. The recovery file is that of the moment of the damage. Null for a node that does not
 * heal, such as the leader.
 */
export function healedAfterDamage(
  store: DeployNodeStore,
  { how, backup, cells, nowMs, salt }: Damaging,
): Uint8Array | null {
  const recoveryState = recoveryStateOf(store);
  if (!isHealable(recoveryState)) return null;
  const serial = store.recording.raiseSerial(0);
  const damaged =
    how === 'gone' ? null : how === 'fell-back' ? (backup ?? null) : withoutTable(store.image(), how);
  return heal({
    extension: deployStoreExtension,
    damaged,
    recoveryState,
    serial,
    at: formatTimestamp(nowMs),
    salt,
    payloadCells: cells,
  });
}
