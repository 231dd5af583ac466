/**
 * Ports for tests that name one before it is bound, or bind it again after a restart. Another test must not
 * get such a port meanwhile. So these ports lie below those that the system hands out for port 0, and each
 * has a second port as its lock, which the process of the test keeps bound until it ends.
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { isCode } from '../src/support/files/index.ts';

const firstPort = 12_000;
const portsCount = 10_000;
const attemptsMax = 50;

/** A port of 127.0.0.1 that is free for UDP and TCP, and that no other test gets. */
export async function unusedPort(): Promise<number> {
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const port = firstPort + randomInt(portsCount);
    if (await reserve(port)) return port;
  }
  throw new Error('no port is free for both UDP and TCP');
}

async function reserve(port: number): Promise<boolean> {
  const [lock, udp, tcp] = [createSocket('udp4').unref(), createSocket('udp4'), createServer()];
  try {
    await once(lock.bind(port + portsCount, '127.0.0.1'), 'listening');
    await once(udp.bind(port, '127.0.0.1'), 'listening');
    await once(tcp.listen(port, '127.0.0.1'), 'listening');
    await once(tcp.close(), 'close');
    return true;
  } catch (error) {
    lock.close();
    if (isCode(error, 'EADDRINUSE')) return false;
    throw error;
  } finally {
    await once(udp.close(), 'close');
  }
}
