/**
 * Sends payloads over one link. If the peer is slow, the node must not queue a message for every new version.
 * So the sender holds a payload back while the link still has unsent bytes, or while too many other links
 * have payloads in their buffers (see `SendSlots`). Only one payload is held back at a time: a newer one
 * replaces it.
 */

import type { SendVersion } from '../../machines/peer/peer-events.ts';
import type { Link } from '../../src/node/ports/index.ts';
import { announceFirstBytesMax, lineBytesMax } from '../../src/node/protocol/index.ts';
import type { Inbox } from '../inbox.ts';
import type { CachedPayload, PayloadCache } from '../payloads/payload-cache.ts';
import type { SendSlots } from './send-slots.ts';

interface SenderParts {
  readonly link: Link;
  readonly wire: { readonly hasEnded: boolean };
  readonly cache: PayloadCache;
  readonly slots: SendSlots;
  readonly inbox: Inbox;
}

export class PayloadSender {
  readonly #parts: SenderParts;
  #held: SendVersion | null = null;

  constructor(parts: SenderParts) {
    this.#parts = parts;
  }

  // g[impl gossip.one-queued]
  send(wanted: SendVersion): void {
    const held = this.#held;
    // Only one payload waits for the link (`held`), and a newer one takes its place. For example, the peer
    // has version 7, version 8 is waiting, and now version 9 is to be sent as a patch on top of 8. The peer
    // will never get version 8, so send version 9 as a patch on top of 7.
    if (held !== null && wanted.base === held.hash)
      this.#held = { ...held, seq: wanted.seq, hash: wanted.hash };
    else if (held !== null || this.#parts.link.waitingBytes > 0) this.#held = wanted;
    else this.#write(wanted, { needsSlot: true });
  }

  /**
   * Sends the payload that was held back. It is called when the link's buffer is empty or a send slot has
   * become free.
   */
  readonly sendHeld = (): void => {
    const held = this.#held;
    this.#held = null;
    if (held !== null) this.send(held);
  };

  /**
   * Called just before the link closes. If a payload is held back, it is queued now, even though the link may
   * still have unsent bytes. With `needsSlot`, the payload is dropped unless a send slot is free.
   */
  sendLast(options: { readonly needsSlot: boolean }): void {
    if (this.#held !== null) this.#write(this.#held, options);
    this.#held = null;
  }

  #write(wanted: SendVersion, { needsSlot }: { readonly needsSlot: boolean }): void {
    const { link, wire, cache, slots, inbox } = this.#parts;
    const payload = cache.get(wanted);
    // An old payload may have been evicted from the cache. It can be skipped, because the broadcast tree has
    // already sent a newer one to this link.
    if (payload === null) return;
    const { line, size } = this.#lineOf(payload, wanted);
    if (needsSlot && !slots.ask(link.id, size, inbox.callback('slot.freed', this.sendHeld))) {
      this.#held = wanted;
      return;
    }
    if (line.length > lineBytesMax && payload.roster !== null) link.send(payload.roster);
    link.send(line);
    if (!wire.hasEnded && link.waitingBytes > 0) slots.take(link, size);
  }

  /**
   * Chooses the message to send, and returns it with its size. The message is a patch on top of the peer's
   * version if such a patch is available, and otherwise the whole payload.
   */
  #lineOf(payload: CachedPayload, { base, baseSeq = 0 }: SendVersion) {
    const { cache } = this.#parts;
    const patch = base === null ? null : cache.patchFrom({ seq: baseSeq, hash: base }, payload);
    const line = patch ?? payload.line;
    // Only a few whole payloads may wait in the node's send buffers at once (see `SendSlots`). A long patch
    // for a peer that has missed several versions counts as a whole payload, because after an outage all
    // members need such a patch at the same time.
    const isLongCatchUp = base !== payload.patch?.base && line.length > announceFirstBytesMax;
    return { line, size: { bytes: line.length, isWhole: patch === null || isLongCatchUp } };
  }
}
