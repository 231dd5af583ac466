/**
 * Dials other nodes. Each dial asks for one protocol, and expects one fingerprint.
 *
 * A dial races QUIC against TCP, and the first connection wins. Normally QUIC starts first, and TCP a moment
 * later. If QUIC lost the last race to the same address, both start together. If the path to the address has
 * dropped long datagrams, TCP starts first, and QUIC only after half of the dial's time-out.
 */
import type { DialFailure, LinkClosed } from '../ports/transport.ts';
import { closeCodes, parseAddress, printable } from '../protocol/index.ts';
import type { Carrier, WireTarget } from './carrier.ts';
import { dialFailureOf, longPacketsReason, notOfferedIn } from './close-reasons.ts';
import type { CarriedConnection } from './connection.ts';
import type { EndpointCore } from './endpoint-core.ts';
import { chooseSource, type ListenAddress } from './listen-address.ts';
import { NarrowPaths } from './narrow-paths.ts';
import { type HostPort, parseHostPort } from './tcp/proxy-tunnel.ts';
import type { CarrierName, DialTarget, EndpointDialHandler } from './types.ts';
import type { Wire } from './wire.ts';

type Handshake = Pick<WireTarget, 'alpn' | 'isUnpinned' | 'unreachable'>;

/** Begins a handshake over TCP through the proxy. */
type ProxyDial = (to: HostPort, handshake: Handshake) => Wire;

/** One way to connect to the dialled address: over QUIC, or over TCP (directly or through the proxy). */
interface Route {
  readonly name: CarrierName;
  connect(handshake: Handshake): Wire;
}

/** The part of a dial that uses one carrier, QUIC or TCP. */
interface Attempt {
  readonly carrier: Route;
  /**
   * Why the attempt failed, for example because the peer had the wrong fingerprint. If this is null, the
   * failure is derived from the connection's close reason.
   */
  failure: DialFailure | null;
}

export const shuttingDown: DialFailure = {
  kind: 'shutting_down',
  code: null,
  detail: 'this node is stopping',
};
const cancelled: LinkClosed = { by: 'us', code: closeCodes.ok, reason: 'cancelled' };
/** Whether a dial tries TCP after QUIC, together with it, or before it. */
type TcpStart = 'later' | 'together' | 'first';
/**
 * The dialler remembers the addresses at which TCP should start before QUIC or together with it. Beyond this
 * many addresses, it forgets the least recently used one.
 */
const tcpAddressesMax = 1_024;

export class Dialler {
  readonly narrowPaths: NarrowPaths;
  readonly #core: EndpointCore;
  /**
   * The carriers, in the order in which a dial starts them. The endpoint fills the list before the first
   * dial.
   */
  readonly #carriers: readonly Carrier[];
  readonly #sources: readonly ListenAddress[];
  readonly #pending = new Set<Dial>();
  readonly #tcpStarts = new Map<string, TcpStart>();
  #proxied: ProxyDial | null = null;
  #closed = false;

  constructor(core: EndpointCore, carriers: readonly Carrier[], sources: readonly ListenAddress[]) {
    this.#core = core;
    this.#carriers = carriers;
    this.#sources = sources;
    this.narrowPaths = new NarrowPaths(() => core.timers.monotonicMs());
  }

  get inProgress(): number {
    return this.#pending.size;
  }

  /** From now on, every dial over TCP goes through this proxy. */
  useProxy(proxied: ProxyDial): void {
    this.#proxied = proxied;
  }

  /** Starts a dial, and returns a function that cancels it. */
  dial(target: DialTarget, callbacks: EndpointDialHandler): () => void {
    const routes = this.#routesTo(target);
    if ('kind' in routes) {
      let isCancelled = false;
      queueMicrotask(() => {
        if (!isCancelled) callbacks.failed(routes);
      });
      return () => {
        isCancelled = true;
      };
    }
    const tcpStart = this.#tcpStarts.get(target.address) ?? 'later';
    const dial = new Dial(this.#core, routes, target, {
      connected: (connection, carrier) => {
        this.#pending.delete(dial);
        if (carrier.name === 'quic') this.#tcpStarts.delete(target.address);
        else this.#remember(target.address, tcpStart === 'first' ? 'first' : 'together');
        this.narrowPaths.connected(target.address, carrier.name);
        callbacks.connected(connection);
      },
      failed: (failure) => {
        this.#pending.delete(dial);
        this.narrowPaths.failed(target.address, failure);
        callbacks.failed(failure);
      },
      // t[impl carrier.long-datagrams]
      ended: ({ end, carrier }) => {
        // Record whether the path seems to drop long packets, so that later dials use short TCP segments.
        // Skip this behind a proxy. Our segment size applies only as far as the proxy, and not to the path
        // from the proxy to the peer.
        if (end !== null && this.#proxied === null) this.narrowPaths.ended(target.address, carrier, end);
        if (end?.reason === longPacketsReason) this.#remember(target.address, 'first');
      },
    });
    this.#pending.add(dial);
    dial.start(tcpStart);
    return () => {
      this.#pending.delete(dial);
      dial.settle();
    };
  }

