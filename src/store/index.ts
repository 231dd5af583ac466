/** Exports of the store: the SQLite implementation of the store port, and the lock on a data directory. */

export { copyDatabase, databaseFiles, loadStore, readDatabaseCopy } from './copy-database.ts';
export type { PayloadCells } from './encoding.ts';
export { flushDelayMs } from './limits.ts';
export { type DirectoryLock, lockDirectory } from './lock.ts';
export type { StoreLog } from './log.ts';
export type { FlushFile } from './log-flush.ts';
export { type NodeStore, type OpenStoreOptions, openStore } from './open-store.ts';
export type { OperatorKey, OperatorKeyStore } from './operator-keys.ts';
export { StoreError } from './store-error.ts';
