/** Finds and stops orphans: the actors that keep running after their parent has failed. */
import type { AnyActorRef } from 'xstate';

/**
 * The running children of the child `id` if it has failed, and of its children that failed with it. XState
 * stops the children of a stopped actor, but not these.
 */
export function orphansOf(parent: AnyActorRef, id: string): readonly AnyActorRef[] {
  const failed = parent.getSnapshot().children?.[id];
  const child = failed?.getSnapshot();
  if (child?.status !== 'error') return [];
  return Object.entries<AnyActorRef>(child.children ?? {}).flatMap(([innerId, orphan]) =>
    orphan.getSnapshot().status === 'active' ? [orphan] : orphansOf(failed, innerId),
  );
}

/** Stops an actor whose parent is no statechart, or its orphans if it has failed. */
export function stopWithOrphans(actor: AnyActorRef): void {
  const { status, children = {} } = actor.getSnapshot();
  if (status === 'active') actor.send({ type: 'xstate.stop' });
  else if (status === 'error')
    for (const child of Object.values<AnyActorRef>(children)) stopWithOrphans(child);
}