  close(): void {
    this.#closed = true;
    for (const dial of [...this.#pending]) dial.fail(shuttingDown);
  }

  // t[impl dial.failures]
  #routesTo({ address: text }: DialTarget): readonly Route[] | DialFailure {
    const { dialsMax } = this.#core.limits;
    if (this.#closed) return shuttingDown;
    const to = parseHostPort(text);
    if (to === null) return invalidAddress(text);
    if (this.#pending.size >= dialsMax) {
      return { kind: 'unreachable', code: null, detail: `${dialsMax} dials are under way already` };
    }
    const direct = this.#directRoutes(text);
    const proxied = this.#proxied;
    if (proxied === null) return direct;
    const quic = 'kind' in direct ? [] : direct.filter(({ name }) => name === 'quic');
    return [...quic, { name: 'tcp', connect: (handshake) => proxied(to, handshake) }];
  }

  #directRoutes(text: string): readonly Route[] | DialFailure {
    const address = parseAddress(text);
    if (address === null) return invalidAddress(text);
    const choice = chooseSource(this.#sources, address);
    if ('detail' in choice) return { kind: 'unreachable', code: null, detail: choice.detail };
    const isNarrow = this.narrowPaths.has(text);
    return this.#carriers.map((carrier) => ({
      name: carrier.name,
      connect: (handshake) => carrier.connect({ ...handshake, address, source: choice.source, isNarrow }),
    }));
  }

  #remember(address: string, start: TcpStart): void {
    this.#tcpStarts.delete(address);
    this.#tcpStarts.set(address, start);
    const [oldest = address] = this.#tcpStarts.keys();
    if (this.#tcpStarts.size > tcpAddressesMax) this.#tcpStarts.delete(oldest);
  }
}

interface DialEnd {
  connected(connection: CarriedConnection, carrier: Route): void;
  failed(failure: DialFailure): void;
  /** Called when the connection that the dial made has ended. */
  ended(connection: CarriedConnection): void;
}

// t[impl dial.carriers]
/**
 * One dial, which tries QUIC, TCP or both. It calls either `connected` or `failed`, once, unless it is
 * cancelled first.
 */
class Dial {
  readonly #core: EndpointCore;
  readonly #target: DialTarget;
  readonly #end: DialEnd;
  readonly #rechecks: number;
  readonly #deadline: number;
  readonly #waiting: Route[];
  readonly #attempts = new Map<CarriedConnection, Attempt>();
  readonly #failures: { readonly carrier: Route; readonly failure: DialFailure }[] = [];
  #timer: unknown = null;
  #settled = false;

  constructor(core: EndpointCore, routes: readonly Route[], target: DialTarget, end: DialEnd) {
    this.#core = core;
    this.#waiting = [...routes];
    this.#target = target;
    this.#end = end;
    this.#rechecks = core.protocols.rechecksOf(target.alpn);
    this.#deadline = core.timers.monotonicMs() + (target.timeoutMs ?? core.limits.dialTimeoutMs);
  }

