/**
 * The streams of one connection. The table gives ids to our streams, admits those of the peer, and reads and
 * flushes all of them whenever the connection calls `attend`.
 */
import { closeCodes } from '../protocol/index.ts';
import { CarriedStream, type StreamOwner } from './stream.ts';
import type { Stream } from './types.ts';
import { type StreamWire, serverBit, unidirectionalBit } from './wire.ts';

/** The buffer into which all streams read from their wire. Its size limits one read. */
const scratch = new Uint8Array(65_536);
/** How many ids of broken streams are remembered, because the wire may still report events for them. */
const brokenIdsMax = 256;

interface StreamTableOptions extends Omit<StreamOwner, 'reading' | 'forget'> {
  readonly direction: 'inbound' | 'outbound';
  /** Bidirectional streams the peer may have open. */
  readonly peerStreamsMax: number;
  /** The peer opened more streams than allowed, and one was reset. */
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

  /** True when no stream holds bytes the wire has not taken. */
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

  /** For every stream, delivers the data that has arrived, and hands waiting data to the wire. */
  attend(wire: StreamWire): void {
    // Most packets carry only acknowledgements, and asking whether anything is readable is cheaper than
    // fetching an empty list of streams.
    if (wire.isReadable()) this.#read(wire);
    for (const stream of this.#streams.values()) stream.flush(wire);
  }

  #read(wire: StreamWire): void {
    // Read a lone stream directly. Most connections have only one, and fetching QUIC's list of readable
    // streams takes longer than the read.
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
    // The first error is thrown only now, so that the handlers of all streams have been called.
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
