/**
 * The hash that names a block, a manifest or a text. The protocol's `sha256Hex` runs in a browser too, and is
 * much slower.
 */
import { createHash } from 'node:crypto';

/** SHA-256 as lowercase hex. */
export function hashOf(content: Uint8Array | string): string {
  return createHash('sha256').update(content).digest('hex');
}
