/**
 * A link between two members. It carries lines (one JSON message each) in order over the first stream of a
 * connection. It bounds its buffers in both directions, and closes gracefully.
 */
import type { FileHandler, Link, LinkClosed, LinkHandler } from '../ports/transport.ts';
import {
  bufferedBytesMaxFor,
  closeCodes,
  LineSplitter,
  lineBytesMax,
  peekType,
  renewReason,
} from '../protocol/index.ts';
import { FileStream } from './file-stream.ts';
import { LinePacker, LineUnpacker } from './packed-lines.ts';
import type { TransportTimers } from './timers.ts';
import type { Connection, Stream } from './types.ts';

export interface LinkRenewal {
  /** The age at which a link is renewed: the node that dialled it closes it with `ok`, and dials again. */
  readonly ageMsMax: number;
  /** A link is renewed (closed and dialled again) once it has carried this many bytes, sent and received. */
  readonly bytesMax: number;
}

export interface LinkSettings {
  readonly timers: TransportTimers;
  readonly closeGraceMs: number;
  readonly stallMs: number;
  readonly renewal: LinkRenewal;
}

/**
 * A link is closed and dialled again when it reaches a limit of age or bytes. On the accepting side those
 * limits are higher by this factor. So the dialling side normally closes the link first, and can then redial.
 */
const inboundRenewalFactor = 1.125;
/**
 * To free memory, a link is closed and dialled again after a certain number of message bytes. A QUIC link
 * also has a limit on the bytes of all received datagrams, whether they carry a message or not. Datagrams are
 * larger than the messages in them, so that limit is higher by this factor. It is at least `wearBytesMin`.
 */
const wearFactor = 2;
const wearBytesMin = 65_536;
/**
 * A node keeps waiting for a slow payload as long as the link's `receivedBytes` grows. Complete lines count
 * towards `receivedBytes` only if they have at least this length. Hellos are shorter, so a peer cannot
 * prolong the wait by sending hellos.
 */
const countedLineBytesMin = 1_024;
/**
 * A `version` line of up to this length fits into one datagram. That datagram is sent a second time if the
 * peer does not acknowledge it quickly.
 */
const repeatedLineBytesMax = 1_100;
const stalledReason = 'transfer-stalled';
const newline = Uint8Array.of(0x0a);

export class GroveLink implements Link {
  readonly id: string;
  readonly direction: 'inbound' | 'outbound';
  readonly fingerprint: string;
  readonly publicKey: string;
  readonly address: string;
  readonly #connection: Connection;
  readonly #stream: Stream;
  readonly #settings: LinkSettings;
  readonly #lines = new LineUnpacker(new LineSplitter(() => this.#handler?.capacity?.()));
  readonly #bytesMax: number;
  readonly #renewalTimer: unknown;
  readonly #over: () => void;
  #handler: LinkHandler | null = null;
  #files: FileStream | null = null;
  #packer: LinePacker | null = null;
  #bytes = 0;
  #readBytes = 0;
  #longLineBytes = 0;
  /** The length of the longest line that was sent since the stream's send buffer was last empty. */
  #longestLineBytes = 0;
  #malformed: string | null = null;
  #end: LinkClosed | null = null;
  #closing = false;
  #closeWith: { readonly code: number; readonly reason: string } | null = null;
  #graceTimer: unknown = null;
  #stallTimer: unknown = null;
  #peerEnded = false;

