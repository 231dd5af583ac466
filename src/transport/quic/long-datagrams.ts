/**
 * Notices a path that carries short datagrams and drops long ones.
 *
 * A tunnel or a router can begin to drop long datagrams after the handshake. Keep-alives are short and still pass, so the connection stays
 * open, while no payload arrives. QUIC cannot adapt, because its datagrams already have the least size that it allows.
 *
 * Retransmissions alone do not show the cause: a line that is down loses them too. So repeated retransmissions begin with a short
 * datagram, and the peer's answer to it shows what was lost.
 *
 * Quiche counts lost bytes, but does not say which datagrams arrived. So a tally compares the sent bytes with the lost ones while long
 * data is unacknowledged. A congested or lossy line loses many datagrams too, but the others arrive, and then the tally starts again.
 * A tally that grows large without such progress means that the path drops long datagrams. Pieces of a payload that slip through in
 * short datagrams do not count as progress.
 */
import type { TransportLimits } from '../limits.ts';

/** Every IPv4 path carries packets of 576 bytes (RFC 791), which leaves this much beside the headers. */
const shortBytesMax = 500;
/** A datagram counts as full when it has no more room than this. */
const spareBytesMax = 20;
/** Room for a header and a few bytes of data. */
export const probeBytes = 100;
/** Evidence for giving up: acknowledgements that showed new losses, and the bytes of long datagrams in units of a full one. */
const evidenceMin = { answers: 5, datagrams: 32 };
/** Full datagrams that can be under way, neither acknowledged nor known as lost, while the congestion window is smallest. */
const underWayMax = 6;

/** Counts sent bytes, lost bytes and acknowledgements since the connection last made progress with long datagrams. */
class Tally {
  /** Sent and lost in datagrams of any length. */
  sentBytes = 0;
  lostBytes = 0;
  /** Sent in long datagrams, whether full or not. */
  longBytes = 0;
  /** Bytes sent in full datagrams, less the lost bytes. This includes datagrams that still await an acknowledgement. */
  survivingBytes = 0;
  /** Acknowledgements that showed new losses. */
  answers = 0;
  firstAnswerMs: number | null = null;
  hasTimedOut = false;

  get isMostlyLost(): boolean {
    return this.lostBytes * 2 >= this.sentBytes;
  }
}

// t[impl carrier.long-datagrams]
export class LongDatagrams {
  readonly #limits: TransportLimits;
  readonly #lostBytes: () => number;
  #countedLostBytes = 0;
  #awaitsAnswer = false;
  /** Null while all long datagrams are acknowledged. */
  #tally: Tally | null = null;
  /** The next datagram has to be a short one. */
  owesProbe = false;
  areDropped = false;

  /** `lostBytes` counts all that the connection has lost so far. */
  constructor(limits: TransportLimits, lostBytes: () => number) {
    this.#limits = limits;
    this.#lostBytes = lostBytes;
  }

  sent(bytes: number): void {
    this.owesProbe = false;
    if (bytes > shortBytesMax) {
      this.#awaitsAnswer = true;
      this.#tally ??= new Tally();
      this.#tally.longBytes += bytes;
    }
    if (this.#tally === null) return;
    this.#tally.sentBytes += bytes;
    if (bytes >= this.#limits.datagramBytesMax - spareBytesMax) this.#tally.survivingBytes += bytes;
  }

  /** The first time-out is an ordinary loss, and gets an ordinary retransmission. */
  timedOut(): void {
    if (this.#tally === null) return;
    this.#awaitsAnswer = true;
    this.owesProbe = this.#tally.hasTimedOut;
    this.#tally.hasTimedOut = true;
  }

  /** A datagram of the peer was read. */
  heard(nowMs: number): void {
    this.#awaitsAnswer = false;
    const tally = this.#tally;
    if (tally === null) return;
    const lostBytes = this.#lostBytes() - this.#countedLostBytes;
    // Only a new loss proves that the peer sent an acknowledgement. A keep-alive must not count as progress.
    if (lostBytes === 0) return;
    this.#countedLostBytes += lostBytes;
    // The bounds keep losses of datagrams from before the tally from hiding later progress.
    tally.lostBytes = Math.min(tally.sentBytes, tally.lostBytes + lostBytes);
    tally.survivingBytes = Math.max(0, tally.survivingBytes - lostBytes);
    // Probes split the data into more datagrams, which harms a line that is merely lossy.
    if (!tally.isMostlyLost) tally.hasTimedOut = false;
    tally.answers += 1;
    tally.firstAnswerMs ??= nowMs;
    this.#judge(tally, nowMs - tally.firstAnswerMs);
  }

  /** The connection has sent all that it may. `isDelivered` says whether the peer has acknowledged all data. */
  flushed(isDelivered: () => boolean): void {
    this.owesProbe = false;
    if (this.#tally !== null && !this.#awaitsAnswer && isDelivered()) this.#tally = null;
  }

  #judge({ longBytes, isMostlyLost, survivingBytes, answers }: Tally, ageMs: number): void {
    const { datagramBytesMax, idleTimeoutMs } = this.#limits;
    const hasSentEnough = longBytes >= evidenceMin.datagrams * datagramBytesMax;
    const fullOnesArrive = survivingBytes > underWayMax * datagramBytesMax;
    // Steady messages may never fill a datagram.
    const mostArrive = hasSentEnough && !isMostlyLost;
    if (fullOnesArrive || mostArrive) this.#tally = new Tally();
    else this.areDropped = hasSentEnough && answers >= evidenceMin.answers && ageMs >= idleTimeoutMs / 3;
  }
}
