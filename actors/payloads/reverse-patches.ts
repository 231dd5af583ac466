/**
 * Keeps in memory, for each of the last versions that this leader has published, the patch that leads back to
 * the version before. Applying such a patch is several times cheaper than decompressing, verifying and
 * parsing a stored version of a large grove. A missing patch only costs time.
 */
import type { KeptPayload } from '../../src/node/ports/index.ts';
import {
  applySplices,
  assert,
  highestLimits,
  type ParsedPayload,
  parseMessage,
  patchedPayload,
  reversedSplices,
} from '../../src/node/protocol/index.ts';
import type { JsonObject, Splice } from '../../src/node/protocol/types.ts';

export const reversePatchesMax = 64;
/** The limit for a version's patch message, and for the text that the version removes. */
export const reversePatchBytesMax = 16_384;

type SignedBytes = { readonly canonical: Uint8Array; readonly signed: KeptPayload };

export class ReversePatches {
  /** By the signature of the later version, because a fork or a restore gives a number to another payload. */
  readonly #patches = new Map<string, { readonly previous: string; readonly splices: readonly Splice[] }>();

  /** `line` is the patch message that turns `before` into `after`. */
  keep(before: SignedBytes, after: SignedBytes, line: Uint8Array): void {
    const read = line.length > reversePatchBytesMax ? null : parseMessage(line);
    if (!read?.ok || read.value.type !== 'patch') return;
    const forward = read.value.splices;
    if (forward.reduce((sum, [, removed]) => sum + removed, 0) > reversePatchBytesMax) return;
    const splices = reversedSplices(before.canonical, forward);
    this.#patches.set(after.signed.signature, { previous: before.signed.signature, splices });
    const [oldest = ''] = this.#patches.keys();
    if (this.#patches.size > reversePatchesMax) this.#patches.delete(oldest);
  }

  /** Rebuilds the versions before `newest`, newest first, until a patch is missing. */
  *versionsBefore({ canonical, signed }: SignedBytes): Generator<readonly [signature: string, JsonObject]> {
    let later: ParsedPayload = { canonical, payload: signed.payload };
    for (let patch = this.#patches.get(signed.signature); patch; patch = this.#patches.get(patch.previous)) {
      const bytes = applySplices(later.canonical, patch.splices, highestLimits);
      const payload = bytes && patchedPayload(later, patch.splices, bytes, highestLimits);
      assert(bytes !== null && payload !== null, 'a reversed patch gives the version before');
      later = { canonical: bytes, payload };
      yield [patch.previous, payload];
    }
  }
}
