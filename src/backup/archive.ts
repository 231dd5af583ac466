/**
 * The format of a backup file: a line `grove-backup 1 plain` or `grove-backup 1 scrypt-aes-256-gcm`, the content, and the SHA-256 of
 * everything before. The content is a compressed tar archive. An encrypted one has the salt and the nonce before it and the
 * authentication tag behind it. Every later format keeps the first two words and the final hash, so that an older program can
 * distinguish a newer backup from a damaged one.
 */
import { createCipheriv, createDecipheriv, createHash, randomBytes, scryptSync } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { extract, pack } from 'tar-stream';
import { BackupError } from './backup-error.ts';

export interface ArchivedFile {
  readonly name: string;
  readonly mode: number;
  readonly bytes: Uint8Array;
  /** Names of the owners, for a file outside the data directory. */
  readonly user?: string;
  readonly group?: string;
}

/** Files of a backup together, before compression. A database of a node is bounded far below. */
export const contentBytesMax = 512 * 1_048_576;
/** With an upper bound of what tar and gzip add to incompressible bytes. */
export const archiveBytesMax = contentBytesMax + 1_048_576;

const magic = 'grove-backup ';
const format = 1;
const plain = 'plain';
const cipherName = 'aes-256-gcm';
const encrypted = `scrypt-${cipherName}`;
export const firstLineBytesMax = 64;
const hashBytes = 32;
const saltBytes = 16;
const nonceBytes = 12;
const tagBytes = 16;
/** 64 MiB of memory for each guess at the passphrase, and for the one who knows it. */
const scryptCost = { N: 65_536, r: 8, p: 2, maxmem: 134_217_728 };

/** Whether these first bytes are a backup's magic number, of any format version. */
export function isBackup(start: Uint8Array): boolean {
  return Buffer.from(start).subarray(0, magic.length).toString('latin1') === magic;
}

export async function packBackup(
  files: readonly ArchivedFile[],
  passphrase: string | null,
): Promise<Uint8Array> {
  const content = gzipSync(await tarOf(files));
  const firstLine = Buffer.from(`${magic}${format} ${passphrase === null ? plain : encrypted}\n`);
  const parts = [firstLine, ...(passphrase === null ? [content] : encrypt(content, passphrase, firstLine))];
  const whole = Buffer.concat(parts);
  return Buffer.concat([whole, sha256(whole)]);
}

/** Throws `BackupError`. */
export async function unpackBackup(
  bytes: Uint8Array,
  passphrase: string | null,
): Promise<readonly ArchivedFile[]> {
  if (!isBackup(bytes)) throw new BackupError('not_a_backup', 'this file is no backup of a Grove node');
  const whole = Buffer.from(bytes.buffer, bytes.byteOffset, Math.max(0, bytes.length - hashBytes));
  if (!sha256(whole).equals(bytes.subarray(whole.length))) throw damaged();
  const lineEnd = whole.subarray(0, firstLineBytesMax).indexOf('\n') + 1;
  const firstLine = whole.subarray(0, lineEnd);
  const [number, protection] = firstLine.toString('latin1').slice(magic.length).trimEnd().split(' ');
  if (number !== String(format) || (protection !== plain && protection !== encrypted)) {
    throw new BackupError(
      'newer_backup',
      'this backup was made by a newer program: install the same release here, then restore',
    );
  }
  const content = whole.subarray(lineEnd);
  try {
    return await filesIn(protection === plain ? content : decrypt(content, passphrase, firstLine));
  } catch (error) {
    throw error instanceof BackupError ? error : damaged(error);
  }
}

function damaged(cause?: unknown): BackupError {
  const message =
    'this backup is damaged or incomplete: copy it again from where it was written, or take another one';
  return new BackupError('damaged_backup', message, { cause });
}

// i[impl backup.encrypted]
function encrypt(content: Uint8Array, passphrase: string, firstLine: Uint8Array): readonly Uint8Array[] {
  const [salt, nonce] = [randomBytes(saltBytes), randomBytes(nonceBytes)];
  const cipher = createCipheriv(cipherName, keyFrom(passphrase, salt), nonce, { authTagLength: tagBytes });
  cipher.setAAD(firstLine);
  return [salt, nonce, cipher.update(content), cipher.final(), cipher.getAuthTag()];
}

function decrypt(sealed: Buffer, passphrase: string | null, firstLine: Uint8Array): Uint8Array {
  if (passphrase === null) {
    throw new BackupError('passphrase_needed', 'this backup is encrypted: add --passphrase-file FILE');
  }
  const salt = sealed.subarray(0, saltBytes);
  const nonce = sealed.subarray(saltBytes, saltBytes + nonceBytes);
  const cipher = createDecipheriv(cipherName, keyFrom(passphrase, salt), nonce, { authTagLength: tagBytes });
  cipher.setAAD(firstLine);
  cipher.setAuthTag(sealed.subarray(-tagBytes));
  try {
    const content = sealed.subarray(saltBytes + nonceBytes, -tagBytes);
    return Buffer.concat([cipher.update(content), cipher.final()]);
  } catch (cause) {
    // The file's hash matched, so the file is undamaged and the passphrase is wrong.
    throw new BackupError('wrong_passphrase', 'this is not the passphrase of this backup', { cause });
  }
}

function keyFrom(passphrase: string, salt: Uint8Array): Buffer {
  return scryptSync(passphrase, salt, 32, scryptCost);
}

function sha256(bytes: Uint8Array): Buffer {
  return createHash('sha256').update(bytes).digest();
}

async function tarOf(files: readonly ArchivedFile[]): Promise<Uint8Array> {
  const packed = pack();
  for (const { name, mode, bytes, user: uname = '', group: gname = '' } of files) {
    const type = name.endsWith('/') ? 'directory' : 'file';
    packed.entry({ name, mode, uname, gname, type }, Buffer.from(bytes));
  }
  packed.finalize();
  const chunks: Uint8Array[] = [];
  for await (const chunk of packed) chunks.push(chunk as Uint8Array);
  return Buffer.concat(chunks);
}

async function filesIn(content: Uint8Array): Promise<readonly ArchivedFile[]> {
  const archive = extract();
  archive.end(gunzipSync(content, { maxOutputLength: archiveBytesMax }));
  const files: ArchivedFile[] = [];
  for await (const entry of archive) {
    const chunks: Uint8Array[] = [];
    for await (const chunk of entry) chunks.push(chunk as Uint8Array);
    const { name, mode = 0o600, uname: user = '', gname: group = '' } = entry.header;
    files.push({ name, mode, user, group, bytes: Buffer.concat(chunks) });
  }
  return files;
}
