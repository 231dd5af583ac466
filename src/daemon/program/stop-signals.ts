/**
 * Handles the signals that stop the daemon. It imports nothing, so that it loads before all other modules.
 */

export type StopSignals = ReturnType<typeof hearStops>;

/** Before the node starts, a signal ends the process at once, because no file is open or written yet. */
export function hearStops() {
  let stop = (): void => process.exit(0);
  for (const name of ['SIGTERM', 'SIGINT']) process.on(name, () => stop());
  const ignoresHangup = process.env.SEEDLING_HANGUP === 'ignored';
  // Programs that the node starts find out for themselves.
  delete process.env.SEEDLING_HANGUP;
  // SIGHUP: the terminal it was started on is gone. A listener that does nothing is how Node ignores a
  // signal.
  process.on('SIGHUP', () => {
    if (!ignoresHangup) stop();
  });
  return {
    /** Replaces the action of the signals. Signals that came before the call still have the old action. */
    become: async (next: () => void) => {
      // Two turns of the event loop, because the present one may have delivered its signals before this call.
      await turnOfEventLoop();
      await turnOfEventLoop();
      stop = next;
    },
  };
}

/** Node hands signals to their listeners once in every turn. */
function turnOfEventLoop(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
