/**
 * Placeholders for the actors and actions that a machine names, and that the code which creates the actor
 * system has to provide. A placeholder throws when it is used, because XState would otherwise ignore the
 * missing implementation silently.
 */
import {
  type ActorLogic,
  type AnyActorLogic,
  type EventObject,
  fromCallback,
  type NonReducibleUnknown,
  type Snapshot,
} from 'xstate';

export function unprovidedActor<
  Input extends NonReducibleUnknown,
  Received extends EventObject = EventObject,
>(name: string) {
  return fromCallback<Received, Input>(() => {
    throw new Error(`actor "${name}" was not provided`);
  });
}

/** Actor logic that is not a statechart. A machine can start it without knowing the type of its snapshot. */
export interface PlainLogic<Input, Received extends EventObject>
  extends ActorLogic<Snapshot<unknown>, Received, Input> {}

/** Like `unprovidedActor`, but for an actor whose logic has the type `PlainLogic`. */
export function unprovidedLogic<Input extends NonReducibleUnknown, Received extends EventObject>(
  name: string,
): PlainLogic<Input, Received> {
  return unprovidedActor<Input, Received>(name) as AnyActorLogic;
}

/** A placeholder for an action that finishes within one step and answers the machine with an event. */
export function unprovidedAction<Params>(name: string): (args: unknown, params: Params) => void {
  return () => {
    throw new Error(`action "${name}" was not provided`);
  };
}
