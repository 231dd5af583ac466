/**
 * Decides when received QUIC data is acknowledged. If only one datagram has arrived, its acknowledgement is
 * delayed. It goes out with the next packet to the peer, or by itself after 10 to 20 ms. RFC 9000 allows a
 * delay of 25 ms (`max_ack_delay`, section 18.2), and asks for an acknowledgement of every second packet
 * (section 13.2.2).
 */
import type { TransportTimers } from '../timers.ts';

/**
 * Delayed acknowledgements are sent at multiples of this interval, so that one wake-up serves all
 * connections.
 */
const gridMs = 10;

export class Acknowledgement {
  /** How many datagrams with stream data have arrived since this side last sent a packet. */
  #received = 0;
  /** Something besides an acknowledgement has to be sent, such as stream data or a close. */
  #hasWords = false;
  /**
   * The timer of the delayed acknowledgement. It is separate from the connection's keep-alive timer. A shared
   * timer would have to be set twice for each message, first for the acknowledgement and then for the
   * keep-alive.
   */
  #timer: unknown = null;
  /**
   * True once some received data has been acknowledged. The first acknowledgement is never delayed, because
   * its packet also carries the end of the TLS handshake.
   */
  #hasBegun = false;

  readonly #timers: TransportTimers;
  readonly #due: () => void;

  /** `due` is called when it is time to send a delayed acknowledgement. */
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

  /**
   * Whether the acknowledgement may be delayed. It may if exactly one datagram is unacknowledged, and there
   * is nothing else to send.
   */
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
