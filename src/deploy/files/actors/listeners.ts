/**
 * Those who wait for one kind of news from a resource. An actor adds a callback of its inbox, so that its
 * code runs in its own step.
 */
export class Listeners<Values extends readonly unknown[] = []> {
  readonly #listeners = new Set<(...values: Values) => void>();

  /** Returns how to stop listening. */
  add(listener: (...values: Values) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  tell(...values: Values): void {
    for (const listener of [...this.#listeners]) listener(...values);
  }
}
