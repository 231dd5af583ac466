/** A heap of scheduled steps, ordered by time and then by insertion. */

/** One thing to happen. `cancelled` ones are skipped when their time comes. */
export interface Due {
  readonly at: number;
  readonly order: number;
  readonly node: number;
  run: (() => void) | null;
}

/** Children of each heap entry. Four need fewer levels than two, and they lie side by side in memory. */
const below = 4;

export class DueHeap {
  readonly #dues: Due[] = [];
  /**
   * The sort keys of `#dues` in arrays of their own, because reading each entry would miss the processor's
   * cache.
   */
  readonly #ats: number[] = [];
  readonly #orders: number[] = [];

  get size(): number {
    return this.#dues.length;
  }

  get first(): Due | null {
    return this.#dues[0] ?? null;
  }

  push(due: Due): void {
    let index = this.#dues.length;
    while (index > 0) {
      const above = Math.floor((index - 1) / below);
      if (!this.#isBefore(due.at, due.order, above)) break;
      this.#move(above, index);
      index = above;
    }
    this.#put(due, index);
  }

  /** Takes the first one away. */
  pop(): void {
    const last = this.#dues.pop();
    this.#ats.pop();
    this.#orders.pop();
    if (last === undefined || this.#dues.length === 0) return;
    let index = 0;
    for (;;) {
      const next = this.#firstBelow(index);
      if (next === null || this.#isBefore(last.at, last.order, next)) break;
      this.#move(next, index);
      index = next;
    }
    this.#put(last, index);
  }

  #firstBelow(index: number): number | null {
    const begin = below * index + 1;
    const end = Math.min(begin + below, this.#dues.length);
    if (begin >= end) return null;
    let first = begin;
    for (let other = begin + 1; other < end; other += 1) {
      if (this.#isBefore(this.#ats[other] ?? 0, this.#orders[other] ?? 0, first)) first = other;
    }
    return first;
  }

  #isBefore(at: number, order: number, index: number): boolean {
    const other = this.#ats[index] ?? 0;
    return at < other || (at === other && order < (this.#orders[index] ?? 0));
  }

  #move(from: number, to: number): void {
    const due = this.#dues[from];
    if (due === undefined) return;
    this.#dues[to] = due;
    this.#ats[to] = this.#ats[from] ?? 0;
    this.#orders[to] = this.#orders[from] ?? 0;
  }

  #put(due: Due, index: number): void {
    this.#dues[index] = due;
    this.#ats[index] = due.at;
    this.#orders[index] = due.order;
  }
}
