/**
 * Schedules the work of connections: reading, writing, sending and timers. Full packets that arrive together are answered
 * together, and written data leaves in the same turn of the event loop.
 */

interface Attended {
  attend(): void;
}

export class TurnQueue<Item extends Attended> {
  #soon = new Set<Item>();
  #afterReads = new Set<Item>();
  readonly #failed: (item: Item, error: unknown) => void;

  constructor(failed: (item: Item, error: unknown) => void) {
    this.#failed = failed;
  }

  // t[impl flow.lone-datagram]
  /** Runs the item's round within this call, unless earlier datagrams wait: an announcement must not overtake its payload. */
  atOnce(item: Item): void {
    if (this.#afterReads.size > 0) this.afterReads(item);
    else this.#attend(item);
  }

  // t[impl flow.same-turn]
  /** Before the event loop goes on. */
  thisTurn(item: Item): void {
    if (this.#soon.size === 0) queueMicrotask(() => this.#run(this.#takeSoon()));
    this.#soon.add(item);
  }

  /** When the datagrams that are waiting in the socket have been read. */
  afterReads(item: Item): void {
    if (this.#afterReads.size === 0) setImmediate(() => this.#run(this.#takeAfterReads()));
    this.#afterReads.add(item);
  }

  #takeSoon(): Set<Item> {
    const items = this.#soon;
    this.#soon = new Set();
    return items;
  }

  #takeAfterReads(): Set<Item> {
    const items = this.#afterReads;
    this.#afterReads = new Set();
    return items;
  }

  #run(items: ReadonlySet<Item>): void {
    for (const item of items) this.#attend(item);
  }

  #attend(item: Item): void {
    try {
      item.attend();
    } catch (error) {
      this.#failed(item, error);
    }
  }
}
