/** One dial of one address as an actor. Stopping it cancels the dial. */
import { fromCallback } from 'xstate';
import type { AddressToAttempt, DialAddressInput } from '../../machines/dial/dial-events.ts';
import { parseNamedAddress } from '../../src/protocol/index.ts';
import type { Needs } from '../node-resources.ts';

export function dialerActor({ ports, links }: Needs<'links', 'transport'>) {
  return fromCallback<{ type: string }, DialAddressInput>(({ input, sendBack }) => {
    const { address, fingerprint } = input;
    const tell = (event: AddressToAttempt) => sendBack(event);
    return ports.transport.dial(
      { address, fingerprint },
      {
        connected: (link) => {
          links.put(link);
          const reached = parseNamedAddress(address) === null ? {} : { reached: link.address };
          tell({ type: 'address.connected', linkId: link.id, address, ...reached });
        },
        failed: ({ kind, code, detail }) => tell({ type: 'address.failed', address, kind, code, detail }),
      },
    );
  });
}
