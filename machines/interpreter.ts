/**
 * The interpreter that turns steps into actions of XState, for all machines.
 *
 * A step is a pure function from a context and an event to changes of the context and a list of effects. The interpreter
 * assigns the changes, and then carries out the effects in their order. A machine only declares what its effects mean: a table
 * has, for each kind of effect, the receiver of its event, or the child or timer that it starts or stops.
 */
import type { AnyEventObject, EventObject } from 'xstate';
import type { actorOfNode } from './actor-of-node.ts';
import { expectType, hasChanges } from './changes.ts';

export interface Step<Context, Effect> {
  readonly changes: Partial<Context>;
  readonly effects: readonly Effect[];
}

/** The id of a child, or an actor of the node that is found by its name. */
type Receiver = string | ReturnType<typeof actorOfNode>;

/** The part of XState's `enqueue` that the interpreter itself uses. */
interface Queue<Context> {
  assign(changes: Partial<Context>): void;
  sendTo(receiver: Receiver, event: AnyEventObject): void;
}

/** `after` returns the context with the changes of the step. */
type CarryOut<Context, Enqueue, Effect> = (enqueue: Enqueue, effect: Effect, after: () => Context) => void;

type EffectTable<Context, Enqueue, Effect extends { readonly do: string }> = {
  readonly [Each in Effect as Each['do']]:
    | CarryOut<Context, Enqueue, Each>
    | (Each extends { readonly event: EventObject } ? { readonly to: Receiver } : never);
};

/** `base` is the machine's `setup()`, which gives the actions their types. */
export function interpreter<
  Context,
  Event extends EventObject,
  Enqueue extends Queue<Context>,
  Action,
>(base: {
  enqueueActions(collect: (scope: { context: Context; event: Event; enqueue: Enqueue }) => void): Action;
}) {
  function actionsOf<Effect>(carryOut: CarryOut<Context, Enqueue, Effect>) {
    /** An action that takes one step, on any event. */
    const take = (decide: (context: Context, event: Event) => Step<Context, Effect>): Action =>
      base.enqueueActions(({ context, event, enqueue }) => {
        const { changes, effects } = decide(context, event);
        const isChanged = hasChanges(changes);
        if (isChanged) enqueue.assign(changes);
        const after = () => (isChanged ? { ...context, ...changes } : context);
        for (const effect of effects) carryOut(enqueue, effect, after);
      });

    /** An action that takes one step, on events of the given types only. */
    const on = <Type extends Event['type']>(
      types: Type | readonly Type[],
      decide: (context: Context, event: Extract<Event, { readonly type: Type }>) => Step<Context, Effect>,
    ): Action => take((context, event) => decide(context, expectType(event, types)));

    return { take, on };
  }

  return {
    /** For a machine whose effects are all events for one receiver. */
    sendingTo: <Effect extends EventObject>(receiver: Receiver) =>
      actionsOf<Effect>((enqueue, event) => enqueue.sendTo(receiver, event)),

    /** For a machine with several kinds of effects. */
    withEffects: <Effect extends { readonly do: string; readonly event?: EventObject }>(
      table: EffectTable<Context, Enqueue, Effect>,
    ) => {
      // TypeScript cannot relate an effect to the row of its own kind.
      const rows = table as unknown as Record<
        Effect['do'],
        CarryOut<Context, Enqueue, Effect> | { readonly to: Receiver }
      >;
      return actionsOf<Effect>((enqueue, effect, after) => {
        const row = rows[effect.do as Effect['do']];
        if (typeof row === 'function') row(enqueue, effect, after);
        else if (effect.event !== undefined) enqueue.sendTo(row.to, effect.event);
      });
    },
  };
}
