/**
 * Caches the data that `status`, `rollout` and `history` derive from stored payloads. Reading one payload of
 * a large grove takes ten milliseconds, and an open inspector page needs data from a hundred payloads every
 * five seconds.
 */

import type { GroveStore, SetAsideHead, StoredVersion, VersionHead } from '../ports/index.ts';
import { compareTermChains, parseTimestamp } from '../protocol/index.ts';
import type { Member } from '../protocol/types.ts';
import type { HistoryEntry } from './results.ts';

type Entry = Omit<HistoryEntry, 'actor'>;

/** How many values a cache holds. The limit is higher than the number of versions that a store keeps. */
const cachedMax = 512;
/**
 * The largest entry that is cached. Larger ones are built anew each time, so that the cache stays within a
 * few MiB.
 */
const entryCharactersMax = 16_384;

/**
 * Keeps a separate cache for each store. Each cached value is derived from stored versions, and its cache key
 * identifies exactly those versions. So no value can go stale.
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
 * Returns a reader for one pass through the history, from newer to older versions. The reader returns the
 * history entry of the newest version below `beforeSeq`, or null if there is none. If the entry is not
 * cached, `entryOf` builds it by comparing the version with the previous one.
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
    // The cache key names the two versions that should have been compared. If one of them is damaged, the
    // store has returned an older version in its place. The entry then does not match the key, so do not
    // cache it.
    const isIntact = version.version.seq === heads[0]?.seq && previous?.version.seq === heads[1]?.seq;
    if (isIntact && JSON.stringify(entry).length <= entryCharactersMax)
      entries.set(store, cacheKeyOf(heads), entry);
    return entry;
  };
}

/**
 * Returns the history entry of a version that the grove has discarded (set aside), or null if that version is
 * damaged. `next` is the next older version in the list of discarded versions.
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
 * Finds the predecessor of a discarded (set-aside) version, which is needed to list that version's changes.
 * It takes the newest stored version with a lower number, but skips versions that a later leader published.
 */
function versionBelow(store: GroveStore, { version }: StoredVersion): StoredVersion | null {
  const before = (beforeSeq: number) => store.history({ limit: 1, beforeSeq })[0] ?? null;
  let below = before(version.seq);
  while (below !== null && compareTermChains(below.version.termChain, version.termChain) > 0)
    below = before(below.version.seq);
  return below;
}

/**
 * Most versions have the same members as their neighbour in the history. In that case, this returns a copy of
 * `version` that shares the neighbour's member list. The shared list is validated only once, and need not be
 * compared again.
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

/** Returns the time at which this node stored version `seq`, or null if the history lacks that version. */
export function receivedMsOf(store: GroveStore, seq: number): number | null {
  return parseTimestamp(headAt(store, seq)?.receivedAt ?? '');
}

/**
 * Returns a member's label in version `seq`, or null if that version is not stored or does not list the
 * member.
 */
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
