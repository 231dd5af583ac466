/**
 * Connects to a node from a program that is not a node itself, such as the command line. Such a program has
 * no network endpoint yet, so one is created for the connection. This file can also find out the fingerprint
 * of an unknown node.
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
   * An existing endpoint to connect over. It must use the key of `identity`, and the caller must close it. By
   * default, a new endpoint is created for this connection.
   */
  readonly endpoint?: Endpoint;
}

export interface ClosableOperatorClient extends OperatorClient {
  /** Closes the connection, and resolves when its socket has been freed. */
  dispose(): Promise<void>;
}

/**
 * Connects to a node. Throws `OperatorError`. A successful connection does not yet prove that the node
 * accepts the client's key; only the answer to a request does.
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
 * Returns the fingerprint of the node that answers at `address`. It connects with a throwaway key, so that an
 * unknown node learns nothing about the user. Throws `OperatorError`.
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
 * Chooses the local addresses to bind before dialling `address`, each with any free port. An IP address needs
 * one local address of the same family. A host name gets an IPv4 address, and an IPv6 address too if the
 * machine has IPv6. An invalid `address` is not rejected here, because the dial reports it.
 */
function sourcesFor(address: string): readonly string[] {
  const target = parseAddress(address);
  if (target?.kind === 'loopback') return [target.family === 4 ? '127.0.0.1:0' : '[::1]:0'];
  if (target !== null) return [target.family === 6 ? '[::]:0' : '0.0.0.0:0'];
  const own = Object.values(ownInterfaces()).flatMap((entries) => entries ?? []);
  return own.some(({ family }) => family === 'IPv6') ? ['0.0.0.0:0', '[::]:0'] : ['0.0.0.0:0'];
}
