/**
 * Sends and receives lines of text over one bidirectional stream. It carries the feed, the live updates for
 * an inspector page, between a node and a client.
 */
import { closeCodes } from '../protocol/index.ts';
import { ByteQueue } from '../transport/index.ts';
import type { Stream } from '../transport/types.ts';
import { writeChunkBytesMax } from './limits.ts';

export interface LineHandler {
  /** The longest line that is accepted. A longer one closes the stream. */
  readonly lineBytesMax: number;
  /**
   * Receives each line without its newline. Return false to pause reading until `resume` is called. Lines
   * that have already arrived are still delivered.
   */
  line(bytes: Uint8Array): boolean;
  /** Called once, whichever side closed the stream. */
  closed(): void;
}

const lineEnd = 10;

export class LineStream {
  readonly #stream: Stream;
  readonly #unfinished = new ByteQueue();
  /**
   * Chunks that wait because the stream's buffer was full. This list has no limit of its own, so the sender
   * must watch `bufferedAmount`.
   */
  readonly #unsent: Uint8Array[] = [];
  #unsentBytes = 0;
  #handler: LineHandler | null = null;
  #isClosed = false;

  constructor(stream: Stream) {
    this.#stream = stream;
  }

  /**
   * How many bytes are queued because the other side has not read them yet, like a WebSocket's
   * `bufferedAmount`.
   */
  get bufferedAmount(): number {
    return this.#unsentBytes + this.#stream.bufferedBytes;
  }

  /** Starts the delivery of lines. Call once. */
  open(handler: LineHandler): void {
    this.#handler = handler;
    this.#stream.open({
      data: (bytes) => this.#take(bytes, handler),
      drain: () => this.#write(),
      end: () => this.close(),
      aborted: () => this.close(),
    });
  }

  /** Sends a line, which must not contain a newline. */
  send(line: string | Uint8Array): void {
    if (this.#isClosed) return;
    const bytes = Buffer.concat([typeof line === 'string' ? Buffer.from(line) : line, Buffer.of(lineEnd)]);
    for (let at = 0; at < bytes.length; at += writeChunkBytesMax)
      this.#unsent.push(bytes.subarray(at, at + writeChunkBytesMax));
    this.#unsentBytes += bytes.length;
    this.#write();
  }

  resume(): void {
    if (!this.#isClosed) this.#stream.resume();
  }

  /**
   * Closes the stream, and drops unsent lines. Idempotent. As on a WebSocket, the handler's `closed` is
   * called asynchronously, so the handler may safely call `close` from its own callbacks.
   */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#stream.reset(closeCodes.ok);
    queueMicrotask(() => this.#handler?.closed());
  }

  #write(): void {
    for (let [piece] = this.#unsent; piece !== undefined; [piece] = this.#unsent) {
      if (!this.#stream.write(piece)) return;
      this.#unsent.shift();
      this.#unsentBytes -= piece.length;
    }
  }

  #take(bytes: Uint8Array, handler: LineHandler): boolean {
    let wantsMore = true;
    for (let start = 0; start < bytes.length && !this.#isClosed;) {
      const found = bytes.indexOf(lineEnd, start);
      const end = found < 0 ? bytes.length : found;
      this.#unfinished.push(bytes.subarray(start, end));
      start = end + 1;
      if (this.#unfinished.length > handler.lineBytesMax) this.close();
      else if (found >= 0) wantsMore = handler.line(this.#unfinished.take());
    }
    return wantsMore;
  }
}