  start(tcp: TcpStart): void {
    const { timers, limits } = this.#core;
    if (tcp === 'first') this.#waiting.reverse();
    const headStartMs =
      tcp === 'first' ? (this.#deadline - timers.monotonicMs()) / 2 : limits.secondCarrierMs;
    this.#startNext();
    if (tcp === 'together') this.#startNext();
    else if (this.#waiting.length > 0) this.#timer = timers.setTimeout(() => this.#startNext(), headStartMs);
  }

  fail(failure: DialFailure): void {
    if (this.#settled) return;
    this.settle();
    this.#end.failed(failure);
  }

  /** Stops every attempt except the one that connected. */
  settle(winner: CarriedConnection | null = null): void {
    this.#settled = true;
    this.#core.timers.clearTimeout(this.#timer);
    for (const connection of [...this.#attempts.keys()])
      if (connection !== winner) connection.discard(cancelled);
  }

  #startNext(): void {
    const carrier = this.#waiting.shift();
    const leftMs = this.#deadline - this.#core.timers.monotonicMs();
    if (carrier === undefined || this.#settled || leftMs <= 0) return;
    const attempt: Attempt = { carrier, failure: null };
    const wire = carrier.connect({
      alpn: this.#target.alpn,
      isUnpinned: this.#target.fingerprint === null,
      unreachable: (code, detail) => {
        attempt.failure ??=
          detail === undefined
            ? unreachable(this.#target.address, code)
            : { kind: 'unreachable', code: null, detail };
        if (!this.#settled) connection.giveUp(cancelled);
      },
    });
    const connection = this.#core.connect({
      direction: 'outbound',
      wire,
      handshakeTimeoutMs: leftMs,
      established: (established) => this.#established(attempt, established),
      failed: (end) => this.#attemptFailed(connection, attempt, attempt.failure ?? dialFailureOf(end)),
      ended: this.#end.ended,
      gone: () => this.#attempts.delete(connection),
    });
    this.#attempts.set(connection, attempt);
  }

  #attemptFailed(connection: CarriedConnection, { carrier }: Attempt, failure: DialFailure): void {
    this.#attempts.delete(connection);
    if (this.#settled) return;
    this.#failures.push({ carrier, failure });
    if (isAnswer(carrier, failure)) {
      this.fail(failure);
      return;
    }
    this.#core.timers.clearTimeout(this.#timer);
    this.#startNext();
    if (this.#attempts.size === 0) this.fail(this.#whyAllFailed());
  }

  /** Combines the errors of the QUIC attempt and the TCP attempt into one failure. */
  #whyAllFailed(): DialFailure {
    const [first, second] = [...this.#failures].sort((one) => (one.carrier.name === 'quic' ? -1 : 1));
    if (first === undefined) return { kind: 'timeout', code: null, detail: 'nobody answered in time' };
    if (second === undefined || second.failure.detail === first.failure.detail) return first.failure;
    return {
      ...first.failure,
      ...notOfferedIn([second.failure]),
      detail: `${first.failure.detail}; over TCP: ${second.failure.detail}`,
    };
  }

  // t[impl dial.pinned]
  #established(attempt: Attempt, connection: CarriedConnection): void {
    const { alpn, fingerprint } = connection;
    const target = this.#target;
    if (alpn !== target.alpn) {
      attempt.failure = { kind: 'tls', code: null, detail: `the peer did not agree to ${target.alpn}` };
      connection.closeNow(closeCodes.protocolError, 'no common protocol');
      return;
    }
    if (target.fingerprint !== null && target.fingerprint !== fingerprint) {
      const detail = `${target.address} answered with the fingerprint ${fingerprint}, not ${printable(target.fingerprint, 64)}`;
      const isOwn = fingerprint === this.#core.identity.fingerprint;
      attempt.failure = isOwn
        ? ownAddress(target.address)
        : { kind: 'wrong_fingerprint', code: null, detail };
      connection.closeNow(closeCodes.unauthorised, 'another fingerprint was expected');
      return;
    }
    if (!this.#core.protocols.stillTrusted(connection, this.#rechecks)) {
      const detail = 'the peer lost its trust while it was dialled';
      attempt.failure = { kind: 'refused', code: null, detail };
      return;
    }
    this.settle(connection);
    this.#attempts.delete(connection);
    connection.admit(this.#core.limits.serverStreamsMax);
    this.#core.protocols.add(connection);
    this.#end.connected(connection, attempt.carrier);
  }
}

/**
 * Whether a failed connection attempt did reach a Grove node. There is then no point in trying TCP instead of
 * QUIC, or the reverse, because that would reach the same node. A failed TLS handshake over TCP does not
 * count. Many other programs speak TLS, and some networks intercept connections.
 */
function isAnswer({ name }: Route, { kind }: DialFailure): boolean {
  return kind === 'wrong_fingerprint' || kind === 'refused' || (kind === 'tls' && name === 'quic');
}

// t[impl dial.own-address]
function ownAddress(address: string): DialFailure {
  const detail = `${address} is this node's own address, so it dialled itself. Containers on different hosts often have the same one: start the other node with \`--advertise ADDRESS\` (SEEDLING_ADVERTISE), an address at which this node reaches it`;
  return { kind: 'wrong_fingerprint', code: null, detail, isOwnAddress: true };
}

function invalidAddress(text: string): DialFailure {
  const shown = printable(text, 64);
  const detail = `${shown} cannot be dialled: write an IP address and a port, 192.0.2.7:7891 or [2001:db8::7]:7891`;
  return { kind: 'invalid_address', code: null, detail };
}

function unreachable(address: string, code: string): DialFailure {
  const meaning: { readonly [code: string]: string } = {
    ENETUNREACH: 'there is no route to that network',
    EHOSTUNREACH: 'there is no route to that host',
    EADDRNOTAVAIL: 'no local address can reach it',
    EINVAL: 'the listen address cannot reach it (a loopback address reaches only this machine)',
    EACCES: 'a local firewall forbids it',
    EPERM: 'a local firewall forbids it',
    ECONNREFUSED: 'no program listens there',
    ETIMEDOUT: 'nobody answered',
  };
  return {
    kind: 'unreachable',
    code: null,
    detail: `cannot send to ${address}: ${meaning[code] ?? code} (${code})`,
  };
}
