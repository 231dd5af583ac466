/**
 * Splits a stream of bytes into lines with bounded memory. A line may be longer than `shortLineBytesMax` only
 * if its first bytes name a message type that has a higher limit. The result does not depend on how the
 * network split the bytes.
 */
import { lineBytesMax, shortLineBytesMax } from '../limits.ts';
import { lineBytesMaxOf } from './messages.ts';
import { peekCapacity, peekType } from './peek-type.ts';

/** Says that a received line was longer than its limit. The stream must then be closed. */
interface FramingRefusal {
  readonly code: 'line_too_long';
  readonly detail: string;
}

interface PushedLines {
  /**
   * The complete lines without their newlines, in order. The caller may keep them, but they may share memory
   * with the `chunk` that was passed to `push`.
   */
  readonly lines: readonly Uint8Array[];
  /**
   * The limit that a line has exceeded, or null while all lines are valid. Lines before the invalid one are
   * still returned.
   */
  readonly refusal: FramingRefusal | null;
}

const newline = 0x0a;
const initialCapacity = 256;

export class LineSplitter {
  private buffer = new Uint8Array(0);
  private length = 0;
  /** The length that the unfinished line may reach. It is raised once the line's type has been read. */
  private bytesMax = shortLineBytesMax;
  private refusal: FramingRefusal | null = null;
  private readonly capacity: () => number | undefined;

  /**
   * A grove can raise its size limit for payloads, which is called its capacity. A line that carries a
   * payload may declare that limit, and may then be longer than usual. The callback `capacity` returns the
   * highest limit that the sender of this stream may declare. It is called only when a line exceeds the
   * default limit.
   */
  constructor(capacity: () => number | undefined = () => undefined) {
    this.capacity = capacity;
  }

  /**
   * How many bytes of the unfinished line have arrived. If this is above zero when the stream ends, the last
   * line was truncated.
   */
  get pendingBytes(): number {
    return this.length;
  }

  get pendingBytesMax(): number {
    return this.bytesMax;
  }

  // g[impl read.framing]
  /**
   * Splits the next bytes of the stream into lines. After an overlong line, all further bytes are ignored.
   */
  push(chunk: Uint8Array): PushedLines {
    const lines: Uint8Array[] = [];
    let start = 0;
    while (this.refusal === null && start < chunk.length) {
      const end = chunk.indexOf(newline, start);
      const piece = chunk.subarray(start, end === -1 ? chunk.length : end);
      start += piece.length + 1;
      if (end !== -1 && this.length === 0) {
        this.refusal = this.judge(piece);
        if (this.refusal === null) lines.push(piece);
        continue;
      }
      this.append(piece);
      if (end !== -1 && this.refusal === null) lines.push(this.take());
    }
    return { lines, refusal: this.refusal };
  }

  private append(piece: Uint8Array): void {
    const length = this.length + piece.length;
    if (length > this.bytesMax) {
      this.bytesMax = this.allowance(this.beginning(piece), length);
      if (length > this.bytesMax) {
        this.refusal = tooLong(this.bytesMax);
        this.clear();
        return;
      }
    }
    this.reserve(length);
    this.buffer.set(piece, this.length);
    this.length = length;
  }

  /** Returns the first bytes of the unfinished line, taken from the buffer and then from the new `piece`. */
  private beginning(piece: Uint8Array): Uint8Array {
    const beginning = new Uint8Array(Math.min(shortLineBytesMax, this.length + piece.length));
    const buffered = Math.min(this.length, beginning.length);
    beginning.set(this.buffer.subarray(0, buffered));
    beginning.set(piece.subarray(0, beginning.length - buffered), buffered);
    return beginning;
  }

  /**
   * Grows the buffer by doubling, which keeps the copying proportional to the line's length, however small
   * the pieces are.
   */
  private reserve(length: number): void {
    if (length <= this.buffer.length) return;
    const capacity = Math.max(length, Math.min(this.buffer.length * 2, this.bytesMax), initialCapacity);
    const grown = new Uint8Array(capacity);
    grown.set(this.buffer.subarray(0, this.length));
    this.buffer = grown;
  }

  private take(): Uint8Array {
    const line = this.buffer.subarray(0, this.length);
    this.clear();
    return line;
  }

  /**
   * Starts the next line with a new buffer. The old one cannot be reused, because the caller may still have
   * it.
   */
  private clear(): void {
    this.buffer = new Uint8Array(0);
    this.length = 0;
    this.bytesMax = shortLineBytesMax;
  }

  // g[impl read.type-early] g[impl capacity.lines]
  /**
   * Returns the length that a line may reach. It depends on two values in the line's first bytes: the message
   * type, and the grove's capacity (its size limit for payloads).
   */
  private allowance(beginning: Uint8Array, length: number): number {
    const type = peekType(beginning);
    if (type === null) return shortLineBytesMax;
    const named = length > lineBytesMax ? peekCapacity(beginning) : undefined;
    return lineBytesMaxOf(type, named && Math.min(named, this.capacity() ?? 0));
  }

  /**
   * Checks the length of a line that arrived in one piece. The limits are the same as for a line that arrives
   * in several pieces.
   */
  private judge(line: Uint8Array): FramingRefusal | null {
    if (line.length <= shortLineBytesMax) return null;
    const bytesMax = this.allowance(line.subarray(0, shortLineBytesMax), line.length);
    return line.length > bytesMax ? tooLong(bytesMax) : null;
  }
}

function tooLong(bytesMax: number): FramingRefusal {
  return { code: 'line_too_long', detail: `a line passed ${bytesMax} bytes, the most its type may have` };
}
