/**
 * The requests of `run`, which outlast a lost message, a member that is off for a while, and a lost
 * connection to the leader.
 */
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { OperatorError } from '../../node/operator/index.ts';
import { runAnswerMsMax } from '../../node/protocol/index.ts';
import type { CommandContext } from '../context.ts';
import { isRefusal } from '../exit.ts';

interface Patience {
  /** For the first answer. It doubles with each attempt. */
  readonly waitMs: number;
  readonly forMs: number;
  /** Given once the member has answered: from then on, being off is no reason to give up. */
  readonly signal?: AbortSignal;
}

export type LeaderLine = ReturnType<typeof openLeaderLine>;

const pauseMs = 500;
/** `invalid_request`: a slow line has not brought the request in time. */
const passingCodes = ['server_busy', 'invalid_request'];

export function openLeaderLine({ request, reconnect, io: { signal } }: CommandContext) {
  let connections = 0;
  let connecting: Promise<unknown> = Promise.resolve();
  // Each member of a group listens.
  if (signal) setMaxListeners(0, signal);
  const causeOf = (error: unknown) => (isRefusal(error) ? error.details?.cause : undefined);
  const isPassing = (error: unknown) =>
    error instanceof OperatorError ||
    (isRefusal(error) && passingCodes.includes(error.code)) ||
    causeOf(error) === 'silent' ||
    causeOf(error) === 'off';

  async function persist<Answer>(
    patience: Patience,
    attempt: (waitMs: number, isRepeated: boolean) => Promise<Answer>,
  ): Promise<Answer> {
    const endMs = performance.now() + patience.forMs;
    for (let count = 0; ; count += 1) {
      const connection = connections;
      try {
        return await attempt(Math.min(patience.waitMs * 2 ** count, runAnswerMsMax), count > 0);
      } catch (error) {
        const isFinal = !isPassing(error) || (causeOf(error) === 'off' && patience.signal === undefined);
        if (isFinal || performance.now() > endMs) throw error;
        await sleep(pauseMs, null, { signal: patience.signal });
        // Of the requests that a connection has failed, the first one replaces it. If that fails, the next
        // attempt says why.
        if (error instanceof OperatorError && connection === connections) {
          connections += 1;
          connecting = reconnect().catch(() => {});
        }
        await connecting;
      }
    }
  }

  /** Rejects at Ctrl-C, and leaves `work` to itself. */
  function unlessInterrupted<Value>(work: Promise<Value>): Promise<Value> {
    return new Promise((resolve, reject) => {
      const interrupt = () => reject(new Error('interrupted'));
      if (signal?.aborted) interrupt();
      signal?.addEventListener('abort', interrupt);
      work.then(resolve, reject).finally(() => signal?.removeEventListener('abort', interrupt));
    });
  }

  return { request, signal, persist, unlessInterrupted };
}
