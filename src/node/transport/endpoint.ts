/**
 * The network endpoint of a node. There is only one, which all protocols and all dials share. It uses the
 * same addresses and ports for both carriers, QUIC and TCP. The carriers deliver inbound connections, `Gate`
 * admits them, and `Dialler` makes the outbound ones.
 */
import { errorCode } from '../../support/files/index.ts';
import type { DialFailure } from '../ports/transport.ts';
import { assert, closeCodes, isError } from '../protocol/index.ts';
import type { Result } from '../protocol/types.ts';
import type { Carrier } from './carrier.ts';
import { Dialler, shuttingDown } from './dialler.ts';
import { EndpointCore } from './endpoint-core.ts';
import { Gate } from './gate.ts';
import type { Identity } from './identity.ts';
import { resolveLimits, type TransportLimits } from './limits.ts';
import { isPortTaken, type ListenAddress, ListenError, parseListenAddress } from './listen-address.ts';
import { silentLog, type TransportLog } from './log.ts';
import { dialNamed } from './named-dial.ts';
import { parseProxy, proxyRule } from './tcp/proxy-tunnel.ts';
import { TcpCarrier } from './tcp/tcp-carrier.ts';
import { countTimers, systemTimers, type TransportTimers } from './timers.ts';
import type {
  CarrierName,
  DialTarget,
  Endpoint,
  EndpointStats,
  MissingCarrier,
  NarrowPath,
} from './types.ts';

export interface EndpointOptions {
  readonly identity: Identity;
  /**
   * The addresses to listen on, as `ip:port` or `[ip]:port`. There must be at least one, and at most
   * `listenMax`. Port 0 means any free port. `[::]` also accepts IPv4.
   */
  readonly listen: readonly string[];
  /** When false, QUIC is used neither to listen nor to dial. */
  readonly quic?: boolean;
  /** When false, TCP is used neither to listen nor to dial. */
  readonly tcp?: boolean;
  /**
   * An HTTP proxy, as `http://HOST:PORT`. All dials over TCP go through it, and it resolves their host names.
   */
  readonly proxy?: string | undefined;
  /**
   * True for an endpoint that only dials and serves no protocol. It does not listen on TCP, because a TCP
   * dial needs no listening socket.
   */
  readonly dialsOnly?: boolean;
  readonly limits?: Partial<TransportLimits>;
  readonly log?: TransportLog;
  readonly timers?: TransportTimers;
}

export const listenMax = 16;

/** How many times the endpoint tries to find a free UDP port whose number is also free on TCP. */
const freePortTriesMax = 16;

/**
 * Creates the endpoint: loads the code for QUIC and TCP, and binds the sockets. If an address cannot be
 * bound, it closes all sockets again and throws `ListenError`.
 */
export async function createEndpoint(options: EndpointOptions): Promise<Endpoint> {
  if (options.listen.length === 0 || options.listen.length > listenMax)
    throw new RangeError(`1 to ${listenMax} listen addresses`);
  const endpoint = new SharedEndpoint(options);
  try {
    await endpoint.start(options);
  } catch (error) {
    await endpoint.close();
    throw error;
  }
  return endpoint;
}

class SharedEndpoint implements Endpoint {
  readonly #core: EndpointCore;
  readonly #gate: Gate;
  readonly #dialler: Dialler;
  readonly #carriers: Carrier[] = [];
  readonly #listening: ListenAddress[] = [];
  missing: MissingCarrier[] = [];
  readonly #lookUps = new Set<(failure: DialFailure) => void>();
  readonly proxy: string | undefined;
  #closing: Promise<void> | null = null;

