/**
 * How a wait asks the leader: how often, and how it outlasts a restart. Each answer lists every member, and a
 * wait can last hours on a metered line. So the pause grows with the time waited: a short wait ends promptly,
 * and a long one ends at most an eighth later.
 */
import type { AnswerOf, MethodName, RequestOf } from '../../../daemon/methods/index.ts';
import { OperatorError } from '../../../node/operator/operator-error.ts';
import { pause } from '../../../node/operator/pause.ts';
import type { WaitFailure } from '../contract/wait-types.ts';

type Ask<Name extends MethodName> = (method: Name, params?: RequestOf<Name>) => Promise<AnswerOf<Name>>;

/** The node that a wait asks, through a command's connection, a client's, or none. */
export interface AskedLeader {
  /** Throws `OperatorError` without an answer, and for a refusal an error with its `code` and `details`. */
  readonly request: Ask<'/grove/rollout'> &
    Ask<'/grove/rollout/change'> &
    Ask<'/grove/trial'> &
    Ask<'/grove/history'>;
  reconnect(): Promise<unknown>;
  /** The error to throw when a wait has nothing to judge. */
  errorOf(failure: WaitFailure): Error;
  /** Cuts the wait short. */
  readonly signal?: AbortSignal | undefined;
}

/** The connection stands, but its answer has come neither in time nor before the signal. */
export class LateAnswerError extends OperatorError {}

const pollPauseMsMin = 250;
const pollPauseMsMax = 5_000;
/** A wait can be longer than a restart of the leader or a fault of the line. */
const reconnectMs = 45_000;
/** The least time for a request, also just before the time-out. */
const answerMsMin = 2_000;

/** `leftMs`: the time until the wait gives up, when it asks a last time. */
export function pollPauseMs(waitedMs: number, leftMs: number): number {
  return Math.max(pollPauseMsMin, Math.min(waitedMs / 8, pollPauseMsMax, Math.ceil(leftMs)));
}

/**
 * Connects and asks again until `latest`, but no longer than a restart takes. Then it returns the last error.
 */
export async function askUntil<Answer>(
  leader: AskedLeader,
  latest: number,
  ask: () => Promise<Answer>,
): Promise<Answer | OperatorError> {
  const { signal } = leader;
  const deadline = Math.min(latest, performance.now() + reconnectMs);
  for (let isFirst = true; ; isFirst = false) {
    try {
      const connected = isFirst ? Promise.resolve() : leader.reconnect();
      return await inTime(connected.then(ask), deadline, signal);
    } catch (thrown) {
      const error = passingError(thrown);
      if (performance.now() >= deadline) return error;
      await pause(pollPauseMsMin, signal);
      if (signal?.aborted) return error;
    }
  }
}

/** Throws an error that asking again will not cure. */
function passingError(thrown: unknown): OperatorError {
  if (thrown instanceof OperatorError) {
    if (thrown.failure === 'unauthorized') throw thrown;
    return thrown;
  }
  const { code, message } = Object(thrown) as WaitFailure;
  if (code !== 'operation_in_progress' && code !== 'server_busy') throw thrown;
  return new OperatorError('lost', message);
}

/**
 * A connection to a machine that vanished ends only after its idle time-out, which can be later than the
 * wait's.
 */
function inTime<Answer>(answer: Promise<Answer>, deadline: number, signal?: AbortSignal): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const giveUp = () => {
      end();
      reject(new LateAnswerError('lost', signal?.aborted ? 'the wait was interrupted' : 'no answer in time'));
    };
    const timer = setTimeout(
      giveUp,
      signal?.aborted ? 0 : Math.max(answerMsMin, deadline - performance.now()),
    );
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', giveUp);
    };
    signal?.addEventListener('abort', giveUp);
    answer.then(resolve, reject).finally(end);
  });
}
