/**
 * Notices a path that carries short datagrams and drops long ones.
 *
 * A tunnel or a router can begin to drop long datagrams after the handshake. Keep-alives are short and still pass, so the connection stays
 * open, while no payload arrives. QUIC cannot adapt, because its datagrams already have the least size that it allows.
 *
 * Retransmissions alone do not show the cause: a line that is down loses them too. So when a retransmission goes unanswered, the
 * next one begins with a short datagram. If the peer answers those again and again while nearly all long ones are lost, the path
 * drops long datagrams.
 */
import type { TransportLimits } from '../limits.ts';

/** Every IPv4 path carries packets of 576 bytes (RFC 791), which leaves this much beside the headers. */
const shortBytesMax = 500;
/** Room for a header and a few bytes of data. */
export const probeBytes = 100;
/** One retransmission is an ordinary loss. */
const timeoutsBeforeProbe = 2;
const answeredProbesMin = 5;
/** Long datagrams that can be under way, neither acknowledged nor known as lost, while the congestion window is smallest. */
const underWayMax = 6;

/** A time in which the peer answered short probes and no long data got through. */
interface Stall {
  readonly sinceMs: number;
  /** Bytes in long datagrams that had not been lost when the stall began. */
  readonly keptBytes: number;
  answeredProbes: number;
}

// t[impl carrier.long-datagrams]
export class LongDatagrams {
  readonly #limits: TransportLimits;
  #sentBytes = 0;
  /** Retransmission time-outs since the peer was last heard. */
  #timeouts = 0;
  #owesProbe = false;
  #isUnacknowledged = false;
  #stall: Stall | null = null;
  areDropped = false;

  constructor(limits: TransportLimits) {
    this.#limits = limits;
  }

  /** Whether the next datagram has to be a short one. */
  get owesProbe(): boolean {
    return this.#owesProbe;
  }

  sent(bytes: number): void {
    this.#owesProbe = false;
    if (bytes <= shortBytesMax) return;
    this.#sentBytes += bytes;
    this.#isUnacknowledged = true;
  }

  timedOut(): void {
    this.#timeouts += 1;
    this.#owesProbe = this.#isUnacknowledged && this.#timeouts >= timeoutsBeforeProbe;
  }

  /** A datagram of the peer was read. `lostBytes` counts all that the connection has lost so far. */
  heard(nowMs: number, lostBytes: () => number): void {
    const answersProbe = this.#isUnacknowledged && this.#timeouts >= timeoutsBeforeProbe;
    this.#timeouts = 0;
    if (!answersProbe) return;
    const { datagramBytesMax, idleTimeoutMs } = this.#limits;
    const keptBytes = this.#sentBytes - lostBytes();
    if (this.#stall === null || keptBytes - this.#stall.keptBytes > underWayMax * datagramBytesMax)
      this.#stall = { sinceMs: nowMs, keptBytes, answeredProbes: 0 };
    this.#stall.answeredProbes += 1;
    const { answeredProbes, sinceMs } = this.#stall;
    this.areDropped = answeredProbes >= answeredProbesMin && nowMs - sinceMs >= idleTimeoutMs / 3;
  }

  /** Called when the connection has no more datagrams to send now. `isDelivered`: the peer has acknowledged all sent data. */
  flushed(isDelivered: () => boolean): void {
    this.#owesProbe = false;
    if (!this.#isUnacknowledged || this.#timeouts > 0 || !isDelivered()) return;
    this.#isUnacknowledged = false;
    this.#stall = null;
  }
}
