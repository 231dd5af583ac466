/**
 * Verified payloads in memory, by hash. Machines name a payload by its hash, and actors take its bytes from
 * here. Each payload is encoded as a line once for all links.
 */
import type { GroveStore, KeptPayload, Signer } from '../../src/node/ports/index.ts';
import {
  canonicalBytes,
  encodeRoster,
  lineBytesMax,
  type PayloadDigest,
  payloadBytesLeaderMax,
  payloadView,
  readCapacity,
  splicesMaxOf,
  versionLineBytes,
} from '../../src/node/protocol/index.ts';
import type { JsonObject, Payload, VersionId } from '../../src/node/protocol/types.ts';
import type { PatchBase, PayloadWork } from './payload-work.ts';

/**
 * The most payloads that are cached. This is room for the newest payload, its predecessor, both sides of a
 * fork, and some received payloads that are still being judged.
 */
const cachedMax = 8;
/**
 * This many payloads are kept even above `cachedBytesMax`: the payload in force, its predecessor, and one
 * received payload that is still being judged.
 */
const cachedMin = 3;
const cachedBytesMax = 8 * 1_048_576;
/**
 * The number of cached patches from older versions. A few are enough, because members that reconnect after
 * one outage have missed the same versions.
 */
const catchUpsMax = 16;
const catchUpBytesMax = 8 * 1_048_576;

interface PatchLine {
  /** The hash of the payload to which the patch applies. */
  readonly base: string;
  readonly line: Uint8Array;
}

export type PayloadCache = ReturnType<typeof createPayloadCache>;

/**
 * Creates a node's payload cache. `own` supplies the leader's key for this node's own payloads, because an
 * old store may lack that key.
 */
export function createPayloadCache(
  store: GroveStore,
  own: Pick<Signer, 'fingerprint' | 'publicKey'>,
  work: PayloadWork,
) {
  const entries = new Map<string, CachedPayload>();
  /** The most recently used entry of the cache. */
  let latest: CachedPayload | null = null;
  /** The results of `patchFrom` for one payload, by their base. */
  let catchUps = { payload: latest as CachedPayload | null, lines: new Map<string, Uint8Array | null>() };

  function keep(payload: CachedPayload): CachedPayload {
    if (payload === latest) return payload;
    latest = payload;
    entries.delete(payload.hash);
    entries.set(payload.hash, payload);
    for (const hash of entries.keys()) {
      const bytes = bytesOf([...entries.values()].map(({ canonical }) => canonical));
      if (entries.size <= (bytes > cachedBytesMax ? cachedMin : cachedMax)) break;
      entries.delete(hash);
    }
    return payload;
  }

  /** Caches a payload. A full cache evicts the least recently used payload. */
  function put(
    signed: KeptPayload,
    { hash, canonical }: Pick<PayloadDigest, 'hash' | 'canonical'>,
  ): CachedPayload {
    const known = entries.get(hash);
    // The cached entry is reused only if its signature is the same. The leader signs a payload once, so one
    // of two different signatures is forged.
    const lacksKey = known?.signed.leader_key === null && signed.leader_key !== null;
    if (known?.signed.signature === signed.signature && !lacksKey) return keep(known);
    // g[impl store.unknown-key]
    const ours = signed.payload.leader_fp === own.fingerprint ? own.publicKey : null;
    const leader_key = signed.leader_key ?? ours;
    const withKey = leader_key === signed.leader_key ? signed : { ...signed, leader_key };
    return keep(new CachedPayload(hash, withKey, canonical, work));
  }

  /**
   * Caches and returns the patch from the previous payload to this one, if the patch is shorter than the
   * payload. `received` is the patch that a peer sent, which is reused if it applies to the same previous
   * payload.
   */
  function patch(payload: CachedPayload, previous: VersionId, received?: PatchLine): PatchLine | null {
    const base = entries.get(previous.hash);
    if (base === undefined) return null;
    const line = received?.base === base.hash ? received.line : encodePatch(patchBaseOf(base), payload);
    payload.patch = line.length < payload.lineBytes ? { base: base.hash, line } : null;
    return payload.patch;
  }

  // g[impl gossip.patch]
  /**
   * Returns the patch line that turns the payload `version` into `payload`. Null if the history lacks that
   * version, or if sending the whole payload is shorter.
   */
  function patchFrom(version: VersionId, payload: CachedPayload): Uint8Array | null {
    const { patch } = payload;
    if (patch?.base === version.hash) return patch.line;
    const isFull =
      catchUps.lines.size >= catchUpsMax || bytesOf([...catchUps.lines.values()]) > catchUpBytesMax;
    if (catchUps.payload !== payload || isFull) catchUps = { payload, lines: new Map() };
    const key = version.hash;
    const known = catchUps.lines.get(key);
    if (known !== undefined) return known;
    const base = findBase(version);
    if (base === null) return null;
    const line = encodePatch(base, payload);
    const shorter = line.length < payload.lineBytes ? line : null;
    catchUps.lines.set(key, shorter);
    return shorter;
  }

  /**
   * Looks in the history for the payload from which a patch is to be made. It is not put into the cache,
   * because it would evict newer payloads.
   *
   * A peer that receives a patch assumes that this node had the base in force too, and leaves it to this node
   * to tell the leader if the base was lost (see `replacedBy`). So a payload that was set aside, or verified
   * but never applied, must not serve as a base.
   */
  function findBase({ seq, hash }: VersionId): PatchBase | null {
    const stored = store.payloadAt(seq);
    if (stored?.version.hash !== hash) return null;
    const { payload } = stored.signed;
    return { hash, payload, canonical: work.digestPayload(payload).canonical };
  }

  function encodePatch(base: PatchBase, { canonical, signed }: CachedPayload): Uint8Array {
    return work.encodePatch(base, canonical, signed.signature, patchBoundsOf(signed.payload));
  }

  return {
    put,
    patch,
    patchFrom,
    /** Does most of the work of `patch` for a draft that is not signed yet. */
    preparePatch: (base: CachedPayload, draft: JsonObject) =>
      work.preparePatch(patchBaseOf(base), canonicalBytes(draft), patchBoundsOf(draft)),
    /** Looks a payload up in memory only, without marking it as used. */
    peek: (hash: string) => entries.get(hash) ?? null,
    /** Returns a payload from the cache, or else from the store's history. Null if neither has it. */
    get: ({ seq, hash }: VersionId) => {
      const known = entries.get(hash);
      if (known !== undefined) return keep(known);
      const stored = store.payloadAt(seq);
      if (stored === null || stored.version.hash !== hash) return null;
      return put(stored.signed, work.digestPayload(stored.signed.payload));
    },
  };
}

