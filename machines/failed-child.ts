/**
 * Stops a child actor that may have failed, and logs its failure.
 *
 * XState keeps a failed child until its parent stops it, so a child is always stopped before it is replaced.
 * The error is logged as part of stopping, so that no transition can forget to log it. An error message can
 * quote an actor's input, so the message is left out for actors that hold secrets in plain text.
 */
import type { AnyActorRef, AnyEventObject } from 'xstate';
import { errorClass, errorText, isError, printable } from '../src/node/protocol/index.ts';
import { orphansOf } from './orphans.ts';

/** The fields of the log entry about a failed actor. */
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
  /** True if the child holds secrets in plain text. Its error message is then left out of the log. */
  readonly holdsSecrets?: boolean;
  /** Do not stop the children of the failed child. Use this when something else will end them. */
  readonly keepsOrphans?: boolean;
}

const detailCharactersMax = 1_000;
const framesMax = 10;
const frame = /^ {4}at .*(:\d+:\d+\)?|\((<anonymous>|native|index \d+)\))$/;

// g[impl membership.supervision] g[impl membership.failure-logged]
/**
 * Stops the child `id`. If the child has failed, this also logs its error and stops its own children, which
 * XState would leave running.
 */
export function stopChild(enqueue: Queue, parent: AnyActorRef, id: string, options: StopOptions = {}): void {
  logIfFailed(enqueue, parent, id, options);
  if (!options.keepsOrphans)
    for (const orphan of orphansOf(parent, id)) enqueue.sendTo(orphan, { type: 'xstate.stop' });
  enqueue.stopChild(id);
}

/**
 * The actors whose failure has already been logged. When a failure makes the supervisor give up, it is logged
 * at once, but the failed child is stopped only at the later restart. Without this set, stopping the child
 * would log the same failure again.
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

/**
 * The default for the action `logFailure`. It does nothing, because a machine that runs outside a node has no
 * log.
 */
export function withoutLog(_args: unknown, _failure: ActorFailure): void {}

export function actorFailure(actor: string, thrown: unknown, holdsSecrets = false): ActorFailure {
  // Convert the thrown value to text only if it is an error or a primitive value. Converting any other object
  // to a string may throw.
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
 * Returns the frames of an error's stack trace, without any text of the error's message.
 *
 * A stack trace begins with the message, whose lines may look like frames, and a library may append the
 * error's cause at the end. So only the frames that directly follow the message are taken. If the message was
 * changed after the trace was captured, the frames cannot be located, and none are returned.
 */
function framesOf(error: Error): readonly string[] {
  const [stack, message] = [String(error.stack), String(error.message)];
  const start = stack.indexOf(`${message}\n    at `);
  if (start === -1) return [];
  const lines = stack.slice(start + message.length + 1).split('\n', framesMax);
  const end = lines.findIndex((line) => !frame.test(line));
  return (end === -1 ? lines : lines.slice(0, end)).map((line) => line.trim());
}
