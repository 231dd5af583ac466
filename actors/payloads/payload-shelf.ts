/**
 * Verified payloads in memory, by hash. Machines name a payload by its hash, and actors take its bytes from here.
 * Each payload is encoded as a line once for all links.
 */
import type { GroveStore, HeldPayload, Signer } from '../../src/ports/index.ts';
import { type PayloadDigest, payloadView, versionLineBytes } from '../../src/protocol/index.ts';
import type { Payload, Version } from '../../src/protocol/types.ts';
import type { PayloadWork } from './payload-work.ts';

/** Room for the newest payload, its predecessor, both sides of a fork, and some candidates. */
const shelvedMax = 8;

export interface ShelvedPayload {
  readonly hash: string;
  readonly signed: HeldPayload;
  /** The typed view of `signed.payload`. */
  readonly payload: Payload;
  /** Canonical JSON, without the signature's domain. */
  readonly canonical: Uint8Array;
  /** The `version` line without its newline. */
  readonly line: Uint8Array;
  readonly lineBytes: number;
  /** This payload as a patch of the previous one; null without a patch that is shorter than the whole line. */
  readonly patch: PatchLine | null;
}

export interface PatchLine {
  /** Hash of the payload it patches. */
  readonly base: string;
  readonly line: Uint8Array;
}

export interface PayloadShelf {
  /** Caches a payload. A full cache evicts the least recently used payload. */
  put(signed: HeldPayload, digest: Pick<PayloadDigest, 'hash' | 'canonical'>): ShelvedPayload;
  /** Null when the payload is neither in memory nor the stored one with this number. */
  get(version: { readonly seq: number; readonly hash: string }): ShelvedPayload | null;
  /** Looks a payload up in memory only, without marking it as used. */
  peek(hash: string): ShelvedPayload | null;
  /**
   * Stores the patch from the previous payload to this one, if it is shorter than the payload. `received`: the patch
   * line that a peer sent.
   */
  patch(payload: ShelvedPayload, previous: Version, received?: PatchLine): PatchLine | null;
}

/** A leader uses its own key, even if an old store lacks it. */
export function createPayloadShelf(
  store: GroveStore,
  own: Pick<Signer, 'fingerprint' | 'publicKey'>,
  work: PayloadWork,
): PayloadShelf {
  const shelf = new Map<string, ShelvedPayload>();
  /** The last entry of the shelf. */
  let latest: ShelvedPayload | null = null;

  function keep(payload: ShelvedPayload): ShelvedPayload {
    if (payload === latest) return payload;
    latest = payload;
    shelf.delete(payload.hash);
    shelf.set(payload.hash, payload);
    for (const hash of shelf.keys()) {
      if (shelf.size <= shelvedMax) break;
      shelf.delete(hash);
    }
    return payload;
  }

  function put(
    signed: HeldPayload,
    { hash, canonical }: Pick<PayloadDigest, 'hash' | 'canonical'>,
  ): ShelvedPayload {
    const known = shelf.get(hash);
    // The leader signs a payload once, so another signature for the same payload is forged.
    const lacksKey = known?.signed.leader_key === null && signed.leader_key !== null;
    if (known?.signed.signature === signed.signature && !lacksKey) return keep(known);
    // g[impl store.unknown-key]
    const ours = signed.payload.leader_fp === own.fingerprint ? own.publicKey : null;
    const leader_key = signed.leader_key ?? ours;
    return keep(
      new Shelved(
        hash,
        leader_key === signed.leader_key ? signed : { ...signed, leader_key },
        canonical,
        work,
      ),
    );
  }

  // g[impl gossip.patch]
  function patch(payload: ShelvedPayload, previous: Version, received?: PatchLine): PatchLine | null {
    const base = shelf.get(previous.hash);
    if (base === undefined || !(payload instanceof Shelved)) return null;
    const { hash, canonical, signed } = base;
    const { signature } = payload.signed;
    const line =
      received?.base === hash
        ? received.line
        : work.encodePatch({ hash, canonical, payload: signed.payload }, payload.canonical, signature);
    payload.patch = line.length < payload.lineBytes ? { base: hash, line } : null;
    return payload.patch;
  }

  return {
    put,
    patch,
    peek: (hash) => shelf.get(hash) ?? null,
    get: ({ seq, hash }) => {
      const known = shelf.get(hash);
      if (known !== undefined) return keep(known);
      const stored = store.payloadAt(seq);
      if (stored === null || stored.version.hash !== hash) return null;
      return put(stored.signed, work.digestPayload(stored.signed.payload));
    },
  };
}

/**
 * The typed view and the line are made on first use: most payloads are forwarded as patches, and some are invalid.
 */
class Shelved implements ShelvedPayload {
  readonly hash: string;
  readonly signed: HeldPayload;
  readonly canonical: Uint8Array;
  patch: PatchLine | null = null;
  readonly #work: PayloadWork;
  #line: Uint8Array | null = null;
  #payload: Payload | null = null;

  constructor(hash: string, signed: HeldPayload, canonical: Uint8Array, work: PayloadWork) {
    this.hash = hash;
    this.signed = signed;
    this.canonical = canonical;
    this.#work = work;
  }

  get lineBytes(): number {
    return versionLineBytes(this.canonical, this.signed.leader_key !== null);
  }

  // g[impl gossip.version-line]
  get line(): Uint8Array {
    const { signature, leader_key } = this.signed;
    this.#line ??= this.#work.encodeVersionLine(this.canonical, signature, leader_key ?? undefined);
    return this.#line;
  }

  get payload(): Payload {
    this.#payload ??= payloadView(this.signed.payload);
    return this.#payload;
  }
}
