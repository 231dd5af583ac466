/**
 * Writes every change of state of every actor into the trace: which actor, on which event of which sender,
 * from where to where.
 */

import type { AnyActorRef, EventObject, InspectionEvent } from 'xstate';
import type { WorldInspector } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';

export function watchStates(world: World): WorldInspector {
  const states = new WeakMap<AnyActorRef, string>();
  // XState reports a snapshot after all that the step has caused, so the state is written where its step
  // began.
  const beginnings = new WeakMap<AnyActorRef, number>();
  const senders = new WeakMap<EventObject, AnyActorRef | undefined>();
  return {
    of: (node) => (inspected) => {
      const ref = inspected.actorRef as AnyActorRef;
      if (inspected.type === '@xstate.event')
        senders.set(inspected.event, inspected.sourceRef as AnyActorRef | undefined);
      const starts = inspected.type === '@xstate.event' && inspected.event.type === 'xstate.init';
      const steps = inspected.type === '@xstate.action' || inspected.type === '@xstate.microstep';
      if (starts || (steps && !beginnings.has(ref))) beginnings.set(ref, world.trace.position);
      if (inspected.type !== '@xstate.snapshot') return;
      const position = beginnings.get(ref);
      beginnings.delete(ref);
      const after = stateText(inspected);
      if (after === null) return;
      const before = states.get(ref) ?? '';
      states.set(ref, after);
      if (after === before) return;
      // XState names no sender of a stop, or of the supervisor's start.
      const sender =
        senders.get(inspected.event) ?? (inspected.event.type.startsWith('xstate.') ? ref : null);
      world.trace.note(
        {
          at: world.time.now,
          node: node.name,
          event: 'state',
          actor: nameOf(ref, world),
          detail: inspected.event.type,
          before,
          after,
          ...(sender !== null && { from: nameOf(sender, world) }),
        },
        position,
      );
    },
  };
}

/** `member.following.trusted`; null for actors that have no states. */
function stateText(inspected: Extract<InspectionEvent, { type: '@xstate.snapshot' }>): string | null {
  const { snapshot } = inspected;
  if (!('value' in snapshot)) return null;
  // A stopped actor keeps its last state, so the peers of a crashed node would stay `linked`.
  return snapshot.status === 'stopped' ? 'ended' : flatten(snapshot.value);
}

function flatten(value: unknown): string {
  if (typeof value === 'string') return value;
  if (typeof value !== 'object' || value === null) return '';
  return Object.entries(value)
    .map(([state, inner]) => [state, flatten(inner)].filter(Boolean).join('.'))
    .join(' + ');
}

/** The actor's own id, with other nodes by their names. */
function nameOf(ref: AnyActorRef, world: World): string {
  const id = ref.id.replace(
    /[0-9a-f]{64}/g,
    (fingerprint) => world.byFingerprint(fingerprint)?.name ?? fingerprint,
  );
  if (!id.startsWith('peer.')) return id;
  return `${id}(${world.byFingerprint(ref.getSnapshot().context.fingerprint)?.name ?? '?'})`;
}
