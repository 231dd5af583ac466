/** Single datagrams over QUIC: how soon their data is delivered, and what happens when one is lost. */
import { expect, it } from 'vitest';
import {
  dial,
  firstAddress,
  nextStream,
  openStream,
  readPieces,
  serve,
  startEndpoint,
  text,
} from './fixture.ts';
import { startRelay } from './relay.ts';

/** A stream through a relay, with all earlier data acknowledged in both directions. */
async function quietStream() {
  // A keep-alive would also repair a loss.
  const limits = { keepAliveMs: 300_000, idleTimeoutMs: 900_000 };
  const server = await startEndpoint({ limits });
  const { connections } = serve(server);
  const relay = await startRelay(firstAddress(server));
  const outbound = await dial(await startEndpoint({ limits }), server, { address: relay.address });
  const arriving = nextStream(await connections.next());
  const stream = openStream(outbound);
  const answers = readPieces(stream);
  stream.write(text('first'));
  const arrived = await arriving;
  const pieces = readPieces(arrived);
  await pieces.next();
  arrived.write(text('answer'));
  await answers.next();
  // The last acknowledgement takes one turn of the event loop each at the client, the relay and the server.
  for (let turn = 0; turn < 3; turn += 1) await new Promise((resolve) => setImmediate(resolve));
  return { relay, stream, pieces };
}

// t[verify flow.lone-datagram]
it('the first of three short datagrams is delivered alone, without waiting for the others', async () => {
  const { stream, pieces } = await quietStream();
  for (const word of ['one ', 'two ', 'three']) stream.writeNow(text(word));
  expect(await pieces.next()).toBe('one ');
});

// t[verify flow.flush]
it('a lost datagram is sent again although nothing else happens on the connection', async () => {
  const { relay, stream, pieces } = await quietStream();
  const line = 'x'.repeat(500);
  let copies = 0;
  relay.dropsClientDatagram = ({ length }) => length > line.length && ++copies === 1;
  stream.writeNow(text(line));
  expect(await pieces.next()).toBe(line);
  expect(copies).toBeGreaterThan(1);
});
