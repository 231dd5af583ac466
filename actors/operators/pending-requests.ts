/**
 * Keeps the callbacks of pending operator requests. Each is answered exactly once, at the latest when the node
 * stops.
 */
import type { RequestSettled } from '../../machines/events.ts';
import type { Json, Refusal, Result } from '../../src/protocol/types.ts';

export type SettledRequest = Result<{ readonly [key: string]: Json }, Refusal>;

interface PendingRequests {
  /** Registers a request and sends it. `send` is null when the node accepts no more requests. */
  take(requestId: string, answer: (result: SettledRequest) => void, send: (() => void) | null): void;
  settle(settled: RequestSettled): void;
  /** Refuses all pending requests, because the node stops. */
  close(): void;
}

export function createPendingRequests(): PendingRequests {
  const waiting = new Map<string, (result: SettledRequest) => void>();

  function settle({ requestId, verdict }: RequestSettled): void {
    const answer = waiting.get(requestId);
    waiting.delete(requestId);
    answer?.(verdict);
  }

  function refuse(requestId: string): void {
    settle({ type: 'request.settled', requestId, verdict: stoppedBefore });
  }

  return {
    take: (requestId, answer, send) => {
      waiting.set(requestId, answer);
      if (send === null) refuse(requestId);
      else send();
    },
    settle,
    close: () => {
      for (const requestId of [...waiting.keys()]) refuse(requestId);
    },
  };
}

const stoppedBefore: SettledRequest = {
  ok: false,
  reason: { code: 'operation_in_progress', message: 'the node stopped before this was done' },
};