  constructor({ identity, limits, proxy, timers = systemTimers, log = silentLog }: EndpointOptions) {
    this.proxy = proxy;
    this.#core = new EndpointCore({
      identity,
      limits: resolveLimits(limits),
      timers: countTimers(timers),
      log,
      protocolsChanged: () => {
        for (const carrier of this.#carriers) carrier.protocolsChanged();
      },
    });
    this.#gate = new Gate(this.#core);
    this.#dialler = new Dialler(this.#core, this.#carriers, this.#listening);
  }

  get listening(): readonly string[] {
    return this.#listening.map(({ text }) => text);
  }

  get fingerprint(): string {
    return this.#core.identity.fingerprint;
  }

  get narrowPaths(): readonly NarrowPath[] {
    return this.#dialler.narrowPaths.list();
  }

  async start({ listen, quic = true, tcp = true, dialsOnly = false }: EndpointOptions): Promise<void> {
    const wanted = listen.map(parseListenAddress);
    if (quic) await this.#startQuic();
    if (tcp) this.#startTcp(!dialsOnly);
    else if (this.proxy !== undefined) throw new RangeError('a proxy needs TCP');
    if (this.#carriers.length === 0) throw new ListenError(this.#whyNoCarrier());
    for (const address of wanted) this.#listening.push(await this.#listen(address));
  }

  async #startQuic(): Promise<void> {
    const loaded = await loadQuic();
    if (loaded.ok) this.#carriers.push(new loaded.value.QuicCarrier(this.#core, this.#gate));
    else this.missing.push({ carrier: 'quic', kind: 'unavailable', detail: loaded.reason });
  }

  #startTcp(listens: boolean): void {
    const carrier = new TcpCarrier(this.#core, this.#gate, { listens });
    this.#carriers.push(carrier);
    if (this.proxy === undefined) return;
    const proxy = parseProxy(this.proxy);
    if (proxy === null) throw new RangeError(`the proxy ${proxyRule}`);
    this.#dialler.useProxy((to, handshake) => carrier.connectThrough(proxy, to, handshake));
  }

  #whyNoCarrier(): string {
    const [quic] = this.missing;
    if (quic === undefined) return 'QUIC and TCP are both switched off: switch one of them on';
    return `${quic.detail}, and TCP is switched off: switch TCP on`;
  }

  // t[impl listen.tcp]
  /**
   * Binds one address for both QUIC and TCP, with the same port number. If QUIC can bind it and TCP cannot,
   * the endpoint goes on without TCP at that address.
   */
  async #listen(wanted: ListenAddress): Promise<ListenAddress> {
    const [first, second] = this.#carriers;
    if (first === undefined) return wanted;
    for (let tries = 1; ; tries += 1) {
      const listening = await first.listen(wanted);
      try {
        await second?.listen(listening);
        return listening;
      } catch (error) {
        if (!(error instanceof ListenError)) throw error;
        if (wanted.address.port === 0 && isPortTaken(error) && tries < freePortTriesMax) {
          await first.release(listening);
          continue;
        }
        const detail = `${error.message}, and restart the node. Until then members that cannot use QUIC do not reach it there`;
        this.missing.push({ carrier: 'tcp', kind: 'port_taken', detail });
        return listening;
      }
    }
  }

  async moveTo(host: '0.0.0.0' | '[::]' | '127.0.0.1'): Promise<void> {
    const [old, ...others] = this.#listening;
    assert(old !== undefined && others.length === 0, 'an endpoint that moves has one address');
    // Release the old address first. The system cannot bind a wildcard address such as `0.0.0.0` while
    // another socket uses the same port.
    await Promise.all(this.#carriers.map((carrier) => carrier.release(old)));
    if (this.#closing !== null) return;
    this.missing = this.missing.filter(({ kind }) => kind !== 'port_taken');
    try {
      this.#listening[0] = await this.#listen(parseListenAddress(`${host}:${old.address.port}`));
    } catch (error) {
      await this.#listen(old);
      throw error;
    }
  }

  register(protocol: Parameters<Endpoint['register']>[0]): ReturnType<Endpoint['register']> {
    return this.#core.protocols.register(protocol);
  }

  dial(target: DialTarget, handler: Parameters<Endpoint['dial']>[1]): () => void {
    const timeout = target.lookUpMs && { timeoutMs: target.lookUpMs };
    // If there is a proxy, let it resolve host names, because a machine behind a proxy often cannot resolve
    // external names itself.
    if (this.proxy !== undefined || this.#closing !== null)
      return this.#dialler.dial({ ...target, ...timeout }, handler);
    return dialNamed(target, handler, {
      lookUps: this.#lookUps,
      dial: (...dial) => this.#dialler.dial(...dial),
      timers: this.#core.timers,
    });
  }

  carrierOf(connectionId: string): CarrierName | null {
    return this.#core.protocols.all().find(({ id }) => id === connectionId)?.carrier ?? null;
  }

  stats(): EndpointStats {
    const { protocols, timers, handshakes, refused } = this.#core;
    return {
      connections: protocols.all().length,
      connectionsByAlpn: protocols.countByAlpn(),
      connectionsByCarrier: protocols.countByCarrier(),
      handshakes: handshakes.inProgress + this.#dialler.inProgress,
      timers: timers.active(),
      retrying: handshakes.retrying,
      refused,
    };
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  // t[impl close.shutdown]
  async #close(): Promise<void> {
    const { protocols, limits } = this.#core;
    this.#dialler.close();
    for (const fail of [...this.#lookUps]) fail(shuttingDown);
    this.#gate.close();
    for (const connection of protocols.all()) connection.close(closeCodes.shuttingDown, 'the node stops');
    await this.#core.emptied(limits.shutdownMs);
    await Promise.all(this.#carriers.map((carrier) => carrier.flushed()));
    this.#core.discardAll({ by: 'us', code: closeCodes.shuttingDown, reason: 'the node stops' });
    await Promise.all(this.#carriers.map((carrier) => carrier.close()));
  }
}

type QuicModule = typeof import('./quic/quic-carrier.ts');

let loading: Promise<Result<QuicModule, string>> | null = null;

// t[impl carrier.optional]
/**
 * Loads the optional QUIC package, which has binaries for some systems only. It is loaded when an endpoint
 * starts, so that programs without an endpoint do not need it. Returns the carrier's module, or the reason
 * why this machine has no QUIC. Each process tries only once.
 */
function loadQuic(): Promise<Result<QuicModule, string>> {
  loading ??= load();
  return loading;
}

async function load(): Promise<Result<QuicModule, string>> {
  try {
    await import('@matrixai/quic/native/index.js');
  } catch (error) {
    return { ok: false, reason: whyNot(error) };
  }
  return { ok: true, value: await import('./quic/quic-carrier.ts') };
}

function whyNot(error: unknown): string {
  const code = errorCode(error);
  if (code === 'ERR_MODULE_NOT_FOUND') return 'the package @matrixai/quic is not installed';
  // The binary exists but does not load, for example because the system's C library is too old. The loader's
  // message says which version is missing.
  if (code === 'ERR_DLOPEN_FAILED' && isError(error))
    return `the binary of @matrixai/quic does not run on this system: ${error.message.split('\n')[0]}`;
  // The QUIC package has a binary for every x64 system. So if none was found on x64, this program has
  // probably been bundled. A bundler breaks the code with which the package locates its binary.
  if (process.arch === 'x64')
    return 'the binary of @matrixai/quic was not found: if this program is bundled, mark grove-node as external. Otherwise install it again';
  return `the package @matrixai/quic has no binary for ${process.platform} on ${process.arch}`;
}
