/** The actors that dial or probe a single address. */
import type { AddressProbed, AddressToAttempt, DialAddressInput } from '../../machines/dial/dial-events.ts';
import { type PeerTarget, parseNamedAddress } from '../../src/node/protocol/index.ts';
import { callbackActor } from '../inbox.ts';
import type { Needs } from '../node-resources.ts';

/** Dials one address. Stopping the actor cancels the dial. */
export function dialerActor({ ports, links }: Needs<'links', 'transport'>) {
  return callbackActor<{ type: string }, DialAddressInput>(({ input, sendBack, inbox }) => {
    const { address, fingerprint } = input;
    const tell = (event: AddressToAttempt) => sendBack(event);
    return ports.transport.dial(
      { address, fingerprint },
      {
        connected: inbox.callback('dial.connected', (link) => {
          links.set(link.id, link);
          const reached = parseNamedAddress(address) === null ? {} : { reached: link.address };
          tell({ type: 'address.connected', linkId: link.id, address, ...reached });
        }),
        failed: ({ kind, code, detail, isOwnAddress }) =>
          tell({
            type: 'address.failed',
            address,
            kind,
            code,
            detail,
            ...(isOwnAddress && { isOwnAddress }),
          }),
      },
    );
  });
}

/**
 * Tests whether a peer can be dialled. The probe uses a new source port, so that no existing mapping in a NAT
 * or firewall helps it. It ends by itself within seconds.
 */
export function proberActor({ ports: { transport } }: Needs<never, 'transport'>) {
  return callbackActor<{ type: string }, PeerTarget>(({ input, sendBack }) => {
    const tell = (isReached: boolean) =>
      sendBack({ type: 'address.probed', ...input, isReached } satisfies AddressProbed);
    transport.probe(input, tell);
  });
}
