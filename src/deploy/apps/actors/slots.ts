/** Limits how many tasks run at once. Waiting tasks start in the order of their arrival. */
export class Slots {
  readonly #waiting = new Set<() => void>();
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  /** Calls `run` when a slot is free, possibly at once. Returns the function that frees the slot. */
  take(run: () => void): () => void {
    let state: 'waiting' | 'running' | 'over' = 'waiting';
    const begin = () => {
      state = 'running';
      this.#free -= 1;
      run();
    };
    const release = () => {
      this.#waiting.delete(begin);
      const ran = state === 'running';
      state = 'over';
      if (!ran) return;
      this.#free += 1;
      const next = this.#waiting.values().next().value;
      if (next === undefined) return;
      this.#waiting.delete(next);
      next();
    };
    if (this.#free > 0) begin();
    else this.#waiting.add(begin);
    return release;
  }
}
