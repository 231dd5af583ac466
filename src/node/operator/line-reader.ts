/** Reads lines of JSON from one unidirectional stream. A line may be split over several chunks of data. */
import { closeCodes, isObject } from '../protocol/index.ts';
import type { Json } from '../protocol/types.ts';
import { ByteQueue } from '../transport/index.ts';
import type { Stream } from '../transport/types.ts';
import { eventLineBytesMax } from './limits.ts';

/**
 * One line of the event stream. Where events are missing, a line has the `type` `gap` and the fields `from`
 * and `to`.
 */
export type RawEventLine = { readonly type: string } & { readonly [key: string]: Json };

export class LineReader {
  readonly #ending = Promise.withResolvers<void>();
  readonly ended = this.#ending.promise;
  readonly #onLine: (line: RawEventLine) => void;
  #stream: Stream | null = null;
  #over = false;
  readonly #pending = new ByteQueue();

  constructor(onLine: (line: RawEventLine) => void) {
    this.#onLine = onLine;
  }

  get over(): boolean {
    return this.#over;
  }

  /**
   * Starts reading `stream`. A reader takes only one stream: it refuses a second one, and any stream once the
   * reader has ended.
   */
  attach(stream: Stream): void {
    if (this.#over || this.#stream !== null) {
      stream.reset(closeCodes.ok);
      return;
    }
    this.#stream = stream;
    stream.open({
      data: (bytes) => this.#take(bytes),
      end: () => this.#finish(),
      aborted: () => this.#finish(),
    });
  }

  /** Stops reading and drops the stream. Idempotent. */
  end(): void {
    if (this.#over) return;
    this.#stream?.reset(closeCodes.ok);
    this.#finish();
  }

  #finish(): void {
    this.#over = true;
    this.#pending.take();
    this.#ending.resolve();
  }

  #take(bytes: Uint8Array): void {
    let start = 0;
    for (let at = bytes.indexOf(10); at !== -1; at = bytes.indexOf(10, start)) {
      this.#pending.push(bytes.subarray(start, at));
      start = at + 1;
      if (this.#over) return;
      this.#deliver(Buffer.from(this.#pending.take()).toString('utf8'));
    }
    if (start < bytes.length) this.#pending.push(bytes.subarray(start));
    if (this.#pending.length > eventLineBytesMax) this.end();
  }

  #deliver(text: string): void {
    let line: Json;
    try {
      line = JSON.parse(text);
    } catch {
      this.end();
      return;
    }
    if (isObject(line) && typeof line.type === 'string') this.#onLine(line as RawEventLine);
  }
}
