/** Compares contents, whether they are bytes in memory or the hashes of blocks. */

import { sha256Hex } from '../../../node/protocol/index.ts';
import { fileBlockBytes } from '../../files/rules/manifest.ts';
import type { AppContent, FileRights } from '../../ports.ts';

export function hasSameBytes(one: AppContent, other: AppContent): boolean {
  if ('bytes' in one && 'bytes' in other)
    return (
      one.bytes.length === other.bytes.length && one.bytes.every((byte, index) => byte === other.bytes[index])
    );
  return linkTargetOf(one) === linkTargetOf(other) && hashesOf(one).join() === hashesOf(other).join();
}

export function differenceOfCopy(
  found: AppContent,
  wanted: AppContent,
): 'content' | 'mode' | 'owner or group' | null {
  if (!hasSameBytes(found, wanted)) return 'content';
  if (found.mode !== wanted.mode && linkTargetOf(wanted) === undefined) return 'mode';
  const { uid = found.uid, gid = found.gid } = wanted;
  return uid === found.uid && gid === found.gid ? null : 'owner or group';
}

/**
 * The file mode that the seal records. FAT ignores `chmod`, so there it can differ from the requested mode.
 */
export function modeInSeal(seal: string | undefined): number | undefined {
  const mode = seal?.split(' ')[4];
  return mode === undefined ? undefined : Number(mode) & 0o7777;
}

/** Null for a seal that records no file. */
export function rightsInSeal(seal = ''): Required<FileRights> | null {
  const [mode, uid, gid] = seal.split(' ').slice(4).map(Number);
  if (mode === undefined || uid === undefined || gid === undefined) return null;
  return { mode: mode & 0o7777, uid, gid };
}

/** Whether two seals have the same inode, size and time of the last write. */
export function isSameWrite(one: string, other: string): boolean {
  return one.split(' ', 3).join() === other.split(' ', 3).join();
}

/** For the ledger. A file of up to one block has the same digest in both forms. */
export function digestOf(content: AppContent): string {
  if ('bytes' in content) return sha256Hex(content.bytes);
  if (content.link !== undefined) return `link ${content.link}`;
  const [first = sha256Hex(new Uint8Array()), second] = content.blocks;
  return second === undefined
    ? first
    : `blocks ${sha256Hex(new TextEncoder().encode(content.blocks.join()))}`;
}

/** The text of a symbolic link. */
export function linkTargetOf(content: AppContent | null | undefined): string | undefined {
  return content != null && 'link' in content ? content.link : undefined;
}

function hashesOf(content: AppContent): readonly string[] {
  if ('blocks' in content) return content.blocks;
  return Array.from({ length: Math.ceil(content.bytes.length / fileBlockBytes) }, (_, index) =>
    sha256Hex(content.bytes.subarray(index * fileBlockBytes, (index + 1) * fileBlockBytes)),
  );
}
