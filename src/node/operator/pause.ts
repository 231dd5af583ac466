/** The pause of a client between two tries. */
import { setTimeout } from 'node:timers/promises';

/** Keeps the process alive, and ends early when the signal is aborted. */
export function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return setTimeout(ms, undefined, { signal }).catch(() => {});
}
