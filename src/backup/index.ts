/** Backs a node up into one file, and restores it. */
export { backUp } from './back-up.ts';
export { BackupError } from './backup-error.ts';
export { examineNode } from './examine-node.ts';
export { type Restored, restore } from './restore.ts';
