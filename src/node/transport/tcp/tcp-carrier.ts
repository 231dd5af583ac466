/**
 * Makes and accepts connections with TLS 1.3 over TCP, for machines without QUIC and networks that block UDP.
 * It uses the same certificates, protocol names and ports as QUIC. A completed TCP connection proves the
 * client's address, so nothing like QUIC's Retry packet is needed.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { SecureContext, TLSSocket as SecureSocket } from 'node:tls';
import type { Carrier, WireTarget } from '../carrier.ts';
import type { EndpointCore } from '../endpoint-core.ts';
import type { Gate } from '../gate.ts';
import { hostOfSocketHost, type ListenAddress, listenAddress, listenError } from '../listen-address.ts';
import { type HostPort, type HttpProxy, ProxyTunnel } from './proxy-tunnel.ts';
import { socketWithShortSegments } from './short-segments.ts';
import { TlsWire } from './tls-wire.ts';

// Load `node:tls` on demand, because most commands do not need it. An `import` would also load all root
// certificates, which no link needs.
const tls = () => process.getBuiltinModule('node:tls');

export class TcpCarrier implements Carrier {
  readonly name = 'tcp';
  readonly #core: EndpointCore;
  readonly #gate: Gate;
  readonly #listens: boolean;
  readonly #servers = new Map<string, Server>();
  readonly #wires = new Set<TlsWire>();
  #context: SecureContext | null = null;

  constructor(core: EndpointCore, gate: Gate, options: { readonly listens: boolean }) {
    this.#core = core;
    this.#gate = gate;
    this.#listens = options.listens;
  }

  async listen(wanted: ListenAddress): Promise<ListenAddress> {
    if (!this.#listens) return wanted;
    const server = createServer({ noDelay: true }, (socket) => this.#accept(socket));
    const { ip: host, port, family } = wanted.address;
    server.listen({ host, port, exclusive: true, ipv6Only: family === 6 && !wanted.dualStack });
    await once(server, 'listening').catch((cause: Error) => {
      throw listenError(wanted, cause);
    });
    server.on('error', (error) =>
      this.#core.log.warn({ error: error.message, listen: wanted.text }, 'TCP socket error'),
    );
    const listening = listenAddress(wanted.address, (server.address() as AddressInfo).port);
    this.#servers.set(listening.text, server);
    return listening;
  }

  async release({ text }: ListenAddress): Promise<void> {
    const server = this.#servers.get(text);
    this.#servers.delete(text);
    // Do not wait for the callback of `close`, which comes only when all connections have ended. The port is
    // free at once.
    server?.close();
  }

  protocolsChanged(): void {
    // There is nothing to update, because each handshake reads the current protocols.
  }

  // t[impl dial.socket]
  connect({ alpn, address, source, isUnpinned, isNarrow, unreachable }: WireTarget): TlsWire {
    const isAnywhere = source.address.kind === 'unspecified';
    const raw = (isNarrow === true ? socketWithShortSegments(address.family) : null) ?? new Socket();
    raw.setNoDelay().connect({
      host: address.ip,
      port: address.port,
      ...(isAnywhere ? {} : { localAddress: source.address.ip }),
    });
    const ownPort = this.#listens && isUnpinned !== true ? source.address.port : 0;
    const ends = { host: address.ip, port: address.port, ownPort };
    return this.#wire({ socket: this.#secure(raw, alpn), raw, direction: 'outbound', ...ends, unreachable });
  }

  // t[impl dial.proxy]
  /**
   * Dials through an HTTP proxy. The peer sees the proxy's address, so this node does not send its listening
   * port.
   */
  connectThrough(
    proxy: HttpProxy,
    to: HostPort,
    { alpn, unreachable }: Pick<WireTarget, 'alpn' | 'unreachable'>,
  ): TlsWire {
    const raw = new ProxyTunnel(proxy, to);
    return this.#wire({ socket: this.#secure(raw, alpn), raw, direction: 'outbound', ...to, unreachable });
  }

  #secure(raw: Duplex, alpn: string): SecureSocket {
    const socket = tls().connect({
      socket: raw,
      secureContext: this.#secureContext(),
      ALPNProtocols: [alpn],
      // Do not let Node verify the certificate, because its names, dates and issuer do not matter. The key in
      // it is checked after the handshake.
      rejectUnauthorized: false,
    });
    raw.on('error', (error) => socket.destroy(error));
    socket.on('close', () => raw.destroy());
    return socket;
  }

  async flushed(): Promise<void> {
    const { timers, limits } = this.#core;
    await new Promise<void>((resolve) => {
      const timer = timers.setTimeout(resolve, limits.closeFlushMs);
      void Promise.all([...this.#wires].map((wire) => wire.flushed())).then(() => {
        timers.clearTimeout(timer);
        resolve();
      });
    });
  }

  async close(): Promise<void> {
    await Promise.all(
      [...this.#servers.values()].map((server) => new Promise((resolve) => server.close(resolve))),
    );
  }

  #accept(raw: Socket): void {
    const { protocols } = this.#core;
    const { remoteAddress, remotePort } = raw;
    // A socket has no remote address if the client has already disconnected.
    if (this.#gate.isClosed || protocols.alpns.length === 0 || remoteAddress === undefined) {
      raw.destroy();
      return;
    }
    // t[impl tls.mutual]
    const socket = new (tls().TLSSocket)(raw, {
      isServer: true,
      secureContext: this.#secureContext(),
      requestCert: true,
      rejectUnauthorized: true,
      ALPNProtocols: [...protocols.alpns],
    });
    raw.on('error', (error) => socket.destroy(error));
    const host = hostOfSocketHost(remoteAddress);
    this.#gate.begin(
      this.#wire({ socket, raw, direction: 'inbound', host, port: remotePort ?? 0 }),
      host,
      true,
    );
  }

  #wire(options: Omit<ConstructorParameters<typeof TlsWire>[0], 'limits' | 'timers' | 'gone'>): TlsWire {
    const { limits, timers } = this.#core;
    const wire: TlsWire = new TlsWire({
      ...options,
      limits,
      timers,
      gone: () => this.#wires.delete(wire),
    });
    this.#wires.add(wire);
    return wire;
  }

  #secureContext(): SecureContext {
    const { privateKey, certificate } = this.#core.identity;
    this.#context ??= tls().createSecureContext({
      key: privateKey.export({ format: 'pem', type: 'pkcs8' }),
      cert: certificate,
      minVersion: 'TLSv1.3',
      sigalgs: 'ed25519',
    });
    return this.#context;
  }
}
