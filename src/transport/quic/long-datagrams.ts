/**
 * Notices a path that carries short datagrams and drops long ones.
 *
 * A tunnel or a router can begin to drop long datagrams after the handshake. Keep-alives are short and still pass, so the connection stays
 * open, while no payload arrives. QUIC cannot adapt, because its datagrams already have the least size that it allows.
 *
 * Retransmissions alone do not show the cause: a line that is down loses them too. So repeated retransmissions begin with a short
 * datagram. If the peer answers again and again, and its acknowledgements show that nearly all full datagrams were lost, the path
 * drops long datagrams. Pieces of a payload that slip through in shorter datagrams do not count as progress.
 */
import type { TransportLimits } from '../limits.ts';

/** Every IPv4 path carries packets of 576 bytes (RFC 791), which leaves this much beside the headers. */
const shortBytesMax = 500;
/** A datagram counts as full when it has no more room than this. */
const spareBytesMax = 20;
/** Room for a header and a few bytes of data. */
export const probeBytes = 100;
/** Evidence for giving up: acknowledgements that showed new losses, and the lost bytes in units of a full datagram. */
const evidenceMin = { answers: 5, lostDatagrams: 12 };
/** Full datagrams that can be under way, neither acknowledged nor known as lost, while the congestion window is smallest. */
const underWayMax = 6;

/** The time since a retransmission time-out in which no full datagram is known to have arrived. */
interface Stall {
  readonly sinceMs: number;
  /** What the connection had lost before the stall. */
  readonly lostBefore: number;
  fullBytes: number;
  lostBytes: number;
  answers: number;
}

// t[impl carrier.long-datagrams]
export class LongDatagrams {
  readonly #limits: TransportLimits;
  readonly #lostBytes: () => number;
  #isUnacknowledged = false;
  #awaitsAnswer = false;
  #stall: Stall | null = null;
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
    if (bytes <= shortBytesMax) return;
    this.#isUnacknowledged = true;
    this.#awaitsAnswer = true;
    if (this.#stall !== null && bytes >= this.#limits.datagramBytesMax - spareBytesMax)
      this.#stall.fullBytes += bytes;
  }

  /** The first time-out is an ordinary loss, and gets an ordinary retransmission. */
  timedOut(nowMs: number): void {
    if (!this.#isUnacknowledged) return;
    this.#awaitsAnswer = true;
    this.owesProbe = this.#stall !== null;
    this.#stall ??= { sinceMs: nowMs, lostBefore: this.#lostBytes(), fullBytes: 0, lostBytes: 0, answers: 0 };
  }

  /** A datagram of the peer was read. */
  heard(nowMs: number): void {
    this.#awaitsAnswer = false;
    const stall = this.#stall;
    if (stall === null) return;
    const { datagramBytesMax, idleTimeoutMs } = this.#limits;
    const lostBytes = this.#lostBytes() - stall.lostBefore;
    const showsLoss = lostBytes > stall.lostBytes;
    stall.lostBytes = lostBytes;
    if (stall.fullBytes - lostBytes > underWayMax * datagramBytesMax) this.#stall = null;
    else if (showsLoss) {
      stall.answers += 1;
      // The first answer reports a whole window from before the stall. Only later datagrams say what the path carries now.
      if (stall.answers === 1) stall.fullBytes = Math.max(stall.fullBytes, lostBytes);
      const isEvident =
        stall.answers >= evidenceMin.answers && lostBytes >= evidenceMin.lostDatagrams * datagramBytesMax;
      this.areDropped = isEvident && nowMs - stall.sinceMs >= idleTimeoutMs / 3;
    }
  }

  /** The connection has sent all that it may. `isDelivered` says whether the peer has acknowledged all data. */
  flushed(isDelivered: () => boolean): void {
    this.owesProbe = false;
    if (!this.#isUnacknowledged || this.#awaitsAnswer || !isDelivered()) return;
    this.#isUnacknowledged = false;
    this.#stall = null;
  }
}
