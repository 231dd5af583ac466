/** Dials through a real HTTP proxy on loopback. */
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import type { Duplex } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { parseProxy } from '../../../src/node/transport/index.ts';
import {
  afterThisTest,
  closed,
  dial,
  dialFailure,
  echoWorks,
  firstAddress,
  nextStream,
  openStream,
  readAll,
  serve,
  startEndpoint,
  text,
} from './fixture.ts';

/**
 * The proxy finds every host on this machine. `refusal`: its answer in place of a tunnel; null for none at
 * all.
 */
async function startProxy(refusal?: string | null) {
  const asked: string[] = [];
  const credentials: (string | undefined)[] = [];
  const sockets: Duplex[] = [];
  const server = createServer().on('connect', ({ url = '', headers }, near) => {
    asked.push(url);
    credentials.push(headers['proxy-authorization']);
    sockets.push(near.on('error', () => near.destroy()));
    if (refusal === null) return;
    if (refusal !== undefined) return void near.end(refusal);
    near.write('HTTP/1.1 100 Continue\r\n\r\n');
    const far = connect(Number(url.split(':').at(-1)), '127.0.0.1', () => {
      near.write('HTTP/1.1 200 Connection established\r\nVia: test\r\n\r\n');
      near.pipe(far).pipe(near);
    });
    sockets.push(far.on('error', () => near.destroy()));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const stop = () => {
    for (const socket of sockets) socket.destroy();
    return new Promise((resolve) => server.close(resolve));
  };
  afterThisTest(stop);
  return { port, asked, credentials, stop };
}

async function behind(proxy: string, { quic = false } = {}) {
  const server = await startEndpoint({ quic, tcp: true });
  return { server, client: await startEndpoint({ quic, tcp: true, proxy }), ...serve(server) };
}

// t[verify dial.proxy]
describe('a dial with a proxy', () => {
  it('carries a long stream and the close through CONNECT, and tells no port to dial at the proxy', async () => {
    const { port, asked } = await startProxy();
    const { client, server, connections } = await behind(`http://127.0.0.1:${port}`);
    const outbound = await dial(client, server);
    const inbound = await connections.next();
    const stream = openStream(inbound);
    stream.write(text('x'.repeat(500_000)));
    stream.end();
    expect((await readAll(await nextStream(outbound))).text).toHaveLength(500_000);
    outbound.close(0, 'enough');
    expect(await closed(inbound)).toEqual({ by: 'peer', code: 0, reason: 'enough' });
    expect([asked, inbound.address]).toEqual([[firstAddress(server)], '127.0.0.1:0']);
  });

  it('leaves a name to the proxy, which may have a name itself', async () => {
    const { port, asked } = await startProxy();
    const { client, server, connections } = await behind(`http://localhost:${port}`, { quic: true });
    const address = firstAddress(server).replace('127.0.0.1', 'hub.invalid');
    const outbound = await dial(client, server, { address });
    expect(await echoWorks(outbound, await connections.next())).toBe(true);
    expect([asked, outbound.address]).toEqual([[address], address]);
  });

  it.each(['p%40ss%2F%C3%A4:100%25', 'p@ss/ä:100%'])(
    'gives the proxy the password %s, and does not show it when it is refused',
    async (typed) => {
      const { port, credentials } = await startProxy('HTTP/1.1 407 Who\r\n\r\n');
      const { client, server } = await behind(`http://clinic:${typed}@127.0.0.1:${port}`);
      const { detail } = await dialFailure(client, server);
      expect(credentials).toEqual([`Basic ${Buffer.from('clinic:p@ss/ä:100%').toString('base64')}`]);
      expect(detail).toMatch(/^the proxy 127[^@]* check the user and password[^@]*$/);
    },
  );

  it('still pins the fingerprint', async () => {
    const { client, server } = await behind(`http://127.0.0.1:${(await startProxy()).port}`);
    const failure = await dialFailure(client, server, { fingerprint: client.fingerprint });
    expect(failure.kind).toBe('wrong_fingerprint');
  });

  it.each([
    ['HTTP/1.1 403 Forbidden\r\n\r\n', /answered 403 Forbidden for .* allow CONNECT to that port/],
    ['HTTP/1.0 407 Who\r\n\r\n', /it wants a password/],
    ['HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 502 Down\r\n\r\n', /answered 502 Down/],
    ['HTTP/1.1 100 Continue\r\n\r\n'.repeat(1_000), /does not answer in HTTP/],
    ['SSH-2.0\r\n\r\n', /does not answer in HTTP/],
    [`HTTP/1.1 200 OK\r\n${'x'.repeat(20_000)}`, /does not answer in HTTP/],
    ['', /closed the connection without an answer/],
  ])('says what the proxy answered (%#)', async (refusal, detail) => {
    const { client, server } = await behind(`http://127.0.0.1:${(await startProxy(refusal)).port}`);
    expect(await dialFailure(client, server)).toEqual({
      kind: 'unreachable',
      code: null,
      detail: expect.stringMatching(detail),
    });
  });

  it('names a proxy that takes the connection and does not answer', async () => {
    const { port } = await startProxy(null);
    const { client, server } = await behind(`http://127.0.0.1:${port}`);
    const { detail } = await dialFailure(client, server, { timeoutMs: 1_500 });
    expect(detail).toContain(`the proxy 127.0.0.1:${port} did not answer in time`);
  });

  it('never goes around a proxy that is down over TCP, but does over QUIC', async () => {
    const { port, stop } = await startProxy();
    await stop();
    const overTcp = await behind(`http://127.0.0.1:${port}`);
    expect((await dialFailure(overTcp.client, overTcp.server)).detail).toContain(
      `the proxy 127.0.0.1:${port} cannot be reached (ECONNREFUSED)`,
    );
    const overBoth = await behind(`http://127.0.0.1:${port}`, { quic: true });
    expect((await dial(overBoth.client, overBoth.server)).carrier).toBe('quic');
  });

  it('is set as http://HOST:PORT and in no other way', () => {
    expect(parseProxy('http://[::1]:3128/')).toEqual({ host: '::1', port: 3128 });
    const others = [
      'proxy:3128',
      'https://proxy:3128',
      'http://proxy',
      'http://me:secret@proxy',
      'http://proxy:3128/a',
    ];
    expect(others.map(parseProxy)).toEqual(others.map(() => null));
  });
});
