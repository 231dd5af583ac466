/**
 * Keeps the callbacks of pending operator requests. Each is answered exactly once, at the latest when the
 * node stops.
 */
import { refuse } from '../../src/node/protocol/index.ts';
import type { Json, Refusal, Result } from '../../src/node/protocol/types.ts';

export type SettledRequest = Result<{ readonly [key: string]: Json }, Refusal>;

export class PendingRequests {
  readonly #waiting = new Map<string, (result: SettledRequest) => void>();

  /** Registers a request and sends it. `send` is null when the node accepts no more requests. */
  take(requestId: string, answer: (result: SettledRequest) => void, send: (() => void) | null): void {
    this.#waiting.set(requestId, answer);
    if (send === null) this.settle(requestId, stoppedBefore);
    else send();
  }

  settle(requestId: string, verdict: SettledRequest): void {
    const answer = this.#waiting.get(requestId);
    this.#waiting.delete(requestId);
    answer?.(verdict);
  }

  /** Refuses all pending requests, because the node stops. */
  close(): void {
    for (const requestId of [...this.#waiting.keys()]) this.settle(requestId, stoppedBefore);
  }
}

const stoppedBefore = refuse('operation_in_progress', 'the node stopped before this was done');
