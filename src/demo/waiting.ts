/** Waits with a time-out and an abort signal. */
import { DemoError } from './demo-error.ts';

interface WaitLimits {
  readonly msMax: number;
  readonly signal: AbortSignal;
  /** The error message after the time-out. */
  readonly late: () => string;
}

/** Rejects with the signal's reason as soon as it is aborted, and with a `DemoError` after `msMax`. */
export async function waitFor<Result>(wanted: Promise<Result>, limits: WaitLimits): Promise<Result> {
  const { msMax, signal, late } = limits;
  let forget = (): void => {};
  const givenUp = new Promise<never>((_resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    const timer = setTimeout(() => reject(new DemoError(late())), msMax);
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    forget = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', abort);
    };
  });
  try {
    return await Promise.race([wanted, givenUp]);
  } finally {
    forget();
  }
}
