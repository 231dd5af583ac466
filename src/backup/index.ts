/** Backs a node up into one file, and restores it. */
export { type BackedUp, type BackUpOptions, backUp } from './back-up.ts';
export { BackupError, type BackupFailure } from './backup-error.ts';
export { examineNode } from './examine-node.ts';
export { type Restored, type RestoreOptions, restore } from './restore.ts';
