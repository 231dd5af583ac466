/** Finds the newest stored payload that lists a node. A removed node takes over from that payload. */
import type { GroveStore } from '../../src/ports/index.ts';
import { payloadView, unknownParts } from '../../src/protocol/index.ts';
import type { Payload, Version } from '../../src/protocol/types.ts';

/** Payloads read at a time: most removed nodes were in the one before the last. */
const readAtOnce = 8;

export interface LastListing {
  readonly version: Version;
  readonly payload: Payload;
  /** Payload parts of a newer protocol version. */
  readonly unknown: readonly string[];
}

export function lastListing(store: GroveStore, fingerprint: string): LastListing | null {
  let beforeSeq: number | undefined;
  for (;;) {
    const stored = store.history({ limit: readAtOnce, ...(beforeSeq === undefined ? {} : { beforeSeq }) });
    for (const { version, signed } of stored) {
      const payload = payloadView(signed.payload);
      if (payload.members.some(({ fp }) => fp === fingerprint))
        return { version, payload, unknown: unknownParts(signed.payload) };
    }
    beforeSeq = stored.at(-1)?.version.seq;
    if (beforeSeq === undefined) return null;
  }
}
