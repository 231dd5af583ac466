/**
 * Multiplexes streams over one TLS connection. Each stream has its own flow control, so a slow reader blocks
 * only its own stream. Every buffer has a limit, and it is a protocol error if the peer exceeds one.
 */
import { ByteQueue } from '../byte-queue.ts';
import type { TransportLimits } from '../limits.ts';
import { StreamBroken, type StreamWire, serverBit, unidirectionalBit } from '../wire.ts';
import { frame, frameBodyBytesMax, frameKinds } from './frames.ts';

/** The initial flow-control windows, for one stream and for the whole connection. Both sides use the same. */
const streamWindowBytes = 1_048_576;
const windowBytes = 4 * 1_048_576;
/**
 * The largest number of bidirectional streams that a client may have open. Each protocol sets a lower limit.
 */
const clientStreamsMax = 128;

/**
 * Stream ids of one kind count up in steps of this size, because the two lowest bits of an id encode the
 * kind.
 */
const idStep = 4;

interface StreamState {
  readonly arrived: ByteQueue;
  /** True once the peer's last bytes on this stream have arrived, even if they have not been read yet. */
  hasEnd: boolean;
  /** The code with which the peer has reset its side of the stream, or null. */
  resetCode: number | null;
  /** True once this side has finished or stopped reading the stream. */
  isReadOver: boolean;
  /** How many more bytes the peer may send on the stream. */
  receiveWindow: number;
  /** Bytes read since the last window update to the peer. */
  takenBytes: number;
  /** How many more bytes we may send on the stream. */
  sendWindow: number;
  isSendOver: boolean;
  /** The code with which the peer has stopped reading the stream, or null. */
  stopCode: number | null;
}

interface TcpStreamsOptions {
  readonly direction: 'inbound' | 'outbound';
  readonly limits: TransportLimits;
  write(frame: Uint8Array): void;
  /** How many more bytes the socket can take now. */
  room(): number;
}

export class TcpStreams implements StreamWire {
  readonly #options: TcpStreamsOptions;
  readonly #localBit: number;
  readonly #streams = new Map<number, StreamState>();
  readonly #readable = new Set<number>();
  /**
   * There are four kinds of stream: opened by the client or the server, and bidirectional or not. Each kind
   * has its own sequence of ids. This map has the id that the peer should use next for each kind. If the peer
   * skips some ids, they go into `#skipped`, because the peer may still open those streams later.
   */
  readonly #nextIds = new Map<number, number>();
  readonly #skipped = new Set<number>();
  #receiveWindow = windowBytes;
  #takenBytes = 0;
  #sendWindow = windowBytes;

  constructor(options: TcpStreamsOptions) {
    this.#options = options;
    this.#localBit = options.direction === 'inbound' ? serverBit : 0;
  }

  isReadable(): boolean {
    return this.#readable.size > 0;
  }

  isStreamReadable(id: number): boolean {
    return this.#readable.has(id);
  }

