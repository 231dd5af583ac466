/**
 * The protocols that an endpoint serves, distinguished by their ALPN names. Each protocol has its own trusted
 * keys, limits and connections.
 */
import { assert, closeCodes } from '../protocol/index.ts';
import type { CarriedConnection } from './connection.ts';
import type { TransportLimits } from './limits.ts';
import type { ProtocolRegistration, Registration } from './types.ts';

/**
 * Why a connection is refused. `code` and `reason` are sent to the peer, and `counter` names the statistic
 * that counts the refusal.
 */
export interface ConnectionRefusal {
  readonly code: number;
  readonly reason: string;
  readonly counter: 'untrusted' | 'connections_max' | 'fingerprint_max';
}

interface RegistryOptions {
  readonly limits: TransportLimits;
  monotonicMs(): number;
  /** Called when a protocol has been registered or unregistered. */
  changed(): void;
}

interface Entry {
  readonly protocol: ProtocolRegistration;
  readonly connections: Set<CarriedConnection>;
  /**
   * Counts the calls of `recheck`, so that a dial can notice that the set of trusted keys changed while it
   * was in progress.
   */
  rechecks: number;
}

export class ProtocolRegistry {
  readonly #options: RegistryOptions;
  readonly #entries = new Map<string, Entry>();
  /**
   * The connections whose protocol is not registered. Either this endpoint uses the protocol only as a
   * client, or the protocol was unregistered while the connection was open.
   */
  readonly #others = new Set<CarriedConnection>();

  constructor(options: RegistryOptions) {
    this.#options = options;
  }

  get alpns(): readonly string[] {
    return [...this.#entries.keys()];
  }

  /**
   * The highest stream limit among the registered protocols. QUIC uses it for every inbound connection,
   * because it must set the limit before it knows which protocol the client wants.
   */
  get streamsMax(): number {
    return Math.max(0, ...[...this.#entries.values()].map((entry) => entry.protocol.streamsPerConnectionMax));
  }

  register(protocol: ProtocolRegistration): Registration {
    assert(!this.#entries.has(protocol.alpn), `${protocol.alpn} is registered once`);
    assert(protocol.connectionsMax > 0 && protocol.streamsPerConnectionMax > 0, 'limits are positive');
    const entry: Entry = { protocol, connections: new Set(), rechecks: 0 };
    this.#entries.set(protocol.alpn, entry);
    this.#options.changed();
    return {
      recheck: () => recheck(entry),
      unregister: () => {
        if (this.#entries.get(protocol.alpn) !== entry) return;
        this.#entries.delete(protocol.alpn);
        for (const connection of entry.connections) this.#others.add(connection);
        entry.connections.clear();
        this.#options.changed();
      },
    };
  }

  // t[impl trust.per-protocol]
  /**
   * Decides whether to accept an inbound connection, after the handshake has proved the peer's key. Returns
   * the protocol that will handle the connection, or the reason for refusing it.
   */
  judge(
    alpn: string,
    fingerprint: string,
    address?: string,
  ): { protocol: ProtocolRegistration } | { refusal: ConnectionRefusal } {
    const entry = this.#entries.get(alpn);
    if (entry === undefined) {
      return {
        refusal: {
          code: closeCodes.busy,
          reason: 'this protocol was switched off',
          counter: 'connections_max',
        },
      };
    }
    const verdict = entry.protocol.trust(fingerprint, address);
    if (verdict !== null) return { refusal: { ...verdict, counter: 'untrusted' } };
    const refusal = this.#overLimit(entry, fingerprint);
    return refusal === null ? { protocol: entry.protocol } : { refusal };
  }

  // t[impl limits.per-fingerprint] t[impl limits.budgets]
  #overLimit(entry: Entry, fingerprint: string): ConnectionRefusal | null {
    const { protocol, connections } = entry;
    const { limits } = this.#options;
    const inbound = [...connections].filter((connection) => connection.direction === 'inbound');
    const same = inbound.filter((connection) => connection.fingerprint === fingerprint);
    const perFingerprintMax = protocol.connectionsPerFingerprintMax ?? limits.connectionsPerFingerprintMax;
    if (same.length >= perFingerprintMax) {
      const quietest = same.reduce((left, right) => (left.heardAt <= right.heardAt ? left : right));
      if (this.#options.monotonicMs() - quietest.heardAt < limits.silentMs) {
        const reason = `already ${same.length} connections from this key`;
        return { code: closeCodes.busy, reason, counter: 'fingerprint_max' };
      }
      // Replace the silent connection with the new one. The peer has probably restarted, and left the old
      // connection behind.
      quietest.closeNow(closeCodes.duplicate, 'replaced by a newer connection');
      return null;
    }
    if (inbound.length < (protocol.connectionsMaxFor?.(fingerprint) ?? protocol.connectionsMax)) return null;
    return { code: closeCodes.busy, reason: 'too many connections', counter: 'connections_max' };
  }

  add(connection: CarriedConnection): void {
    (this.#entries.get(connection.alpn)?.connections ?? this.#others).add(connection);
  }

  remove(connection: CarriedConnection): void {
    this.#entries.get(connection.alpn)?.connections.delete(connection);
    this.#others.delete(connection);
  }

  rechecksOf(alpn: string): number {
    return this.#entries.get(alpn)?.rechecks ?? 0;
  }

  /**
   * Checks at the end of a dial that the peer is still trusted. Normally it is enough that the peer has the
   * expected fingerprint. But if the set of trusted keys changed during the dial, the protocol is asked
   * again. If it now refuses the peer, the connection is closed.
   */
  stillTrusted(connection: CarriedConnection, rechecksBefore: number): boolean {
    const entry = this.#entries.get(connection.alpn);
    if (entry === undefined || entry.rechecks === rechecksBefore) return true;
    const verdict = entry.protocol.trust(connection.fingerprint);
    if (verdict !== null) connection.closeNow(verdict.code, verdict.reason);
    return verdict === null;
  }

  all(): readonly CarriedConnection[] {
    return [...[...this.#entries.values()].flatMap((entry) => [...entry.connections]), ...this.#others];
  }

  countByCarrier(): { readonly quic: number; readonly tcp: number } {
    const counts = { quic: 0, tcp: 0 };
    for (const { carrier } of this.all()) counts[carrier] += 1;
    return counts;
  }

  countByAlpn(): { readonly [alpn: string]: number } {
    const counts: { [alpn: string]: number } = {};
    for (const alpn of this.#entries.keys()) counts[alpn] = 0;
    for (const connection of this.all()) counts[connection.alpn] = (counts[connection.alpn] ?? 0) + 1;
    return counts;
  }
}

// t[impl trust.recheck]
function recheck(entry: Entry): void {
  entry.rechecks += 1;
  for (const connection of entry.connections) {
    const verdict = entry.protocol.trust(connection.fingerprint);
    if (verdict !== null) connection.closeUnheard(verdict.code, verdict.reason);
  }
}
