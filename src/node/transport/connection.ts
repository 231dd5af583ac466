/**
 * One connection over QUIC or TCP: its handshake, streams, keep-alives and close. Before any stream is used,
 * the callback `established` decides whether the peer is trusted.
 *
 * States: handshaking → open → flushing → closing → lingering → gone. A lingering connection has reported its
 * close to the program, and only repeats the close message for a peer that missed it.
 *
 * Events mostly just schedule a call of `attend`. That method does the work: it delivers received data and
 * sends waiting packets.
 */
import type { LinkClosed } from '../ports/transport.ts';
import { closeCodes } from '../protocol/index.ts';
import { encodeReason, longPacketsReason, printableReason } from './close-reasons.ts';
import { inboundKeepAliveFactor, type TransportLimits } from './limits.ts';
import type { SharedTimer } from './shared-timer.ts';
import { StreamTable } from './stream-table.ts';
import type { TransportTimers } from './timers.ts';
import type { TurnQueue } from './turn-queue.ts';
import type { CarrierName, Connection, Stream } from './types.ts';
import type { Wire } from './wire.ts';

export interface ConnectionOptions {
  readonly id: string;
  readonly direction: 'inbound' | 'outbound';
  readonly wire: Wire;
  readonly limits: TransportLimits;
  readonly timers: TransportTimers;
  readonly queue: TurnQueue<CarriedConnection>;
  /**
   * A short timer that all connections share. It fires before any sent packet can be due for retransmission,
   * so a connection can put off setting its own retransmission timer until then.
   */
  readonly unacknowledged: SharedTimer;
  readonly handshakeTimeoutMs: number;
  /**
   * Called when the handshake is done and has proved the peer's key. The callback must answer by calling
   * `admit` or `closeNow` on the connection.
   */
  established(connection: CarriedConnection): void;
  /** Called when the connection fails before its peer has been accepted as trusted. */
  failed(end: LinkClosed): void;
  streamRefused(): void;
  /** Called when a connection to a trusted peer has ended, just before its `onClosed` handler is called. */
  ended(connection: CarriedConnection): void;
  /**
   * Called when the connection has closed but stays in memory for a while. It stays only to repeat its close
   * message, in case the peer missed that message.
   */
  lingers(connection: CarriedConnection): void;
  /** Called when the connection has released all its resources. */
  gone(connection: CarriedConnection): void;
}

type Phase = 'handshaking' | 'open' | 'flushing' | 'closing' | 'lingering' | 'gone';

const noAnswer = 'no packet came back: the node is off, or behind NAT or a firewall';
/**
 * The keep-alive interval is divided into this many slots. Each keep-alive is moved back to the start of its
 * slot, so that one wake-up serves many connections.
 *
 * The accepting side of a connection waits a quarter longer than the dialling side, so that normally only the
 * dialling side sends keep-alives. A slot must be shorter than that difference.
 */
const keepAliveMomentsPerInterval = 15;
/**
 * When a connection's next deadline moves later by less than this, its running timer is left alone, and
 * simply fires early. When the deadline moves by more, the timer is restarted. A restart costs less than
 * waking an idle node for nothing.
 */
const earlyMsMax = 1_000;

export class CarriedConnection implements Connection {
  readonly id: string;
  readonly direction: 'inbound' | 'outbound';
  alpn = '';
  fingerprint = '';
  publicKey = '';
  /**
   * Which side closed the connection, and why, or null while it is open. If we close it, this is set as soon
   * as we begin to. Otherwise it is set when the close is reported to the program.
   */
  end: LinkClosed | null = null;
  /** When the peer was last heard, in monotonic milliseconds. */
  heardAt: number;
  readonly #options: ConnectionOptions;
  readonly #keepAliveMs: number;
  #wire: Wire | null;
  #phase: Phase = 'handshaking';
  #streams: StreamTable | null = null;
  #closedHandler: ((end: LinkClosed) => void) | null = null;
  #deadline: number;
  #hasHeard = false;
  #askedForLife = false;
  #wearBytes = 0;
  #worn: { readonly bytesMax: number; readonly handler: () => void } | null = null;
  /**
   * True while `attend` is running, that is, while this connection delivers received data and sends packets.
   */
  #attending = false;
  #givenUp: LinkClosed | null = null;
  /**
   * The work that is waiting for the next call of `attend`. `sending` means that the only work is to send
   * packets. If those packets are sent some other way first, the value goes back to `nothing`, and `attend`
   * returns at once.
   */
  #due: 'nothing' | 'sending' | 'everything' = 'nothing';
  #timer: unknown = null;
  #timerAt = 0;
  readonly #setTimerLater = () => this.#setTimer();

