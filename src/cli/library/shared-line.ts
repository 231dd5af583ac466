/**
 * The connection that a client's requests share. It opens at the first request and closes when idle, so an
 * idle client misses no restart, takes none of the node's 64 places, and keeps no process alive.
 *
 * A request must not be sent into a connection that has died unnoticed, because its caller could never learn
 * whether the node has acted. That happens when the program blocks its event loop or is suspended, so only a
 * connection that was alive a moment ago is used.
 */
import { type ClosableOperatorClient, OperatorError, unlessAborted } from '../../node/operator/index.ts';
import type { Dial } from './dial-target.ts';

type Asked = Parameters<ClosableOperatorClient['request']>;

interface Line {
  readonly client: Promise<ClosableOperatorClient>;
  requestCount: number;
  /**
   * When the last answered request was sent, by the wall clock, which goes on while a machine sleeps. Null
   * while the dial lasts.
   */
  aliveAt: number | null;
  idle?: NodeJS.Timeout;
}

const idleMs = 1_000;
/** A third of the silence after which a node ends a connection. */
const aliveMsMax = 10_000;
/**
 * Further requests wait their turn. A node serves 64 requests at once, and other operators need some of those
 * slots.
 */
const requestsMax = 48;

export class SharedLine {
  readonly #dial: Dial;
  readonly #lines = new Set<Line>();
  readonly #closing = new Set<Promise<unknown>>();
  /** The line of the next request. */
  #current: Line | null = null;
  #requestCount = 0;
  /** Each begins a request's turn. Oldest first. */
  readonly #waiting = new Set<() => void>();

  constructor(dial: Dial) {
    this.#dial = dial;
  }

  /** Rejects unless the node answers and accepts the key. */
  async connect(): Promise<void> {
    await this.#using(undefined, async () => {});
  }

  // i[impl client.lost]
  /** Throws `OperatorError` without an answer. */
  async request(...asked: Asked): ReturnType<ClosableOperatorClient['request']> {
    const signal = asked[3];
    await this.#takeTurn(signal);
    try {
      return await this.#using(signal, (client) => client.request(...asked));
    } finally {
      this.#endTurn();
    }
  }

  /** The next request makes a new connection. */
  renew(): void {
    this.#current = null;
  }

  /** Closes all connections. The caller must wait for running requests first. */
  async close(): Promise<void> {
    for (const line of this.#lines) this.#hangUp(line);
    await Promise.all(this.#closing);
  }

  async #takeTurn(signal: AbortSignal | undefined): Promise<void> {
    if (this.#requestCount < requestsMax) {
      this.#requestCount += 1;
      return;
    }
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.add(resolve);
    await unlessAborted(signal, 'unreachable', () => promise).catch((error: unknown) => {
      // If the request got its turn just as it was aborted, pass the turn on.
      if (!this.#waiting.delete(resolve)) this.#endTurn();
      throw error;
    });
  }

  #endTurn(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#requestCount -= 1;
    else if (this.#waiting.delete(next)) next();
  }

  async #using<Value>(
    signal: AbortSignal | undefined,
    work: (client: ClosableOperatorClient) => Promise<Value>,
  ): Promise<Value> {
    const line = this.#lineInUse();
    clearTimeout(line.idle);
    line.requestCount += 1;
    try {
      const client = await unlessAborted(signal, 'unreachable', () => line.client);
      // The program may have blocked since it asked.
      if (isStale(line)) return await this.#using(signal, work);
      const sentAt = Date.now();
      const value = await work(client);
      line.aliveAt = Math.max(sentAt, line.aliveAt ?? 0);
      return value;
    } catch (error) {
      if (this.#current === line && error instanceof OperatorError && !signal?.aborted) this.renew();
      throw error;
    } finally {
      line.requestCount -= 1;
      if (line.requestCount === 0) line.idle = setTimeout(() => this.#hangUp(line), idleMs).unref();
    }
  }

  #lineInUse(): Line {
    if (this.#current !== null && !isStale(this.#current)) return this.#current;
    const line: Line = { client: this.#dial(), requestCount: 0, aliveAt: null };
    const ended = line.client.then((client) => {
      line.aliveAt = Date.now();
      return client.closed;
    });
    const forget = () => this.#hangUp(line);
    void ended.then(forget, forget);
    this.#lines.add(line);
    this.#current = line;
    return line;
  }

  #hangUp(line: Line): void {
    if (this.#current === line) this.renew();
    clearTimeout(line.idle);
    if (!this.#lines.delete(line)) return;
    // Ignore a failed dial here: the requests that waited for it have reported its error.
    const closing = Promise.allSettled([line.client.then(({ dispose }) => dispose())]);
    this.#closing.add(closing);
    void closing.then(() => this.#closing.delete(closing));
  }
}

function isStale({ aliveAt }: Line): boolean {
  return aliveAt !== null && Math.abs(Date.now() - aliveAt) > aliveMsMax;
}
