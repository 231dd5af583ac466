/**
 * A line between a browser and a page on loopback: a TCP relay with one rate and one delay for all its
 * connections.
 */
import { connect, createServer } from 'node:net';

const packetBytes = 1_400;

/**
 * Resolves with the page's address through the line. `bytes()` counts both directions, without TCP's own
 * headers.
 */
export async function openSlowLine(address, { kbits, roundTripMs }) {
  const url = new URL(address);
  const sockets = new Set();
  const [up, down] = [{ freeAtMs: 0 }, { freeAtMs: 0 }];
  let bytes = 0;

  function carry(from, to, direction) {
    // One chain of promises keeps the order, which timers of equal length would not.
    let carried = Promise.resolve();
    const deliver = (size, send) => {
      direction.freeAtMs = Math.max(direction.freeAtMs, performance.now()) + (size * 8) / kbits;
      const atMs = direction.freeAtMs + roundTripMs / 2;
      const arrival = () =>
        new Promise((resolve) => setTimeout(resolve, Math.max(0, atMs - performance.now())));
      carried = carried.then(arrival).then(() => to.destroyed || send());
    };
    sockets.add(from);
    from.setNoDelay(true);
    from.on('data', (chunk) => {
      bytes += chunk.length;
      for (let start = 0; start < chunk.length; start += packetBytes) {
        const packet = chunk.subarray(start, start + packetBytes);
        deliver(packet.length, () => to.write(packet));
      }
    });
    from.on('error', () => to.destroy());
    from.on('close', () => {
      sockets.delete(from);
      deliver(0, () => to.end());
    });
  }

  const server = createServer((browser) => {
    const node = connect(Number(url.port), url.hostname);
    carry(browser, node, up);
    carry(node, browser, down);
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  const through = new URL(url);
  through.port = String(server.address().port);
  return {
    address: through.href,
    bytes: () => bytes,
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
