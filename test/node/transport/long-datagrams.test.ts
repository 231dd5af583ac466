/** Connections over a path that begins to lose datagrams after the handshake. */
import { expect, it } from 'vitest';
import { unusedPort } from '../../unused-port.ts';
import {
  closed,
  dial,
  echoWorks,
  firstAddress,
  nextStream,
  openStream,
  readAll,
  serve,
  startEndpoint,
  text,
} from './fixture.ts';
import { startRelay, startTcpRelay } from './relay.ts';

async function connectedOverRelay() {
  const options = {
    quic: true,
    tcp: true,
    limits: { idleTimeoutMs: 12_000, keepAliveMs: 1_000, secondCarrierMs: 9_000 },
  };
  const [server, client] = [await startEndpoint(options), await startEndpoint(options)];
  const { connections } = serve(server);
  const port = await unusedPort();
  const relay = await startRelay(firstAddress(server), port);
  await startTcpRelay(firstAddress(server), port);
  const dialAgain = () => dial(client, server, { address: relay.address });
  const ends = { dialler: await dialAgain(), acceptor: await connections.next() };
  expect([ends.dialler.carrier, await echoWorks(ends.dialler, ends.acceptor)]).toEqual(['quic', true]);
  return { relay, ends, dialAgain };
}

// t[verify carrier.long-datagrams]
it.each([
  ['dialler', 'dropsClientDatagram'],
  ['acceptor', 'dropsServerDatagram'],
] as const)(
  'gives up a connection that loses the long datagrams of the %s, and dials over TCP next',
  async (sender, drops) => {
    const { relay, ends, dialAgain } = await connectedOverRelay();
    relay[drops] = ({ length }) => length > 600;
    openStream(ends[sender]).write(text('x'.repeat(1_000_000)));
    expect(await closed(ends.dialler)).toMatchObject({ code: 0, reason: 'long-packets-dropped' });
    // A handshake over QUIC would succeed now.
    relay[drops] = () => false;
    expect((await dialAgain()).carrier).toBe('tcp');
  },
);

// t[verify carrier.long-datagrams]
it('gives up a connection that loses long datagrams, also when its retransmissions are seconds apart', async () => {
  const { relay, ends } = await connectedOverRelay();
  // At first the probes are lost too, so QUIC doubles its wait each time. Only keep-alives pass.
  let passingBytesMax = 45;
  let droppedAt = performance.now();
  relay.dropsClientDatagram = ({ length }) => {
    if (length <= passingBytesMax) return false;
    if (performance.now() - droppedAt > 2_200) passingBytesMax = 600;
    droppedAt = performance.now();
    return true;
  };
  openStream(ends.dialler).write(text('x'.repeat(1_000_000)));
  expect(await closed(ends.dialler)).toMatchObject({ code: 0, reason: 'long-packets-dropped' });
});

// t[verify carrier.long-datagrams]
it('keeps a connection that loses bursts of datagrams of any length', async () => {
  const { relay, ends } = await connectedOverRelay();
  let count = 0;
  relay.dropsServerDatagram = () => {
    count += 1;
    return count % 16 >= 12;
  };
  const stream = openStream(ends.acceptor);
  stream.write(text('x'.repeat(80_000)));
  stream.end();
  expect((await readAll(await nextStream(ends.dialler))).text).toHaveLength(80_000);
});
