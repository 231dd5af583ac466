/** What each stored version did to single members. The answer is kept without the payloads, which are large and slow to read. */
import type { GroveStore } from '../../ports/index.ts';
import {
  changedNames,
  likenessIn,
  payloadView,
  suspectsMax,
  type VersionEffect,
} from '../../protocol/index.ts';
import type { Payload } from '../../protocol/types.ts';

export interface StoredEffect extends VersionEffect {
  /** Fingerprints of the members that it added. */
  readonly added: ReadonlySet<string>;
}

/** By the signatures of the version and of the one before. */
const caches = new WeakMap<GroveStore, Map<string, StoredEffect>>();
const cachedMax = 2 * suspectsMax;

/** A reader for one answer: it asks the store about each number only once, however many members are judged. */
export function effectReader(store: GroveStore): (seq: number) => StoredEffect | null {
  const read = new Map<number, StoredEffect | null>();
  return (seq) => {
    if (!read.has(seq)) read.set(seq, effectAt(store, seq));
    return read.get(seq) ?? null;
  };
}

function effectAt(store: GroveStore, seq: number): StoredEffect | null {
  const [head, previous] = store.historyHeads({ limit: 2, beforeSeq: seq + 1 });
  if (head?.seq !== seq || previous === undefined) return null;
  const cache = caches.get(store) ?? new Map<string, StoredEffect>();
  const key = `${head.signature} ${previous.signature}`;
  const cached = cache.get(key);
  if (cached !== undefined) return cached;
  const [before, after] = [store.payloadAt(previous.seq), store.payloadAt(seq)];
  if (before === null || after === null) return null;
  const effect = effectBetween(payloadView(before.signed.payload), payloadView(after.signed.payload));
  const [oldest] = cache.keys();
  if (cache.size >= cachedMax && oldest !== undefined) cache.delete(oldest);
  caches.set(store, cache.set(key, effect));
  return effect;
}

function effectBetween(before: Payload, after: Payload): StoredEffect {
  const [likenessBefore, likenessAfter] = [likenessIn(before), likenessIn(after)];
  const cohorts = new Map<string, string[]>();
  for (const { fp } of after.members) {
    const likeness = `${likenessBefore(fp)} ${likenessAfter(fp)}`;
    const cohort = cohorts.get(likeness) ?? [];
    cohorts.set(likeness, cohort);
    cohort.push(fp);
  }
  // Only the members outside the largest cohort are listed.
  const [most = [], ...others] = [...cohorts.values()].sort((left, right) => right.length - left.length);
  const namesOf = ([fp]: readonly string[]) => (fp === undefined ? [] : changedNames(before, after, fp));
  const exceptions = new Map(
    others.flatMap((cohort) => {
      const names = namesOf(cohort);
      return cohort.map((fp) => [fp, names] as const);
    }),
  );
  const earlier = new Set(before.members.map(({ fp }) => fp));
  const added = new Set(after.members.flatMap(({ fp }) => (earlier.has(fp) ? [] : [fp])));
  const hasSameMembers = added.size === 0 && earlier.size === after.members.length;
  const [tester] = before.trial?.members ?? [];
  const isAbort =
    after.trial === undefined && tester !== undefined && changedNames(before, after, tester).length > 0;
  return { changedFor: lookUp(exceptions, namesOf(most)), canBeUndone: hasSameMembers && !isAbort, added };
}

/** A function of its own, so that the result holds on to no payload. */
function lookUp(exceptions: ReadonlyMap<string, readonly string[]>, usual: readonly string[]) {
  return (fingerprint: string) => exceptions.get(fingerprint) ?? usual;
}
