/**
 * Uses the boot numbers in a peer's hellos to tell whether the peer has restarted, or whether two machines
 * are using its key.
 */
import { bootHistoryMax } from '../limits.ts';

interface BootVerdict {
  /**
   * The boot numbers that were seen for this fingerprint, oldest first. Pass them to the next call of
   * `judgeBoot`.
   */
  readonly history: readonly string[];
  /**
   * An earlier boot number has come back. A process that has ended cannot return, so two processes hold the
   * key.
   */
  readonly conflict: boolean;
}

// g[impl gossip.clone]
/**
 * Judges the boot number in a link's first hello. Do not pass later hellos: they repeat the number of their
 * own process, and one that arrives over an old link after a restart would look like a conflict.
 */
export function judgeBoot(history: readonly string[], nonce: string): BootVerdict {
  if (history.at(-1) === nonce) return { history, conflict: false };
  return { history: [...history, nonce].slice(-bootHistoryMax), conflict: history.includes(nonce) };
}
