/**
 * How a machine gets rid of a child that may have failed, and what the log learns of the failure.
 *
 * XState keeps a failed child until its parent stops it, so a child is always stopped before it is replaced.
 * The error is logged as part of stopping, so that no transition can forget to log it. An error message can
 * quote an actor's input, so it is left out for actors that hold secrets in plain text.
 */
import type { AnyActorRef, AnyEventObject } from 'xstate';
import { errorClass, errorText, isError, printable } from '../src/node/protocol/index.ts';
import { orphansOf } from './orphans.ts';

/** The fields of the log's line about a failed actor. */
export type ActorFailure = {
  readonly actor: string;
  /** The error's class. */
  readonly error: string;
  /** The error's message. */
  readonly detail?: string;
  readonly stack: readonly string[];
};

interface Queue {
  (action: { type: 'logFailure'; params: ActorFailure }): void;
  sendTo(receiver: AnyActorRef, event: AnyEventObject): void;
  stopChild(id: string): void;
}

interface StopOptions {
  /** The child's name in the log. Default: its id. */
  readonly name?: string;
  /** The child holds secrets in plain text. */
  readonly holdsSecrets?: boolean;
  /** Leave the failed child's own children running, because something else ends them. */
  readonly keepsOrphans?: boolean;
}

const detailCharactersMax = 1_000;
const framesMax = 10;
const frame = /^ {4}at .*(:\d+:\d+\)?|\((<anonymous>|native|index \d+)\))$/;

// g[impl membership.supervision] g[impl membership.failure-logged]
/**
 * Stops the child `id`. If it has failed, logs its error, and stops the children that it has left running.
 */
export function stopChild(enqueue: Queue, parent: AnyActorRef, id: string, options: StopOptions = {}): void {
  logIfFailed(enqueue, parent, id, options);
  if (!options.keepsOrphans)
    for (const orphan of orphansOf(parent, id)) enqueue.sendTo(orphan, { type: 'xstate.stop' });
  enqueue.stopChild(id);
}

/**
 * The failed actors that have been logged, so that no failure is logged twice. When a failure makes the node
 * give up, it is logged at once, but the failed child is stopped only later, when the node starts afresh.
 */
const logged = new WeakSet<AnyActorRef>();

export function logIfFailed(
  enqueue: Queue,
  parent: AnyActorRef,
  id: string,
  { name = id, holdsSecrets }: StopOptions,
): void {
  const child: AnyActorRef | undefined = parent.getSnapshot().children?.[id];
  if (child?.getSnapshot().status !== 'error' || logged.has(child)) return;
  logged.add(child);
  enqueue({ type: 'logFailure', params: actorFailure(name, child.getSnapshot().error, holdsSecrets) });
}

/** The action `logFailure` of a machine that a program runs outside a node, where there is no log. */
export function withoutLog(_args: unknown, _failure: ActorFailure): void {}

export function actorFailure(actor: string, thrown: unknown, holdsSecrets = false): ActorFailure {
  // A thrown object that is not an `Error` may not even be convertible to a string.
  const hasText = isError(thrown) || typeof thrown !== 'object';
  const mayQuote = hasText && !holdsSecrets;
  return {
    actor,
    error: errorClass(thrown),
    ...(mayQuote && { detail: printable(String(errorText(thrown)), detailCharactersMax) }),
    stack: isError(thrown) ? framesOf(thrown) : [],
  };
}

/**
 * Returns the frames of an error's stack, without any text of its message. A stack begins with the message,
 * whose lines may look like frames, and a library may append the error's cause. So only the frames that
 * directly follow the message are taken. If the message was changed after the stack was captured, the frames
 * cannot be located, and none are returned.
 */
function framesOf(error: Error): readonly string[] {
  const [stack, message] = [String(error.stack), String(error.message)];
  const start = stack.indexOf(`${message}\n    at `);
  if (start === -1) return [];
  const lines = stack.slice(start + message.length + 1).split('\n', framesMax);
  const end = lines.findIndex((line) => !frame.test(line));
  return (end === -1 ? lines : lines.slice(0, end)).map((line) => line.trim());
}
