/**
 * Chooses the node whose events a client reads. With `hosts` that is the leader, because only the leader has
 * the events of trials.
 */
import { type ClosableOperatorClient, OperatorError } from '../../node/operator/index.ts';
import type { Dial } from './dial-target.ts';
import { type ClientHost, type FoundHost, type LeaderSearch, silenceMs } from './leader-search.ts';

/**
 * A mark is the ending that the client adds to the id of an event, to tell later from which host that id
 * came.
 */
export interface EventSource extends Disposable {
  /**
   * `mark` names the node of the last event. The source closes the connection when another node should be
   * read.
   */
  dial(mark: string): Promise<{ readonly client: ClosableOperatorClient; readonly mark: string }>;
  /** The node has told of a new leader. */
  reconsider(): void;
}

export function eventsOfNode(dial: Dial): EventSource {
  return { dial: async () => ({ client: await dial(), mark: '' }), reconsider() {}, [Symbol.dispose]() {} };
}

// i[impl client.events]
export function eventsOfLeader(hosts: readonly ClientHost[], search: LeaderSearch): EventSource {
  let reading: { readonly host: ClientHost; readonly client: ClosableOperatorClient } | null = null;
  let isLeaderFound = false;
  const hear = (found: FoundHost) => {
    isLeaderFound = leads(found);
    if (isLeaderFound && found.host !== reading?.host) reading?.client.close();
  };
  const reconsider = () => {
    search.find().catch((error: unknown) => {
      if (!(error instanceof OperatorError)) throw error;
      // No host answers, so the timer searches again.
      isLeaderFound = false;
    });
  };
  // No event tells a member that its leader is back, or that the client can reach it now.
  const timer = setInterval(() => isLeaderFound || reconsider(), silenceMs).unref();
  search.listeners.add(hear);
  return {
    async dial(mark) {
      const found = await search.find();
      // While no host leads, wait for the host of the last event: it may only be restarting, and then no
      // event is lost.
      const host = (!leads(found) && hosts.find((one) => markOf(one) === mark)) || found.host;
      reading = { host, client: await host.dial() };
      return { client: reading.client, mark: markOf(host) };
    },
    reconsider,
    [Symbol.dispose]() {
      clearInterval(timer);
      search.listeners.delete(hear);
    },
  };
}

function leads({ host, leader }: FoundHost): boolean {
  return leader === host.fingerprint;
}

function markOf({ fingerprint }: ClientHost): string {
  return `-${fingerprint.slice(0, 8)}`;
}

/** Empty for an id as a node gives it. */
export function markIn(id: string): string {
  return /-[\da-f]{8}$/.exec(id)?.[0] ?? '';
}
