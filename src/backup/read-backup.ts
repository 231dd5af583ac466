/**
 * Reads a backup file for a restore: verifies it, and unpacks its database into a scratch directory and its
 * small files into memory.
 */
import { appendFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { fileReason, withFileContent, writeReason } from '../support/files/index.ts';
import { type ArchivedFile, archiveBytesMax, unpackArchive, verifyArchive } from './archive.ts';
import { BackupError } from './backup-error.ts';
import { databaseFileName } from './node-files.ts';

interface ReadBackupOptions {
  readonly file: string;
  readonly passphrase: string | null;
  /** The empty directory that gets the database. */
  readonly scratch: string;
}

/** Returns all files but the database. Throws `BackupError`. */
export async function readBackup(options: ReadBackupOptions): Promise<readonly ArchivedFile[]> {
  const { file, passphrase, scratch } = options;
  const files: ArchivedFile[] = [];
  try {
    refuseOversized(file);
    await withFileContent(file, (backup) =>
      unpackArchive(verifyArchive(backup, passphrase), async (header, chunks) => {
        if (header.name !== databaseFileName) files.push({ ...header, bytes: await buffer(chunks) });
        else for await (const chunk of chunks) addToDatabase(scratch, chunk);
      }),
    );
  } catch (cause) {
    if (cause instanceof BackupError) throw cause;
    throw new BackupError('not_a_backup', `${file} cannot be read: ${fileReason(cause)}`, { cause });
  }
  return files;
}

/** The file may be a disk image that was named by mistake. */
function refuseOversized(file: string): void {
  const { size } = statSync(file);
  if (size <= archiveBytesMax) return;
  const limit = `${archiveBytesMax} bytes (${archiveBytesMax / 1_048_576} MiB)`;
  throw new BackupError(
    'not_a_backup',
    `${file} is too large to be a backup: it has ${size} bytes, and the limit is ${limit}. Name the file that \`seedling-ctl backup\` wrote`,
  );
}

function addToDatabase(scratch: string, chunk: Uint8Array): void {
  try {
    appendFileSync(join(scratch, databaseFileName), chunk, { mode: 0o600 });
  } catch (cause) {
    const message = `the database cannot be unpacked in ${dirname(scratch)}: ${writeReason(cause)}`;
    throw new BackupError('not_written', message, { cause });
  }
}
