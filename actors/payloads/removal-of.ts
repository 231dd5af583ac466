/**
 * Finds the payload that removed a former member. This is the only payload that the former member may still
 * be sent.
 */
import { isNextVersion, judgeDescent, payloadView } from '../../src/node/protocol/index.ts';
import type { Payload, VersionId } from '../../src/node/protocol/types.ts';
import type { GroveLog, GrovePorts } from '../grove-ports.ts';
import { orWarning } from '../store-failure.ts';
import { previousSeqs } from './stored-history.ts';

// g[impl removal.sent-nothing-else]
/**
 * Finds the version that removed a member, so that it can be sent to that member as proof. `seq` is the
 * number of the first stored payload that does not list the member.
 *
 * Returns null if this node missed the version just before `seq`. In that case the member may have been
 * removed earlier, and the payload `seq` could reveal values that were set after its removal.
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
    // Check that the removal really builds on the stored previous version. A leader that was restored from a
    // backup may have signed two different versions with the number `seq - 1`.
    const isNext = isNextVersion(was, is) && judgeDescent(was, before.version.hash, is) !== 'left-out';
    return isNext && lists(was) && !lists(is) ? removal.version : null;
  });
}