  readable(): Iterable<number> {
    return [...this.#readable];
  }

  receive(id: number, into: Uint8Array): readonly [number, boolean] | null {
    const stream = this.#streams.get(id);
    if (stream === undefined || stream.isReadOver) return null;
    if (stream.resetCode !== null) {
      this.#readOver(id, stream);
      throw new StreamBroken(`the peer reset the stream (code ${stream.resetCode})`);
    }
    const piece = stream.arrived.take(into.length);
    into.set(piece);
    const bytes = piece.length;
    const fin = stream.hasEnd && stream.arrived.length === 0;
    if (bytes === 0 && !fin) return null;
    if (stream.arrived.length === 0) this.#readable.delete(id);
    this.#taken(bytes);
    stream.takenBytes += bytes;
    if (fin) this.#readOver(id, stream);
    else if (stream.takenBytes * 2 >= streamWindowBytes) {
      stream.receiveWindow += stream.takenBytes;
      this.#options.write(frame(frameKinds.streamWindow, id, stream.takenBytes));
      stream.takenBytes = 0;
    }
    return [bytes, fin];
  }

  send(id: number, bytes: Uint8Array, fin: boolean): number | null {
    const stream = this.#streams.get(id) ?? this.#openOurs(id);
    this.#check(stream);
    const room = Math.min(stream.sendWindow, this.#sendWindow, this.#options.room());
    const taken = Math.min(bytes.length, Math.max(0, room));
    if (taken === 0 && bytes.length > 0) return null;
    const isLast = fin && taken === bytes.length;
    for (let from = 0; from < taken; from += frameBodyBytesMax) {
      const piece = bytes.subarray(from, Math.min(taken, from + frameBodyBytesMax));
      const ends = isLast && from + piece.length === taken;
      this.#options.write(frame(ends ? frameKinds.end : frameKinds.data, id, piece));
    }
    if (isLast && taken === 0) this.#options.write(frame(frameKinds.end, id));
    stream.sendWindow -= taken;
    this.#sendWindow -= taken;
    if (isLast) this.#sendOver(id, stream);
    return taken;
  }

  checkWritable(id: number): void {
    this.#check(this.#streams.get(id));
  }

  stopReading(id: number, code: number): void {
    const stream = this.#streams.get(id);
    if (stream === undefined || stream.isReadOver) return;
    if (!stream.hasEnd && stream.resetCode === null) this.#options.write(frame(frameKinds.stop, id, code));
    this.#readOver(id, stream);
  }

  stopWriting(id: number, code: number): void {
    const stream = this.#streams.get(id);
    if (stream === undefined || stream.isSendOver) return;
    this.#options.write(frame(frameKinds.reset, id, code));
    this.#sendOver(id, stream);
  }

  streamsLeft(kind: 'bidirectional' | 'unidirectional'): number {
    const kindBit = kind === 'bidirectional' ? 0 : unidirectionalBit;
    return this.#openMax(this.#localBit, kindBit) - this.#countOpen(this.#localBit | kindBit);
  }

  /**
   * Handles received stream data. Returns an error text if the peer violated the protocol, otherwise null.
   */
  data(id: number, bytes: Uint8Array, ends: boolean): string | null {
    const stream = this.#streams.get(id) ?? this.#appeared(id);
    if (typeof stream === 'string') return stream;
    this.#receiveWindow -= bytes.length;
    if (this.#receiveWindow < 0) return 'more bytes than the window allows';
    if (stream === null || stream.isReadOver || stream.hasEnd) {
      // The stream is no longer read, but the peer may have sent this data before it learned that. Drop the
      // data, and count it as read, so that it does not use up the connection's flow-control window.
      this.#taken(bytes.length);
      return null;
    }
    stream.receiveWindow -= bytes.length;
    if (stream.receiveWindow < 0) return 'more bytes than the window of the stream allows';
    if (bytes.length > 0) stream.arrived.push(bytes);
    stream.hasEnd = ends;
    if (bytes.length > 0 || ends) this.#readable.add(id);
    return null;
  }

  /**
   * Handles a received `window`, `streamWindow`, `stop` or `reset` frame. Returns an error text if the peer
   * violated the protocol, otherwise null.
   */
  frame(kind: number, id: number, body: Buffer): string | null {
    if (body.length < 4) return 'a frame without its number';
    const number = body.readUInt32BE(0);
    if (kind === frameKinds.window) {
      this.#sendWindow += number;
      return this.#sendWindow > Number.MAX_SAFE_INTEGER / 2 ? 'a window without end' : null;
    }
    const stream = this.#streams.get(id) ?? this.#appeared(id);
    if (typeof stream === 'string') return stream;
    if (stream === null) return null;
    if (kind === frameKinds.streamWindow) stream.sendWindow += number;
    else if (kind === frameKinds.stop) stream.stopCode = number;
    else if (kind === frameKinds.reset && !stream.isReadOver) {
      stream.resetCode = number;
      this.#readable.add(id);
    }
    return null;
  }

  #check(stream: StreamState | undefined): asserts stream is StreamState {
    if (stream === undefined || stream.isSendOver) throw new StreamBroken('the stream is gone');
    if (stream.stopCode !== null)
      throw new StreamBroken(`the peer stopped reading the stream (code ${stream.stopCode})`);
  }

  #openOurs(id: number): StreamState | undefined {
    if ((id & serverBit) !== this.#localBit) return undefined;
    return this.#add(id);
  }

  /**
   * Handles a frame whose stream id is not in the table. If the peer is opening a new stream, returns that
   * stream. Returns null if the stream has already ended, and an error text if the peer violated the
   * protocol.
   */
  #appeared(id: number): StreamState | null | string {
    if ((id & serverBit) === this.#localBit) return null;
    const kind = id % idStep;
    const next = this.#nextIds.get(kind) ?? kind;
    if (id < next) return this.#skipped.delete(id) ? this.#add(id) : null;
    // Allow twice as many open streams as the limit says, because the two sides count differently. The peer
    // stops counting a stream as soon as it has finished it. We count the stream until we have read all its
    // data.
    const max = 2 * this.#openMax(id & serverBit, id & unidirectionalBit);
    if (this.#countOpen(kind) >= max || (id - next) / idStep + this.#skipped.size >= max)
      return 'more streams than allowed';
    for (let skipped = next; skipped < id; skipped += idStep) this.#skipped.add(skipped);
    this.#nextIds.set(kind, id + idStep);
    return this.#add(id);
  }

  #add(id: number): StreamState {
    const isOurs = (id & serverBit) === this.#localBit;
    const isOneWay = (id & unidirectionalBit) !== 0;
    const stream: StreamState = {
      arrived: new ByteQueue(),
      hasEnd: false,
      resetCode: null,
      isReadOver: isOneWay && isOurs,
      receiveWindow: streamWindowBytes,
      takenBytes: 0,
      sendWindow: streamWindowBytes,
      isSendOver: isOneWay && !isOurs,
      stopCode: null,
    };
    this.#streams.set(id, stream);
    return stream;
  }

  #openMax(serverOrClient: number, kindBit: number): number {
    const { serverStreamsMax, clientUnidirectionalStreamsMax } = this.#options.limits;
    if (serverOrClient === serverBit) return serverStreamsMax;
    return kindBit === 0 ? clientStreamsMax : clientUnidirectionalStreamsMax;
  }

  #countOpen(kind: number): number {
    let count = 0;
    for (const id of this.#streams.keys()) if (id % idStep === kind) count += 1;
    return count;
  }

  #readOver(id: number, stream: StreamState): void {
    stream.isReadOver = true;
    this.#taken(stream.arrived.take().length);
    this.#readable.delete(id);
    if (stream.isSendOver) this.#streams.delete(id);
  }

  #sendOver(id: number, stream: StreamState): void {
    stream.isSendOver = true;
    if (stream.isReadOver) this.#streams.delete(id);
  }

  /**
   * Counts received bytes that have been read or dropped. When they add up to half of the connection's
   * window, sends a `window` frame that allows the peer to send that many more bytes.
   */
  #taken(bytes: number): void {
    this.#takenBytes += bytes;
    if (this.#takenBytes * 2 < windowBytes) return;
    this.#receiveWindow += this.#takenBytes;
    this.#options.write(frame(frameKinds.window, 0, this.#takenBytes));
    this.#takenBytes = 0;
  }
}
