/** Finds the payload that removed a former member, which is the only one that it may still be sent. */
import { payloadView } from '../../src/protocol/index.ts';
import type { Version } from '../../src/protocol/types.ts';
import type { GroveLog, GrovePorts } from '../grove-ports.ts';
import { whenStoreFails } from '../store-failure.ts';

// g[impl removal.sent-nothing-else]
/**
 * `seq`: the first payload of this node that did not list the member. If this node missed the version before it, the
 * removal may be older, and the payload may have later values: then there is nothing to send.
 */
export function removalOf(
  { store }: Pick<GrovePorts, 'store'>,
  log: GroveLog,
  fingerprint: string,
  seq: number | undefined,
): Version | null {
  if (seq === undefined) return null;
  return whenStoreFails<Version | null>(
    () => {
      const [before, removal] = [store.payloadAt(seq - 1), store.payloadAt(seq)];
      if (before === null || removal === null) return null;
      const [was, is] = [before, removal].map(({ signed }) =>
        payloadView(signed.payload).members.some(({ fp }) => fp === fingerprint),
      );
      return was === true && is === false ? removal.version : null;
    },
    (detail) => {
      log.warn('a former member is not sent its removal: the history could not be read', { detail });
      return null;
    },
  );
}