  constructor(connection: Connection, stream: Stream, settings: LinkSettings, over: () => void) {
    const { timers, renewal } = settings;
    const factor = connection.direction === 'inbound' ? inboundRenewalFactor : 1;
    this.id = connection.id;
    this.direction = connection.direction;
    this.fingerprint = connection.fingerprint;
    this.publicKey = connection.publicKey;
    this.address = connection.address;
    this.#connection = connection;
    this.#stream = stream;
    this.#settings = settings;
    this.#over = over;
    this.#bytesMax = renewal.bytesMax * factor;
    this.#renewalTimer = timers.setTimeout(
      () => this.close(closeCodes.ok, renewReason),
      renewal.ageMsMax * factor,
    );
    // t[impl link.renewal]
    const wearBytesMax = Math.max(wearBytesMin, this.#bytesMax * wearFactor);
    connection.onWorn(wearBytesMax, () => this.close(closeCodes.ok, renewReason));
    connection.onClosed((end) => this.#ended(end));
  }

  open(handler: LinkHandler): void {
    if (this.#handler !== null) return;
    this.#handler = handler;
    const { drained = () => {} } = handler;
    this.#stream.open({
      data: (bytes) => this.#received(bytes),
      emptied: () => drained.call(handler),
      end: () => this.#peerFinished(),
      aborted: (reason) => this.#brokeOff(reason),
    });
    if (this.#malformed !== null || this.#end !== null) queueMicrotask(() => this.#tellEarlier());
  }

  get waitingBytes(): number {
    return this.#stream.bufferedBytes;
  }

  // t[impl link.progress]
  get arrivingBytes(): number {
    return this.#lines.pendingBytes + this.#heldBytes;
  }

  /**
   * The bytes that QUIC or TLS has received but cannot deliver yet, for example because an earlier packet was
   * lost. They count as progress of the line that is arriving. But we cannot tell which stream they belong
   * to. So the result is 0 while the file stream is receiving data too.
   */
  get #heldBytes(): number {
    return this.#files?.hasReceivedWithin(this.#settings.stallMs) ? 0 : this.#connection.heldBytes;
  }

  get arrivingBytesMax(): number {
    return this.#lines.pendingBytesMax;
  }

  get receivedBytes(): number {
    return this.#longLineBytes + this.arrivingBytes;
  }

  // t[impl link.send]
  send(line: Uint8Array): boolean {
    if (this.#closing || this.#end !== null) return false;
    this.#longestLineBytes = Math.max(line.length, this.waitingBytes === 0 ? 0 : this.#longestLineBytes);
    const packed = this.#packer?.pack(line);
    // If a `version` line fits into one datagram, ask the connection to repeat that datagram unless it is
    // acknowledged quickly. QUIC normally notices a loss when a later packet is acknowledged. Here there is
    // no later packet, so QUIC itself would resend the datagram only after a time-out.
    if ((packed ?? line).length <= repeatedLineBytesMax && peekType(line) === 'version')
      this.#connection.repeatNextDatagram();
    const bytesMax = bufferedBytesMaxFor(this.#longestLineBytes);
    // Send the line now, and not at the end of this turn of the event loop. The node may flush a payload to
    // disk later in this turn, which would delay the line.
    const isWritten = packed
      ? this.#stream.writeNow(packed, bytesMax)
      : writeLine(this.#stream, line, bytesMax);
    if (!isWritten) {
      this.#overflow();
      return false;
    }
    this.#count(packed?.length ?? line.length + 1);
    return true;
  }

  packLines(): void {
    this.#packer ??= new LinePacker();
  }

  // t[impl link.close]
  close(code: number, reason: string): void {
    if (this.#closing || this.#end !== null) return;
    this.#closing = true;
    this.#closeWith = { code, reason };
    this.#stream.end();
    // Normally we wait for the peer to end its side of the stream. Do not wait if it has already done so, or
    // if `open` was never called, because then nothing reads the stream.
    if (this.#peerEnded || this.#handler === null) this.#finishClose();
    else
      this.#graceTimer = this.#settings.timers.setTimeout(
        () => this.#finishClose(),
        this.#settings.closeGraceMs,
      );
  }

  #overflow(): void {
    this.#closing = true;
    this.#connection.close(closeCodes.busy, 'the peer does not read');
  }

  openFiles(handler: FileHandler): void {
    const files = this.#fileStream();
    const stream =
      this.direction === 'outbound' && !files.hasStream ? this.#connection.openStream('bidirectional') : null;
    if (stream !== null) files.attach(stream, 'us');
    files.deliverTo(handler);
  }

  #fileStream(): FileStream {
    this.#files ??= new FileStream({
      isClosing: () => this.#closing || this.#end !== null,
      nowMs: () => this.#settings.timers.monotonicMs(),
      count: (bytes) => this.#count(bytes),
      refuse: (detail) => this.#refuse(detail),
      overflow: () => this.#overflow(),
    });
    return this.#files;
  }

  // t[impl link.one-stream]
  /** Handles a further stream that the peer has opened. Only the stream for files is allowed. */
  extraStream(stream: Stream): void {
    if (this.direction === 'inbound' && stream.kind === 'bidirectional' && !this.#fileStream().hasStream) {
      this.#fileStream().attach(stream, 'peer');
      return;
    }
    stream.reset(closeCodes.protocolError);
    this.#refuse('a second stream was opened');
  }

