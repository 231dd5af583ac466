/** Keeps a node's state in SQLite, and locks its data directory. */

export { findDamage, loadStore, withDatabaseCopy } from './copy-database.ts';
export { databaseFiles } from './database-files.ts';
export type { PayloadCells } from './encoding.ts';
export { recoveryStateOf } from './healing/current-state.ts';
export { deleteDamagedCopies } from './healing/damaged-files.ts';
export { heal } from './healing/heal.ts';
export { HealingStore } from './healing/healing-store.ts';
export { spareLogName } from './healing/log-file.ts';
export {
  type HostState,
  type RecoveryFile,
  readRecoveryCopies,
  readRecoveryFile,
  recoveryFileNames,
} from './healing/recovery-file.ts';
export { isHealable, type RecoveryState } from './healing/recovery-state.ts';
export { withoutTable } from './healing/salvage.ts';
export { deleteStaleLogs, refuseStaleLog } from './healing/stale-log.ts';
export { flushDelayMs } from './limits.ts';
export { lockDirectory } from './lock.ts';
export type { FlushFile } from './log-flush.ts';
export { shippedMigrations } from './migrate.ts';
export type { NodeStore } from './node-store.ts';
export { type OpenStoreOptions, openStore } from './open-store.ts';
export { StoreError } from './store-error.ts';
