/**
 * A seeded random generator (sfc32, by Chris Doty-Humphrey) whose state is plain JSON. A seed gives the same
 * numbers on every machine. Use it for random choices and jitter, and never for keys.
 */
import { assert } from '../assert.ts';

export type RandomState = readonly [number, number, number, number];

/** The drawn value, and the state for the next draw. */
export type Drawn<Value> = readonly [Value, RandomState];

const warmUpRounds = 15;

/** Returns the generator's initial state for a seed, which may be any finite number or text. */
export function seedRandom(seed: number | string): RandomState {
  const text = String(seed);
  let state: RandomState = [
    hashText(text, 0x9e3779b9),
    hashText(text, 0x243f6a88),
    hashText(text, 0xb7e15162),
    1,
  ];
  for (let round = 0; round < warmUpRounds; round += 1) state = nextUint32(state)[1];
  return state;
}

/** Uniform over 0 … 2^32-1. */
export function nextUint32(state: RandomState): Drawn<number> {
  const { 0: a, 1: b, 2: c, 3: counter } = state;
  const value = (a + b + counter) >>> 0;
  const rotated = ((c << 21) | (c >>> 11)) >>> 0;
  return [value, [(b ^ (b >>> 9)) >>> 0, (c + (c << 3)) >>> 0, (rotated + value) >>> 0, (counter + 1) >>> 0]];
}

/** Uniform over [0, 1). */
export function nextFloat(state: RandomState): Drawn<number> {
  const [value, next] = nextUint32(state);
  return [value / 2 ** 32, next];
}

/** Draws a whole number from 0 to `bound` - 1, uniformly. `bound` is a whole number from 1 to 2^32. */
export function nextBelow(bound: number, state: RandomState): Drawn<number> {
  assert(
    Number.isInteger(bound) && bound >= 1 && bound <= 2 ** 32,
    'a bound is a whole number from 1 to 2^32',
  );
  const [fraction, next] = nextFloat(state);
  return [Math.floor(fraction * bound), next];
}

/** A new list in random order (Fisher and Yates). */
export function shuffle<Item>(items: readonly Item[], state: RandomState): Drawn<Item[]> {
  const shuffled: Item[] = [];
  let current = state;
  for (const item of items) {
    const [index, next] = nextBelow(shuffled.length + 1, current);
    current = next;
    const displaced = shuffled[index];
    if (displaced === undefined) shuffled.push(item);
    else {
      shuffled.push(displaced);
      shuffled[index] = item;
    }
  }
  return [shuffled, current];
}

/**
 * Draws a whole number that differs from `base` by up to `fraction` of it. For example,
 * `jitter(30_000, 0.2, state)` lies between 24,000 and 36,000.
 */
export function jitter(base: number, fraction: number, state: RandomState): Drawn<number> {
  const [value, next] = nextFloat(state);
  return [Math.round(base * (1 - fraction + 2 * fraction * value)), next];
}

/** Hashes the text's UTF-16 code units with FNV-1a, starting from the given offset basis. */
function hashText(text: string, basis: number): number {
  let hash = basis >>> 0;
  for (let index = 0; index < text.length; index += 1) {
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01000193) >>> 0;
  }
  return hash;
}
