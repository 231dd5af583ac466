/**
 * Searches the stored payloads, either for the newest payload in which a node was a member, or for a version
 * that an operator names.
 */
import type { GroveStore, StoredVersion } from '../../src/node/ports/index.ts';
import { payloadView, refuse, unknownParts } from '../../src/node/protocol/index.ts';
import type { Member, Payload, Refusal, Result, VersionId } from '../../src/node/protocol/types.ts';

/**
 * The number of payloads that one query reads. It is small, because the search usually ends early: a removed
 * node was typically still a member in the second newest payload.
 */
const readAtOnce = 2;

interface LastListing {
  readonly version: VersionId;
  readonly payload: Payload;
  /** The node's entry in this payload's list of members. */
  readonly own: Member;
  /** The parts of the payload that this release does not know, because a newer release wrote them. */
  readonly unknown: readonly string[];
}

export function lastListing(store: GroveStore, fingerprint: string): LastListing | null {
  for (const stored of storedVersions(store)) {
    const listing = listingOf(stored, fingerprint);
    if (listing !== null) return listing;
  }
  return null;
}

/**
 * Chooses the version whose content is used when this node takes over with the recovery key, or founds a new
 * grove. The operator can name it with `from`. The default is the last version in which this node was a
 * member.
 */
export function trustedVersion(
  store: GroveStore,
  fingerprint: string,
  from: number | string | undefined,
): Result<LastListing, Refusal> {
  if (from === undefined) {
    const listing = lastListing(store, fingerprint);
    if (listing !== null) return { ok: true, value: listing };
    return refuse('not_found', 'no version in the history lists this node: name a set-aside one with --from');
  }
  const stored = namedVersion(store, from);
  if (!stored.ok) return stored;
  const listing = listingOf(stored.value, fingerprint);
  if (listing !== null) return { ok: true, value: listing };
  return refuse(
    'requirements_invalid',
    `version ${from} does not list this node: name another one of \`history\``,
  );
}

// g[impl undone.readable]
/**
 * Finds the version that an operator names. A number is looked up in the history first, and then among the
 * set-aside versions. A string is the beginning of a set-aside version's hash.
 */
export function namedVersion(store: GroveStore, name: number | string): Result<StoredVersion, Refusal> {
  const stored = (typeof name === 'number' ? store.payloadAt(name) : null) ?? store.setAsideAt(name);
  if (stored !== null) return { ok: true, value: stored };
  return refuse('not_found', `version ${name} is not kept here: see \`history\``);
}

/** Finds a version in the history or among the set-aside payloads. */
export function storedWithHash(store: GroveStore, { seq, hash }: VersionId): StoredVersion | null {
  const stored = store.payloadAt(seq);
  return stored?.version.hash === hash ? stored : store.setAsideAt(hash);
}

/**
 * Yields the stored versions below `beforeSeq`, newest first. They are read lazily, so a caller that stops
 * early reads only a few.
 */
export function* storedVersions(store: GroveStore, beforeSeq?: number): Generator<StoredVersion> {
  let before = beforeSeq;
  do {
    const stored = store.history({
      limit: readAtOnce,
      ...(before === undefined ? {} : { beforeSeq: before }),
    });
    yield* stored;
    before = stored.at(-1)?.version.seq;
  } while (before !== undefined);
}

function listingOf({ version, signed }: StoredVersion, fingerprint: string): LastListing | null {
  const payload = payloadView(signed.payload);
  const own = payload.members.find(({ fp }) => fp === fingerprint);
  return own === undefined ? null : { version, payload, own, unknown: unknownParts(signed.payload) };
}
