/**
 * Remembers the addresses whose path may drop long packets. TCP dials to them use short segments.
 *
 * On such a path a TCP connection falls silent at the first long line, because keep-alives wait behind it.
 * That looks exactly like an outage, so every connection or dial that ends in silence counts as a sign of a
 * narrow path. A wrong guess costs only some extra headers, for a day at most.
 */
import type { DialFailure, LinkClosed } from '../ports/transport.ts';
import { longPacketsReason } from './close-reasons.ts';
import type { CarrierName, NarrowPath } from './types.ts';

/**
 * Why a path is thought to be narrow. `dropped-over-quic`: QUIC noticed that long datagrams were lost.
 * `silent`: a connection ended without a close message. `relinked`: the dial after such an end succeeded.
 * `unanswered`: a dial timed out.
 */
type Sign = 'dropped-over-quic' | 'silent' | 'relinked' | 'unanswered';

const addressesMax = 1_024;
const keptMs = 24 * 60 * 60_000;

// t[impl carrier.short-segments]
export class NarrowPaths {
  readonly #monotonicMs: () => number;
  /** The latest sign for each address, oldest first. */
  readonly #signs = new Map<string, { readonly sign: Sign; readonly atMs: number }>();

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  has(address: string): boolean {
    return this.#signOf(address) !== undefined;
  }

  /** The narrow paths that are reported to the operator: an outage alone does not explain them. */
  list(): readonly NarrowPath[] {
    return [...this.#signs.keys()].flatMap((address) => {
      const sign = this.#signOf(address);
      if (sign !== 'dropped-over-quic' && sign !== 'relinked') return [];
      return [{ address, isCertain: sign === 'dropped-over-quic' }];
    });
  }

  ended(address: string, carrier: CarrierName, { by, reason }: LinkClosed): void {
    if (reason === longPacketsReason) this.#note(address, 'dropped-over-quic');
    else if (carrier === 'tcp' && by === 'transport') this.#note(address, 'silent');
  }

  /**
   * Notes a failed dial. A failure other than a time-out shows that the peer or the network was gone, which
   * explains an earlier silence without a narrow path.
   */
  failed(address: string, { kind }: DialFailure): void {
    if (kind === 'timeout') this.#note(address, 'unanswered');
    else if (this.#signOf(address) === 'silent') this.#signs.delete(address);
  }

  connected(address: string, carrier: CarrierName): void {
    // A QUIC handshake consists of long datagrams, so its success shows that the path is not narrow.
    if (carrier === 'quic') this.#signs.delete(address);
    else if (this.#signOf(address) === 'silent') this.#note(address, 'relinked');
  }

  #signOf(address: string): Sign | undefined {
    const known = this.#signs.get(address);
    return known !== undefined && this.#monotonicMs() - known.atMs < keptMs ? known.sign : undefined;
  }

  #note(address: string, sign: Sign): void {
    if (this.#signOf(address) === 'dropped-over-quic') return;
    this.#signs.delete(address);
    this.#signs.set(address, { sign, atMs: this.#monotonicMs() });
    const [oldest = address] = this.#signs.keys();
    if (this.#signs.size > addressesMax) this.#signs.delete(oldest);
  }
}
