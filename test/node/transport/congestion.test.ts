/** How QUIC sends over a line that loses datagrams by chance. */
import { expect, it } from 'vitest';
import {
  dial,
  firstAddress,
  nextStream,
  openStream,
  readAll,
  serve,
  startEndpoint,
  text,
} from './fixture.ts';
import { startRelay } from './relay.ts';

/** Long against a turn of the event loop, so that a flight is what the congestion window holds. */
const delayMs = 40;

// t[verify flow.congestion]
it('keeps many datagrams under way although every tenth is lost', async () => {
  const options = { quic: true, tcp: false };
  const [server, client] = [await startEndpoint(options), await startEndpoint(options)];
  const { connections } = serve(server);
  const relay = await startRelay(firstAddress(server), 0, delayMs);
  const dialler = await dial(client, server, { address: relay.address });
  const acceptor = await connections.next();
  let count = 0;
  relay.dropsServerDatagram = () => {
    count += 1;
    return count % 10 === 0;
  };
  const stream = openStream(acceptor);
  stream.write(text('x'.repeat(300_000)));
  stream.end();
  await readAll(await nextStream(dialler));
  // A sender that takes each loss for congestion never has more than its first window of ten.
  expect(relay.delayedMax).toBeGreaterThan(25);
});
