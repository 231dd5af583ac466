/** The daemon's side of the ports: the system's clock, generator and network interfaces. */
import { randomBytes, randomUUID } from 'node:crypto';
import { networkInterfaces } from 'node:os';
import type { Clock, Host, Random } from '../ports/index.ts';

const gridMs = 10;

/**
 * Lets a timer end at the next multiple of 10 ms, like delayed QUIC acknowledgements: waking the process costs more than the
 * work of most timers, and timers that end together share one wake-up. Delays below 20 ms stay exact.
 */
export function alignedDelay(delayMs: number, nowMs: number): number {
  if (delayMs < 2 * gridMs) return delayMs;
  return Math.ceil(Math.ceil((nowMs + delayMs) / gridMs) * gridMs - nowMs);
}

export const systemClock: Clock = {
  setTimeout: (callback, delayMs) => setTimeout(callback, alignedDelay(delayMs, performance.now())),
  clearTimeout: (handle) => clearTimeout(handle as NodeJS.Timeout | undefined),
  now: () => Date.now(),
  monotonicMs: () => performance.now(),
};

export const systemRandom: Random = {
  uint32: () => randomBytes(4).readUInt32LE(0),
  bytes: (length) => new Uint8Array(randomBytes(length)),
  uuid: () => randomUUID(),
};

export const systemHost: Host = {
  networkState: () => {
    const addresses = Object.entries(networkInterfaces()).flatMap(([name, entries]) =>
      (entries ?? []).map(({ address }) => `${name} ${address}`),
    );
    return addresses.sort().join('\n');
  },
};
