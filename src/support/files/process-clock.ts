/** The clock port on this process's own timers. */
export const processClock = {
  setTimeout: (callback: () => void, delayMs: number): unknown => setTimeout(callback, delayMs),
  clearTimeout: (handle: unknown) => clearTimeout(handle as NodeJS.Timeout | undefined),
  now: () => Date.now(),
  monotonicMs: () => performance.now(),
};
