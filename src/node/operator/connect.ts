/**
 * Connects to a node from a program that is not a node, over an endpoint that is made for the connection.
 * Also probes the fingerprint of an unknown node.
 */

import { ownInterfaces } from '../../support/files/index.ts';
import { parseAddress } from '../protocol/index.ts';
import { createEndpoint, createEphemeralIdentity, type Identity } from '../transport/index.ts';
import type { Endpoint } from '../transport/types.ts';
import { type ConnectOptions, connectOver, type OperatorClient } from './client.ts';

export interface ConnectOperatorOptions extends Omit<ConnectOptions, 'endpoint'> {
  /** The key with which the client authenticates itself. */
  readonly identity: Identity;
  /**
   * An endpoint that uses the key of `identity`, and that the caller closes. Without it, one is created for
   * this connection.
   */
  readonly endpoint?: Endpoint;
}

export interface ClosableOperatorClient extends OperatorClient {
  /** Closes the connection, and resolves when its socket has been freed. */
  dispose(): Promise<void>;
}

/**
 * Connects to a node. Throws `OperatorError`. Only an answer to a request shows that the node has accepted
 * the key.
 */
export async function connectOperator(options: ConnectOperatorOptions): Promise<ClosableOperatorClient> {
  const { identity, address, endpoint: given } = options;
  const endpoint =
    given ?? (await createEndpoint({ identity, listen: sourcesFor(address), dialsOnly: true }));
  const release = async (): Promise<void> => {
    if (given === undefined) await endpoint.close();
  };
  try {
    const client = await connectOver({ ...options, endpoint });
    return {
      ...client,
      dispose: async () => {
        client.close();
        await client.closed;
        await release();
      },
    };
  } catch (error) {
    await release();
    throw error;
  }
}

// i[impl hosts.probe]
/**
 * The fingerprint of whoever answers at `address`, learned with a key that is used for nothing else, so that
 * a stranger learns nothing about the user. Throws `OperatorError`.
 */
export async function probeFingerprint(address: string, timeoutMs?: number): Promise<string> {
  const endpoint = await createEndpoint({
    identity: createEphemeralIdentity(),
    listen: sourcesFor(address),
    dialsOnly: true,
  });
  try {
    const client = await connectOver({ endpoint, address, fingerprint: null, connectTimeoutMs: timeoutMs });
    client.close();
    await client.closed;
    return client.fingerprint;
  } finally {
    await endpoint.close();
  }
}

/**
 * The local address for a dial: any port of an address that can reach `address`. A host name is dialled from
 * both address families where the machine has both. The dial itself reports an invalid address.
 */
function sourcesFor(address: string): readonly string[] {
  const target = parseAddress(address);
  if (target?.kind === 'loopback') return [target.family === 4 ? '127.0.0.1:0' : '[::1]:0'];
  if (target !== null) return [target.family === 6 ? '[::]:0' : '0.0.0.0:0'];
  const own = Object.values(ownInterfaces()).flatMap((entries) => entries ?? []);
  return own.some(({ family }) => family === 'IPv6') ? ['0.0.0.0:0', '[::]:0'] : ['0.0.0.0:0'];
}
