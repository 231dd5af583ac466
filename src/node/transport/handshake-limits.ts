/**
 * Limits the number of inbound handshakes in progress. When there are many in total, or a few from one
 * address, a new client must first answer a QUIC Retry packet. The answer proves that the client's source
 * address is not spoofed. An address that has been proven in this way has a higher limit, because a whole
 * site may share one address.
 */
import type { TransportLimits } from './limits.ts';

export type HandshakeAdmission = 'accept' | 'retry';

interface Handshake {
  /** Stops counting the handshake against the limits. Idempotent. */
  release(): void;
  readonly group: string;
  readonly proven: boolean;
  /** Aborts the handshake to make room for a newer one. */
  readonly evict: () => void;
}

export class HandshakeLimits {
  readonly #limits: TransportLimits;
  /** The handshakes in progress, oldest first. */
  readonly #handshakes = new Set<Handshake>();
  readonly #unproven = new Map<string, number>();
  readonly #proven = new Map<string, number>();

  constructor(limits: TransportLimits) {
    this.#limits = limits;
  }

  get inProgress(): number {
    return this.#handshakes.size;
  }

  /**
   * True while so many handshakes are in progress that every new client must first prove its address by
   * answering a QUIC Retry packet.
   */
  get retrying(): boolean {
    return this.#handshakes.size >= this.#limits.retryThreshold;
  }

  // t[impl limits.retry]
  judge(host: string, proven: boolean): HandshakeAdmission {
    if (proven) return 'accept';
    const crowded =
      countOf(this.#unproven, addressGroup(host)) >= this.#limits.handshakesPerUnprovenAddressMax;
    return this.retrying || crowded ? 'retry' : 'accept';
  }

  // t[impl limits.handshakes]
  /**
   * Counts a new handshake against the limits, and returns the function to call when it ends. If a limit is
   * reached, the oldest handshake is dropped to make room. An honest handshake finishes within two round
   * trips, before it becomes the oldest. So a flood of handshakes cannot lock out honest clients of any
   * protocol.
   */
  start(host: string, proven: boolean, evict: () => void): () => void {
    const group = addressGroup(host);
    const counts = proven ? this.#proven : this.#unproven;
    if (proven && countOf(counts, group) >= this.#limits.handshakesPerProvenAddressMax) {
      this.#evictOldest((other) => other.proven && other.group === group);
    }
    if (this.#handshakes.size >= this.#limits.handshakesMax) this.#evictOldest(() => true);
    const handshake: Handshake = {
      group,
      proven,
      evict,
      release: () => {
        if (this.#handshakes.delete(handshake)) add(counts, group, -1);
      },
    };
    this.#handshakes.add(handshake);
    add(counts, group, 1);
    return handshake.release;
  }

  #evictOldest(matches: (handshake: Handshake) => boolean): void {
    for (const handshake of this.#handshakes) {
      if (!matches(handshake)) continue;
      handshake.release();
      handshake.evict();
      return;
    }
  }
}

/**
 * Returns the key under which a host's handshakes are counted. A whole /64 of IPv6 counts as one address,
 * because one customer usually holds all of it.
 */
export function addressGroup(host: string): string {
  if (!host.includes(':')) return host;
  const [head = '', tail = ''] = host.split('::');
  const headGroups = head === '' ? [] : head.split(':');
  const tailGroups = tail === '' ? [] : tail.split(':');
  const zeros = Array<string>(Math.max(0, 8 - headGroups.length - tailGroups.length)).fill('0');
  return [...headGroups, ...(host.includes('::') ? zeros : []), ...tailGroups].slice(0, 4).join(':');
}

function countOf(counts: ReadonlyMap<string, number>, key: string): number {
  return counts.get(key) ?? 0;
}

/**
 * Adds `difference` to the count for `key`. A count of zero is deleted, so that the map never has more
 * entries than there are handshakes in progress.
 */
function add(counts: Map<string, number>, key: string, difference: number): void {
  const count = countOf(counts, key) + difference;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
