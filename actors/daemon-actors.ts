/**
 * Lets the daemon add children to the supervisor.
 *
 * They are added after the supervisor's start, because they use parts of the node that are made from the running system. The
 * supervisor's context has only their names. Each logic closes over the parts that it needs, so that no context or event holds a part
 * or a secret.
 */
import {
  type AnyActorLogic,
  type AnyActorRef,
  type AnyStateMachine,
  type CallbackActorLogic,
  type EventObject,
  enqueueActions,
} from 'xstate';
import { sendFrom } from '../machines/index.ts';
import type { ChildName } from '../machines/supervisor/supervisor-context.ts';
import { assert } from '../src/protocol/index.ts';
import { actorOfEachSystem, oncePerNode } from './per-node.ts';

/** By name, which none of the supervisor's own children may have. False: this node does not run the actor. */
export type DaemonActors = {
  readonly [name: string]: AnyStateMachine | CallbackActorLogic<EventObject> | false;
} & { readonly [Name in ChildName]?: never };

const logicsOf = oncePerNode(() => new Map<string, AnyActorLogic>());

// i[impl daemon.actors]
/** Starts the actors in place of any earlier ones. `close` stops them, so that they can end before the parts that they use. */
export function supervise(supervisor: AnyActorRef, table: DaemonActors): { close(): void } {
  const logics = logicsOf(supervisor.system);
  logics.clear();
  for (const [name, logic] of Object.entries(table)) {
    // The wrapper runs the clean-up of a callback actor after a throw, which XState does not.
    if (logic) logics.set(name, 'root' in logic ? logic : actorOfEachSystem(() => logic));
  }
  const run = (names: readonly string[]) =>
    sendFrom(supervisor, supervisor, { type: 'daemon-actors.set', names });
  run([...logics.keys()]);
  return { close: () => run([]) };
}

/** The cast is needed because the table's actors are not among the children that the supervisor declares. */
export const spawnDaemonActor = enqueueActions(({ enqueue, system }, { name }: { readonly name: string }) => {
  const logic = logicsOf(system).get(name);
  assert(logic !== undefined, 'the supervisor starts only actors of the table');
  enqueue.spawnChild(logic, { id: name, systemId: name });
}) as never;
