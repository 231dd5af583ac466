/**
 * An immutable map keyed by fingerprint. It is split into smaller maps, called parts. A change copies only
 * the parts that it touches, and shares the others with the old map. So a change costs hardly more in a grove
 * of thousands than in a small one.
 */

import { hexByteAt } from '../encoding/hex.ts';
import { memoized } from '../memoized.ts';

type Part<Value> = ReadonlyMap<string, Value>;

/** The number of parts doubles when they hold more than this many entries on average. */
const partEntriesMax = 16;

export class ByFingerprint<Value> {
  /**
   * The number of parts is a power of two up to 256. The first two digits of a fingerprint choose the part.
   */
  readonly parts: readonly Part<Value>[];
  readonly size: number;

  private constructor(parts: readonly Part<Value>[], size: number) {
    this.parts = parts;
    this.size = size;
  }

  static of<Value>(entries: Iterable<readonly [string, Value]>): ByFingerprint<Value> {
    return new ByFingerprint<Value>([new Map()], 0).with(entries);
  }

  get(fingerprint: string): Value | undefined {
    return this.parts[partOf(fingerprint, this.parts.length)]?.get(fingerprint);
  }

  with(entries: Iterable<readonly [string, Value]>): ByFingerprint<Value> {
    const parts = [...this.parts];
    const copied = new Map<number, Map<string, Value>>();
    let { size } = this;
    for (const [fingerprint, value] of entries) {
      const index = partOf(fingerprint, parts.length);
      const part = copied.get(index) ?? new Map(parts[index]);
      if (!part.has(fingerprint)) size += 1;
      part.set(fingerprint, value);
      copied.set(index, part);
      parts[index] = part;
    }
    return new ByFingerprint(parts.length < partsFor(size) ? spread(parts, partsFor(size)) : parts, size);
  }

  filter(keeps: (fingerprint: string, value: Value) => boolean): ByFingerprint<Value> {
    const kept = [...this].filter(([fingerprint, value]) => keeps(fingerprint, value));
    return kept.length === this.size ? this : ByFingerprint.of(kept);
  }

  /**
   * Returns the entries that were added or changed since `earlier`, an older copy of this map. Parts that
   * both copies share cannot differ, so they are skipped.
   */
  changedSince(earlier: ByFingerprint<Value>): readonly [string, Value][] {
    const changed: [string, Value][] = [];
    for (const [index, part] of this.parts.entries()) {
      if (part === earlier.parts[index]) continue;
      for (const entry of part) if (entry[1] !== earlier.get(entry[0])) changed.push(entry);
    }
    return changed;
  }

  *[Symbol.iterator](): IterableIterator<[string, Value]> {
    for (const part of this.parts) yield* part;
  }

  /** Converts the map to a plain record, for the inspector and for bug reports. */
  toJSON(): { readonly [fingerprint: string]: Value } {
    return Object.fromEntries(this);
  }
}

/**
 * Makes a function that filters a `ByFingerprint` map with `picks`, and returns the matching entries. The
 * result is cached for each part of the map. So after a change of the map, only the changed parts are
 * filtered again.
 */
export function selection<Value>(picks: (value: Value) => boolean) {
  const ofPart = memoized((part: Part<Value>) => [...part].filter(([, value]) => picks(value)));
  return memoized(({ parts }: ByFingerprint<Value>): readonly [string, Value][] => parts.flatMap(ofPart));
}

function partOf(fingerprint: string, parts: number): number {
  return hexByteAt(fingerprint, 0) & (parts - 1);
}

function partsFor(size: number): number {
  let parts = 1;
  while (parts < 256 && size > parts * partEntriesMax) parts *= 2;
  return parts;
}

function spread<Value>(parts: readonly Part<Value>[], count: number): readonly Part<Value>[] {
  const next = Array.from({ length: count }, () => new Map<string, Value>());
  for (const part of parts) {
    for (const [fingerprint, value] of part) next[partOf(fingerprint, count)]?.set(fingerprint, value);
  }
  return next;
}

/**
 * Copies a plain record, and sets the given entries in the copy. For a large record this is faster than the
 * spread syntax, as the benchmark `shortcuts` shows.
 */
export function recordWith<Value>(
  record: Readonly<Record<string, Value>>,
  entries: Iterable<readonly [string, Value]>,
): Readonly<Record<string, Value>> {
  const copy: Record<string, Value> = Object.create(null);
  for (const fingerprint of Object.keys(record)) copy[fingerprint] = record[fingerprint] as Value;
  for (const [fingerprint, value] of entries) copy[fingerprint] = value;
  return copy;
}
