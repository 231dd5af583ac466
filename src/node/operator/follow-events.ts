/**
 * Reads a node's events, and reconnects when the node restarts. The command `events` and the client library
 * both use it.
 */

import type { Refused } from '../protocol/index.ts';
import type { OperatorClient } from './client.ts';
import type { RawEventLine } from './line-reader.ts';
import { OperatorError, type OperatorFailure } from './operator-error.ts';
import { pause } from './pause.ts';

interface Following {
  /** The id after which the events begin, or null for new events only. */
  readonly since: string | null;
  /** When false, only the node's stored events are read. */
  readonly follow: boolean;
  /** How long to wait for the node to come back after the connection is lost. */
  readonly waitMs: number;
  readonly signal: AbortSignal | undefined;
  reconnect(): Promise<OperatorClient>;
  onEvent(event: RawEventLine): void;
  /** Called after each subscription, with the id after which its events begin. */
  onSubscribed?(after: string): void;
  onLost?(error: OperatorError): void;
}

interface Subscribed {
  readonly connection: OperatorClient;
  readonly answer: Awaited<ReturnType<OperatorClient['subscribe']>>;
}

const retryMs = 500;
/**
 * The failures that are normal while the node restarts, and after which the client tries again. `local_files`
 * is one of them, because the node's address file is missing during a restart.
 */
const passing: readonly OperatorFailure[] = ['unreachable', 'lost', 'local_files'];

/**
 * Delivers the node's events. Whenever the connection is lost, it reconnects and resumes after the last
 * delivered event. Returns a refusal if the node refuses the subscription, and null when the events have
 * ended or the signal has aborted. Throws if the node does not come back in time.
 */
export async function followEvents(first: OperatorClient, following: Following): Promise<Refused | null> {
  const { follow, signal } = following;
  let { since } = following;
  const take = (event: RawEventLine) => {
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
    // When the connection is lost, the event stream ends first and gives no reason. So wait for the
    // connection's own error.
    line = await afterRestart(following, await connection.closed, () =>
      following.reconnect().then(subscribe),
    );
  }
  return null;
}

/**
 * Subscribes again once the node has restarted. If the node does not come back in time, throws the error with
 * which the connection was lost. Returns null when the signal aborts.
 */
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
