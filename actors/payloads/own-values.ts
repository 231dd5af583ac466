/** Makes the store's params the values that this node has by the payload in force, when the node starts. */
import { paramRows, payloadFor, payloadView, usesLevels } from '../../src/protocol/index.ts';
import type { GrovePorts } from '../grove-ports.ts';

// g[impl levels.after-upgrade]
/**
 * A released program stored the grove's values whatever level the member has, and the store's own repair
 * does not know which member this node is.
 */
export function restoreOwnRows({ store, signer }: Pick<GrovePorts, 'store' | 'signer'>): void {
  const membership = store.membership();
  if (membership === null || !usesLevels(membership.signed.payload)) return;
  const payload = payloadView(membership.signed.payload);
  store.projectParams(paramRows(payloadFor(payload, signer.fingerprint)), payload.seq);
}