function patchBoundsOf(payload: JsonObject) {
  const capacityBytes = readCapacity(payload)?.bytes;
  return { capacityBytes, splicesMax: splicesMaxOf(capacityBytes ?? payloadBytesLeaderMax) };
}

function bytesOf(lines: readonly (Uint8Array | null)[]): number {
  return lines.reduce((sum, line) => sum + (line?.length ?? 0), 0);
}

export function patchBaseOf({ hash, canonical, signed }: CachedPayload): PatchBase {
  return { hash, canonical, payload: signed.payload };
}

/**
 * A payload in the cache. Its typed form and its encoded `version` message are computed on first use, because
 * most payloads are forwarded as patches, and some are invalid.
 */
export class CachedPayload {
  readonly hash: string;
  readonly signed: KeptPayload;
  /** The payload as canonical JSON, without the domain prefix that is added for signing. */
  readonly canonical: Uint8Array;
  /**
   * This payload as a patch of the previous one. Null if there is no patch, or if it is not shorter than the
   * whole line.
   */
  patch: PatchLine | null = null;
  readonly #work: PayloadWork;
  #line: Uint8Array | null = null;
  #roster: Uint8Array | null = null;
  #payload: Payload | null = null;

  constructor(hash: string, signed: KeptPayload, canonical: Uint8Array, work: PayloadWork) {
    this.hash = hash;
    this.signed = signed;
    this.canonical = canonical;
    this.#work = work;
  }

  get lineBytes(): number {
    return versionLineBytes(
      this.canonical,
      this.signed.leader_key !== null,
      readCapacity(this.signed.payload)?.bytes,
    );
  }

  // g[impl gossip.version-line]
  /** The `version` line without its newline. */
  get line(): Uint8Array {
    const { payload, signature, leader_key } = this.signed;
    this.#line ??= this.#work.encodeVersionLine(
      this.canonical,
      signature,
      leader_key ?? undefined,
      readCapacity(payload)?.bytes,
    );
    return this.#line;
  }

  /**
   * The `roster` message to send before a payload above the default size limit. It proves the grove's raised
   * limit to a node that knows neither that limit nor this member. Null if the payload fits the default
   * limit.
   */
  get roster(): Uint8Array | null {
    const { leader_key } = this.signed;
    if (this.lineBytes <= lineBytesMax || leader_key === null) return null;
    this.#roster ??= encodeRoster(this.payload, leader_key);
    return this.#roster;
  }

  /** The typed view of `signed.payload`. */
  get payload(): Payload {
    this.#payload ??= payloadView(this.signed.payload);
    return this.#payload;
  }
}
