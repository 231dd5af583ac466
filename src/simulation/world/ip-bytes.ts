/** Estimates the IP bytes that each node sends and receives over QUIC: lines, dials and keep-alives. */
import { datagramsOf } from './conditions.ts';

/** The dialler of an idle link asks for a sign of life after this much silence, like the real transport. */
export const keepAliveMs = 15_000;

/** In both directions together. */
const costs = {
  /** Headers of a datagram, and the acknowledgement. A keep-alive is a datagram without a line. */
  datagram: 140,
  handshake: 7_000,
  /** The padded first datagram and its repetitions, and the attempt on TCP. */
  unansweredDial: 15_000,
};

export type IpUse = 'lines' | 'keepAlives' | 'handshakes' | 'failedDials';

export class IpBytes {
  readonly #byNode = new Map<number, Record<IpUse, number>>();

  of(node: number): Record<IpUse, number> {
    const known = this.#byNode.get(node) ?? { lines: 0, keepAlives: 0, handshakes: 0, failedDials: 0 };
    this.#byNode.set(node, known);
    return known;
  }

  reset(): void {
    this.#byNode.clear();
  }

  line(ends: readonly number[], bytes: number): void {
    for (const node of ends) this.of(node).lines += bytes + datagramsOf(bytes) * costs.datagram;
  }

  keepAlives(ends: readonly number[], count: number): void {
    for (const node of ends) this.of(node).keepAlives += count * costs.datagram;
  }

  handshake(ends: readonly number[]): void {
    for (const node of ends) this.of(node).handshakes += costs.handshake;
  }

  failedDial(node: number): void {
    this.of(node).failedDials += costs.unansweredDial;
  }
}
