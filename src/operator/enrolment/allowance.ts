/** Bounds how often something happens in a minute. */

// g[impl enrolment.passed-bounds]
/** Counts by the fingerprint of a peer, so a new link gives it no new allowance. */
export class Allowance {
  readonly #elapsedMs: () => number;
  readonly #taken = new Map<string, number>();
  readonly #perMinuteMax: number;
  #sinceMs: number;

  constructor(elapsedMs: () => number, perMinuteMax: number) {
    this.#perMinuteMax = perMinuteMax;
    this.#elapsedMs = elapsedMs;
    this.#sinceMs = elapsedMs();
  }

  take(fingerprint: string): boolean {
    if (this.#elapsedMs() - this.#sinceMs >= 60_000) {
      this.#sinceMs = this.#elapsedMs();
      this.#taken.clear();
    }
    const taken = (this.#taken.get(fingerprint) ?? 0) + 1;
    this.#taken.set(fingerprint, taken);
    return taken <= this.#perMinuteMax;
  }
}
