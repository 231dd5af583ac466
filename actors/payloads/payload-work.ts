/**
 * The expensive operations on payloads and messages, such as parsing, hashing and diffing. They are pure
 * functions, so a simulation of many nodes can compute each result once and share it between the nodes.
 */
import {
  diffCanonical,
  diffPayloads,
  digestPayload,
  encodeMessage,
  encodePatchLine,
  encodeVersionLine,
  type MessageResult,
  type PayloadLimits,
  parseMessage,
  patchedVersion,
  payloadLimits,
  reportSignedBytes,
  spkiOfKey,
} from '../../src/node/protocol/index.ts';
import type { Json, PatchMessage, Report, Splice, VersionMessage } from '../../src/node/protocol/types.ts';

export interface PayloadWork {
  /** The size limits of payloads and lines. */
  readonly limits: PayloadLimits;
  parseMessage(line: Uint8Array): MessageResult;
  readonly encodeMessage: typeof encodeMessage;
  readonly digestPayload: typeof digestPayload;
  readonly encodeVersionLine: typeof encodeVersionLine;
  readonly diffPayloads: typeof diffPayloads;
  /**
   * Computes the difference in advance, so that a later call of `encodePatch` with the same arguments is
   * quick.
   */
  preparePatch(base: PatchBase, next: Uint8Array, bounds: PatchBounds): void;
  /** Encodes the difference between `base` and `next` as a `patch` line. */
  encodePatch(base: PatchBase, next: Uint8Array, signature: string, bounds: PatchBounds): Uint8Array;
  /** Rebuilds the `version` message from a patch and its base. Null if the patch does not fit the base. */
  applyPatch(patch: PatchMessage, base: PatchBase): VersionMessage | null;
  reportSignedBytes(report: Report): Uint8Array;
  /** Returns the fingerprint of a report's author, given the public key in the report. */
  authorOf(key: string, sha256: (bytes: Uint8Array) => string): string;
}

interface PatchBounds {
  readonly splicesMax: number;
  /** The grove's size limit for payloads, or undefined if it has the default limit. */
  readonly capacityBytes: number | undefined;
}

/** The payload that a patch applies to. */
export interface PatchBase {
  readonly hash: string;
  readonly canonical: Uint8Array;
  readonly payload: { readonly [key: string]: Json };
}

/** Returns the protocol's functions for payloads, bound to the given limits. */
export function workWithin(limits: PayloadLimits): PayloadWork {
  const prepared = new WeakMap<
    Uint8Array,
    { readonly baseHash: string; readonly splices: readonly Splice[] }
  >();
  return {
    limits,
    parseMessage: (line) => parseMessage(line, limits),
    encodeMessage,
    digestPayload,
    encodeVersionLine,
    diffPayloads,
    reportSignedBytes,
    authorOf: cachedAuthors(2 * limits.membersMax),
    preparePatch(base, next, { splicesMax }) {
      prepared.set(next, { baseHash: base.hash, splices: diffCanonical(base.canonical, next, splicesMax) });
    },
    encodePatch(base, next, signature, { splicesMax, capacityBytes }) {
      const known = prepared.get(next);
      prepared.delete(next);
      const splices =
        known?.baseHash === base.hash ? known.splices : diffCanonical(base.canonical, next, splicesMax);
      return encodePatchLine(base.hash, splices, signature, capacityBytes);
    },
    applyPatch: (patch, base) => patchedVersion(patch, base, limits),
  };
}

/**
 * Caches the fingerprint of each report's key. Otherwise hashing the key would be the main cost of handling a
 * report that is already known. The cache is cleared when it is full. It has room for all members, so that
 * happens only if reports arrive with the keys of many non-members.
 */
function cachedAuthors(keysMax: number): PayloadWork['authorOf'] {
  const authors = new Map<string, string>();
  return (key, sha256) => {
    const known = authors.get(key);
    if (known !== undefined) return known;
    if (authors.size >= keysMax) authors.clear();
    const author = sha256(spkiOfKey(key));
    authors.set(key, author);
    return author;
  };
}

export const plainWork = workWithin(payloadLimits);
