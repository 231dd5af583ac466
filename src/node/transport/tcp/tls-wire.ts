/**
 * Implements `Wire` for TCP. TLS 1.3 verifies the keys, and frames inside TLS carry the streams. Other frames
 * provide what QUIC has built in: keep-alives, close codes and close reasons.
 */

import type { TLSSocket } from 'node:tls';
import { errorCode } from '../../../support/files/index.ts';
import type { LinkClosed } from '../../ports/transport.ts';
import { closeCodes, formatHostPort } from '../../protocol/index.ts';
import { keyOfHandshake } from '../certificate.ts';
import { describeTransportError, encodeReason, printableReason, tlsAlertStart } from '../close-reasons.ts';
import type { TransportLimits } from '../limits.ts';
import type { TransportTimers } from '../timers.ts';
import type { Wire, WireEvents, WirePeer } from '../wire.ts';
import { FrameSplitter, frame, frameKinds } from './frames.ts';
import { ProxyError } from './proxy-tunnel.ts';
import { TcpStreams } from './tcp-streams.ts';

interface TlsWireOptions {
  readonly socket: TLSSocket;
  /** The TCP socket or proxy tunnel on which TLS runs. */
  readonly raw: { readonly bytesRead: number; readonly silence?: string | null };
  readonly direction: 'inbound' | 'outbound';
  /** The peer's IP address. In a dial through a proxy it may be a host name, which the proxy resolves. */
  readonly host: string;
  readonly port: number;
  /**
   * The port at which the peer can dial this node, or 0 for none. It is set only for outbound connections.
   */
  readonly ownPort?: number;
  readonly limits: TransportLimits;
  readonly timers: TransportTimers;
  /**
   * Called with the system's error code when no connection could be made. It is set only for outbound
   * connections.
   */
  readonly unreachable?: (code: string, detail?: string) => void;
  /** Called when the connection has ended and its socket is closed. */
  gone(): void;
}

/**
 * The limit of the socket's write buffer. When it is full, further data waits in the buffer of its stream.
 */
const socketBufferedBytesMax = 262_144;
/**
 * The largest number of control frames, such as resets and answers to keep-alives, that may be queued for a
 * peer. Stream data is held back when the write buffer is full, but control frames are always queued. So they
 * need a limit of their own.
 */
const controlFramesMax = 4_096;
/**
 * The size limit of the TLS records that we send. It is small, because the receiver can decrypt a record only
 * when all of it has arrived. A peer waits only five seconds for our `hello` message. So the record with that
 * message has to arrive in this time, even on the slowest supported network.
 */
const recordBytesMax = 2_048;
const handshakeFailure = 40;

export class TlsWire implements Wire {
  readonly carrier = 'tcp';
  readonly #options: TlsWireOptions;
  readonly #socket: TLSSocket;
  readonly streams: TcpStreams;
  readonly #splitter = new FrameSplitter();
  #port: number;
  #events: WireEvents | null = null;
  #peer: WirePeer | null = null;
  #state: 'alive' | 'ending' | 'over' = 'alive';
  #end: LinkClosed | null = null;
  #out: Uint8Array[] = [];
  #outBytes = 0;
  /**
   * The number of control frames (frames other than `data`) that were queued since the write buffer was last
   * empty.
   */
  #controlFrames = 0;
  #heardAt: number;
  #wroteAt: number;
  /** How many bytes the underlying connection had read when TLS last delivered data. */
  #deliveredBytes = 0;
  /**
   * The time until which a closing connection stays open, in monotonic milliseconds. The connection waits for
   * its close message to be sent, and for the peer to close its side. It waits at most as long as a handshake
   * may take.
   */
  #lingersUntil = 0;

  constructor(options: TlsWireOptions) {
    const { socket, direction, limits, timers } = options;
    this.#options = options;
    this.#socket = socket;
    this.#port = options.port;
    this.#heardAt = timers.monotonicMs();
    this.#wroteAt = this.#heardAt;
    this.streams = new TcpStreams({
      direction,
      limits,
      write: (bytes) => this.#write(bytes),
      room: () => socketBufferedBytesMax - this.#outBytes - socket.writableLength,
    });
  }

