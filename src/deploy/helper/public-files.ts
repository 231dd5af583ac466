/**
 * Writes root's files and directories with exact modes, whatever the umask of the person who runs the
 * command.
 */
import { chmodSync, existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { replaceFileDurably } from '../../support/files/index.ts';

/** Whatever the umask of the person is. */
export function makePublicDirectory(path: string): void {
  if (existsSync(path)) return;
  makePublicDirectory(dirname(path));
  mkdirSync(path);
  chmodSync(path, 0o755);
}

export function writeWithMode(path: string, bytes: Buffer, mode: number): void {
  replaceFileDurably(path, bytes, mode);
  chmodSync(path, mode);
}
