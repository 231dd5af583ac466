/**
 * Tests whether the path to a node drops long packets. The test opens several TCP connections, and sends
 * zero-valued bytes on each: either a few, or enough to fill a packet. A node immediately closes a connection
 * that does not begin with TLS. So if the node closes a connection, the packet has reached it.
 */
import { createConnection } from 'node:net';
import { parseHostPort } from './proxy-tunnel.ts';

const shortBytes = 16;
/** The size of the long probe, which fills a packet on Ethernet. */
const longBytes = 1_500;
/**
 * Each size is tried this many times, so that random packet loss is not mistaken for a path that drops long
 * packets.
 */
const tries = 4;
const connectMs = 3_000;
const shortAnswerMs = 3_000;
/**
 * How long to wait for the answer to a long packet. The time is enough for two retransmissions. It must not
 * be much longer, because the operating system would then retry with shorter packets, which would get
 * through.
 */
const longAnswerMs = (roundTripMs: number) => 1_000 + 7 * roundTripMs;

// t[impl carrier.probe-path]
/**
 * Resolves to true if the node answers short packets but not long ones. If it answers neither, the result is
 * false.
 */
export async function dropsLongPackets(address: string): Promise<boolean> {
  const to = parseHostPort(address);
  if (to === null) return false;
  const attempt = async (bytes: number, withinMs: number) =>
    Promise.all(Array.from({ length: tries }, () => answerTo(to, bytes, withinMs)));
  const roundTrips = (await attempt(shortBytes, shortAnswerMs)).filter((ms) => typeof ms === 'number');
  if (roundTrips.length === 0) return false;
  const long = (await attempt(longBytes, longAnswerMs(Math.min(...roundTrips)))).filter(
    (one) => one !== 'no-connection',
  );
  return long.length * 2 > tries && long.every((one) => one === 'no-answer');
}

/**
 * Sends `bytes` zero-valued bytes over a new TCP connection. Measures the milliseconds until the node
 * answers, which it normally does by closing the connection.
 */
function answerTo(
  to: { readonly host: string; readonly port: number },
  bytes: number,
  withinMs: number,
): Promise<number | 'no-answer' | 'no-connection'> {
  return new Promise((resolve) => {
    const socket = createConnection({ ...to, noDelay: true, timeout: connectMs });
    let sentAt: number | null = null;
    const end = (isAnswer: boolean) => {
      socket.destroy();
      if (sentAt === null) resolve('no-connection');
      else resolve(isAnswer ? performance.now() - sentAt : 'no-answer');
    };
    socket.once('connect', () => {
      sentAt = performance.now();
      socket.setTimeout(withinMs).write(Buffer.alloc(bytes));
    });
    socket.once('timeout', () => end(false));
    for (const answer of ['data', 'end', 'error']) socket.on(answer, () => end(true));
  });
}
