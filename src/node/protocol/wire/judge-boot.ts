/**
 * Tells whether a peer has restarted, or whether two machines are using its key. The evidence is the boot
 * number in the peer's hellos, which is different for each run of its process.
 */
import { bootHistoryMax } from '../limits.ts';

interface BootVerdict {
  /**
   * The boot numbers that were seen for this fingerprint, oldest first. Pass them to the next call of
   * `judgeBoot`.
   */
  readonly history: readonly string[];
  /**
   * True if the peer has gone back to the boot number of an earlier process. A process that has ended cannot
   * come back, so two processes must be using the same key.
   */
  readonly conflict: boolean;
}

// g[impl gossip.clone]
/**
 * Checks the boot number in a link's first hello against the peer's earlier boot numbers. Do not pass later
 * hellos of a link. After the peer has restarted, a delayed hello could still arrive over its old link, and
 * the old boot number in it would look like a second process.
 */
export function judgeBoot(history: readonly string[], nonce: string): BootVerdict {
  if (history.at(-1) === nonce) return { history, conflict: false };
  return { history: [...history, nonce].slice(-bootHistoryMax), conflict: history.includes(nonce) };
}
