/** Lets a client wait between two attempts. */
import { setTimeout } from 'node:timers/promises';

/** Waits for `ms`, or until the signal aborts. The wait keeps the process alive. */
export function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  return setTimeout(ms, undefined, { signal }).catch(() => {});
}
