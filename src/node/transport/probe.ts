/**
 * Asks an unknown node for its fingerprint, which a person can then compare. The dial uses a temporary key
 * and sends no data, so the node learns nothing about the client.
 */
import type { DialFailure } from '../ports/transport.ts';
import { closeCodes, parseAddress } from '../protocol/index.ts';
import type { Result } from '../protocol/types.ts';
import { createEndpoint } from './endpoint.ts';
import { createEphemeralIdentity } from './identity.ts';
import { commandTimeouts } from './named-dial.ts';

// t[impl dial.probe]
/**
 * Resolves with the node's fingerprint, or the reason why it is unknown. Rejects only if no local socket can
 * be opened.
 */
export async function learnFingerprint(
  address: string,
  alpn: string,
  timeoutMs?: number,
  proxy?: string,
): Promise<Result<string, DialFailure>> {
  const endpoint = await createEndpoint({
    identity: createEphemeralIdentity(),
    listen: [dialOnlyListen(address)],
    dialsOnly: true,
    proxy,
  });
  const result = await new Promise<Result<string, DialFailure>>((resolve) => {
    endpoint.dial(
      { alpn, address, fingerprint: null, ...commandTimeouts(timeoutMs) },
      {
        connected: (connection) => {
          resolve({ ok: true, value: connection.fingerprint });
          connection.close(closeCodes.ok, '');
        },
        failed: (reason) => resolve({ ok: false, reason }),
      },
    );
  });
  await endpoint.close();
  return result;
}

/**
 * Returns the local address to bind for a dial to `address`: any free port, in the same IP family as the
 * target.
 */
function dialOnlyListen(address: string): string {
  const target = parseAddress(address);
  if (target?.family === 6) return target.kind === 'loopback' ? '[::1]:0' : '[::]:0';
  return target?.kind === 'loopback' ? '127.0.0.1:0' : '0.0.0.0:0';
}
