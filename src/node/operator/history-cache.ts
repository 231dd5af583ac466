/**
 * Caches what status, rollout and history derive from stored payloads. Reading one payload of a large grove
 * takes ten milliseconds, and an open page asks about a hundred of them every five seconds.
 */

import type { GroveStore, SetAsideHead, StoredVersion, VersionHead } from '../ports/index.ts';
import { compareTermChains, parseTimestamp } from '../protocol/index.ts';
import type { Member } from '../protocol/types.ts';
import type { HistoryEntry } from './results.ts';

type Entry = Omit<HistoryEntry, 'actor'>;

/** How many values a cache holds, which is more than the number of versions in a store. */
const cachedMax = 512;
/**
 * The largest entry that is cached. Larger ones are built anew each time, so that the cache stays within a
 * few MiB.
 */
const entryCharactersMax = 16_384;

/**
 * A cache for each store. A key names the stored versions from which its value was derived, so no value can
 * go stale.
 */
export class StoreCache<Value> {
  readonly #byStore = new WeakMap<GroveStore, Map<string, Value>>();

  get(store: GroveStore, key: string): Value | undefined {
    return this.#byStore.get(store)?.get(key);
  }

  set(store: GroveStore, key: string, value: Value): void {
    const values = this.#byStore.get(store) ?? new Map<string, Value>();
    const [oldest] = values.keys();
    if (values.size >= cachedMax && oldest !== undefined) values.delete(oldest);
    this.#byStore.set(store, values.set(key, value));
  }
}

const entries = new StoreCache<Entry>();
const labels = new StoreCache<string | null>();

export function cacheKeyOf(heads: readonly VersionHead[]): string {
  return heads.map(({ signature, receivedAt }) => `${signature} ${receivedAt}`).join();
}

// i[impl grove.history-cached]
/**
 * Returns a function for one walk down the history. That function returns the history entry of the newest
 * version below `beforeSeq`, or null if there is none. `entryOf` builds an entry by comparing a version with
 * the previous one.
 */
export function entryReader(
  store: GroveStore,
  entryOf: (version: StoredVersion, previous: StoredVersion | null) => Entry,
): (beforeSeq: number) => Entry | null {
  let previous: StoredVersion | null = null;
  const versionBefore = (beforeSeq: number) => store.history({ limit: 1, beforeSeq })[0] ?? null;

  return (beforeSeq) => {
    const heads = store.historyHeads({ limit: 2, beforeSeq });
    const cached = entries.get(store, cacheKeyOf(heads));
    if (cached !== undefined) return cached;
    const version =
      previous !== null && previous.version.seq === heads[0]?.seq ? previous : versionBefore(beforeSeq);
    if (version === null) return null;
    previous = sharingMembers(versionBefore(version.version.seq), version);
    const entry = entryOf(version, previous);
    // If a damaged version had to be skipped, do not cache the entry. The cache key names the damaged
    // version, but the entry was built from another one.
    const isIntact = version.version.seq === heads[0]?.seq && previous?.version.seq === heads[1]?.seq;
    if (isIntact && JSON.stringify(entry).length <= entryCharactersMax)
      entries.set(store, cacheKeyOf(heads), entry);
    return entry;
  };
}

/**
 * The entry of a set-aside version; null when it is damaged. `next` is the version that was set aside before
 * it.
 */
export function setAsideEntry(
  store: GroveStore,
  { seq, hash, untilSeq }: SetAsideHead,
  next: SetAsideHead | undefined,
  entryOf: (version: StoredVersion, previous: StoredVersion | null) => Entry,
): Entry | null {
  const isOfBranch = next?.untilSeq === untilSeq && next.seq < seq;
  const page = { limit: 1, beforeSeq: seq };
  const key = `${hash} ${isOfBranch ? next.hash : cacheKeyOf(store.historyHeads(page))}`;
  const cached = entries.get(store, key);
  if (cached !== undefined) return cached;
  const version = store.setAsideAt(hash);
  if (version === null) return null;
  const previous = isOfBranch ? store.setAsideAt(next.hash) : versionBelow(store, version);
  const entry = entryOf(version, sharingMembers(previous, version));
  if (JSON.stringify(entry).length <= entryCharactersMax) entries.set(store, key, entry);
  return entry;
}

/**
 * Finds the version with which a set-aside version is compared: the newest stored one that can have preceded
 * it. Versions of a later leader are skipped, although they may have lower numbers.
 */
function versionBelow(store: GroveStore, { version }: StoredVersion): StoredVersion | null {
  const before = (beforeSeq: number) => store.history({ limit: 1, beforeSeq })[0] ?? null;
  let below = before(version.seq);
  while (below !== null && compareTermChains(below.version.termChain, version.termChain) > 0)
    below = before(below.version.seq);
  return below;
}

/**
 * If a version has the same members as its neighbour, as most do, makes both share one list. That list is
 * then validated only once, and need not be compared again.
 */
function sharingMembers(version: StoredVersion | null, neighbour: StoredVersion): StoredVersion | null {
  if (version === null) return null;
  const [ours, theirs] = [membersOf(version), membersOf(neighbour)];
  const isSame =
    ours.length === theirs.length &&
    ours.every(({ fp, label }, index) => fp === theirs[index]?.fp && label === theirs[index].label);
  if (!isSame) return version;
  const payload = { ...version.signed.payload, members: neighbour.signed.payload.members ?? [] };
  return { ...version, signed: { ...version.signed, payload } };
}

function membersOf({ signed }: StoredVersion): readonly Member[] {
  return signed.payload.members as unknown as readonly Member[];
}

function headAt(store: GroveStore, seq: number): VersionHead | null {
  const [head] = store.historyHeads({ limit: 1, beforeSeq: seq + 1 });
  return head?.seq === seq ? head : null;
}

/** When this node stored a version; null when the history lacks that version. */
export function receivedMsOf(store: GroveStore, seq: number): number | null {
  return parseTimestamp(headAt(store, seq)?.receivedAt ?? '');
}

/** The label of a member in a version; null when that version is not kept or does not list the member. */
export function labelAt(store: GroveStore, seq: number, fingerprint: string): string | null {
  const head = headAt(store, seq);
  if (head === null) return null;
  const key = `${cacheKeyOf([head])} ${fingerprint}`;
  const cached = labels.get(store, key);
  if (cached !== undefined) return cached;
  const version = store.payloadAt(seq);
  if (version === null) return null;
  const label = membersOf(version).find(({ fp }) => fp === fingerprint)?.label ?? null;
  labels.set(store, key, label);
  return label;
}
