/**
 * Keeps verified payloads in memory, by hash. Statecharts refer to a payload only by its hash, and actors
 * look its content up here. Each payload is encoded as a message only once, and all links share the result.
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
import { ReversePatches } from './reverse-patches.ts';

/**
 * The most payloads that are cached. That is enough for the newest payload, its predecessor, both sides of a
 * fork, and some received payloads that are still being checked.
 */
const cachedMax = 8;
/**
 * The cache keeps at least this many payloads, even if they exceed `cachedBytesMax`. That is enough for the
 * payload in force, its predecessor, and one received payload that is still being checked.
 */
const cachedMin = 3;
const cachedBytesMax = 8 * 1_048_576;
/**
 * How many patches are cached for peers that have missed several versions. A few are enough, because members
 * that reconnect after the same outage have missed the same versions.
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
 * Creates a node's payload cache. `own` is this node's key. An old database may lack the leader's public key,
 * so the cache fills it in for payloads that this node has signed.
 */
export function createPayloadCache(
  store: GroveStore,
  own: Pick<Signer, 'fingerprint' | 'publicKey'>,
  work: PayloadWork,
) {
  const entries = new Map<string, CachedPayload>();
  /** The most recently used entry of the cache. */
  let latest: CachedPayload | null = null;
  /**
   * Caches the results of `patchFrom`, for one target payload at a time. `lines` is keyed by the hash of the
   * patch's base.
   */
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
    // Reuse a cached entry with this hash only if its signature is the same too. The leader signs each
    // payload only once, so if the signatures differ, one of them is forged.
    const lacksKey = known?.signed.leader_key === null && signed.leader_key !== null;
    if (known?.signed.signature === signed.signature && !lacksKey) return keep(known);
    // g[impl store.unknown-key]
    const ours = signed.payload.leader_fp === own.fingerprint ? own.publicKey : null;
    const leader_key = signed.leader_key ?? ours;
    const withKey = leader_key === signed.leader_key ? signed : { ...signed, leader_key };
    return keep(new CachedPayload(hash, withKey, canonical, work));
  }

  /**
   * Returns the patch that turns the payload `previous` into `payload`, and caches it. Returns null if the
   * patch would not be shorter than the payload. If a peer has sent a patch with the same base, pass it as
   * `received`, and it is reused.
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
   * Reads an older payload from the history, to use it as the base of a patch. It is not put into the cache,
   * because it would evict newer payloads.
   *
   * The base must come from the history, because a patch also tells its receiver that the sender had the base
   * in force. The receiver then leaves it to the sender to tell the leader if the base's changes were lost
   * (see `replacedBy`). So a payload that was set aside, or was verified but never applied, must not be used.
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
    reversePatches: new ReversePatches(),
    /** Does most of the work of the function `patch` in advance, for a draft that is not signed yet. */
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
 * A payload in the cache. Its typed form and its encoded `version` message are computed only on first use.
 * They are often not needed, because most payloads are forwarded as patches, and some turn out to be invalid.
 */
export class CachedPayload {
  readonly hash: string;
  readonly signed: KeptPayload;
  /** The payload as canonical JSON, without the domain prefix that is added for signing. */
  readonly canonical: Uint8Array;
  /**
   * The patch that turns the previous payload into this one. Null if there is no patch, or if it is not
   * shorter than the whole payload.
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
  /** The encoded `version` message that carries this payload, without the final newline. */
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
   * The `roster` message that is sent ahead of this payload if the payload exceeds the default size limit,
   * and otherwise null. The receiver may not know yet that the grove has raised its limit, or that the sender
   * is a member. The roster proves the raised limit to such a receiver.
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
