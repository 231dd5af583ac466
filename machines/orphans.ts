/** Finds and stops orphans: the actors that keep running after their parent has failed. */
import type { AnyActorRef } from 'xstate';

/**
 * If the child `id` has failed, returns the descendants that it has left running. XState stops the children
 * of a stopped actor, but not those of a failed one.
 */
export function orphansOf(parent: AnyActorRef, id: string): readonly AnyActorRef[] {
  const failed = parent.getSnapshot().children?.[id];
  const child = failed?.getSnapshot();
  if (child?.status !== 'error') return [];
  return Object.entries<AnyActorRef>(child.children ?? {}).flatMap(([innerId, orphan]) =>
    orphan.getSnapshot().status === 'active' ? [orphan] : orphansOf(failed, innerId),
  );
}

/**
 * Stops an actor whose parent is not a statechart. If the actor has already failed, this stops its
 * descendants instead, because XState leaves them running.
 */
export function stopWithOrphans(actor: AnyActorRef): void {
  const { status, children = {} } = actor.getSnapshot();
  if (status === 'active') actor.send({ type: 'xstate.stop' });
  else if (status === 'error')
    for (const child of Object.values<AnyActorRef>(children)) stopWithOrphans(child);
}
