/**
 * Schedules the calls of `attend`, in which a connection reads, sends and sets its timer. The scheduling has
 * two goals. A burst of full packets should be acknowledged together, and written data should be sent in the
 * same turn of the event loop.
 */

interface Attended {
  attend(): void;
}

export class TurnQueue<Item extends Attended> {
  readonly #soon = new Set<Item>();
  readonly #afterReads = new Set<Item>();
  readonly #failed: (item: Item, error: unknown) => void;

  constructor(failed: (item: Item, error: unknown) => void) {
    this.#failed = failed;
  }

  // t[impl flow.lone-datagram]
  /**
   * Calls the item's `attend` synchronously, unless datagrams that arrived earlier are still waiting to be
   * handled. In that case the item is queued behind them. This keeps the order of arrival, so that an
   * announcement of a payload is not handled before the payload itself.
   */
  atOnce(item: Item): void {
    if (this.#afterReads.size > 0) this.afterReads(item);
    else this.#attend(item);
  }

  // t[impl flow.same-turn]
  /** Calls the item's `attend` in a microtask, before the event loop goes on. */
  thisTurn(item: Item): void {
    if (this.#soon.size === 0) queueMicrotask(() => this.#run(this.#soon));
    this.#soon.add(item);
  }

  /** Calls the item's `attend` after the datagrams that are waiting in the socket have been read. */
  afterReads(item: Item): void {
    if (this.#afterReads.size === 0) setImmediate(() => this.#run(this.#afterReads));
    this.#afterReads.add(item);
  }

  /** Calls `attend` on each queued item. An item that is queued meanwhile waits for the next run. */
  #run(queued: Set<Item>): void {
    const items = [...queued];
    queued.clear();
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
