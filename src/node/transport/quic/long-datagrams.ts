/**
 * Detects that the path to a peer drops long datagrams, although short ones still arrive.
 *
 * A tunnel or a router can begin to drop long datagrams after the handshake. Keep-alives are short and still
 * pass, so the connection stays open, but no payload arrives. QUIC cannot adapt, because we already use the
 * lowest datagram limit that it allows.
 *
 * The QUIC library (quiche) counts lost bytes, but does not say which datagrams arrived. So once a long
 * datagram has been sent, time is divided into periods, and the bytes lost in each period are compared with
 * the bytes sent. A slow network with a short queue loses over half of the bytes. A brief outage loses all of
 * them, but only in one period. Only a path that drops long datagrams loses nearly all bytes in consecutive
 * periods.
 *
 * A period is judged only when quiche reports a new loss, and quiche notices a loss only when the peer
 * acknowledges a later datagram. So after repeated time-outs, a retransmission begins with a short datagram
 * (a probe), which can get through and be acknowledged.
 */

/**
 * The longest datagram that counts as short. Every IPv4 path carries packets of 576 bytes (RFC 791), and this
 * size leaves room for the IP and UDP headers.
 */
const shortBytesMax = 500;
/**
 * The size of a probe, a short datagram that tests whether short datagrams still reach the peer. It has room
 * for a header and a few bytes of data.
 */
export const probeBytes = 100;
/**
 * After this many retransmission time-outs, a short datagram is sent to test whether short ones still get
 * through (a probe). Ordinary packet loss can cause one or two time-outs. Probing that early would slow down
 * a network that is merely lossy, because a probe splits the data into more datagrams.
 */
const timeoutsBeforeProbe = 3;
/**
 * Lost bytes are counted over measuring periods. If a period loses more than this share of its sent bytes, it
 * suggests that the path drops long datagrams. The share is below 1 because even such a path delivers some
 * bytes, in short datagrams.
 */
const lostShareMin = 0.8;
const badPeriodsMin = 2;
/**
 * Lost bytes are counted over measuring periods, and a period's result is computed only when quiche reports a
 * loss. A period that waits in vain for such a report is abandoned after this many times its normal length.
 * The exception is a period in which retransmissions keep timing out, which goes on waiting.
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
   * The number of retransmission time-outs in the current measuring period since quiche last reported lost
   * bytes. A keep-alive from the peer does not reset the count, because a keep-alive does not show that the
   * peer has received our retransmission.
   */
  #timeouts = 0;
  /**
   * The current period over which sent and lost bytes are counted. It is null while only short datagrams are
   * sent, so that an idle link needs no counting.
   */
  #period: Period | null = null;
  /**
   * True from the moment that QUIC's timer fires until the connection next tries to send. The timer can fire
   * slightly too early, because quiche rounds its delays down to whole milliseconds, and quiche then has
   * nothing to send. So the timer counts as a retransmission time-out only if a datagram is really sent
   * afterwards.
   */
  #hasTimerFired = false;
  areDropped = false;

  /** `lostBytes` returns the total number of bytes that the connection has lost so far. */
  constructor(periodMs: number, lostBytes: () => number, nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#periodMs = periodMs;
    this.#lostBytes = lostBytes;
  }

  /**
   * Whether the next datagram must be a probe of at most `probeBytes`, which tests whether short datagrams
   * still reach the peer.
   */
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

  /**
   * Called for each datagram from the peer. Counts newly lost bytes. When the measuring period is over,
   * checks whether nearly all of its bytes were lost.
   */
  heard(): void {
    const period = this.#period;
    if (period === null) return;
    const nowMs = this.#nowMs();
    // Reading quiche's count of lost bytes is slow. While there are no time-outs or losses, read it only at
    // the end of the measuring period.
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
    // Quiche reports losses late, so some of these bytes may have been sent in an earlier measuring period.
    // Cap the count at the bytes sent so far in this period. Otherwise the old losses could make the period
    // look bad even though its later datagrams get through.
    period.lostBytes = Math.min(period.sentBytes, period.lostBytes + lostBytes);
    if (nowMs - period.sinceMs < this.#periodMs) return;
    const isBad = period.lostBytes > period.sentBytes * lostShareMin;
    const badBefore = period.badBefore + 1;
    this.areDropped ||= isBad && badBefore >= badPeriodsMin;
    this.#period = isBad ? { sinceMs: nowMs, badBefore, sentBytes: 0, lostBytes: 0 } : null;
  }
}
