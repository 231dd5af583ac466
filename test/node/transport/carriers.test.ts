/** Endpoints with QUIC and TCP, and endpoints with only one of them. */
import { createServer } from 'node:net';
import { describe, expect, it } from 'vitest';
import {
  createEndpoint,
  createEphemeralIdentity,
  type EndpointOptions,
} from '../../../src/node/transport/index.ts';
import { unusedPort } from '../../unused-port.ts';
import {
  afterThisTest,
  dial,
  dialFailure,
  echoWorks,
  firstAddress,
  serve,
  startEndpoint,
} from './fixture.ts';

const both = { quic: true, tcp: true };
const quicOnly = { quic: true, tcp: false };
const tcpOnly = { quic: false, tcp: true };

/** For an endpoint that leaves its port number free on one carrier, where no other test may answer. */
async function startOnUnusedPort(options: Partial<EndpointOptions>) {
  return startEndpoint({ ...options, listen: [`127.0.0.1:${await unusedPort()}`] });
}

describe('an endpoint with both carriers', () => {
  // t[verify listen.tcp]
  it('takes QUIC and TCP at the same address, for the same protocols and limits', async () => {
    const server = await startEndpoint(both);
    const { connections } = serve(server, { connectionsMax: 2 });
    const [quic, tcp] = [await startEndpoint(quicOnly), await startEndpoint(tcpOnly)];
    for (const [client, carrier] of [[quic, 'quic'] as const, [tcp, 'tcp'] as const]) {
      const outbound = await dial(client, server);
      const inbound = await connections.next();
      expect([outbound.carrier, inbound.carrier]).toEqual([carrier, carrier]);
      expect(await echoWorks(outbound, inbound)).toBe(true);
    }
    expect(server.missing).toEqual([]);
    // The third one, whichever carrier it comes over.
    const third = await dial(await startEndpoint(tcpOnly), server);
    await expect
      .poll(() => server.stats())
      .toMatchObject({ connections: 2, refused: { connections_max: 1 } });
    third.close(0, '');
  });

  // t[verify dial.carriers]
  it('dials over QUIC, and over TCP where QUIC is not answered, at once the next time', async () => {
    const client = await startEndpoint({ ...both, limits: { secondCarrierMs: 5_000 } });
    const server = await startEndpoint(both);
    const { connections } = serve(server);
    expect((await dial(client, server)).carrier).toBe('quic');
    await connections.next();

    const hasty = await startEndpoint({ ...both, limits: { secondCarrierMs: 50 } });
    const deaf = await startOnUnusedPort(tcpOnly);
    serve(deaf);
    expect((await dial(hasty, deaf)).carrier).toBe('tcp');
    expect((await dial(hasty, deaf)).carrier).toBe('tcp');
    expect(hasty.stats().handshakes).toBe(0);
  });

  // t[verify dial.carriers]
  it('reports the errors of both carriers when a dial fails', async () => {
    const client = await startEndpoint(both);
    const gone = await startOnUnusedPort(both);
    const address = firstAddress(gone);
    await gone.close();
    const failure = await dialFailure(client, gone, { address, timeoutMs: 2_000 });
    expect(failure).toMatchObject({ kind: 'timeout', code: null });
    expect(failure.detail).toContain('over TCP: ');
    expect(failure.detail).toContain('no program listens there');
    expect(client.stats()).toMatchObject({ handshakes: 0, timers: 0 });
  });

  // t[verify dial.carriers]
  it('ends a dial at the first answer of a node, right or wrong', async () => {
    const client = await startEndpoint(both);
    const server = await startOnUnusedPort(tcpOnly);
    serve(server);
    const fingerprint = createEphemeralIdentity().fingerprint;
    expect(await dialFailure(client, server, { fingerprint })).toMatchObject({ kind: 'wrong_fingerprint' });
  });

  // t[verify listen.tcp]
  it('uses the same free port for both carriers, and works without TCP when the requested port is taken', async () => {
    const taken = createServer();
    const port = await unusedPort();
    await new Promise<void>((resolve) => taken.listen(port, '127.0.0.1', resolve));
    afterThisTest(() => new Promise<void>((resolve) => taken.close(() => resolve())));
    const server = await startEndpoint({ ...both, listen: [`127.0.0.1:${port}`] });
    serve(server);
    expect(server.missing).toEqual([
      {
        carrier: 'tcp',
        kind: 'port_taken',
        detail: expect.stringContaining(`127.0.0.1:${port}: another program uses this port`),
      },
    ]);
    expect((await dial(await startEndpoint(both), server)).carrier).toBe('quic');
  });

  // t[verify listen.tcp]
  it('opens no TCP port when it only dials', async () => {
    const client = await startOnUnusedPort({ ...both, dialsOnly: true });
    const server = await startOnUnusedPort(tcpOnly);
    const { connections } = serve(server);
    expect((await dial(client, server)).carrier).toBe('tcp');
    await connections.next();
    const port = Number(firstAddress(client).split(':')[1]);
    const free = createServer();
    await new Promise<void>((resolve, reject) =>
      free.once('error', reject).listen(port, '127.0.0.1', resolve),
    );
    await new Promise<void>((resolve) => free.close(() => resolve()));
  });
});

describe('an endpoint without any carrier', () => {
  // t[verify listen.tcp]
  it('is refused', async () => {
    const identity = createEphemeralIdentity();
    await expect(
      createEndpoint({ identity, listen: ['127.0.0.1:0'], quic: false, tcp: false }),
    ).rejects.toThrow('switch one of them on');
  });
});
