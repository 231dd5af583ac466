/**
 * Sends an event in such a way that the inspector can show who sent it. XState records the sender only for
 * events that a statechart sends with `sendTo`.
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
 * Adds the sender to an XState inspection event, if it is about the event that `sendFrom` is sending right
 * now. Call this synchronously from the inspector's callback.
 */
export function withSender(inspected: InspectionEvent): InspectionEvent {
  if (inspected.type !== '@xstate.event' || inspected.event !== sending?.event) return inspected;
  return inspected.sourceRef === undefined ? { ...inspected, sourceRef: sending.sender } : inspected;
}
