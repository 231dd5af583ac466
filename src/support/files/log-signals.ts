/**
 * Rules for rotating logs send SIGUSR1 or SIGUSR2. By default, the first opens Node's debugger on a port that
 * every local user can reach, and the second ends the process without a word. This file imports nothing, so
 * that a program can load it first.
 */

/** Only for Grove's own programs. The library leaves the signals of its host alone. */
export function ignoreLogSignals(): void {
  // A listener that does nothing is how Node ignores a signal.
  for (const name of ['SIGUSR1', 'SIGUSR2']) process.on(name, () => {});
}
