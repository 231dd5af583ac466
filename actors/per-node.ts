/**
 * Finds the parts of a node from its actor system. All nodes of a process share the machines, so an actor looks up
 * the ports of the node that it runs in.
 */
import type { AnyActorRef, CallbackActorLogic, EventObject, NonReducibleUnknown } from 'xstate';
import { fromCallback } from 'xstate';
import { assert } from '../src/protocol/index.ts';
import type { NodeResources } from './node-resources.ts';

type AnySystem = AnyActorRef['system'];

const partsOfSystems = new WeakMap<AnySystem, NodeResources>();

/** Sets the parts that the actors of this system find. Call it before the system starts. */
export function bindParts(system: AnySystem, parts: NodeResources): void {
  partsOfSystems.set(system, parts);
}

/** Caches the result of `make` for each node. */
function onceForNode<Made extends object>(make: (parts: NodeResources) => Made): (system: AnySystem) => Made {
  const made = new WeakMap<AnySystem, Made>();
  return (system) => {
    const known = made.get(system);
    if (known !== undefined) return known;
    const parts = partsOfSystems.get(system);
    assert(parts !== undefined, 'a system is bound to its parts before it starts');
    const first = make(parts);
    made.set(system, first);
    return first;
  };
}

/** An action that does one synchronous step with the node's ports and answers the machine with an event. */
export function answerWithParts<Params, Answer extends EventObject>(
  make: (parts: NodeResources) => (params: Params) => Answer,
) {
  const stepOf = onceForNode(make);
  return (
    { self, system }: { readonly self: AnyActorRef; readonly system: AnySystem },
    params: Params,
  ): void => self.send(stepOf(system)(params));
}

/** An action like that of `answerWithParts`, without an answer. */
export function actWithParts<Params>(make: (parts: NodeResources) => (params: Params) => void) {
  const actOf = onceForNode(make);
  return ({ system }: { readonly system: AnySystem }, params: Params): void => actOf(system)(params);
}

/** The logic of an actor, which the machines of all nodes share and which finds the parts of its node. */
export function actorWithParts<Event extends EventObject, Input extends NonReducibleUnknown>(
  make: (parts: NodeResources) => CallbackActorLogic<Event, Input>,
): CallbackActorLogic<Event, Input> {
  const logicOf = onceForNode((parts) => afterPostponed(parts, make(parts)));
  return {
    ...fromCallback<Event, Input>(() => {}),
    start: (state, scope) => logicOf(scope.system).start?.(state, scope),
    transition: (state, event, scope) => logicOf(scope.system).transition(state, event, scope),
  };
}

/** Sends the postponed event of a payload before each event of the actor: see `short-way.ts`. */
function afterPostponed<Event extends EventObject, Input extends NonReducibleUnknown>(
  { shortWay }: NodeResources,
  { config }: CallbackActorLogic<Event, Input>,
): CallbackActorLogic<Event, Input> {
  const run = config as Parameters<typeof fromCallback<Event, Input>>[0];
  return fromCallback<Event, Input>((scope) =>
    run({
      ...scope,
      sendBack: (event) => {
        shortWay.settle();
        scope.sendBack(event);
      },
    }),
  );
}
