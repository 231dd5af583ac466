/**
 * The state that the parts of an endpoint share: the node's key, the limits, the registered protocols, and
 * all connections over QUIC and TCP.
 */
import { CarriedConnection, type ConnectionOptions } from './connection.ts';
import { HandshakeLimits } from './handshake-limits.ts';
import type { Identity } from './identity.ts';
import type { TransportLimits } from './limits.ts';
import type { TransportLog } from './log.ts';
import { ProtocolRegistry } from './protocol-registry.ts';
import { RefusalLog } from './refusal-log.ts';
import { SharedTimer } from './shared-timer.ts';
import type { CountedTimers } from './timers.ts';
import { TurnQueue } from './turn-queue.ts';

/**
 * QUIC's default `max_ack_delay`. Every retransmission time-out includes this delay (RFC 9002, section
 * 6.2.1), so no packet is retransmitted sooner.
 */
const acknowledgementDelayMsMax = 25;

interface CoreOptions {
  readonly identity: Identity;
  readonly limits: TransportLimits;
  readonly timers: CountedTimers;
  readonly log: TransportLog;
  protocolsChanged(): void;
}

type NewConnection = Pick<
  ConnectionOptions,
  'direction' | 'wire' | 'handshakeTimeoutMs' | 'established' | 'failed' | 'gone'
>;

let connectionCount = 0;

export class EndpointCore {
  readonly identity: Identity;
  readonly limits: TransportLimits;
  readonly timers: CountedTimers;
  readonly log: TransportLog;
  readonly protocols: ProtocolRegistry;
  readonly refusals: RefusalLog;
  readonly handshakes: HandshakeLimits;
  readonly #queue: TurnQueue<CarriedConnection>;
  readonly #unacknowledged: SharedTimer;
  readonly #refused = new Map<string, number>();
  readonly #connections = new Set<CarriedConnection>();
  readonly #lingering = new Set<CarriedConnection>();
  #someoneLeft: (() => void) | null = null;

  constructor({ identity, limits, timers, log, protocolsChanged }: CoreOptions) {
    const monotonicMs = () => timers.monotonicMs();
    this.identity = identity;
    this.limits = limits;
    this.timers = timers;
    this.log = log;
    this.protocols = new ProtocolRegistry({ limits, monotonicMs, changed: protocolsChanged });
    this.refusals = new RefusalLog({
      log,
      linesPerMinuteMax: limits.refusalLinesPerMinuteMax,
      monotonicMs,
    });
    this.handshakes = new HandshakeLimits(limits);
    this.#unacknowledged = new SharedTimer(timers, acknowledgementDelayMsMax);
    this.#queue = new TurnQueue((connection, error) => this.#attendFailed(connection, error));
  }

  /** How many connections and streams were refused, for each reason. */
  get refused(): { readonly [reason: string]: number } {
    return Object.fromEntries(this.#refused);
  }

  refuse(reason: string): void {
    this.#refused.set(reason, (this.#refused.get(reason) ?? 0) + 1);
  }

  /** Creates and tracks a connection whose handshake is about to begin. */
  connect(options: NewConnection & Partial<Pick<ConnectionOptions, 'ended'>>): CarriedConnection {
    connectionCount += 1;
    const connection = new CarriedConnection({
      ...options,
      id: `q${connectionCount}`,
      limits: this.limits,
      timers: this.timers,
      queue: this.#queue,
      unacknowledged: this.#unacknowledged,
      streamRefused: () => this.refuse('streams_max'),
      ended: (ended) => {
        this.protocols.remove(ended);
        options.ended?.(ended);
        this.#someoneLeft?.();
      },
      lingers: (lingering) => this.#linger(lingering),
      gone: (gone) => {
        this.#connections.delete(gone);
        this.#lingering.delete(gone);
        options.gone(gone);
      },
    });
    this.#connections.add(connection);
    return connection;
  }

  /** Resolves when no connection is open any more, or after `withinMs` at the latest. */
  async emptied(withinMs: number): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = this.timers.setTimeout(resolve, withinMs);
      const check = (): void => {
        if (this.protocols.all().length > 0) return;
        this.timers.clearTimeout(timer);
        resolve();
      };
      this.#someoneLeft = check;
      check();
    });
  }

  discardAll(end: Parameters<CarriedConnection['discard']>[0]): void {
    for (const connection of [...this.#connections]) connection.discard(end);
  }

  // t[impl limits.lingering]
  #linger(connection: CarriedConnection): void {
    this.#lingering.add(connection);
    const [oldest] = this.#lingering;
    if (this.#lingering.size > this.limits.lingeringMax)
      oldest?.discard({ by: 'us', code: null, reason: 'closed' });
  }

  /** Called when a handler of a connection has thrown an error. Logs it, and closes only that connection. */
  #attendFailed(connection: CarriedConnection, error: unknown): void {
    this.log.error(
      { error, connection: connection.id, alpn: connection.alpn },
      'a connection handler failed',
    );
    try {
      connection.fail();
    } catch (again) {
      this.log.error({ error: again, connection: connection.id }, 'a connection handler failed');
    }
  }
}
