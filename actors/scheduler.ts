/**
 * The delayed events of one actor system. XState's own scheduler adds and deletes a joined key in two objects for each
 * timer, and searches the timers of all actors when one stops. This one keeps a short list for each actor.
 */
import type { AnyActorRef, EventObject } from 'xstate';
import type { Clock } from '../src/ports/index.ts';

type System = AnyActorRef['system'];
type Scheduled = ReturnType<System['getSnapshot']>['_scheduledEvents'][string];
type Timer = Scheduled & { handle: unknown };

/** Sends an event and tells inspectors its sender. XState's types hide this method. */
interface Relaying {
  _relay(source: AnyActorRef, target: AnyActorRef, event: EventObject): void;
}

/** Replaces the scheduler of a system that has not started. `clock` gives the times that inspectors show. */
export function useOwnScheduler(system: System, clock: Pick<Clock, 'now'>): void {
  const scheduler = new Scheduler(system as System & Relaying, clock);
  system.scheduler = scheduler;
  system.getSnapshot = () => ({ _scheduledEvents: Object.fromEntries(scheduler.timers.entries()) });
}

class Scheduler {
  readonly #system: System & Relaying;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #bySource = new Map<AnyActorRef, Timer[]>();

  constructor(system: System & Relaying, clock: Pick<Clock, 'now'>) {
    this.#system = system;
    this.#clock = clock;
  }

  get timers(): readonly Scheduled[] {
    return [...this.#bySource.values()].flat();
  }

  schedule(source: AnyActorRef, target: AnyActorRef, event: EventObject, delay: number, id = ''): void {
    const timer: Timer = { source, target, event, delay, id, startedAt: this.#clock.now(), handle: null };
    timer.handle = this.#system._clock.setTimeout(() => this.#fire(timer), delay);
    const timers = this.#bySource.get(source);
    if (timers === undefined) this.#bySource.set(source, [timer]);
    else timers.push(timer);
  }

  /** Of several timers with this id the newest is cancelled, as by XState's scheduler. */
  cancel(source: AnyActorRef, id: string): void {
    const timer = this.#bySource.get(source)?.findLast((known) => known.id === id);
    if (timer === undefined) return;
    this.#remove(timer);
    this.#system._clock.clearTimeout(timer.handle);
  }

  cancelAll(source: AnyActorRef): void {
    for (const { handle } of this.#bySource.get(source) ?? []) this.#system._clock.clearTimeout(handle);
    this.#bySource.delete(source);
  }

  #fire(timer: Timer): void {
    this.#remove(timer);
    this.#system._relay(timer.source, timer.target, timer.event);
  }

  #remove(timer: Timer): void {
    const timers = this.#bySource.get(timer.source) ?? [];
    const index = timers.indexOf(timer);
    if (index !== -1) timers.splice(index, 1);
  }
}
