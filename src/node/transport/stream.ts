/**
 * One stream of a connection. Written bytes are passed to the carrier (QUIC or TCP) at once. If the carrier
 * cannot take them all, the rest waits in a bounded buffer. When the reader pauses, flow control stops the
 * peer.
 */
import { closeCodes } from '../protocol/index.ts';
import type { Stream, StreamHandler } from './types.ts';
import { StreamBroken, type StreamWire, unidirectionalBit } from './wire.ts';

/** The functions through which a stream uses the connection that it belongs to. */
export interface StreamOwner {
  /** Returns the QUIC or TCP implementation of the streams, or null once the connection has ended. */
  wire(): StreamWire | null;
  /** Returns false if the connection ignores all further data from the peer. */
  reading(): boolean;
  /**
   * Asks the connection to call `read` and `flush` in this turn of the event loop, to deliver data or to
   * handle a change of the stream.
   */
  wake(): void;
  /**
   * Asks the connection to send its waiting packets, either before this call returns (`now`) or at the end of
   * this turn of the event loop (`this-turn`).
   */
  sendPackets(when: 'now' | 'this-turn'): void;
  /**
   * Removes a stream whose reading and writing have both ended. `broken` means that the stream was aborted,
   * so QUIC or TCP may still report events for it.
   */
  forget(stream: CarriedStream, broken: boolean): void;
  readonly bufferedBytesMax: number;
}

const nothing = new Uint8Array(0);
/**
 * Sent pieces of data are not removed from the send queue's array one by one. They are removed together, when
 * this many have accumulated or when all pieces have been sent.
 */
const takenPiecesMax = 256;

export class CarriedStream implements Stream {
  readonly id: number;
  readonly kind: 'bidirectional' | 'unidirectional';
  readonly #owner: StreamOwner;
  #handler: StreamHandler | null = null;
  #opened = false;
  #paused = false;
  #readOpen: boolean;
  /**
   * True when the end of the peer's data has been read, but the handler's `end` has not been called yet. That
   * call is put off while the reader is paused.
   */
  #endPending = false;
  #writeOpen: boolean;
  #finSent: boolean;
  /**
   * Whether the stream exists in QUIC or TCP yet. A stream that we open is created there only when its first
   * byte is sent.
   */
  #primed: boolean;
  #queue: Uint8Array[] = [];
  #queueHead = 0;
  #queuedBytes = 0;
  #wantsDrain = false;
  #broken: string | null = null;
  #over = false;

  constructor(id: number, local: boolean, owner: StreamOwner) {
    this.id = id;
    this.kind = (id & unidirectionalBit) === 0 ? 'bidirectional' : 'unidirectional';
    this.#owner = owner;
    const bidirectional = this.kind === 'bidirectional';
    this.#readOpen = bidirectional || !local;
    this.#writeOpen = bidirectional || local;
    this.#finSent = !this.#writeOpen;
    this.#primed = !local;
  }

  get bufferedBytes(): number {
    return this.#queuedBytes;
  }

  get primed(): boolean {
    return this.#primed;
  }

