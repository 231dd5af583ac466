import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import { isCode } from '../src/files/index.ts';

/**
 * A port of 127.0.0.1 that is free for UDP and TCP. It lies below those that the system hands out for port 0, so a
 * test that runs at the same time does not get the half that the caller leaves free.
 */
export async function unusedPort(): Promise<number> {
  for (let attempt = 0; attempt < 20; attempt += 1) {
    const port = randomInt(12_000, 32_000);
    if (await isFree(port)) return port;
  }
  throw new Error('no port is free for both UDP and TCP');
}

async function isFree(port: number): Promise<boolean> {
  const [udp, tcp] = [createSocket('udp4'), createServer()];
  try {
    await new Promise<void>((resolve, reject) => udp.once('error', reject).bind(port, '127.0.0.1', resolve));
    await new Promise<void>((resolve, reject) =>
      tcp.once('error', reject).listen(port, '127.0.0.1', resolve),
    );
    await new Promise((resolve) => tcp.close(resolve));
    return true;
  } catch (error) {
    if (isCode(error, 'EADDRINUSE')) return false;
    throw error;
  } finally {
    await new Promise<void>((resolve) => udp.close(resolve));
  }
}
