/** The clock of a history, waits, and choices that follow from a seed. */
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

export function nowMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

/** Asks again and again, and resolves with false if `isTrue` has not held within `withinMs`. */
export async function until(
  isTrue: () => boolean | Promise<boolean>,
  withinMs: number,
  everyMs = 250,
): Promise<boolean> {
  for (const endMs = nowMs() + withinMs; nowMs() < endMs; await sleep(everyMs))
    if (await isTrue()) return true;
  return false;
}

export class Chance {
  readonly #seed: string;
  #draws = 0;

  constructor(seed: string) {
    this.#seed = seed;
  }

  below(bound: number): number {
    this.#draws += 1;
    return createHash('sha256').update(`${this.#seed} ${this.#draws}`).digest().readUInt32BE() % bound;
  }

  of<Item>(items: readonly [Item, ...Item[]]): Item;
  of<Item>(items: readonly Item[]): Item | undefined;
  of<Item>(items: readonly Item[]): Item | undefined {
    return items[this.below(items.length)];
  }

  milliseconds(secondsMin: number, secondsMax: number): number {
    return secondsMin * 1_000 + this.below((secondsMax - secondsMin) * 1_000);
  }
}
