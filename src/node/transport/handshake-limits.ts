/**
 * Limits handshakes in progress. Above a threshold, or above a few from one address, a client has to answer a
 * retry first, which proves its address. Proven addresses have a higher limit, because a whole site may share
 * one address.
 */
import type { TransportLimits } from './limits.ts';

export type HandshakeAdmission = 'accept' | 'retry';

interface Handshake {
  /** Frees the handshake's place. Idempotent. */
  release(): void;
  readonly group: string;
  readonly proven: boolean;
  /** Ends the handshake, because another one gets its place. */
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

  /** True while every unproven address has to answer a retry. */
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
   * Reserves a place for a handshake, and returns the function that frees it. When no place is free, the
   * oldest handshake is dropped. Honest handshakes finish within two round trips, so a flood cannot block
   * them, whichever protocol they request.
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
 * Changes a count. A key is deleted at zero, so that the maps grow no larger than the handshakes in progress.
 */
function add(counts: Map<string, number>, key: string, difference: number): void {
  const count = countOf(counts, key) + difference;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
