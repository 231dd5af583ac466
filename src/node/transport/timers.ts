/** The timers of the transport. Tests replace them. */

export interface TransportTimers {
  setTimeout(callback: () => void, delayMs: number): unknown;
  clearTimeout(handle: unknown): void;
  /** Monotonic milliseconds since an arbitrary start. */
  monotonicMs(): number;
}

export const systemTimers: TransportTimers = {
  setTimeout: (callback, delayMs) => setTimeout(callback, delayMs),
  clearTimeout: (handle) => clearTimeout(handle as NodeJS.Timeout),
  // Use `process.uptime`, because the global `performance` takes milliseconds to load.
  monotonicMs: () => process.uptime() * 1_000,
};

export interface CountedTimers extends TransportTimers {
  /** The number of timers that have been set, and have neither fired nor been cleared. */
  active(): number;
}

/** Wraps `timers` to count how many are running, for the endpoint's statistics. */
export function countTimers(timers: TransportTimers): CountedTimers {
  const active = new Set<unknown>();
  return {
    setTimeout: (callback, delayMs) => {
      const handle = timers.setTimeout(() => {
        active.delete(handle);
        callback();
      }, delayMs);
      active.add(handle);
      return handle;
    },
    clearTimeout: (handle) => {
      active.delete(handle);
      timers.clearTimeout(handle);
    },
    monotonicMs: () => timers.monotonicMs(),
    active: () => active.size,
  };
}
