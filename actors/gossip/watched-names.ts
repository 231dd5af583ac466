/**
 * Keeps the list of params that the embedding program follows with `node.watch`, for the node's report.
 *
 * Each change of the list causes a report, which costs money on a metered connection, and a program may start
 * and stop watchers in a loop. So names are added to the list at once, but removed only a few times an hour.
 * Until then, the params of a stopped watcher stay listed. That does no harm: at worst, this node takes part
 * in the trial of a value that it no longer needs.
 */
import { watchedNamesMax } from '../../src/node/protocol/index.ts';

const shrinksMax = 6;
const shrinksWithinMs = 60 * 60_000;

export class WatchedNames {
  /** How many watchers have been added since the node started. */
  begunCount = 0;
  /** For each watcher, the names of the params that it watches. */
  readonly #watchers = new Set<readonly string[]>();
  /** The names that reports currently list. Undefined until the first watcher is added. */
  #listed: readonly string[] | undefined;
  #shrunkMs: readonly number[] = [];

  /**
   * Adds a watcher, and returns the function that removes it. `changed` is called after the addition and
   * after the removal.
   */
  add(names: readonly string[], changed: () => void): () => void {
    const watcher = [...names];
    this.#watchers.add(watcher);
    this.begunCount += 1;
    this.#listed ??= [];
    changed();
    return () => {
      if (this.#watchers.delete(watcher)) changed();
    };
  }

  /** Whether a watcher follows this name now. */
  has(name: string): boolean {
    return [...this.#watchers].some((names) => names.includes(name));
  }

  // g[impl trial.watched-names]
  /**
   * The param names to list in a report that is made now. If there are more than `watchedNamesMax`, the list
   * is truncated to `watchedNamesMax + 1` names. The one extra name tells the leader that the list is
   * incomplete.
   */
  list(nowMs: number): readonly string[] | undefined {
    if (this.#listed === undefined) return undefined;
    const watched = new Set([...this.#watchers].flat());
    const recent = this.#shrunkMs.filter((ms) => nowMs - ms < shrinksWithinMs);
    const shrinks = recent.length < shrinksMax && this.#listed.some((name) => !watched.has(name));
    this.#shrunkMs = shrinks ? [...recent, nowMs] : recent;
    const names = new Set([...(shrinks ? [] : this.#listed), ...watched]);
    this.#listed = [...names].slice(0, watchedNamesMax + 1).sort();
    return this.#listed;
  }
}
