/** Finds the payload that removed a former member. No other payload may be sent to that member. */
import { isNextVersion, judgeDescent, payloadView } from '../../src/node/protocol/index.ts';
import type { Payload, VersionId } from '../../src/node/protocol/types.ts';
import type { GroveLog, GrovePorts } from '../grove-ports.ts';
import { orWarning } from '../store-failure.ts';
import { previousSeqs } from './stored-history.ts';

// g[impl removal.sent-nothing-else]
/**
 * The version that removed a member, to send as proof. `seq` is the first stored payload without the member.
 * Null if this node missed the preceding version: the removal may then be older, and the payload could leak
 * later values.
 */
export function removalOf(
  { store }: Pick<GrovePorts, 'store'>,
  log: GroveLog,
  fingerprint: string,
  seq: number | undefined,
): VersionId | null {
  if (seq === undefined) return null;
  const warning = 'a former member is not sent its removal: the history could not be read';
  return orWarning(log, warning, null, () => {
    const [before, removal] = [store.payloadAt(previousSeqs(store)(seq)), store.payloadAt(seq)];
    if (before === null || removal === null) return null;
    const [was, is] = [payloadView(before.signed.payload), payloadView(removal.signed.payload)];
    const lists = ({ members }: Payload) => members.some(({ fp }) => fp === fingerprint);
    // A restored leader may have signed `seq - 1` twice, so check that the removal builds on the stored
    // payload.
    const isNext = isNextVersion(was, is) && judgeDescent(was, before.version.hash, is) !== 'left-out';
    return isNext && lists(was) && !lists(is) ? removal.version : null;
  });
}
