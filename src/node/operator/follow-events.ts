/** Reads a node's events through its restarts, for `events` of the command line and of a client. */

import type { Refused } from '../protocol/index.ts';
import type { OperatorClient } from './client.ts';
import type { EventLine } from './line-reader.ts';
import { OperatorError, type OperatorFailure } from './operator-error.ts';
import { pause } from './pause.ts';

interface Following {
  /** The id after which the events begin. Null: only new ones. */
  readonly since: string | null;
  /** False: only the events that the node has kept. */
  readonly follow: boolean;
  /** How long the node may stay away. */
  readonly waitMs: number;
  readonly signal: AbortSignal | undefined;
  reconnect(): Promise<OperatorClient>;
  onEvent(event: EventLine): void;
  /** `after` is the id after which the events begin. */
  onSubscribed?(after: string): void;
  onLost?(error: OperatorError): void;
}

interface Subscribed {
  readonly connection: OperatorClient;
  readonly answer: Awaited<ReturnType<OperatorClient['subscribe']>>;
}

const retryMs = 500;
/** Errors that a client sees while the node restarts. The node's address file is missing during a restart. */
const passing: readonly OperatorFailure[] = ['unreachable', 'lost', 'local_files'];

/**
 * Each new connection resumes after the last event. Null when the events or the signal have ended it. Throws
 * if the node stays away.
 */
export async function followEvents(first: OperatorClient, following: Following): Promise<Refused | null> {
  const { follow, signal } = following;
  let { since } = following;
  const take = (event: EventLine) => {
    following.onEvent(event);
    const id = event.type === 'gap' ? event.to : event.id;
    if (typeof id === 'string') since = id;
  };
  const subscribe = async (connection: OperatorClient): Promise<Subscribed> => ({
    connection,
    answer: await connection.subscribe(since, take, { follow }),
  });
  let line: Subscribed | null = await subscribe(first);
  while (line !== null) {
    const { connection, answer }: Subscribed = line;
    if (!answer.ok) return answer;
    const subscription = answer.value;
    since ??= subscription.since;
    following.onSubscribed?.(subscription.since);
    if (signal?.aborted) subscription.close();
    signal?.addEventListener('abort', subscription.close);
    await Promise.race([subscription.ended, connection.closed]);
    signal?.removeEventListener('abort', subscription.close);
    if (!follow || signal?.aborted) break;
    // A lost connection ends the stream first. Only the connection knows the reason.
    line = await afterRestart(following, await connection.closed, () =>
      following.reconnect().then(subscribe),
    );
  }
  return null;
}

/** The node restarts, or it is gone: then why the connection was lost is the error. Null after the signal. */
async function afterRestart(
  { waitMs, signal, onLost }: Following,
  lost: OperatorError,
  open: () => Promise<Subscribed>,
): Promise<Subscribed | null> {
  const until = performance.now() + waitMs;
  onLost?.(lost);
  while (performance.now() < until) {
    await pause(Math.min(retryMs, until - performance.now()), signal);
    if (signal?.aborted) return null;
    try {
      return await open();
    } catch (error) {
      if (!(error instanceof OperatorError) || !passing.includes(error.failure)) throw error;
    }
  }
  throw lost;
}
