/**
 * Decides when received data is acknowledged. The acknowledgement of a single datagram travels with the next
 * packet to the peer, or alone after 10 to 20 ms. RFC 9000 allows a delay of 25 ms (`max_ack_delay`, section
 * 18.2) and asks for an acknowledgement of every second packet (section 13.2.2).
 */
import type { TransportTimers } from '../timers.ts';

/**
 * Delayed acknowledgements leave at multiples of this interval, so that one wake-up serves all connections.
 */
const gridMs = 10;

export class Acknowledgement {
  /** Datagrams with stream data that arrived since this side last sent a packet. */
  #received = 0;
  /** Something besides an acknowledgement has to be sent, such as stream data or a close. */
  #hasWords = false;
  /**
   * The timer of the delayed acknowledgement. It is separate from the connection's keep-alive timer, which
   * would otherwise have to be set twice for each message.
   */
  #timer: unknown = null;
  /**
   * Whether received data was acknowledged before. The first acknowledgement is never delayed, because the
   * end of the TLS handshake leaves in the same packet.
   */
  #hasBegun = false;

  readonly #timers: TransportTimers;
  readonly #due: () => void;

  /** `due` is called when a delayed acknowledgement has to leave. */
  constructor(timers: TransportTimers, due: () => void) {
    this.#timers = timers;
    this.#due = () => {
      this.#timer = null;
      this.#hasWords = true;
      due();
    };
  }

  get isWaiting(): boolean {
    return this.#timer !== null;
  }

  received(): void {
    this.#received += 1;
  }

  hasWords(): void {
    this.#hasWords = true;
  }

  sent(): void {
    if (this.#received > 0) this.#hasBegun = true;
    this.#received = 0;
    this.#hasWords = false;
    this.cancel();
  }

  /** Whether the connection has only the acknowledgement of one datagram to send. */
  get mayWait(): boolean {
    return this.#hasBegun && !this.#hasWords && this.#received === 1;
  }

  wait(): void {
    if (this.#timer !== null) return;
    const delayMs = Math.ceil(2 * gridMs - (this.#timers.monotonicMs() % gridMs));
    this.#timer = this.#timers.setTimeout(this.#due, delayMs);
  }

  cancel(): void {
    if (this.#timer !== null) this.#timers.clearTimeout(this.#timer);
    this.#timer = null;
  }
}
