/** Holds back a program's first values after a start, until its node has caught up with a peer. */
import type { AnyActorRef } from 'xstate';
import type { GroveSystem } from '../../actors/index.ts';
import { isCatchingUp } from '../../machines/index.ts';

/**
 * The fake timers of a program's tests may replace even the functions of `node:timers`. They leave this
 * signal alone.
 */
const timeLimit = AbortSignal.timeout.bind(AbortSignal, 3_000);

export interface StartWait {
  isOver(): boolean;
  readonly over: Promise<void>;
  /** Ends the wait. The callbacks of `over` run first, so they can still read the store. */
  close(): Promise<void>;
}

/** A further reason to wait, which a step of the supervisor or of `actor` may end. */
export interface StartHold {
  readonly actor: AnyActorRef | undefined;
  lasts(): boolean;
}

/**
 * The wait after a node's start, before a list of watched values is first called.
 *
 * If the stored values crash the program, its embedded node ends too, before it can receive corrected values.
 * That would repeat at every start. So the node first catches up with a peer. The wait is bounded, because a
 * program must also start without a network.
 */
export function waitAfterStart(system: GroveSystem, hold: StartHold): StartWait {
  const { supervisor } = system;
  let isOver = false;
  const { promise: over, resolve } = Promise.withResolvers<void>();
  const limit = timeLimit();
  limit.addEventListener('abort', close);
  // The failures of these actors are reported elsewhere.
  const subscriptions = [supervisor, hold.actor].map((actor) =>
    actor?.subscribe({ next: look, error: () => {} }),
  );

  function look(): void {
    if (isCurrent(system) && !hold.lasts()) void close();
  }

  function close(): Promise<void> {
    isOver = true;
    limit.removeEventListener('abort', close);
    for (const subscription of subscriptions) subscription?.unsubscribe();
    resolve();
    return over;
  }

  look();
  return { isOver: () => isOver, over, close };
}

/** A leader has the newest version, and a node without a grove gets it when it joins. */
function isCurrent({ supervisor }: GroveSystem): boolean {
  const { context } = supervisor.getSnapshot();
  const isGreeted = Object.values(context.links).some(({ greetedAt }) => greetedAt !== null);
  return context.membership?.role !== 'follower' || (isGreeted && !isCatchingUp(context));
}
