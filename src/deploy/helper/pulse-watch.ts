/**
 * Fails the calls of a worker whose pulse has stopped, because one of its file calls has no answer. The worker is not killed: a process
 * that waits for a share may be unable to end. When the share answers, the worker finds its tasks cancelled, and takes new ones.
 */

import type { Clock } from '../../ports/index.ts';
import { pulseMs, runsCommand } from '../apps/index.ts';
import { hookTimeoutMsMax } from '../apps/rules/index.ts';
import { type Perform, refuseCall } from './calls.ts';

/** A server may first have to wake its disks. Beats are counted, not timed, so a pause of this process fails no call. */
const missedBeatsMax = 30;

/** `silence` gives the reason of the failure. */
export function watchPulse(clock: Clock, node: string, silence: () => string) {
  /** For each open call, the function that gives it up. */
  const open = new Set<() => void>();
  let missedBeats = 0;
  let timer: unknown;
  const isSilent = () => missedBeats > missedBeatsMax;

  function countOn(): void {
    timer ??= clock.setTimeout(() => {
      timer = undefined;
      missedBeats += 1;
      if (isSilent()) for (const giveUp of [...open]) giveUp();
      if (open.size > 0) countOn();
    }, pulseMs);
  }

  const over =
    (perform: Perform): Perform =>
    (call, hear) => {
      let hasBegun = false;
      const task = isSilent()
        ? null
        : perform(call, (answer) => {
            if (answer.type === 'begins') hasBegun = true;
            else open.delete(giveUp);
            return hear(answer);
          });
      const cancel = () => {
        open.delete(giveUp);
        task?.cancel();
      };
      const giveUp = () => {
        if (!open.has(giveUp)) return;
        // The unanswered call is another task's, and a migration must not be cut off for it.
        const isWithinLimit = missedBeats * pulseMs < hookTimeoutMsMax;
        if (task !== null && isWithinLimit && 'id' in call.request && runsCommand(node, call.request)) return;
        cancel();
        // Before any command, the change is tried again, and is not undone as a bad one.
        if (hasBegun) hear({ type: 'lost', message: silence() });
        else refuseCall(hear, silence());
      };
      open.add(giveUp);
      // A port never answers inside the call.
      if (task === null) queueMicrotask(giveUp);
      else countOn();
      return { stop: () => task?.stop(), cancel };
    };

  return {
    over,
    beat(): void {
      missedBeats = 0;
    },
    close(): void {
      open.clear();
      clock.clearTimeout(timer);
    },
  };
}
