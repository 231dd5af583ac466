/**
 * Turns a reducer into an XState actor. A reducer is a pure function that takes a state and an event, and
 * returns the next state and a list of outputs. The broadcast tree and the reports actor use reducers in
 * place of statecharts, because they have no states that are worth drawing.
 */
import type { ActorLogic, AnyActorRef, AnyActorScope, EventObject, Snapshot } from 'xstate';
import type { Clock } from '../../src/node/ports/index.ts';
import { resourcesOf } from '../per-node.ts';
import { raiseLater } from '../timers.ts';

export interface ReducerScope {
  readonly self: AnyActorRef;
  readonly system: AnyActorRef['system'];
  readonly timers: NamedTimers;
}

interface Reducer<State, Event, Input, Output> {
  /** The inspector shows the actor under this name. */
  readonly id: string;
  begin(input: Input, system?: ReducerScope['system']): ReducerStep<State, Output>;
  step(state: State, event: Event, scope: ReducerScope): ReducerStep<State, Output>;
  /** Posts part of the state on the notice board, so that other actors can read it. */
  share?(state: State, scope: ReducerScope): void;
  /**
   * Performs the side effect that one output describes. As in a statechart, this runs after the actor has
   * taken on its new state.
   */
  carryOut(output: Output, state: State, scope: ReducerScope): void;
}

export interface ReducerStep<State, Output> {
  readonly state: State;
  readonly outputs: readonly Output[];
}

type ReducerSnapshot<State> = Snapshot<undefined> & {
  readonly context: State;
  readonly timers: NamedTimers;
};

export interface ReducerLogic<State, Event extends EventObject, Input>
  extends ActorLogic<ReducerSnapshot<State>, Event, Input> {
  readonly id: string;
}

export function reducerActor<State, Event extends EventObject, Input, Output>(
  reducer: Reducer<State, Event, Input, Output>,
): ReducerLogic<State, Event, Input> {
  const after = (
    { state, outputs }: ReducerStep<State, Output>,
    scope: ReducerScope,
    defer: AnyActorScope['defer'],
  ): ReducerSnapshot<State> => {
    defer(() => {
      reducer.share?.(state, scope);
      for (const output of outputs) reducer.carryOut(output, state, scope);
    });
    return { status: 'active', output: undefined, error: undefined, context: state, timers: scope.timers };
  };
  return {
    id: reducer.id,
    getInitialSnapshot: ({ self, system, defer }, input) =>
      after(reducer.begin(input, system), { self, system, timers: new NamedTimers(self) }, defer),
    start: ({ timers }, { self }) => {
      self.subscribe({ complete: () => timers.clearAll(), error: () => timers.clearAll() });
    },
    transition: (snapshot, event, { self, system, defer }) => {
      if (event.type === 'xstate.stop')
        return { ...snapshot, status: 'stopped', output: undefined, error: undefined };
      if (snapshot.timers.postpones(event)) return snapshot;
      const scope = { self, system, timers: snapshot.timers };
      return after(reducer.step(snapshot.context, event, scope), scope, defer);
    },
    getPersistedSnapshot: ({ timers: _timers, ...snapshot }) => snapshot,
  };
}

interface ArmedTimer {
  readonly type: string;
  readonly firesAt: number;
  readonly longerMs: (() => number) | undefined;
  readonly cancel: () => void;
}

/** The timers of one actor. Each timer has a name, and sends the actor an event when it fires. */
export class NamedTimers {
  readonly #armed = new Map<string, ArmedTimer>();
  readonly #names = new WeakMap<EventObject, string>();
  readonly #self: AnyActorRef;

  constructor(self: AnyActorRef) {
    this.#self = self;
  }

  get #clock(): Clock {
    return resourcesOf(this.#self.system).ports.clock;
  }

  /** The timers that are set, for display in the inspector. */
  get armed(): Iterable<{ readonly type: string; readonly firesAt: number }> {
    return this.#armed.values();
  }

  /**
   * Sets the timer with this name, replacing any earlier timer of that name. When the timer fires, `longerMs`
   * is called. If it returns more than 0, the timer waits that many milliseconds longer.
   */
  set<Event extends EventObject>(name: string, event: Event, delayMs: number, longerMs?: () => number): void {
    this.clear(name);
    const cancel = raiseLater(this.#clock, this.#self, event, delayMs);
    this.#names.set(event, name);
    this.#armed.set(name, { type: event.type, firesAt: this.#clock.now() + delayMs, longerMs, cancel });
  }

  /**
   * Call this before handling any event, and skip the event if the result is true.
   *
   * When a timer fires, its callback `longerMs` may ask for more time. This function then sets the timer
   * again and returns true. For any other timer event, it clears the timer and returns false.
   */
  postpones(event: EventObject): boolean {
    const name = this.#names.get(event);
    if (name === undefined) return false;
    const longerMs = this.#armed.get(name)?.longerMs;
    this.clear(name);
    const moreMs = longerMs?.() ?? 0;
    if (moreMs > 0) this.set(name, event, moreMs, longerMs);
    return moreMs > 0;
  }

  clear(name: string): void {
    this.#armed.get(name)?.cancel();
    this.#armed.delete(name);
  }

  clearAll(): void {
    for (const name of this.#armed.keys()) this.clear(name);
  }
}
