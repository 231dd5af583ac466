/**
 * Notices a sender that makes no progress although its peer answers.
 *
 * A tunnel or a router can begin to drop long datagrams after the handshake. Keep-alives are short and still
 * pass, so the connection stays open, while no payload arrives. QUIC cannot adapt, because its datagrams
 * already have the least size that it allows.
 *
 * Quiche counts lost bytes, but does not say which datagrams arrived. So from a long datagram on, the lost
 * bytes are compared with the sent ones, period by period. A thin line with a short queue loses over half of
 * them, and a line that is down for a moment loses all in one period. Only a path that drops long datagrams
 * loses nearly all in one period after the other.
 *
 * A loss is known when the peer acknowledges a later datagram. So repeated retransmissions begin with a short
 * one, and a period ends only with news of a loss.
 */

/**
 * The longest datagram that counts as short. Every IPv4 path carries packets of 576 bytes (RFC 791), which
 * leaves this much beside the headers.
 */
const shortBytesMax = 500;
/** The size of a probe datagram, which has room for a header and a few bytes of data. */
export const probeBytes = 100;
/**
 * Probes begin at this many time-outs, because fewer are ordinary losses. A probe splits the data into more
 * datagrams, which harms a line that is merely lossy.
 */
const timeoutsBeforeProbe = 3;
/**
 * A period is bad when it loses more than this share of its bytes. It never loses all, because pieces of a
 * payload slip through in short datagrams.
 */
const lostShareMin = 0.8;
const badPeriodsMin = 2;
/**
 * A period without news of a loss ends after this many times its length, unless retransmissions still wait
 * for an answer.
 */
const overdueFactor = 3;

interface Period {
  readonly sinceMs: number;
  /** How many periods directly before this one lost nearly all their bytes. */
  readonly badBefore: number;
  sentBytes: number;
  lostBytes: number;
}

// t[impl carrier.long-datagrams]
export class LongDatagrams {
  readonly #periodMs: number;
  readonly #lostBytes: () => number;
  readonly #nowMs: () => number;
  #countedLostBytes = 0;
  /**
   * QUIC time-outs in this period since quiche last reported lost bytes. A keep-alive of the peer is no
   * answer to a retransmission.
   */
  #timeouts = 0;
  /**
   * The period that is being measured. It is null while only short datagrams are sent, so that an idle link
   * needs no counting.
   */
  #period: Period | null = null;
  /**
   * The timer fired, and the connection has not tried to send since. It counts as a time-out only if a
   * datagram follows: quiche's wait is given in whole milliseconds, rounded down, so the timer can fire
   * before quiche has anything to do.
   */
  #hasTimerFired = false;
  areDropped = false;

  /** `lostBytes` returns the total number of bytes that the connection has lost so far. */
  constructor(periodMs: number, lostBytes: () => number, nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#periodMs = periodMs;
    this.#lostBytes = lostBytes;
  }

  /** Whether QUIC must limit its next datagram to `probeBytes`. */
  get isProbeDue(): boolean {
    return this.#hasTimerFired && this.#timeouts + 1 >= timeoutsBeforeProbe;
  }

  /**
   * Notes that the connection sent a datagram of this size. A size of 0 means that it had nothing to send.
   */
  sent(bytes: number): void {
    if (this.#period === null && bytes > shortBytesMax) {
      this.#countedLostBytes = this.#lostBytes();
      this.#period = { sinceMs: this.#nowMs(), badBefore: 0, sentBytes: 0, lostBytes: 0 };
    }
    if (this.#period !== null) {
      this.#period.sentBytes += bytes;
      if (this.#hasTimerFired && bytes > 0) this.#timeouts += 1;
    }
    this.#hasTimerFired = false;
  }

  timedOut(): void {
    this.#hasTimerFired = true;
  }

  /** Called for each datagram from the peer. Counts new losses, and judges the period once it is over. */
  heard(): void {
    const period = this.#period;
    if (period === null) return;
    const nowMs = this.#nowMs();
    // Asking quiche for its losses is slow. Without a sign of trouble, it is asked only at the end of the
    // period.
    const isCalm = this.#timeouts === 0 && period.lostBytes === 0 && period.badBefore === 0;
    if (isCalm && nowMs - period.sinceMs < this.#periodMs) return;
    const lostBytes = this.#lostBytes() - this.#countedLostBytes;
    if (lostBytes === 0) {
      const isOverdue = nowMs - period.sinceMs > overdueFactor * this.#periodMs;
      if (isCalm || (isOverdue && this.#timeouts < timeoutsBeforeProbe)) {
        this.#period = null;
        this.#timeouts = 0;
      }
      return;
    }
    this.#timeouts = 0;
    this.#countedLostBytes += lostBytes;
    // Cap the lost bytes at the sent ones. Otherwise losses of datagrams from before the period would hide
    // later progress.
    period.lostBytes = Math.min(period.sentBytes, period.lostBytes + lostBytes);
    if (nowMs - period.sinceMs < this.#periodMs) return;
    const isBad = period.lostBytes > period.sentBytes * lostShareMin;
    const badBefore = period.badBefore + 1;
    this.areDropped ||= isBad && badBefore >= badPeriodsMin;
    this.#period = isBad ? { sinceMs: nowMs, badBefore, sentBytes: 0, lostBytes: 0 } : null;
  }
}