  open(handler: StreamHandler): void {
    if (this.#opened) return;
    this.#opened = true;
    this.#handler = handler;
    const broken = this.#broken;
    if (broken === null) this.#owner.wake();
    else queueMicrotask(() => this.#tellAborted(broken));
  }

  // t[impl flow.bounded-writes]
  write(bytes: Uint8Array): boolean {
    return this.#write(bytes, 'this-turn');
  }

  writeNow(bytes: Uint8Array, bufferedBytesMax?: number): boolean {
    return this.#write(bytes, 'now', bufferedBytesMax);
  }

  #write(
    bytes: Uint8Array,
    when: 'now' | 'this-turn',
    bufferedBytesMax = this.#owner.bufferedBytesMax,
  ): boolean {
    const wire = this.#owner.wire();
    if (!this.#writeOpen || wire === null) return false;
    if (bytes.length === 0) return true;
    if (this.#queuedBytes + bytes.length > bufferedBytesMax) {
      this.#wantsDrain = true;
      return false;
    }
    this.#queue.push(bytes);
    this.#queuedBytes += bytes.length;
    // If no earlier bytes are waiting, hand these to the carrier at once, so that they are sent in this turn
    // of the event loop.
    if (this.#queuedBytes === bytes.length) this.#flush(wire);
    this.#owner.sendPackets(when);
    return true;
  }

  // t[impl flow.half-close]
  end(): void {
    const wire = this.#owner.wire();
    if (!this.#writeOpen || wire === null) return;
    this.#writeOpen = false;
    this.#flush(wire);
    this.#owner.wake();
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    this.#owner.wake();
  }

  // t[impl close.stream-reset]
  reset(code: number): void {
    if (this.#over) return;
    this.#handler = null;
    this.#opened = true;
    this.#drop(code);
    this.#owner.wake();
  }

  // t[impl flow.paused-reader]
  /**
   * Passes received data to the stream's handler, until there is no more or the handler pauses. Called by the
   * connection.
   */
  read(wire: StreamWire, scratch: Uint8Array): void {
    if (this.#broken !== null) {
      this.abort(this.#broken);
      return;
    }
    while (this.#handler !== null && this.#readOpen && !this.#paused && this.#owner.reading()) {
      let received: readonly [number, boolean] | null;
      try {
        received = wire.receive(this.id, scratch);
      } catch (error) {
        this.#break(error);
        return;
      }
      if (received === null) break;
      const [length, fin] = received;
      if (fin) {
        this.#readOpen = false;
        this.#endPending = true;
      }
      if (length > 0 && this.#handler.data(scratch.slice(0, length)) === false) this.#paused = true;
    }
    this.#deliverEnd();
  }

  /**
   * Passes queued bytes on to QUIC or TCP, and checks whether the peer has stopped reading the stream. The
   * connection calls this each time that it does its pending work.
   */
  flush(wire: StreamWire): void {
    if (this.#broken !== null) {
      this.abort(this.#broken);
      return;
    }
    this.#deliverEnd();
    const waiting = this.#queuedBytes > 0 || (!this.#writeOpen && !this.#finSent);
    if (waiting) this.#flush(wire);
    else if (this.#writeOpen && this.#primed) this.#probe(wire);
    if (this.#broken !== null) {
      this.abort(this.#broken);
      return;
    }
    if (waiting && this.#queuedBytes === 0 && this.#writeOpen) this.#handler?.emptied?.();
    if (this.#wantsDrain && this.#queuedBytes * 2 <= this.#owner.bufferedBytesMax) {
      this.#wantsDrain = false;
      this.#handler?.drain?.();
    }
  }

  /**
   * Aborts the stream and tells its handler. Called when the stream has failed, or its connection has ended.
   */
  abort(reason: string): void {
    if (this.#over) return;
    this.#broken = reason;
    this.#drop(closeCodes.aborted);
    this.#tellAborted(reason);
  }

  #tellAborted(reason: string): void {
    const handler = this.#handler;
    this.#handler = null;
    handler?.aborted(reason);
  }

  #deliverEnd(): void {
    if (!this.#endPending || this.#paused || this.#handler === null || !this.#owner.reading()) return;
    this.#endPending = false;
    this.#handler.end();
    this.#settle();
  }

  #flush(wire: StreamWire): void {
    try {
      while (this.#queueHead < this.#queue.length) {
        const piece = this.#queue[this.#queueHead] ?? nothing;
        const fin = !this.#writeOpen && this.#queueHead === this.#queue.length - 1;
        const taken = wire.send(this.id, piece, fin);
        this.#primed = true;
        if (taken === null) return;
        this.#queuedBytes -= taken;
        if (taken < piece.length) {
          this.#queue[this.#queueHead] = piece.subarray(taken);
          return;
        }
        this.#finSent = fin;
        this.#advance();
      }
      if (!this.#writeOpen && !this.#finSent) {
        wire.send(this.id, nothing, true);
        this.#primed = true;
        this.#finSent = true;
      }
    } catch (error) {
      this.#break(error);
      return;
    }
    this.#settle();
  }

  #advance(): void {
    this.#queueHead += 1;
    if (this.#queueHead === this.#queue.length || this.#queueHead >= takenPiecesMax) {
      this.#queue.splice(0, this.#queueHead);
      this.#queueHead = 0;
    }
  }

  /**
   * Checks whether the peer still reads the stream. This has to be polled, because the carrier sends no event
   * for a stopped or closed stream.
   */
  #probe(wire: StreamWire): void {
    try {
      wire.checkWritable(this.id);
    } catch (error) {
      this.#break(error);
    }
  }

  /**
   * Records that the stream is broken. The stream's handler is told later, in the next `read` or `flush`.
   * Telling it now could re-enter the handler, because it may be in the middle of a call such as `write`.
   */
  #break(error: unknown): void {
    if (!(error instanceof StreamBroken)) throw error;
    this.#broken ??= error.message;
    this.#owner.wake();
  }

  #settle(): void {
    if (this.#over || this.#readOpen || this.#endPending || !this.#finSent) return;
    this.#over = true;
    this.#handler = null;
    this.#owner.forget(this, false);
  }

  /** Resets both sides of the stream. */
  #drop(code: number): void {
    this.#over = true;
    const reading = this.#readOpen;
    const writing = !this.#finSent || this.#queuedBytes > 0;
    this.#readOpen = false;
    this.#writeOpen = false;
    this.#endPending = false;
    this.#queue = [];
    this.#queueHead = 0;
    this.#queuedBytes = 0;
    const wire = this.#owner.wire();
    if (wire !== null) {
      if (reading) wire.stopReading(this.id, code);
      if (writing) wire.stopWriting(this.id, code);
    }
    this.#owner.forget(this, true);
  }
}
