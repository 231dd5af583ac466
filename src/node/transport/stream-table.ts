/**
 * The streams of one connection. The table assigns ids to the streams that we open, and accepts those that
 * the peer opens. Whenever the connection calls `attend`, it reads and flushes all streams.
 */
import { closeCodes } from '../protocol/index.ts';
import { CarriedStream, type StreamOwner } from './stream.ts';
import type { Stream } from './types.ts';
import { type StreamWire, serverBit, unidirectionalBit } from './wire.ts';

/** A scratch buffer that all streams use to read received data. Its size limits one read. */
const scratch = new Uint8Array(65_536);
/**
 * How many ids of aborted streams are remembered. QUIC or TCP may still report events for an aborted stream.
 * Without the remembered id, such an event would look like a new stream.
 */
const brokenIdsMax = 256;

interface StreamTableOptions extends Omit<StreamOwner, 'reading' | 'forget'> {
  readonly direction: 'inbound' | 'outbound';
  /** How many bidirectional streams the peer may have open at once. */
  readonly peerStreamsMax: number;
  /** Called when the peer has opened more streams than it may, and the newest one was reset. */
  refused(): void;
}

export class StreamTable {
  readonly #options: StreamTableOptions;
  readonly #streams = new Map<number, CarriedStream>();
  readonly #brokenIds = new Set<number>();
  readonly #owner: StreamOwner;
  readonly #localBit: number;
  #nextBidirectional: number;
  #nextUnidirectional: number;
  #peerBidirectional = 0;
  #handler: ((stream: Stream) => void) | null = null;
  #undelivered: CarriedStream[] = [];
  #reading = true;

  constructor(options: StreamTableOptions) {
    this.#options = options;
    this.#localBit = options.direction === 'inbound' ? serverBit : 0;
    this.#nextBidirectional = this.#localBit;
    this.#nextUnidirectional = this.#localBit | unidirectionalBit;
    this.#owner = {
      ...options,
      reading: () => this.#reading,
      forget: (stream, broken) => this.#forget(stream, broken),
    };
  }

  /** True when the send buffers of all streams are empty. */
  get flushed(): boolean {
    for (const stream of this.#streams.values()) if (stream.bufferedBytes > 0) return false;
    return true;
  }

  open(wire: StreamWire, kind: Stream['kind']): CarriedStream | null {
    const bidirectional = kind === 'bidirectional';
    let unprimed = 0;
    for (const stream of this.#streams.values()) if (stream.kind === kind && !stream.primed) unprimed += 1;
    if (wire.streamsLeft(kind) <= unprimed) return null;
    const id = bidirectional ? this.#nextBidirectional : this.#nextUnidirectional;
    if (bidirectional) this.#nextBidirectional += 4;
    else this.#nextUnidirectional += 4;
    const stream = new CarriedStream(id, true, this.#owner);
    this.#streams.set(id, stream);
    return stream;
  }

  onStream(handler: (stream: Stream) => void): void {
    if (this.#handler !== null) return;
    this.#handler = handler;
    queueMicrotask(() => this.#deliver());
  }

  /**
   * For every stream, delivers the data that has arrived, and passes buffered outgoing data on to QUIC or
   * TCP.
   */
  attend(wire: StreamWire): void {
    // Most packets carry only acknowledgements, and asking whether anything is readable is cheaper than
    // fetching an empty list of streams.
    if (wire.isReadable()) this.#read(wire);
    for (const stream of this.#streams.values()) stream.flush(wire);
  }

  #read(wire: StreamWire): void {
    // If the connection has only one stream, as most do, read it directly. Fetching QUIC's list of readable
    // streams would take longer than the read itself.
    const [only] = this.#streams.size === 1 ? this.#streams.values() : [];
    if (only !== undefined && wire.isStreamReadable(only.id)) {
      only.read(wire, scratch);
      if (!wire.isReadable()) return;
    }
    for (const id of wire.readable()) {
      if (!this.#reading) break;
      const stream = this.#streams.get(id) ?? this.#accept(wire, id);
      stream?.read(wire, scratch);
    }
  }

  /** Stops delivering the peer's data on all streams. */
  stopReading(): void {
    this.#reading = false;
  }

  abortAll(reason: string): void {
    this.#undelivered = [];
    const failures: unknown[] = [];
    for (const stream of [...this.#streams.values()]) {
      try {
        stream.abort(reason);
      } catch (error) {
        failures.push(error);
      }
    }
    // If handlers threw errors, rethrow the first one. This is done last, so that every stream's handler gets
    // called.
    if (failures.length > 0) throw failures[0];
  }

  #accept(wire: StreamWire, id: number): CarriedStream | null {
    const ours = (id & serverBit) === this.#localBit;
    const bidirectional = (id & unidirectionalBit) === 0;
    if (ours || this.#brokenIds.has(id)) {
      wire.stopReading(id, closeCodes.aborted);
      return null;
    }
    // t[impl limits.streams]
    if (bidirectional && this.#peerBidirectional >= this.#options.peerStreamsMax) {
      wire.stopReading(id, closeCodes.busy);
      wire.stopWriting(id, closeCodes.busy);
      this.#remember(id);
      this.#options.refused();
      return null;
    }
    if (bidirectional) this.#peerBidirectional += 1;
    const stream = new CarriedStream(id, false, this.#owner);
    this.#streams.set(id, stream);
    this.#undelivered.push(stream);
    this.#deliver();
    return stream;
  }

  #deliver(): void {
    while (this.#handler !== null) {
      const stream = this.#undelivered.shift();
      if (stream === undefined) return;
      this.#handler(stream);
    }
  }

  #forget(stream: CarriedStream, broken: boolean): void {
    if (!this.#streams.delete(stream.id)) return;
    if ((stream.id & serverBit) === this.#localBit) return;
    if (stream.kind === 'bidirectional') this.#peerBidirectional -= 1;
    if (broken) this.#remember(stream.id);
  }

  #remember(id: number): void {
    const oldest = this.#brokenIds.values().next();
    if (this.#brokenIds.size >= brokenIdsMax && oldest.done !== true) this.#brokenIds.delete(oldest.value);
    this.#brokenIds.add(id);
  }
}