  get address(): string {
    return formatHostPort(this.#options.host, this.#port);
  }

  get heldBytes(): number {
    return this.#options.raw.bytesRead - this.#deliveredBytes;
  }

  get silence(): string | null {
    return this.#options.raw.silence ?? null;
  }

  start(events: WireEvents): void {
    const socket = this.#socket;
    this.#events = events;
    socket.on('error', (error) => this.#failed(error));
    socket.on('close', () => this.#brokeOff('the connection was closed without a reason'));
    socket.on('drain', () => this.#events?.changed('now'));
    socket.once(this.#options.direction === 'inbound' ? 'secure' : 'secureConnect', () => {
      this.#peer = peerOf(socket);
      this.#heard();
    });
    // Wake the connection, so that it starts the timer for the handshake's deadline.
    events.changed('now');
  }

  peer(): WirePeer | null {
    return this.#state === 'alive' ? this.#peer : null;
  }

  // t[impl trust.before-bytes]
  admitted(): void {
    const { direction, ownPort = 0 } = this.#options;
    // Forget the source port of an inbound connection, because the peer does not listen on it. The peer names
    // its listening port in a `port` frame.
    if (direction === 'inbound') this.#port = 0;
    this.#socket.setMaxSendFragment(recordBytesMax);
    if (ownPort > 0) this.#write(frame(frameKinds.port, 0, ownPort));
    this.#socket.on('data', (bytes: Buffer) => this.#arrived(bytes));
  }

  tidy(): void {}

  pump(): boolean {
    if (this.#out.length === 0 || this.#peer === null || this.#state === 'over') return false;
    const [first] = this.#out;
    const bytes = this.#out.length === 1 && first !== undefined ? first : Buffer.concat(this.#out);
    this.#out = [];
    this.#outBytes = 0;
    this.#wroteAt = this.#options.timers.monotonicMs();
    this.#socket.write(bytes);
    return false;
  }

  /**
   * Always true over TCP. A closing connection does not have to wait for its data to be delivered, because
   * TCP delivers all written data before the close message.
   */
  isDelivered(): boolean {
    return true;
  }

  close(code: number, reason: Uint8Array): void {
    if (this.#state !== 'alive') return;
    const { limits, timers } = this.#options;
    if (this.#peer === null) {
      // Before the end of the handshake no close message can be sent.
      this.#state = 'over';
      this.#socket.destroy();
      return;
    }
    const body = Buffer.alloc(4 + reason.length);
    body.writeUInt32BE(code, 0);
    body.set(reason, 4);
    this.#write(frame(frameKinds.close, 0, body));
    this.pump();
    this.#state = 'ending';
    this.#lingersUntil = timers.monotonicMs() + limits.handshakeTimeoutMs;
    // Read and drop whatever the peer still sends. With unread data, the system would reset the connection
    // and discard our close message.
    this.#socket.resume();
    this.#socket.end();
  }

  /** Resolves when our close message has been sent, or immediately if there is none to send. */
  flushed(): Promise<void> {
    const socket = this.#socket;
    if (this.#state !== 'ending' || socket.writableFinished || socket.destroyed) return Promise.resolve();
    return new Promise((resolve) => {
      socket.once('finish', resolve);
      socket.once('close', () => resolve());
    });
  }

  state(): 'alive' | 'ending' | 'over' {
    return this.#state;
  }

  end(): LinkClosed {
    return this.#end ?? { by: 'transport', code: null, reason: 'the connection is over' };
  }

  timeoutMs(): number | null {
    const now = this.#options.timers.monotonicMs();
    if (this.#state === 'ending') return this.#lingersUntil - now;
    // There is no idle time-out once the connection is over, or during the handshake, which has a time-out of
    // its own.
    if (this.#state === 'over' || this.#peer === null) return null;
    return this.#heardAt + this.#options.limits.idleTimeoutMs - now;
  }

  // t[impl idle.timeout]
  timeoutOver(): void {
    this.#brokeOff('the peer was not heard from any more (idle time-out)');
  }

  // t[impl idle.keep-alive]
  askForLife(): void {
    this.#write(frame(frameKinds.ask, 0));
  }

  discard(): void {
    this.#events = null;
    this.#state = 'over';
    this.#socket.destroy();
    this.#options.gone();
  }

  // t[impl carrier.unread]
  #write(bytes: Uint8Array): void {
    if (this.#state !== 'alive') return;
    if (this.#outBytes + this.#socket.writableLength === 0) this.#controlFrames = 0;
    if (bytes[0] !== frameKinds.data) this.#controlFrames += 1;
    this.#out.push(bytes);
    this.#outBytes += bytes.length;
    if (this.#controlFrames <= controlFramesMax) return;
    // The peer has left too many control frames unread. Drop the connection without a close message, which
    // would only wait behind those frames.
    this.#end ??= { by: 'us', code: closeCodes.busy, reason: 'the peer does not read' };
    this.#brokeOff('');
  }

  #heard(): void {
    this.#deliveredBytes = this.#options.raw.bytesRead;
    this.#heardAt = this.#options.timers.monotonicMs();
    this.#events?.heard();
    this.#events?.changed('now');
  }

  #arrived(bytes: Buffer): void {
    if (this.#state !== 'alive') return;
    let mistake: string | null = null;
    const refusal = this.#splitter.push(bytes, {
      data: (stream, piece, ends) => {
        mistake ??= this.streams.data(stream, piece, ends);
      },
      frame: (kind, stream, body) => {
        mistake ??= this.#frame(kind, stream, body);
      },
    });
    mistake ??= refusal;
    if (mistake !== null && this.#state === 'alive') {
      const reason = encodeReason(mistake);
      this.close(closeCodes.protocolError, reason);
      this.#end = { by: 'us', code: closeCodes.protocolError, reason: printableReason(reason) };
    }
    this.#heard();
    // t[impl idle.slow-reader]
    // If we have been receiving for a while without sending anything, send an `alive` frame without being
    // asked. Normally the peer asks for it with an `ask` frame. But on a slow network, the `ask` frame can be
    // queued behind the peer's own data for a long time. The peer would hear nothing from us meanwhile, and
    // would reach its idle time-out.
    const isMute = this.#heardAt - this.#wroteAt >= this.#options.limits.keepAliveMs;
    if (isMute && this.#out.length === 0) this.#write(frame(frameKinds.alive, 0));
  }

  #frame(kind: number, stream: number, body: Buffer): string | null {
    switch (kind) {
      case frameKinds.reset:
      case frameKinds.stop:
      case frameKinds.streamWindow:
      case frameKinds.window:
        return this.streams.frame(kind, stream, body);
      case frameKinds.ask:
        this.#write(frame(frameKinds.alive, 0));
        return null;
      case frameKinds.port:
        return this.#listensAt(body);
      case frameKinds.close:
        return this.#closedByPeer(body);
      default:
        // Ignore `alive`, which is only a sign of life, and unknown frames of a later release.
        return null;
    }
  }

  /**
   * Handles the frame in which the peer names its listening port. We cannot learn that port from the
   * connection, because a TCP dial uses a random source port.
   */
  #listensAt(body: Buffer): string | null {
    const port = body.length < 4 ? 0 : body.readUInt32BE(0);
    if (port === 0 || port > 65_535) return 'a port that is none';
    if (this.#options.direction === 'inbound') this.#port = port;
    return null;
  }

  // t[impl close.codes]
  #closedByPeer(body: Buffer): string | null {
    if (body.length < 4) return 'a frame without its number';
    this.#end = { by: 'peer', code: body.readUInt32BE(0), reason: printableReason(body.subarray(4)) };
    this.#state = 'over';
    return null;
  }

  #failed(error: Error): void {
    const code = errorCode(error);
    const isTls = code.startsWith('ERR_SSL') || code.startsWith('ERR_TLS');
    if (isTls) {
      this.#end ??= tlsEnd(error, code);
      this.#brokeOff('');
    } else if (this.#peer === null && this.#options.unreachable !== undefined && this.#state === 'alive') {
      this.#options.unreachable(code, error instanceof ProxyError ? error.message : undefined);
    } else this.#brokeOff(`the connection broke off (${code})`);
  }

  #brokeOff(reason: string): void {
    if (this.#state === 'over') return;
    this.#end ??= { by: 'transport', code: null, reason };
    this.#state = 'over';
    this.#events?.changed('now');
  }
}

// t[impl tls.no-resumption]
/** Returns the agreed protocol, and the peer's key as the TLS handshake proved it. */
function peerOf(socket: TLSSocket): WirePeer {
  const alpn = socket.alpnProtocol || '';
  if (alpn === '') return { alpn, key: { ok: false, reason: 'no protocol was named (ALPN)' } };
  return { alpn, key: keyOfHandshake(socket.isSessionReused(), socket.getPeerX509Certificate()?.raw) };
}

/**
 * Maps errors that the local OpenSSL raises to the numbers of the matching TLS alerts. A failed handshake is
 * then reported with the same reason at both ends, and over both QUIC and TCP.
 */
const ownAlerts: { readonly [code: string]: number } = {
  ERR_SSL_NO_SUITABLE_SIGNATURE_ALGORITHM: handshakeFailure,
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: 116,
  ERR_SSL_NO_APPLICATION_PROTOCOL: 120,
};

/**
 * Describes the close after a TLS error. OpenSSL's message names the alert if the peer sent one, and gives
 * OpenSSL's own reason otherwise.
 */
function tlsEnd(error: Error, code: string): LinkClosed {
  const alert = /SSL alert number (\d+)/.exec(error.message)?.[1] ?? ownAlerts[code];
  if (alert !== undefined) {
    const number = tlsAlertStart + Number(alert);
    return { by: 'transport', code: number, reason: describeTransportError(number) };
  }
  const reason = `the TLS handshake failed: ${code
    .replace(/^ERR_(SSL|TLS)_/, '')
    .toLowerCase()
    .replaceAll('_', ' ')}`;
  return { by: 'transport', code: tlsAlertStart + handshakeFailure, reason };
}
