/**
 * Sends the payloads of one link. A slow peer must not make the node queue a line for each version. So while
 * the link has unsent bytes, or the node has no free send slot, the sender holds back one payload, and a
 * newer payload replaces it.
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
    // If the new payload supersedes the held one, the peer never receives the held one. So the new payload is
    // patched from the held one's base.
    if (held !== null && wanted.base === held.hash)
      this.#held = { ...held, seq: wanted.seq, hash: wanted.hash };
    else if (held !== null || this.#parts.link.waitingBytes > 0) this.#held = wanted;
    else this.#write(wanted, { needsSlot: true });
  }

  /** Sends the held payload. It is called when the link has drained or a send slot has become free. */
  readonly sendHeld = (): void => {
    const held = this.#held;
    this.#held = null;
    if (held !== null) this.send(held);
  };

  /**
   * Called before the link closes. The held payload is queued behind the unsent bytes, or is dropped if it
   * needs a send slot and none is free.
   */
  sendLast(options: { readonly needsSlot: boolean }): void {
    if (this.#held !== null) this.#write(this.#held, options);
    this.#held = null;
  }

  #write(wanted: SendVersion, { needsSlot }: { readonly needsSlot: boolean }): void {
    const { link, wire, cache, slots, inbox } = this.#parts;
    const payload = cache.get(wanted);
    // An old payload may have been evicted from the cache. It can be skipped, because the tree has already
    // sent its successor to this link.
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
   * The line to send, and its size: a patch from the peer's version if there is one, and otherwise the whole
   * payload.
   */
  #lineOf(payload: CachedPayload, { base, baseSeq = 0 }: SendVersion) {
    const { cache } = this.#parts;
    const patch = base === null ? null : cache.patchFrom({ seq: baseSeq, hash: base }, payload);
    const line = patch ?? payload.line;
    // After an outage all members catch up together, so a long patch from an older base needs a send slot
    // like a whole payload.
    const isLongCatchUp = base !== payload.patch?.base && line.length > announceFirstBytesMax;
    return { line, size: { bytes: line.length, isWhole: patch === null || isLongCatchUp } };
  }
}
