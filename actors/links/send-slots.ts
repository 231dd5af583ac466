/**
 * Bounds the whole payloads that wait in a node's send buffers. A hub that sent a long payload to a thousand members at
 * once would hold a copy for each of them.
 */
import { assert, versionLineBytesMax } from '../../src/protocol/index.ts';

export const waitingPayloadsMax = 32;
const waitingBytesMax = 64 * 1_048_576;

assert(waitingPayloadsMax * versionLineBytesMax <= waitingBytesMax, 'the number bounds the bytes');

// g[impl gossip.send-slots]
export class SendSlots {
  /** Links whose carrier has not taken their payload yet. */
  readonly #taken = new Set<string>();
  /** By link, in the order of asking. */
  readonly #queue = new Map<string, () => void>();

  /** Whether the link may send a whole payload now. If not, `retry` is called when its turn has come. */
  ask(linkId: string, retry: () => void): boolean {
    if (this.#taken.size < waitingPayloadsMax) return true;
    this.#queue.set(linkId, retry);
    return false;
  }

  take(linkId: string): void {
    this.#taken.add(linkId);
  }

  /** The link's buffer is empty, or the link has ended. */
  release(linkId: string): void {
    this.#queue.delete(linkId);
    if (!this.#taken.delete(linkId)) return;
    for (const [next, retry] of this.#queue) {
      if (this.#taken.size >= waitingPayloadsMax) return;
      this.#queue.delete(next);
      retry();
    }
  }
}
