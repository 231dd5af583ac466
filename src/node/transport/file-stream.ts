/**
 * The second stream of a link, which carries the frames of file transfers. Each frame is preceded by its
 * length, in four bytes big-endian.
 *
 * Only the node that dialled opens this stream, and it first sends the byte `opening`. The stream may arrive
 * before that node's hello. So the accepting side recognises the stream by its first byte, and then pauses it
 * until a handler for frames has been set.
 */

import type { FileChannel, FileHandler } from '../ports/transport.ts';
import { fileFrameBytesMax } from '../protocol/index.ts';
import { ByteQueue } from './byte-queue.ts';
import type { Stream } from './types.ts';

/** The first byte of the file stream. No line of UTF-8 text can begin with it. */
const opening = 0xf5;
const lengthBytes = 4;
/** The longest frame that does not carry file content. */
const shortFrameBytesMax = 128;

interface FileStreamOwner {
  isClosing(): boolean;
  nowMs(): number;
  /**
   * Adds sent or received bytes to the link's total. When that total reaches its limit, the link is replaced
   * by a new one.
   */
  count(bytes: number): void;
  refuse(detail: string): void;
  overflow(): void;
}

// t[impl link.files]
export class FileStream implements FileChannel {
  readonly #owner: FileStreamOwner;
  readonly #arrived = new ByteQueue();
  #stream: Stream | null = null;
  #handler: FileHandler | null = null;
  #isOpen = false;
  /** The length of the frame that is arriving, or null until that length has been read. */
  #frameBytes: number | null = null;
  #longFrameAtMs = Number.NEGATIVE_INFINITY;

  constructor(owner: FileStreamOwner) {
    this.#owner = owner;
  }

  get hasStream(): boolean {
    return this.#stream !== null;
  }

  get waitingBytes(): number {
    return this.#stream?.bufferedBytes ?? 0;
  }

  /**
   * Whether files are arriving. That is the case while a frame is only partly received, and for `spanMs`
   * after a frame with file content has arrived.
   */
  hasReceivedWithin(spanMs: number): boolean {
    return this.#frameBytes !== null || this.#owner.nowMs() - this.#longFrameAtMs < spanMs;
  }

  /** Starts to use `stream` as the file stream. `opener` says which side opened it. */
  attach(stream: Stream, opener: 'us' | 'peer'): void {
    this.#stream = stream;
    // It is a protocol error if the file stream ends while the connection stays open. But the stream also
    // ends when the whole connection closes. So report the error in a microtask, after a closing connection
    // has reported its own reason.
    const ended = () => queueMicrotask(() => this.#owner.refuse('the stream for files ended'));
    stream.open({
      data: (bytes) => this.#received(bytes),
      emptied: () => this.#handler?.drained(),
      end: ended,
      aborted: ended,
    });
    if (opener === 'us') this.#isOpen = stream.write(Uint8Array.of(opening));
  }

  deliverTo(handler: FileHandler): void {
    queueMicrotask(() => {
      if (this.#owner.isClosing()) return;
      this.#handler = handler;
      if (!this.#isOpen) return;
      handler.opened(this);
      this.#deliver();
      this.#stream?.resume();
    });
  }

  send(frame: Uint8Array): void {
    if (this.#owner.isClosing()) return;
    const length = Buffer.alloc(lengthBytes);
    length.writeUInt32BE(frame.length);
    if (this.#stream?.write(Buffer.concat([length, frame])) === true) this.#owner.count(frame.length);
    else this.#owner.overflow();
  }

  #received(bytes: Uint8Array): boolean {
    if (this.#owner.isClosing()) return true;
    this.#arrived.push(bytes);
    if (!this.#isOpen) {
      this.#isOpen = this.#arrived.take(1)[0] === opening;
      if (this.#isOpen) this.#handler?.opened(this);
      else this.#owner.refuse('a second stream was opened');
    }
    this.#deliver();
    this.#owner.count(bytes.length);
    return this.#handler !== null;
  }

  #deliver(): void {
    while (
      this.#handler !== null &&
      !this.#owner.isClosing() &&
      this.#arrived.length >= (this.#frameBytes ?? lengthBytes)
    ) {
      if (this.#frameBytes === null) {
        this.#frameBytes = Buffer.from(this.#arrived.take(lengthBytes)).readUInt32BE();
        if (this.#frameBytes > fileFrameBytesMax) this.#owner.refuse('a frame for files is too long');
      } else {
        const frame = this.#arrived.take(this.#frameBytes);
        this.#frameBytes = null;
        if (frame.length > shortFrameBytesMax) this.#longFrameAtMs = this.#owner.nowMs();
        this.#handler.frame(frame);
      }
    }
  }
}
