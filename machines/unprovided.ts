/**
 * Placeholders for the actors and actions that do IO. A machine only names them, and the code that creates
 * the actor system has to provide the real ones. A placeholder throws when it is used, because XState would
 * silently ignore a missing implementation.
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

/**
 * The type of actor logic that is not a statechart. A machine that starts such an actor needs only the types
 * of its input and events, and not the type of its snapshot.
 */
export interface PlainLogic<Input, Received extends EventObject>
  extends ActorLogic<Snapshot<unknown>, Received, Input> {}

/** Like `unprovidedActor`, but for an actor whose logic has the type `PlainLogic`. */
export function unprovidedLogic<Input extends NonReducibleUnknown, Received extends EventObject>(
  name: string,
): PlainLogic<Input, Received> {
  return unprovidedActor<Input, Received>(name) as AnyActorLogic;
}

/** A placeholder for a synchronous action that sends its result back to the machine as an event. */
export function unprovidedAction<Params>(name: string): (args: unknown, params: Params) => void {
  return () => {
    throw new Error(`action "${name}" was not provided`);
  };
}
