import { buffer } from 'node:stream/consumers';
import {
  type ArchivedFile,
  streamed,
  unpackArchive,
  verifyArchive,
  writeArchive,
} from '../../src/backup/archive.ts';
import { contentOf } from '../../src/support/files/index.ts';

export async function packBackup(
  files: readonly ArchivedFile[],
  passphrase: string | null,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  await writeArchive(files.map(streamed), passphrase, (chunk) => chunks.push(chunk));
  return Buffer.concat(chunks);
}

/** Throws `BackupError`. */
export async function unpackBackup(
  bytes: Uint8Array,
  passphrase: string | null,
): Promise<readonly ArchivedFile[]> {
  const files: ArchivedFile[] = [];
  await unpackArchive(verifyArchive(contentOf(bytes), passphrase), async (header, chunks) => {
    files.push({ ...header, bytes: await buffer(chunks) });
  });
  return files;
}
