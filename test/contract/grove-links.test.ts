/** Links over QUIC and over TCP on loopback, against the transport contract. */
import { expect } from 'vitest';
import { createGroveLinks } from '../../src/node/transport/index.ts';
import { startEndpoint } from '../node/transport/fixture.ts';
import { type ContractHost, transportContract } from './transport-contract.ts';

for (const [name, carrier] of [
  ['links over QUIC', { quic: true, tcp: false }],
  ['links over TCP', { quic: false, tcp: true }],
  ['links of nodes with both carriers', { quic: true, tcp: true }],
] as const) {
  const host = async (): Promise<ContractHost> => {
    const endpoint = await startEndpoint(carrier);
    return { transport: createGroveLinks(endpoint), fingerprint: endpoint.fingerprint };
  };
  transportContract(name, async () => ({
    one: await host(),
    other: await host(),
    until: (isSo) => expect.poll(isSo, { interval: 5 }).toBe(true),
  }));
}
