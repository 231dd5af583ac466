/**
 * Reads and writes the body of a request or an answer. Each request has its own bidirectional stream: one
 * direction carries the request's body, and the other carries the answer's body.
 */
import { closeCodes } from '../protocol/index.ts';
import type { Result } from '../protocol/types.ts';
import { ByteQueue } from '../transport/index.ts';
import type { Stream } from '../transport/types.ts';
import { writeChunkBytesMax } from './limits.ts';
import type { Timers } from './timers.ts';

export type BodyFailure = 'too_large' | 'too_slow' | 'aborted';

export interface BodyOptions {
  readonly bytesMax: number;
  readonly deadlineMs: number;
  readonly timers: Timers;
}

/**
 * Opens `stream`, and reads one body from it. If the body is too large or too slow, the rest of it is still
 * read, but thrown away. That way the answer to an oversized request reaches a client that is still busy
 * sending.
 */
export class Body {
  /** All bytes that the other side sent, or the reason why some are missing. */
  readonly received: Promise<Result<Uint8Array, BodyFailure>>;
  readonly #stream: Stream;
  readonly #options: BodyOptions;
  readonly #deadline: unknown;
  readonly #arrived = new ByteQueue();
  /** The function that resolves the promise `received`. Null after it has been called. */
  #settle: ((result: Result<Uint8Array, BodyFailure>) => void) | null = null;
  #broken = false;
  #peerEnded = false;
  #lingering: unknown;
  #wakeWriter: (() => void) | null = null;

  constructor(stream: Stream, options: BodyOptions) {
    this.#stream = stream;
    this.#options = options;
    this.received = new Promise((resolve) => {
      this.#settle = resolve;
    });
    this.#deadline = options.timers.setTimeout(
      () => this.#finish({ ok: false, reason: 'too_slow' }),
      options.deadlineMs,
    );
    stream.open({
      data: (bytes) => this.#take(bytes),
      end: () => this.#end(),
      drain: () => this.#wakeWriter?.(),
      aborted: () => this.#breakOff(),
    });
  }

  /**
   * Writes all bytes, waiting whenever the stream's buffer is full, and then ends our side of the stream.
   * Returns false if the stream broke off, or if writing took longer than `deadlineMs`. If the peer has not
   * ended its side after another `deadlineMs`, the stream is reset.
   */
  async send(bytes: Uint8Array, deadlineMs: number): Promise<boolean> {
    const { timers } = this.#options;
    const timer = timers.setTimeout(() => {
      this.#stream.reset(closeCodes.ok);
      this.#breakOff();
    }, deadlineMs);
    for (let offset = 0; offset < bytes.length && !this.#broken;) {
      const chunk = bytes.subarray(offset, offset + writeChunkBytesMax);
      if (this.#stream.write(chunk)) offset += chunk.length;
      else await this.#room();
    }
    timers.clearTimeout(timer);
    if (this.#broken) return false;
    this.#stream.end();
    if (!this.#peerEnded) {
      this.#lingering = timers.setTimeout(() => this.#stream.reset(closeCodes.ok), deadlineMs);
    }
    return true;
  }

  #room(): Promise<void> {
    return new Promise((resolve) => {
      this.#wakeWriter = resolve;
    });
  }

  #take(bytes: Uint8Array): void {
    if (this.#settle === null) return;
    if (this.#arrived.length + bytes.length > this.#options.bytesMax)
      this.#finish({ ok: false, reason: 'too_large' });
    else this.#arrived.push(bytes);
  }

  #end(): void {
    this.#peerEnded = true;
    this.#options.timers.clearTimeout(this.#lingering);
    this.#finish({ ok: true, value: Buffer.from(this.#arrived.take()) });
  }

  #breakOff(): void {
    this.#broken = true;
    this.#options.timers.clearTimeout(this.#lingering);
    this.#finish({ ok: false, reason: 'aborted' });
    this.#wakeWriter?.();
  }

  /** Settles `received`. Later calls have no effect. */
  #finish(result: Result<Uint8Array, BodyFailure>): void {
    this.#options.timers.clearTimeout(this.#deadline);
    this.#settle?.(result);
    this.#settle = null;
    this.#arrived.take();
  }
}
