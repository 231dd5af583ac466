/** Exports of backup and restore. */
export { type BackedUp, type BackUpOptions, backUp } from './back-up.ts';
export { BackupError, type BackupFailure } from './backup-error.ts';
export { examineNode } from './examine-node.ts';
export { type Restored, type RestoreOptions, restore } from './restore.ts';
