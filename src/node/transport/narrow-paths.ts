/**
 * Remembers the addresses whose network path may drop long packets, which we call a narrow path. TCP dials to
 * those addresses use short segments.
 *
 * On a narrow path, a TCP connection falls silent at the first long line, because keep-alives wait behind
 * that line. This looks exactly like an outage, so every connection or dial that ends in silence counts as a
 * sign of a narrow path. A wrong guess costs only some extra headers, for a day at most.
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
  /** For each address, the latest evidence that its path drops long packets. The oldest entry comes first. */
  readonly #signs = new Map<string, { readonly sign: Sign; readonly atMs: number }>();

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  has(address: string): boolean {
    return this.#signOf(address) !== undefined;
  }

  /**
   * Lists the paths that are reported to the operator as dropping long packets. Paths that have merely been
   * silent are left out, because an outage would explain that as well.
   */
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
   * Records a failed dial. A time-out suggests that the path drops long packets. Any other failure shows that
   * the peer or the network is down. That also explains why an earlier connection fell silent, so the
   * suspicion from that silence is dropped.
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
