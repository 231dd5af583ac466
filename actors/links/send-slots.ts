/**
 * Limits how many payloads wait in a node's send buffers. A link needs a *send slot* to queue a payload.
 * Without that limit, a hub that sent a long payload to a thousand members at once would hold a copy for each
 * of them.
 */
import type { Clock, Link } from '../../src/node/ports/index.ts';
import {
  assert,
  closeCodes,
  highestLimits,
  keepsLeastRate,
  versionLineBytesMax,
} from '../../src/node/protocol/index.ts';
import type { Inbox } from '../inbox.ts';
import type { Timer } from '../timers.ts';

export const waitingPayloadsMax = 32;
export const waitingBytesMax = 64 * 1_048_576;
/**
 * While any link is waiting for a send slot, the node checks at this interval whether the links that hold the
 * slots are sending fast enough.
 */
export const slotLookMs = 30_000;

assert(waitingPayloadsMax * versionLineBytesMax <= waitingBytesMax, 'the whole payloads fit the bytes');
assert(2 * highestLimits.lineBytesMax <= waitingBytesMax, 'payloads of the highest capacity get slots');

/**
 * The size of the message that carries a payload. `isWhole` says whether the message counts towards the limit
 * on whole payloads, which a short patch does not.
 */
interface LineSize {
  readonly bytes: number;
  readonly isWhole: boolean;
}

type Holder = Pick<Link, 'id' | 'waitingBytes' | 'close'>;

interface Slot {
  readonly link: Holder;
  readonly size: LineSize;
  /** How many times this link's progress has been checked since it took the slot. */
  looks: number;
}

// g[impl gossip.send-slots]
export class SendSlots {
  readonly #timer: Timer;
  /** The slots in use, by link id. A link holds its slot until the transport has sent its payload. */
  readonly #taken = new Map<string, Slot>();
  /** The links that wait for a slot, by link id, oldest request first. */
  readonly #queue = new Map<string, { readonly size: LineSize; readonly retry: () => void }>();
  #wholeCount = 0;
  #bytes = 0;

  constructor(clock: Clock, inbox: Inbox) {
    this.#timer = inbox.timer(clock, 'slots.due');
  }

  /**
   * Whether the link may send a message of this size now. If not, `retry` is called when a slot is free for
   * this link.
   */
  ask(linkId: string, size: LineSize, retry: () => void): boolean {
    if (this.#fits(size)) return true;
    this.#queue.set(linkId, { size, retry });
    if (!this.#timer.isSet) this.#watchHolders();
    return false;
  }

  take(link: Holder, size: LineSize): void {
    if (this.#taken.has(link.id)) return;
    this.#taken.set(link.id, { link, size, looks: 0 });
    this.#count(size, 1);
  }

  /**
   * Frees the link's slot, and drops its request for one. It is called when the link's buffer is empty or the
   * link has ended.
   */
  release(linkId: string): void {
    this.#queue.delete(linkId);
    const taken = this.#taken.get(linkId);
    if (taken !== undefined) {
      this.#taken.delete(linkId);
      this.#count(taken.size, -1);
      this.#serve();
    }
    if (this.#queue.size === 0) this.#timer.clear();
  }

  #serve(): void {
    for (const [linkId, { size, retry }] of [...this.#queue])
      if (this.#fits(size) && this.#queue.delete(linkId)) retry();
  }

  #fits({ bytes, isWhole }: LineSize): boolean {
    return this.#bytes + bytes <= waitingBytesMax && (!isWhole || this.#wholeCount < waitingPayloadsMax);
  }

  #count({ bytes, isWhole }: LineSize, sign: 1 | -1): void {
    this.#bytes += sign * bytes;
    if (isWhole) this.#wholeCount += sign;
  }

  /**
   * Closes links that hold a send slot while their peer reads too slowly. Otherwise peers that answer
   * keep-alives but read nothing could occupy all slots for ever.
   */
  #watchHolders(): void {
    const holders = [...this.#taken.values()].map((taken) => ({ taken, before: taken.link.waitingBytes }));
    this.#timer.set(slotLookMs, () => {
      this.#watchHolders();
      for (const { taken, before } of holders) {
        const { link, size } = taken;
        taken.looks += 1;
        // The peer's reading rate is normally measured since the previous check. For a payload above the
        // default size limit, use the average since the link got its send slot. Flow control lets such a
        // large payload through in bursts of half the receive window, and on a slow connection the bursts can
        // be minutes apart.
        const read =
          size.bytes > versionLineBytesMax
            ? { bytes: size.bytes - link.waitingBytes, atMs: taken.looks * slotLookMs }
            : { bytes: before - link.waitingBytes, atMs: slotLookMs };
        if (this.#taken.get(link.id) === taken && !keepsLeastRate({ bytes: 0, atMs: 0 }, read))
          link.close(closeCodes.busy, 'the peer does not read');
      }
    });
  }
}
