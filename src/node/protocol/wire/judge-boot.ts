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
 * Detects whether two processes use a peer's key. Each process has its own boot number, and this compares the
 * number in a hello with the peer's earlier numbers.
 *
 * Call this only for the first hello of a link. A later hello could arrive over an old link after the peer
 * has restarted. Its old boot number would then be mistaken for a second process.
 */
export function judgeBoot(history: readonly string[], nonce: string): BootVerdict {
  if (history.at(-1) === nonce) return { history, conflict: false };
  return { history: [...history, nonce].slice(-bootHistoryMax), conflict: history.includes(nonce) };
}