  constructor(options: ConnectionOptions) {
    const { limits, timers, wire } = options;
    this.id = options.id;
    this.direction = options.direction;
    this.#options = options;
    this.#wire = wire;
    this.#keepAliveMs = limits.keepAliveMs * (options.direction === 'inbound' ? inboundKeepAliveFactor : 1);
    this.heardAt = timers.monotonicMs();
    this.#deadline = this.heardAt + options.handshakeTimeoutMs;
    wire.start({
      heard: (wearBytes = 0) => {
        this.#wearBytes += wearBytes;
        this.heardAt = timers.monotonicMs();
        this.#hasHeard = true;
        this.#askedForLife = false;
      },
      changed: (when) => (when === 'now' ? this.#wake() : this.#wakeAfterReads()),
      messageArrived: () => {
        this.#due = 'everything';
        options.queue.atOnce(this);
      },
    });
  }

  get carrier(): CarrierName {
    return this.#options.wire.carrier;
  }

  get address(): string {
    return this.#options.wire.address;
  }

  get heldBytes(): number {
    return this.#wire?.heldBytes ?? 0;
  }

  openStream(kind: Stream['kind']): Stream | null {
    if (this.#phase !== 'open' || this.#wire === null) return null;
    return this.#streams?.open(this.#wire.streams, kind) ?? null;
  }

  onStream(handler: (stream: Stream) => void): void {
    this.#streams?.onStream(handler);
  }

  onClosed(handler: (end: LinkClosed) => void): void {
    const end = this.end;
    const over = this.#phase === 'lingering' || this.#phase === 'gone';
    if (over && end !== null) queueMicrotask(() => handler(end));
    else this.#closedHandler = handler;
  }

  onWorn(bytesMax: number, handler: () => void): void {
    this.#worn = { bytesMax, handler };
  }

  // t[impl flow.repeated-version]
  repeatNextDatagram(): void {
    const repeat = this.#wire?.keepNextDatagram?.() ?? null;
    if (repeat !== null) this.#options.unacknowledged.add(repeat);
  }

  // t[impl close.flush]
  close(code: number, reason: string): void {
    if (this.#phase !== 'open') return;
    this.#phase = 'flushing';
    this.end = endByUs(code, reason);
    this.#deadline = this.#now() + this.#options.limits.closeFlushMs;
    this.#wake();
  }

  /**
   * Closes the connection to a peer that is no longer trusted. Further data from the peer is ignored, but the
   * data that we have queued is still sent.
   */
  closeUnheard(code: number, reason: string): void {
    this.#streams?.stopReading();
    this.close(code, reason);
  }

  /**
   * Accepts the peer as trusted, and lets it open up to `streamsMax` bidirectional streams. Called from the
   * callback `established`.
   */
  admit(streamsMax: number): void {
    const { limits, direction } = this.#options;
    this.#phase = 'open';
    this.#options.wire.admitted();
    this.#streams = new StreamTable({
      direction,
      peerStreamsMax: streamsMax,
      bufferedBytesMax: limits.streamBufferedBytesMax,
      wire: () => this.#wire?.streams ?? null,
      wake: () => this.#wake(),
      sendPackets: (when) => this.#send(when),
      refused: () => this.#options.streamRefused(),
    });
  }

  /** Closes the connection without waiting for queued data to reach the peer. */
  closeNow(code: number, reason: string): void {
    const wire = this.#wire;
    if (wire === null || this.#phase === 'closing' || this.#phase === 'lingering') return;
    // Send the waiting packets first, because closing would drop them. If we are the client, they may contain
    // the end of our handshake. The server needs that before it can read our close message.
    if (this.#phase !== 'handshaking' || this.direction === 'outbound') this.#pump(wire);
    this.end ??= endByUs(code, reason);
    this.#phase = 'closing';
    wire.close(this.end.code ?? closeCodes.ok, encodeReason(this.end.reason));
    this.#wake();
  }

  /** Drops the connection at once without a close message. */
  discard(end: LinkClosed): void {
    if (this.#phase === 'gone') return;
    const isEndReported = this.#phase === 'lingering';
    this.#phase = 'gone';
    this.#wire?.discard();
    this.#wire = null;
    this.#options.timers.clearTimeout(this.#timer);
    this.#timer = null;
    this.#options.unacknowledged.withdraw(this.#setTimerLater);
    this.#options.gone(this);
    if (!isEndReported) this.#tell(this.end ?? end);
  }

  /**
   * Drops the connection without a close message, like `discard`, but only in the next call of `attend`. Use
   * this where the connection's handlers must not be called synchronously.
   */
  giveUp(end: LinkClosed): void {
    this.#givenUp ??= end;
    this.#wake();
  }

  // t[impl robust.handler-failure]
  /**
   * Called when a handler has thrown an error. Closes the connection, or continues a close that has begun.
   */
  fail(): void {
    this.closeNow(closeCodes.aborted, 'internal mistake');
    this.#wake();
  }

  // t[impl flow.flush]
  #send(when: 'now' | 'this-turn'): void {
    // If `attend` is running, it will send the packets before it returns.
    if (this.#attending) return;
    if (when === 'now' && this.#wire !== null && this.#phase === 'open') {
      this.#pump(this.#wire);
      // Over QUIC, put off setting the retransmission timer. Setting it takes time, and would delay the other
      // links that may be about to send the same payload.
      if (this.#wire.carrier === 'quic') this.#options.unacknowledged.add(this.#setTimerLater);
      else this.#setTimer();
      return;
    }
    if (this.#due === 'nothing') this.#due = 'sending';
    this.#options.queue.thisTurn(this);
  }

  /**
   * Does all the pending work of the connection: checks what has changed, delivers received data, sends
   * packets, and sets the timer.
   */
  attend(): void {
    if (this.#due === 'nothing') return;
    this.#due = 'nothing';
    this.#attending = true;
    try {
      this.#attendOnce();
    } finally {
      this.#attending = false;
    }
  }

  #attendOnce(): void {
    const wire = this.#wire;
    if (wire === null) return;
    if (this.#givenUp !== null) {
      this.discard(this.#givenUp);
      return;
    }
    if (this.#phase === 'handshaking') this.#lookAtHandshake(wire);
    if (this.#wire === null) return;
    if (this.#phase === 'open' || this.#phase === 'flushing') this.#streams?.attend(wire.streams);
    this.#lookAtWear();
    if (wire.dropsLongPackets === true) this.closeNow(closeCodes.ok, longPacketsReason);
    if (this.#wire === null) return;
    wire.tidy();
    this.#pump(wire);
    if (this.#phase === 'flushing' && this.#isFlushed(wire)) this.#sayLastWords(wire);
    this.#lookForEnd(wire);
    this.#setTimer();
  }

  /** Schedules a call of `attend` for the current turn of the event loop. */
  #wake(): void {
    this.#due = 'everything';
    this.#options.queue.thisTurn(this);
  }

  #wakeAfterReads(): void {
    this.#due = 'everything';
    this.#options.queue.afterReads(this);
  }

  // t[impl trust.before-bytes]
  #lookAtHandshake(wire: Wire): void {
    const peer = wire.peer();
    if (peer === null) return;
    this.alpn = peer.alpn;
    if (!peer.key.ok) {
      this.closeNow(closeCodes.unauthorised, peer.key.reason);
      return;
    }
    this.fingerprint = peer.key.value.fingerprint;
    this.publicKey = peer.key.value.publicKey;
    this.#options.established(this);
  }

  #lookAtWear(): void {
    const worn = this.#worn;
    if (worn === null || this.#wearBytes < worn.bytesMax) return;
    this.#worn = null;
    worn.handler();
  }

  #sayLastWords(wire: Wire): void {
    this.#phase = 'closing';
    wire.close(this.end?.code ?? closeCodes.ok, encodeReason(this.end?.reason ?? ''));
    this.#pump(wire);
  }

  /** True when the peer has received all data, or when the deadline for flushing has passed. */
  #isFlushed(wire: Wire): boolean {
    if (this.#now() >= this.#deadline) return true;
    return (this.#streams?.flushed ?? true) && wire.isDelivered();
  }

  #pump(wire: Wire): void {
    if (this.#due === 'sending') this.#due = 'nothing';
    // If packets remain after this batch, send them in the next turn of the event loop, so that other
    // connections can send first.
    if (wire.pump(this.#phase === 'handshaking')) this.#wakeAfterReads();
  }

  #lookForEnd(wire: Wire): void {
    if (this.#wire === null) return;
    const state = wire.state();
    if (this.#phase === 'lingering' || this.#phase === 'closing') {
      if (state === 'over') this.discard(wire.end());
      else if (this.#phase === 'closing') this.#linger(this.end ?? wire.end());
      return;
    }
    if (state === 'alive') return;
    const end = wire.end();
    this.end = end;
    if (state === 'over') this.discard(end);
    else this.#linger(end);
  }

  #linger(end: LinkClosed): void {
    this.#phase = 'lingering';
    this.end = end;
    this.#options.lingers(this);
    this.#tell(end);
  }

  #tell(end: LinkClosed): void {
    this.end = end;
    const streams = this.#streams;
    const handler = this.#closedHandler;
    this.#streams = null;
    this.#closedHandler = null;
    if (streams === null) {
      this.#options.failed(end);
      return;
    }
    this.#options.ended(this);
    try {
      streams.abortAll(end.reason === '' ? 'the connection is closed' : end.reason);
    } finally {
      handler?.(end);
    }
  }

  /**
   * Sets one timer for the earliest deadline: the carrier's time-out, the end of the handshake or flush, or
   * the next keep-alive. If the timer is already set for a slightly earlier time, it is left alone and checks
   * the deadlines when it fires. That is cheaper than a new timer for every packet.
   */
  #setTimer(): void {
    const wire = this.#wire;
    if (wire === null) return;
    this.#options.unacknowledged.withdraw(this.#setTimerLater);
    const now = this.#now();
    const timeout = wire.timeoutMs();
    let due = timeout === null ? Number.POSITIVE_INFINITY : now + timeout + 1;
    if (this.#phase === 'handshaking' || this.#phase === 'flushing') due = Math.min(due, this.#deadline);
    if (this.#phase === 'open' && !this.#askedForLife) due = Math.min(due, this.#keepAliveDue());
    if (due === Number.POSITIVE_INFINITY) return;
    const early = due - this.#timerAt;
    if (this.#timer !== null && early >= 0 && early < earlyMsMax) return;
    const { timers } = this.#options;
    timers.clearTimeout(this.#timer);
    this.#timerAt = due;
    this.#timer = timers.setTimeout(() => this.#timerFired(), Math.max(1, due - now));
  }

  #timerFired(): void {
    this.#timer = null;
    const wire = this.#wire;
    if (wire === null) return;
    const now = this.#now();
    if (this.#phase === 'handshaking' && now >= this.#deadline) {
      // t[impl limits.handshake-deadline]
      const isUnanswered = this.direction === 'outbound' && !this.#hasHeard && wire.heldBytes === 0;
      this.giveUp({
        by: 'transport',
        code: null,
        reason: wire.silence ?? (isUnanswered ? noAnswer : 'the handshake took too long'),
      });
      return;
    }
    const timeout = wire.timeoutMs();
    if (timeout !== null && timeout <= 0) wire.timeoutOver();
    // t[impl idle.keep-alive]
    if (this.#phase === 'open' && !this.#askedForLife && now >= this.#keepAliveDue()) {
      this.#askedForLife = true;
      wire.askForLife();
    }
    this.#wake();
  }

  /**
   * When the next keep-alive is due. The time is rounded down to a moment that many connections share, so
   * that an idle node wakes up once for all of them.
   */
  #keepAliveDue(): number {
    const grid = this.#options.limits.keepAliveMs / keepAliveMomentsPerInterval;
    return Math.floor((this.heardAt + this.#keepAliveMs) / grid) * grid;
  }

  #now(): number {
    return this.#options.timers.monotonicMs();
  }
}

function endByUs(code: number, reason: string): LinkClosed {
  return { by: 'us', code, reason: printableReason(encodeReason(reason)) };
}
