/**
 * Implements `Wire` for QUIC. Quiche runs the protocol, and this file passes datagrams between quiche and the
 * UDP socket.
 */
import type { LinkClosed } from '../../ports/transport.ts';
import { errorText, formatHostPort } from '../../protocol/index.ts';
import { keyOfHandshake } from '../certificate.ts';
import { describeTransportError, printableReason } from '../close-reasons.ts';
import type { TransportLimits } from '../limits.ts';
import type { TransportTimers } from '../timers.ts';
import { StreamBroken, type StreamWire, type Wire, type WireEvents, type WirePeer } from '../wire.ts';
import { Acknowledgement } from './acknowledgement.ts';
import { LongDatagrams, probeBytes } from './long-datagrams.ts';
import { type NativeConnection, type NativeHost, type NativeReceiveInfo, quiche } from './native.ts';
import type { Remote, UdpSocket } from './udp-socket.ts';

export interface QuicWireOptions {
  readonly native: NativeConnection;
  readonly socket: UdpSocket;
  readonly remote: Remote;
  /** The local address that quiche was given for this connection. It never changes. */
  readonly local: NativeHost;
  readonly limits: TransportLimits;
  readonly timers: TransportTimers;
  /**
   * Called with the error code when the system refuses to send to the peer's address. It is set only for
   * outbound connections.
   */
  readonly unreachable?: ((code: string) => void) | undefined;
  /** Called when the connection has ended, so that its connection ids can be reused. */
  gone(): void;
}

/**
 * A scratch buffer that all connections share. Quiche writes each outgoing packet here, and the packet is
 * then copied into a buffer of its own and sent.
 */
const packet = Buffer.alloc(65_535);

/**
 * The bytes of a datagram that carry no data: the header, the connection id, the authentication tag and the
 * head of a stream frame.
 */
const datagramOverheadBytes = 50;

export class QuicWire implements Wire, StreamWire {
  readonly streams: StreamWire = this;
  readonly carrier = 'quic';
  readonly address: string;
  heldBytes = 0;
  #options: QuicWireOptions;
  readonly #native: NativeConnection;
  readonly #receiveInfo: NativeReceiveInfo;
  readonly #acknowledgement: Acknowledgement;
  readonly #long: LongDatagrams;
  /**
   * A view of the shared buffer `packet` that is only as long as one datagram may be. Quiche writes outgoing
   * packets into it.
   */
  readonly #room: Uint8Array;
  #events: WireEvents | null = null;
  /**
   * An error that occurred while a timer sent a delayed acknowledgement. It is kept until the connection next
   * calls `tidy`, which throws it. That closes the connection.
   */
  #failure: { readonly error: unknown } | null = null;
  #heardAt: number;
  #isSilent = false;
  #hasStreamData = false;
  /**
   * A copy of a sent datagram, kept so that it can be repeated in case it was lost. `the-next` means that the
   * next datagram is to be kept.
   */
  #kept: Buffer | 'the-next' | null = null;

