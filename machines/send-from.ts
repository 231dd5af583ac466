/**
 * Sends an event so that the inspector can show its sender. XState itself knows the sender only when a
 * statechart uses `sendTo`.
 */
import type { AnyActorRef, EventObject, InspectionEvent } from 'xstate';

/**
 * The event that `sendFrom` is sending right now, with its sender. One entry is enough, because XState calls
 * the inspectors at the very start of `send`.
 */
let sending: { readonly sender: AnyActorRef; readonly event: EventObject } | null = null;

/** Sends an event synchronously. Drops the event if the receiver has stopped or is being replaced. */
export function sendFrom<Event extends EventObject>(
  sender: AnyActorRef,
  receiver: AnyActorRef | undefined,
  event: Event,
): void {
  if (receiver?.getSnapshot().status !== 'active') return;
  sending = { sender, event };
  receiver.send(event);
  sending = null;
}

/**
 * If an inspected event is the one that `sendFrom` is sending right now, adds its sender. Call this
 * synchronously from the inspector's callback.
 */
export function withSender(inspected: InspectionEvent): InspectionEvent {
  if (inspected.type !== '@xstate.event' || inspected.event !== sending?.event) return inspected;
  return inspected.sourceRef === undefined ? { ...inspected, sourceRef: sending.sender } : inspected;
}
