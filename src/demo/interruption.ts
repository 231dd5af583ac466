/** Detects reasons to end the demo: a signal, a closed output, an uncaught error, or the end of npm. */
import { ignoreLogSignals } from '../support/files/index.ts';
import { Interrupted } from './demo-error.ts';

const signals = { SIGHUP: 129, SIGINT: 130, SIGTERM: 143 } as const;
const lookEveryMs = 500;
/** Ctrl-C reaches the demo from the terminal, and once more from npm, which passes it on. */
const sameSignalMs = 500;

/**
 * Calls `ended` with an `Interrupted`, or with an uncaught error. A second signal ends the process at once.
 */
export function watchForInterruption(ended: (reason: unknown) => void): void {
  let firstMs: number | null = null;
  function interrupt(exitCode: number): void {
    const nowMs = performance.now();
    if (firstMs !== null) {
      if (nowMs - firstMs > sameSignalMs) process.exit(exitCode);
      return;
    }
    firstMs = nowMs;
    ended(new Interrupted(exitCode));
  }
  ignoreLogSignals();
  for (const [name, exitCode] of Object.entries(signals)) process.on(name, () => interrupt(exitCode));
  process.stdout.on('error', () => ended(new Interrupted(0)));
  process.on('uncaughtException', ended);
  if (process.env.npm_lifecycle_event !== undefined) watchParent(() => interrupt(signals.SIGTERM));
}

/** npm runs a script through a shell and, told to stop, stops that shell only. */
function watchParent(gone: () => void): void {
  const parent = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    gone();
  }, lookEveryMs);
  timer.unref();
}
