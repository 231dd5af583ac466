/** The queries of one page, with the answer that it was sent last for each. */
import { type FeedFrame, type Json, type PageRequest, queriesMax } from '../contract.ts';
import { makePatch } from './make-patch.ts';
import type { ReadQuery } from './read-query.ts';
import type { Rounds, RoundTaker } from './rounds.ts';

interface PageSocket {
  send(frame: FeedFrame): void;
  /** The page has not read what it was sent before. */
  isFull(): boolean;
  now(): number;
  fail(): void;
}

interface Asked {
  readonly query: PageRequest;
  sent: Json;
}

const tooMany = { code: 'invalid_request', message: `a page has at most ${queriesMax} queries at once` };

export class PageQueries implements RoundTaker {
  readonly #rounds: Rounds;
  readonly #socket: PageSocket;
  readonly #asked = new Map<number, Asked>();
  #refresh = 0;
  #wasLeftOut = false;

  constructor(rounds: Rounds, socket: PageSocket) {
    this.#rounds = rounds;
    this.#socket = socket;
  }

  add(id: number, { method, params = {} }: PageRequest): void {
    if (this.#asked.size >= queriesMax) {
      this.#socket.send({ type: 'answer', id, patch: { is: { error: tooMany } } });
      return;
    }
    this.#asked.set(id, { query: { method, params }, sent: null });
    this.#rounds.serve(this);
  }

  forget(id: number): void {
    this.#asked.delete(id);
    if (this.#asked.size === 0) this.close();
  }

  refresh(id: number): void {
    this.#refresh = id;
    this.#rounds.serve(this);
  }

  close(): void {
    this.#asked.clear();
    this.#rounds.leave(this);
  }

  fail(): void {
    this.#socket.fail();
  }

  /** A page that reads slowly is left out of the round, and so learns that its data is old. */
  async take(read: ReadQuery, elapsedMs: () => number): Promise<void> {
    this.#wasLeftOut = this.#socket.isFull();
    if (this.#wasLeftOut) return;
    const refreshed = this.#refresh;
    for (const [id, asked] of [...this.#asked]) {
      const answer = (await read(asked.query)) as Json;
      const patch = makePatch(asked.sent, answer);
      asked.sent = answer;
      if (patch !== null && this.#asked.get(id) === asked) this.#socket.send({ type: 'answer', id, patch });
    }
    this.#socket.send({ type: 'round', now: this.#socket.now(), refreshed, took_ms: elapsedMs() });
  }

  beat(): void {
    if (!this.#wasLeftOut) this.#socket.send({ type: 'pause', now: this.#socket.now() });
  }
}
