/**
 * One direct step of a machine. The actions of a transition first only compute the next context and list their effects, so
 * the step can still be left to XState's interpreter when an action turns out to need it.
 */
import type {
  AnyActorRef,
  AnyActorScope,
  AnyMachineSnapshot,
  AnyStateMachine,
  EventObject,
  MachineContext,
} from 'xstate';

/** An action of a chart, as a direct step runs it. */
export type StepAction = (step: Step) => void;

interface ActionArgs {
  readonly context: MachineContext;
  readonly event: EventObject;
  readonly self: AnyActorRef;
  readonly system: AnyActorScope['system'];
}

/** A value, or a function that computes it. */
type Computed<Value> = Value | ((args: ActionArgs, params?: unknown) => Value);

/**
 * XState keeps the argument of `enqueueActions` as `collect` and that of `assign` as `assignment`. A provided action is a function
 * without fields. Direct steps give actions neither `spawn` nor `check`: the machines use `enqueue.spawnChild` and guards.
 */
interface Implementation {
  (args: ActionArgs, params: unknown): void;
  readonly assignment?: Computed<MachineContext>;
  readonly collect?: (args: ActionArgs & { readonly enqueue: typeof enqueue }, params: unknown) => void;
}

/** Null unless the chart names an action that was made by `enqueueActions` or `assign`, or is a plain function. */
export function stepActionOf(machine: AnyStateMachine, written: unknown): StepAction | null {
  if (typeof written === 'function') return null;
  const { type, params } = (typeof written === 'string' ? { type: written } : written) as {
    readonly type: string;
    readonly params?: Computed<object>;
  };
  const action = machine.implementations.actions[type] as Implementation | undefined;
  if (action === undefined) return null;
  const { collect, assignment } = action;
  if (assignment !== undefined && params === undefined) return (step) => step.assign(assignment);
  if (collect !== undefined) return (step) => step.collect(collect, params);
  return Object.keys(action).length === 0 ? (step) => step.call(action, params) : null;
}

type Effect =
  | { readonly do: 'send'; readonly target: AnyActorRef; readonly event: EventObject }
  | {
      readonly do: 'schedule';
      readonly event: EventObject;
      readonly delayMs: number;
      readonly id: string | undefined;
    }
  | { readonly do: 'cancel'; readonly id: string }
  | { readonly do: 'emit'; readonly event: EventObject };

export class Step {
  context: MachineContext;
  readonly event: EventObject;
  /** An action needs the interpreter, for example to spawn an actor. */
  isGivenUp = false;
  readonly #snapshot: AnyMachineSnapshot;
  readonly #scope: AnyActorScope;
  /** Provided actions, which run before the actor takes its next snapshot. */
  #calls: (() => void)[] | null = null;
  /** Events and timers, which follow after the next snapshot. */
  #effects: Effect[] | null = null;

  constructor(snapshot: AnyMachineSnapshot, event: EventObject, scope: AnyActorScope) {
    this.context = snapshot.context;
    this.event = event;
    this.#snapshot = snapshot;
    this.#scope = scope;
  }

  carryOut(): void {
    if (this.#calls !== null) for (const call of this.#calls) call();
    if (this.#effects !== null) this.#scope.defer(carryOutEffects.bind(null, this.#effects, this.#scope));
  }

  collect(collect: NonNullable<Implementation['collect']>, params: unknown): void {
    const { self, system } = this.#scope;
    const outer = collecting;
    collecting = this;
    try {
      collect({ context: this.context, event: this.event, self, system, enqueue }, this.#value(params));
    } finally {
      collecting = outer;
    }
  }

  call(action: Implementation, params: unknown): void {
    const args = this.#args();
    const value = this.#value(params);
    this.#calls ??= [];
    this.#calls.push(action.bind(null, args, value));
  }

  run(written: unknown): void {
    const action = stepActionOf(this.#snapshot.machine, written);
    if (action === null) this.giveUp();
    else action(this);
  }

  assign(assignment: Computed<MachineContext>): void {
    const changes = this.#value(assignment);
    if (hasFunction(changes)) this.giveUp();
    else
      this.context = hasSameFields(changes, this.context)
        ? changes
        : Object.assign({}, this.context, changes);
  }

  sendTo(to: Computed<string | AnyActorRef>, event: Computed<EventObject>, options?: object): void {
    const named = this.#value(to);
    const target: AnyActorRef | undefined =
      typeof named === 'string' ? this.#snapshot.children[named] : named;
    const sent = this.#value(event);
    if (target === undefined || options !== undefined) this.giveUp();
    else this.#add({ do: 'send', target, event: sent });
  }

  raise(event: Computed<EventObject>, { id, delay }: { id?: string; delay?: unknown } = {}): void {
    const { delays } = this.#snapshot.machine.implementations;
    const delayMs: unknown = this.#value(typeof delay === 'string' ? delays[delay] : delay);
    const raised = this.#value(event);
    if (typeof delayMs !== 'number') this.giveUp();
    else this.#add({ do: 'schedule', event: raised, delayMs, id });
  }

  cancel(id: Computed<string>): void {
    this.#add({ do: 'cancel', id: this.#value(id) });
  }

  emit(event: Computed<EventObject>): void {
    this.#add({ do: 'emit', event: this.#value(event) });
  }

  giveUp(): void {
    this.isGivenUp = true;
  }

  #add(effect: Effect): void {
    if (this.#effects === null) this.#effects = [effect];
    else this.#effects.push(effect);
  }

  #value<Value>(computed: Computed<Value>): Value {
    return typeof computed === 'function'
      ? (computed as (args: ActionArgs) => Value)(this.#args())
      : computed;
  }

  #args(): ActionArgs {
    const { self, system } = this.#scope;
    return { context: this.context, event: this.event, self, system };
  }
}

function carryOutEffects(effects: readonly Effect[], scope: AnyActorScope): void {
  const { self, system } = scope;
  for (const effect of effects) {
    switch (effect.do) {
      case 'send':
        effect.target.send(effect.event);
        break;
      case 'schedule':
        system.scheduler.schedule(self, self, effect.event, effect.delayMs, effect.id);
        break;
      case 'cancel':
        system.scheduler.cancel(self, effect.id);
        break;
      case 'emit':
        scope.emit(effect.event);
        break;
    }
  }
}

/** The step whose action is running. Actions are synchronous, so one `enqueue` serves all steps. */
let collecting: Step | null = null;

const enqueue = Object.assign((action: unknown) => collecting?.run(action), {
  assign: (changes) => collecting?.assign(changes),
  sendTo: (to, event, options) => collecting?.sendTo(to, event, options),
  raise: (event, options) => collecting?.raise(event, options),
  cancel: (id) => collecting?.cancel(id),
  emit: (event) => collecting?.emit(event),
  sendParent: () => collecting?.giveUp(),
  spawnChild: () => collecting?.giveUp(),
  stopChild: () => collecting?.giveUp(),
} satisfies Partial<Step> & Record<'sendParent' | 'spawnChild' | 'stopChild', () => void>);

function hasFunction(changes: MachineContext): boolean {
  for (const field in changes) if (typeof changes[field] === 'function') return true;
  return false;
}

/** Changes that name every field of the context replace the context without a copy. */
function hasSameFields(changes: MachineContext, context: MachineContext): boolean {
  const changed = Object.keys(changes);
  let index = 0;
  for (const field in context) {
    if (field !== changed[index]) return false;
    index += 1;
  }
  return true;
}
