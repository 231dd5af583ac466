/**
 * The wait after a node's start, before a list of watched values is first called.
 *
 * A program that ends on its stored values takes its node with it, before the node can hear of better ones. That would repeat at every
 * start. So the node first catches up with a peer. The wait is bounded, because a program must also start without a network.
 */
// The fake timers of a program's tests replace the global functions, and not these bindings.
import { clearTimeout, setTimeout } from 'node:timers';
import type { NodeSystem } from '../../../actors/index.ts';
import { isCatchingUp } from '../../../machines/index.ts';

const startWaitMsMax = 3_000;

export interface StartWait {
  isOver(): boolean;
  readonly over: Promise<void>;
  /** Ends the wait. The callbacks of `over` run first, so they can still read the store. */
  close(): Promise<void>;
}

// i[impl library.first-call]
export function waitAfterStart(system: NodeSystem): StartWait {
  let isOver = false;
  let resolve = () => {};
  const over = new Promise<void>((given) => {
    resolve = given;
  });
  const timer = setTimeout(close, startWaitMsMax);
  // `createGroveSystem` reports a failure of the supervisor.
  const subscription = system.supervisor.subscribe({ next: look, error: () => {} });

  function look(): void {
    if (isCurrent(system) && !reportsCrash(system)) void close();
  }

  function close(): Promise<void> {
    isOver = true;
    clearTimeout(timer);
    subscription.unsubscribe();
    resolve();
    return over;
  }

  look();
  return { isOver: () => isOver, over, close };
}

/** A leader has the newest version, and a node without a grove gets it when it joins. */
function isCurrent({ supervisor }: NodeSystem): boolean {
  const { context } = supervisor.getSnapshot();
  const isGreeted = Object.values(context.links).some(({ greetedAt }) => greetedAt !== null);
  return context.standing?.role !== 'follower' || (isGreeted && !isCatchingUp(context));
}

// g[impl trial.watchers]
/**
 * The tried value may have caused the last crash, and may cause the next at the first call. So the node takes the whole wait, in which its
 * report reaches the trial and an abort can come back. That also holds for a leader that tries the value itself.
 */
function reportsCrash({ standing, reporter }: NodeSystem): boolean {
  const trial = standing?.trial;
  return trial !== undefined && (reporter.crashSeq ?? 0) >= trial.id && reporter.ownTrial() !== null;
}
