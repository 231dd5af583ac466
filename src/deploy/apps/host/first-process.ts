/**
 * Additional duties of process 1 in a container: it reaps orphaned processes, which the system assigns to it.
 * Node reaps only its own children, and the others would fill the process table.
 */

import type { Clock, NodeLog } from '../../../node/ports/index.ts';
import { otherProcesses, signalQuietly, statusOfProcess } from './leftover-processes.ts';
import { systemCalls } from './system-calls.ts';

const lookMs = 1_000;
/** Time for other processes of the container to end after SIGTERM. */
const partingMs = 2_000;
const partingLookMs = 50;

interface FirstProcessOptions {
  readonly clock: Clock;
  readonly log: NodeLog;
  /** The processes this node started itself, which it collects in its own way. */
  readonly isOwnChild: (pid: number) => boolean;
}

/** Null for any other process. */
export function beFirstProcess(options: FirstProcessOptions) {
  if (process.pid !== 1) return null;
  const { clock, log, isOwnChild } = options;
  const calls = systemCalls();
  if (calls === null)
    log.warn(
      {},
      'this node is process 1 and cannot collect dead processes here: start the container with an init (docker run --init)',
    );
  let timer: unknown = null;
  const collect = () => {
    for (const { pid, isDead } of processes()) if (isDead && !isOwnChild(pid)) calls?.reap(pid);
  };
  const look = () => {
    collect();
    timer = clock.setTimeout(look, lookMs);
  };
  look();

  return {
    /** Sends SIGTERM to all other processes of the container and waits a short time for them. */
    close: async () => {
      clock.clearTimeout(timer);
      const until = clock.monotonicMs() + partingMs;
      for (const { pid, isDead } of processes()) if (!isDead) signalQuietly(pid, 'SIGTERM');
      while (processes().some(({ isDead }) => !isDead) && clock.monotonicMs() < until) {
        collect();
        await new Promise<void>((resolve) => {
          clock.setTimeout(() => resolve(), partingLookMs);
        });
      }
    },
  };
}

/**
 * All other processes of this container. Dead ones are included only if they are children of this process.
 */
function processes(): readonly { readonly pid: number; readonly isDead: boolean }[] {
  return otherProcesses().flatMap((pid) => {
    const { isDead, parent } = statusOfProcess(pid);
    // Threads of the system have no parent here, and neither has a process that is gone since.
    return (isDead ? parent === 1 : parent > 0) ? { pid, isDead } : [];
  });
}
