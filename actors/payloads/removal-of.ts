/** Finds the payload that removed a former member. No other payload may be sent to that member. */
import { isNextVersion, judgeDescent, payloadView } from '../../src/node/protocol/index.ts';
import type { Payload, VersionId } from '../../src/node/protocol/types.ts';
import type { GroveLog, GrovePorts } from '../grove-ports.ts';
import { orWarning } from '../store-failure.ts';
import { previousSeqs } from './stored-history.ts';

// g[impl removal.sent-nothing-else]
/**
 * Finds the version that removed a member, which is sent to that member as proof. `seq` is the number of the
 * first stored payload without the member. Returns null if this node missed the version before it. The member
 * may then have been removed earlier, and the payload could reveal values from after its removal.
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
    // A leader that was restored from a backup may have signed two different versions with the number
    // `seq - 1`. So check that the removal builds on the one that is stored here.
    const isNext = isNextVersion(was, is) && judgeDescent(was, before.version.hash, is) !== 'left-out';
    return isNext && lists(was) && !lists(is) ? removal.version : null;
  });
}