  // t[impl link.lines]
  #received(bytes: Uint8Array): void {
    // Once the link is closing, ignore everything that the peer sends.
    if (this.#closing) return;
    this.#readBytes += bytes.length;
    const { lines, refusal } = this.#lines.push(bytes);
    for (const line of lines) {
      if (this.#closing) return;
      if (line.length >= countedLineBytesMin) this.#longLineBytes += line.length;
      this.#handler?.line(line);
    }
    if (refusal !== null) this.#refuse(refusal);
    else this.#count(bytes.length);
    if (this.#stallTimer === null) this.#watchArrival();
  }

  // t[impl link.stalled]
  /**
   * Closes the link if part of a line has arrived and the rest does not follow. Without this check, the
   * peer's keep-alives would hold the stalled link open for ever. After the close, the peer sends the line
   * again over a new link.
   */
  #watchArrival(): void {
    this.#stallTimer = null;
    if (this.#lines.pendingBytes === 0 || this.#closing || this.#end !== null) return;
    const progress = () => this.#readBytes + this.#heldBytes;
    const before = progress();
    this.#stallTimer = this.#settings.timers.setTimeout(() => {
      if (progress() === before) this.close(closeCodes.ok, stalledReason);
      this.#watchArrival();
    }, this.#settings.stallMs);
  }

  /** Called when the peer has ended its side of the stream. Ends our side too, and closes the link. */
  #peerFinished(): void {
    this.#peerEnded = true;
    if (this.#closing) {
      this.#finishClose();
      return;
    }
    if (this.#lines.pendingBytes > 0) {
      this.#refuse('the stream ended inside a line');
      return;
    }
    this.#closing = true;
    this.#stream.end();
    this.#closeWith = { code: closeCodes.ok, reason: 'the peer finished' };
    // Give the peer twice the grace period to close the connection before we close it. The peer's close
    // reason arrives after the end of its stream, and is more informative than our own would be.
    const { timers, closeGraceMs } = this.#settings;
    this.#graceTimer = timers.setTimeout(() => this.#finishClose(), closeGraceMs * 2);
  }

  /**
   * Cuts a graceful close short: closes the connection now, without waiting for the peer to end its stream.
   * Does nothing if the link is not closing.
   */
  settle(): void {
    if (this.#closing && this.#end === null) this.#finishClose();
  }

  #finishClose(): void {
    const { timers } = this.#settings;
    timers.clearTimeout(this.#graceTimer);
    if (this.#closeWith !== null) this.#connection.close(this.#closeWith.code, this.#closeWith.reason);
  }

  /**
   * Closes the link with a protocol error, because its stream was aborted. But the stream is also aborted
   * when the whole connection closes, which is no protocol error. So the error is raised in a microtask,
   * after a closing connection has reported its own reason.
   */
  #brokeOff(reason: string): void {
    queueMicrotask(() => this.#refuse(`the stream broke off: ${reason}`));
  }

  // t[impl link.malformed]
  #refuse(detail: string): void {
    if (this.#closing || this.#end !== null) return;
    this.#closing = true;
    this.#connection.close(closeCodes.protocolError, detail);
    if (this.#handler === null) this.#malformed = detail;
    else this.#handler.malformed(detail);
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes >= this.#bytesMax) this.close(closeCodes.ok, renewReason);
  }

  #ended(end: LinkClosed): void {
    const { timers } = this.#settings;
    timers.clearTimeout(this.#renewalTimer);
    timers.clearTimeout(this.#graceTimer);
    timers.clearTimeout(this.#stallTimer);
    this.#end = end;
    this.#over();
    this.#handler?.closed(end);
  }

  /** Tells the handler about a malformed line or a close, if one happened before `open` set the handler. */
  #tellEarlier(): void {
    const malformed = this.#malformed;
    this.#malformed = null;
    if (malformed !== null) this.#handler?.malformed(malformed);
    const end = this.#end;
    if (end !== null && this.#handler !== null) this.#handler.closed(end);
  }
}

/**
 * Writes a line and its newline to the stream. Returns false if the stream would have to buffer more than
 * `bufferedBytesMax`. A line longer than `lineBytesMax` is not copied, so that all streams that send it share
 * one buffer.
 */
export function writeLine(stream: Stream, line: Uint8Array, bufferedBytesMax: number): boolean {
  const pieces = line.length > lineBytesMax ? [line, newline] : [Buffer.concat([line, newline])];
  return pieces.every((piece) => stream.writeNow(piece, bufferedBytesMax));
}
