/**
 * Remembers the addresses whose network path may drop long packets. We call such a path narrow. TCP dials to
 * those addresses use short segments.
 *
 * On a narrow path, a TCP connection falls silent at the first long message, because that message never
 * arrives and the keep-alives are queued behind it. This looks exactly like an outage. So every TCP
 * connection or dial that ends in silence counts as a sign of a narrow path. A wrong guess costs only some
 * extra packet headers, for a day at most.
 */
import type { DialFailure, LinkClosed } from '../ports/transport.ts';
import { longPacketsReason } from './close-reasons.ts';
import type { CarrierName, NarrowPath } from './types.ts';

/**
 * The evidence that a network path drops long packets:
 * - `dropped-over-quic`: QUIC noticed that long datagrams were lost.
 * - `silent`: a TCP connection ended without a close message.
 * - `relinked`: a TCP connection ended without a close message, but the next dial succeeded.
 * - `unanswered`: a dial timed out.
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
   * Lists the paths that seem to drop long packets, for the operator. A path is left out if the only evidence
   * is that the peer did not answer, because an outage would explain that just as well.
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
   * Records a failed dial. A time-out is a sign that the path drops long packets. Any other failure means
   * that the peer or the network is down. Such an outage also explains why an earlier connection to this
   * address fell silent, so that silence no longer counts as a sign.
   */
  failed(address: string, { kind }: DialFailure): void {
    if (kind === 'timeout') this.#note(address, 'unanswered');
    else if (this.#signOf(address) === 'silent') this.#signs.delete(address);
  }

  connected(address: string, carrier: CarrierName): void {
    // A QUIC handshake consists of long datagrams, so its success shows that the path does not drop them.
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
