/**
 * An inbox turns timers and the callbacks of ports into events of a callback actor.
 *
 * XState catches errors only while an actor handles an event (a step). An error in a timer or in a port's
 * callback would bypass every parent actor and end the process. So timers and callbacks only send an event to
 * their actor, and the real handler runs when the actor handles that event. As a result:
 * - a handler never runs in the middle of another step of its actor;
 * - a handler never runs after its actor has stopped;
 * - if a handler throws, only its actor fails.
 *
 * The event contains only a type. The handler and its arguments are kept outside the event, because the
 * inspector shows events, and a port's answer may contain a secret or a socket.
 */
import {
  type AnyActorRef,
  type AnyEventObject,
  type CallbackActorLogic,
  type CallbackLogicFunction,
  type EventObject,
  fromCallback,
  type NonReducibleUnknown,
} from 'xstate';
import { sendFrom } from '../machines/index.ts';
import type { Clock } from '../src/node/ports/index.ts';
import { Timer } from './timers.ts';

type Scope<Event extends EventObject, Input> = Parameters<
  CallbackLogicFunction<Event, AnyEventObject, Input>
>[0] & { readonly inbox: Inbox };

type Send = (type: string, handle: () => void) => void;

const handlers = new WeakMap<EventObject, () => void>();
const inboxes = new WeakMap<AnyActorRef, Inbox>();

// g[impl membership.callbacks]
/**
 * Like XState's `fromCallback`, but the actor also gets an `Inbox`. The inbox's own events are not passed to
 * `receive`, and its timers are cancelled when the actor stops.
 */
export function callbackActor<Event extends EventObject, Input = NonReducibleUnknown>(
  start: (scope: Scope<Event, Input>) => ReturnType<CallbackLogicFunction>,
): CallbackActorLogic<Event, Input> {
  return fromCallback<Event, Input>((scope) => {
    const inbox = new Inbox((type, handle) => sendHandled(scope.self, type, handle));
    inboxes.set(scope.self, inbox);
    const receivers: ((event: Event) => void)[] = [];
    const step = <Result>(work: () => Result): Result => {
      try {
        return work();
      } catch (error) {
        inbox.hasFailed = true;
        inbox.clearTimers();
        throw error;
      }
    };
    scope.receive((event) =>
      step(() => {
        const handle = handlers.get(event);
        handlers.delete(event);
        if (handle !== undefined) handle();
        else for (const receiver of receivers) receiver(event);
      }),
    );
    const cleanUp = step(() =>
      start({ ...scope, inbox, receive: (receiver) => void receivers.push(receiver) }),
    );
    return () => {
      inbox.clearTimers();
      cleanUp?.();
    };
  });
}

export class Inbox {
  /** Whether the actor has thrown while it started or handled an event. */
  hasFailed = false;
  readonly #send: Send;
  readonly #armed = new Set<Timer>();

  constructor(send: Send) {
    this.#send = send;
  }

  /**
   * Wraps `handle` as a callback for a port, so that it runs as a step of the actor. If the port calls it
   * during another step, `handle` runs after that step.
   */
  callback<Values extends readonly unknown[]>(
    type: string,
    handle: (...values: Values) => void,
  ): (...values: Values) => void {
    return (...values) => this.#send(type, () => handle(...values));
  }

  /** Creates a timer that is not set yet. */
  timer(clock: Clock, type: `${string}.due`): Timer {
    return new Timer(clock, (handle) => this.#send(type, handle), this.#armed);
  }

  /**
   * Runs `read` at once, instead of queueing it as an event of the actor. Use it in a callback that has to
   * return a value to its port, or that has to build an event before sending it. If `read` throws, the actor
   * fails and the result is null.
   */
  readNow<Result>(read: () => Result): Result | null {
    try {
      return read();
    } catch (error) {
      this.#send('callback.failed', () => {
        throw error;
      });
      return null;
    }
  }

  /** Wraps a port's callback so that it runs synchronously, through `readNow`. */
  directCallback<Value>(handle: (value: Value) => void): (value: Value) => void {
    return (value) => void this.readNow(() => handle(value));
  }

  clearTimers(): void {
    for (const timer of this.#armed) timer.clear();
  }
}

/** Returns the inbox of a `callbackActor`, for code that works on that actor's behalf. */
export function inboxOf(actor: AnyActorRef): Inbox {
  return inboxes.get(actor) ?? unsupervisedInbox();
}

/**
 * Creates an inbox for an object that lives longer than any one actor. For each event, it calls `find` to get
 * the `callbackActor` that should handle the event. So a timer keeps working when that actor fails and is
 * replaced.
 */
export function lastingInbox(find: () => AnyActorRef | undefined): Inbox {
  return new Inbox((type, handle) => sendHandled(find(), type, handle));
}

/** An inbox for code that runs outside a node, as in a test. It calls the handlers directly. */
export function unsupervisedInbox(): Inbox {
  return new Inbox((_type, handle) => handle());
}

/** Creates an event that makes a `callbackActor` run `handle` in its step. */
export function handledEvent(type: string, handle: () => void): EventObject {
  const event = { type };
  handlers.set(event, handle);
  return event;
}

function sendHandled(actor: AnyActorRef | undefined, type: string, handle: () => void): void {
  if (actor !== undefined) sendFrom(actor, actor, handledEvent(type, handle));
}
