/**
 * Changes that the node has not answered yet. Ctrl-C withdraws them, so that an ended command publishes
 * nothing later.
 */
import { randomUUID } from 'node:crypto';
import type { OperatorClient } from '../node/operator/index.ts';
import { type Json, refusalOf } from '../node/protocol/index.ts';

type Params = { readonly [name: string]: Json };

/** After this delay the command prints the reason for the missing answer. */
const explainAfterMs = 2_000;
const waiting = 'No answer yet: the node waits for other members. Ctrl-C withdraws the request.';

/** Identifies a pending publish or join, so that Ctrl-C can withdraw the request. */
export function requestId(): string {
  return randomUUID();
}

export class ChangesUnderWay {
  readonly #answers = new Map<string, Promise<unknown>>();
  readonly #note: (text: string) => void;
  readonly #interrupted: AbortSignal | undefined;

  constructor(note: (text: string) => void, interrupted?: AbortSignal) {
    this.#interrupted = interrupted;
    this.#note = note;
  }

  /** Sends a request; one with a `request_id` can be withdrawn until it is answered. */
  async request(
    client: OperatorClient,
    method: string,
    params: Params,
  ): ReturnType<OperatorClient['request']> {
    const { request_id: name } = params;
    if (typeof name !== 'string') return client.request(method, params);
    if (this.#interrupted?.aborted) return refusalOf('withdrawn');
    const explain = setTimeout(() => this.#note(waiting), explainAfterMs);
    const answer = client.request(method, params);
    this.#answers.set(name, answer);
    try {
      return await answer;
    } finally {
      clearTimeout(explain);
      this.#answers.delete(name);
    }
  }

  /**
   * Resolves with false if there was nothing to withdraw. The commands end with the answers to their
   * requests.
   */
  async withdraw(client: OperatorClient, onBegin?: () => void): Promise<boolean> {
    const underWay = [...this.#answers];
    if (underWay.length === 0) return false;
    onBegin?.();
    this.#note('Withdrawing the request …');
    for (const [name] of underWay) await client.request('/grove/withdraw', { request_id: name });
    await Promise.allSettled(underWay.map(([, answer]) => answer));
    return true;
  }
}