  constructor(options: QuicWireOptions) {
    const { remote } = options;
    this.address = formatHostPort(remote.host, remote.port);
    this.#options = options;
    this.#native = options.native;
    this.#heardAt = options.timers.monotonicMs();
    this.#room = packet.subarray(0, options.limits.datagramBytesMax);
    this.#acknowledgement = new Acknowledgement(options.timers, () => this.#acknowledge());
    this.#long = new LongDatagrams(
      options.limits.idleTimeoutMs / 3,
      () => options.native.stats().lostBytes,
      () => options.timers.monotonicMs(),
    );
    this.#receiveInfo = { from: { host: remote.host, port: remote.port }, to: options.local };
  }

  /**
   * Moves this connection to the socket `to`, if it currently uses the socket `from`. Both sockets have the
   * same port, so the peer notices nothing.
   */
  changeSocket(from: UdpSocket, to: UdpSocket): void {
    const { socket, remote } = this.#options;
    if (socket === from)
      this.#options = { ...this.#options, socket: to, remote: to.remote(remote.host, remote.port) };
  }

  get dropsLongPackets(): boolean {
    return this.#long.areDropped;
  }

  start(events: WireEvents): void {
    this.#events = events;
    if (this.#options.unreachable !== undefined) events.changed('now');
  }

  receive(id: number, into: Uint8Array): readonly [number, boolean] | null {
    try {
      const received = this.#native.streamRecv(id, into);
      if (received === null) return null;
      this.heldBytes = 0;
      this.#hasStreamData = true;
      return received;
    } catch (error) {
      throw broken(error, 'reset the stream');
    }
  }

  datagram(datagram: Buffer, socketHost: string, port: number): void {
    const { remote, limits, timers } = this.#options;
    // t[impl robust.moved-peer]
    if (this.#events === null || port !== remote.port || socketHost !== remote.socketHost) return;
    try {
      this.#native.recv(datagram, this.#receiveInfo);
      // Count the datagram with `received`, which allows its acknowledgement to be delayed. Do that if it
      // brought stream data that can be read, or if a delayed acknowledgement is already pending. A datagram
      // that arrives after a lost one brings nothing readable, because of the gap before it. With no
      // acknowledgement pending, it is therefore acknowledged at once.
      if (this.#acknowledgement.isWaiting || this.#native.isReadable()) this.#acknowledgement.received();
    } catch {
      // Quiche has recorded the error and is closing the connection. The next packet is the close message, so
      // mark it as one that must not be delayed. The connection's next call of `attend` sends that packet,
      // and asks quiche for the reason of the close.
      this.#acknowledgement.hasWords();
    }
    this.#heardAt = timers.monotonicMs();
    this.#long.heard();
    // `heldBytes` estimates the stream data that has arrived but cannot be read yet. Count only datagrams
    // that are over half the size limit. After the handshake, a datagram of that length always carries stream
    // data.
    if (datagram.length * 2 > limits.datagramBytesMax) this.heldBytes += datagram.length;
    // Quiche's memory for a connection grows as datagrams arrive, so the connection is replaced after a
    // certain number of received bytes (see `onWorn`). Count every datagram as a full one. Even a short
    // datagram costs memory, because quiche keeps a record of our acknowledgement until the peer confirms it.
    this.#events.heard(Math.max(datagram.length, limits.datagramBytesMax));
    // t[impl flow.lone-datagram]
    // Handle a single short datagram at once. A full datagram is usually followed by more, so read those
    // first and acknowledge them all together.
    if (this.#acknowledgement.mayWait && datagram.length < limits.datagramBytesMax)
      this.#events.messageArrived();
    else this.#events.changed('after-reads');
  }

  tidy(): void {
    const failure = this.#failure;
    this.#failure = null;
    if (failure !== null) throw failure.error;
    // Discard quiche's path events and retired ids. Connections never migrate here, but quiche keeps these
    // until they are fetched.
    while (this.#native.pathEventNext() !== null);
    while (this.#native.retiredScidNext() !== null);
  }

  admitted(): void {
    // Nothing needs to be done here, because quiche buffers received stream data until it is read.
  }

  peer(): WirePeer | null {
    const native = this.#native;
    if (!native.isEstablished() || native.isDraining()) return null;
    const alpn = Buffer.from(native.applicationProto()).toString('latin1');
    return { alpn, key: keyOfHandshake(native.isResumed(), native.peerCertChain()?.[0]) };
  }

  pump(handshaking: boolean): boolean {
    const { socket, remote, limits, unreachable } = this.#options;
    // t[impl flow.acknowledged]
    // Delay our acknowledgement only if the peer has acknowledged everything that we sent. While some of our
    // data is unacknowledged, quiche may have more to send now, and a delay would hold that back too.
    if (!handshaking && this.#acknowledgement.mayWait && this.isDelivered()) {
      this.#acknowledgement.wait();
      return false;
    }
    const reporting = handshaking ? unreachable : undefined;
    if (socket.queued() > limits.datagramsQueuedMax) return true;
    this.#acknowledgement.sent();
    for (let count = 0; count < limits.datagramsPerTurnMax; count += 1) {
      const made = this.#native.send(this.#long.isProbeDue ? packet.subarray(0, probeBytes) : this.#room);
      // Watch for dropped long datagrams only after the handshake. The test needs to send short datagrams,
      // and handshake packets cannot be shortened. Stream data from the peer shows that both sides have
      // finished the handshake.
      if (this.#hasStreamData) this.#long.sent(made?.[0] ?? 0);
      if (made === null) return false;
      const datagram = Buffer.allocUnsafe(made[0]);
      packet.copy(datagram, 0, 0, made[0]);
      if (this.#kept === 'the-next') this.#kept = datagram;
      if (reporting === undefined) socket.send(datagram, remote);
      else socket.sendReporting(datagram, remote, reporting);
    }
    return true;
  }

  keepNextDatagram(): () => void {
    this.#kept = 'the-next';
    return this.#repeat;
  }

  /**
   * If some data is still unacknowledged, resends the datagram that `keepNextDatagram` saved. A peer that
   * gets both copies discards the second by its packet number (RFC 9000, section 12.3).
   */
  readonly #repeat = (): void => {
    const kept = this.#kept;
    this.#kept = null;
    if (Buffer.isBuffer(kept) && this.#events !== null && !this.isDelivered())
      this.#options.socket.send(kept, this.#options.remote);
  };

  /**
   * Whether the peer has acknowledged all sent data. Quiche does not report this directly, so it is inferred
   * from quiche's next timer. While data is unacknowledged, that is the retransmission timer, which is due
   * much sooner than the idle time-out.
   */
  isDelivered(): boolean {
    const timeout = this.#native.timeout();
    return timeout === null || timeout > this.#options.limits.idleTimeoutMs / 4;
  }

  close(code: number, reason: Uint8Array): void {
    this.#acknowledgement.hasWords();
    this.#native.close(true, code, reason);
  }

  /**
   * Returns `ending` while we may still have to repeat our close message. If the peer has closed the
   * connection or fallen silent, it is not waiting for that message, so the state is `over` at once.
   */
  state(): 'alive' | 'ending' | 'over' {
    if (this.#isSilent || this.#native.isClosed()) return 'over';
    if (!this.#native.isDraining()) return 'alive';
    return this.#native.peerError() === null ? 'ending' : 'over';
  }

  // t[impl close.codes]
  end(): LinkClosed {
    const peer = this.#native.peerError();
    if (peer?.isApp === true) {
      return { by: 'peer', code: peer.errorCode, reason: printableReason(peer.reason) };
    }
    const error = peer ?? this.#native.localError();
    if (error !== null)
      return { by: 'transport', code: error.errorCode, reason: describeTransportError(error.errorCode) };
    return { by: 'transport', code: null, reason: 'the peer was not heard from any more (idle time-out)' };
  }

  timeoutMs(): number | null {
    return Math.min(this.#native.timeout() ?? Number.POSITIVE_INFINITY, this.#silenceLeftMs());
  }

  // t[impl idle.timeout]
  /**
   * The time left until the idle time-out, counted from the peer's last datagram. Quiche's own idle timer
   * would fire too late, because it restarts when quiche sends a keep-alive (RFC 9000, section 10.1).
   */
  #silenceLeftMs(): number {
    const { limits, timers } = this.#options;
    return this.#heardAt + limits.idleTimeoutMs - timers.monotonicMs();
  }

  timeoutOver(): void {
    this.#isSilent = this.#silenceLeftMs() <= 0;
    this.#acknowledgement.hasWords();
    this.#long.timedOut();
    this.#native.onTimeout();
  }

  askForLife(): void {
    this.#acknowledgement.hasWords();
    this.#native.sendAckEliciting();
  }

  discard(): void {
    this.#acknowledgement.cancel();
    this.#events = null;
    this.#options.gone();
  }

  isReadable(): boolean {
    return this.#native.isReadable();
  }

  isStreamReadable(id: number): boolean {
    return this.#native.streamReadable(id);
  }

  readable(): Iterable<number> {
    return this.#native.readable();
  }

  send(id: number, bytes: Uint8Array, fin: boolean): number | null {
    this.#acknowledgement.hasWords();
    try {
      const length = this.#lengthToSend(id, bytes.length);
      if (length === bytes.length) return this.#native.streamSend(id, bytes, fin);
      return length === 0 ? null : this.#native.streamSend(id, bytes.subarray(0, length), false);
    } catch (error) {
      throw broken(error, 'stopped reading the stream');
    }
  }

  // t[impl flow.full-datagrams]
  /**
   * Returns how many of `length` bytes to hand to quiche now. If they do not all fit into the send window,
   * the amount is rounded down to whole datagrams.
   *
   * Without the rounding, quiche would fill the rest of the window with a short datagram. When that is
   * acknowledged, there is room only for another short one. On a slow network, most datagrams would end up
   * short.
   */
  #lengthToSend(id: number, length: number): number {
    const perDatagram = this.#options.limits.datagramBytesMax - datagramOverheadBytes;
    // Normally the length is rounded down to whole datagrams, and the rest is sent when the next
    // acknowledgement arrives. Do not round if no data is in flight, because then no acknowledgement is on
    // its way.
    if (length <= perDatagram || this.isDelivered()) return length;
    try {
      const capacity = this.#native.streamCapacity(id);
      return capacity >= length ? length : capacity - (capacity % perDatagram);
    } catch {
      // `streamCapacity` throws if quiche does not know the stream, which is then either new or broken. Let
      // the caller try to send. That opens a new stream, or reports the error of a broken one.
      return length;
    }
  }

  checkWritable(id: number): void {
    try {
      this.#native.streamCapacity(id);
    } catch (error) {
      throw broken(error, 'stopped reading the stream');
    }
  }

  stopReading(id: number, code: number): void {
    this.#shutDown(id, quiche.Shutdown.Read, code);
  }

  stopWriting(id: number, code: number): void {
    this.#shutDown(id, quiche.Shutdown.Write, code);
  }

  streamsLeft(kind: 'bidirectional' | 'unidirectional'): number {
    return kind === 'bidirectional' ? this.#native.peerStreamsLeftBidi() : this.#native.peerStreamsLeftUni();
  }

  /**
   * Sends a delayed acknowledgement. Normally that is all, and the connection is not woken up. It is woken up
   * if sending failed, if more packets are waiting, or if some sent data is still unacknowledged.
   */
  #acknowledge(): void {
    try {
      if (!this.pump(false) && this.isDelivered()) return;
    } catch (error) {
      this.#failure = { error };
    }
    this.#events?.changed('now');
  }

  /**
   * Aborts the reading or the writing side of a stream. It is not an error if that side has already finished.
   */
  #shutDown(id: number, side: (typeof quiche.Shutdown)[keyof typeof quiche.Shutdown], code: number): void {
    // If a delayed acknowledgement is pending, send it first, in a packet of its own. If it shared a packet
    // with the stream's reset, the peer's quiche would drop the stream and lose the reset's error code.
    if (this.#acknowledgement.isWaiting) {
      this.#acknowledgement.hasWords();
      this.pump(false);
    }
    this.#acknowledgement.hasWords();
    try {
      this.#native.streamShutdown(id, side, code);
    } catch {
      // The stream has finished and quiche has forgotten it, so there is nothing to shut down.
    }
  }
}

/**
 * Converts an error of quiche to `StreamBroken`. Quiche's message has the name of the error, for instance
 * `StreamReset(5)`.
 */
function broken(error: unknown, what: string): StreamBroken {
  const text = errorText(error);
  const code = /^Stream(?:Reset|Stopped)\((\d+)\)/.exec(text)?.[1];
  return new StreamBroken(
    code === undefined ? `the stream is gone (${text})` : `the peer ${what} (code ${code})`,
    { cause: error },
  );
}
