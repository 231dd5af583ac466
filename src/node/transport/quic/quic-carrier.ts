/**
 * Makes and accepts QUIC connections. There is one UDP socket per listening address, which all protocols and
 * all dials share. Datagrams are routed by their connection id.
 *
 * A datagram with an unknown id may start a handshake. First it has to pass version negotiation, the
 * handshake limits and, under load, a Retry. Until then, no state is kept for its sender.
 */
import { randomBytes } from 'node:crypto';
import { orElse } from '../../../support/files/index.ts';
import { assert } from '../../protocol/index.ts';
import type { Carrier, WireTarget } from '../carrier.ts';
import type { EndpointCore } from '../endpoint-core.ts';
import type { Gate } from '../gate.ts';
import { hostOfSocketHost, type ListenAddress } from '../listen-address.ts';
import { type NativeConfig, type NativeConnection, type NativeHeader, quiche } from './native.ts';
import {
  connectionIdBytes,
  connectionIdKey,
  initialDatagramBytesMin,
  readPacketHeader,
} from './packet-header.ts';
import { clientConfig, serverConfig } from './quic-config.ts';
import { QuicWire } from './quic-wire.ts';
import { createRetryTokens, type RetryTokens } from './retry-tokens.ts';
import { bindUdpSocket, type Remote, type UdpReceiver, type UdpSocket } from './udp-socket.ts';

/**
 * The most client configurations that are cached. There is one for each protocol that this program dials, so
 * only a programming error could reach the limit.
 */
const clientConfigsMax = 16;

export class QuicCarrier implements Carrier, UdpReceiver {
  readonly name = 'quic';
  readonly #core: EndpointCore;
  readonly #gate: Gate;
  readonly #tokens: RetryTokens;
  readonly #sockets = new Map<string, UdpSocket>();
  /**
   * The connections, keyed by connection id. A connection is listed under every id that its packets may have.
   */
  readonly #routes = new Map<string, QuicWire>();
  readonly #clientConfigs = new Map<string, NativeConfig>();
  #serverConfig: NativeConfig | null = null;
  /**
   * The socket that `release` closed most recently. If the next socket is bound to the same port, it takes
   * over the connections of the closed one.
   */
  #released: UdpSocket | null = null;

  constructor(core: EndpointCore, gate: Gate) {
    this.#core = core;
    this.#gate = gate;
    this.#tokens = createRetryTokens({
      lifeMs: core.limits.retryTokenMs,
      monotonicMs: () => core.timers.monotonicMs(),
    });
  }

  async listen(wanted: ListenAddress): Promise<ListenAddress> {
    const socket = await bindUdpSocket(wanted, this, this.#core.log);
    this.#sockets.set(socket.text, socket);
    const released = this.#released;
    this.#released = null;
    if (released?.address.port === socket.address.port)
      for (const wire of this.#routes.values()) wire.changeSocket(released, socket);
    return socket;
  }

  async release({ text }: ListenAddress): Promise<void> {
    // Keep the closed socket in `#sockets`. A dial in progress may have chosen this address as its source,
    // and may still look up the socket.
    this.#released = this.#sockets.get(text) ?? null;
    await this.#released?.close();
  }

  protocolsChanged(): void {
    const { identity, limits, protocols } = this.#core;
    if (protocols.alpns.length === 0) {
      this.#serverConfig = null;
      return;
    }
    this.#serverConfig = serverConfig(identity, limits);
    this.#serverConfig.setApplicationProtos([...protocols.alpns]);
    this.#serverConfig.setInitialMaxStreamsBidi(protocols.streamsMax);
  }

  connect({ alpn, address, source, unreachable }: WireTarget): QuicWire {
    const socket = this.#sockets.get(source.text);
    assert(socket !== undefined, 'a dial leaves from a bound socket');
    const remote = socket.remote(address.ip, address.port);
    const ourId = randomBytes(connectionIdBytes);
    const local = localEnd(socket, remote);
    const peer = { host: remote.host, port: remote.port };
    const native = quiche.Connection.connect(null, ourId, local, peer, this.#clientConfigFor(alpn));
    return this.#wire(native, socket, remote, [connectionIdKey(ourId)], unreachable);
  }

  /** There is nothing to wait for, because QUIC sends each datagram as soon as it is made. */
  async flushed(): Promise<void> {}

  async close(): Promise<void> {
    await Promise.all([...this.#sockets.values()].map((socket) => socket.close()));
  }

  // t[impl robust.garbage]
  datagram(socket: UdpSocket, datagram: Buffer, socketHost: string, port: number): void {
    const header = readPacketHeader(datagram);
    if (header === null) return;
    const wire = this.#routes.get(header.destination);
    if (wire !== undefined) wire.datagram(datagram, socketHost, port);
    else if (header.long) this.#consider(socket, datagram, socketHost, port);
  }

  /**
   * Handles a long-header packet that belongs to no known connection. The packet may start a new handshake,
   * get a Retry or version negotiation packet in reply, or be dropped.
   */
  #consider(socket: UdpSocket, datagram: Buffer, socketHost: string, port: number): void {
    if (this.#serverConfig === null || this.#gate.isClosed || datagram.length < initialDatagramBytesMin)
      return;
    const header = orElse(() => quiche.Header.fromSlice(datagram, connectionIdBytes), null);
    if (header === null) return;
    const remote: Remote = { host: hostOfSocketHost(socketHost), port, socketHost };
    // t[impl robust.versions]
    if (!quiche.versionIsSupported(header.version)) {
      reply(socket, remote, (out) => quiche.negotiateVersion(header.scid, header.dcid, out));
      return;
    }
    if (header.ty !== quiche.Type.Initial) return;
    const token = header.token ?? new Uint8Array(0);
    const originalId = this.#tokens.verify({ host: remote.host, port, retryId: header.dcid }, token);
    if (this.#core.handshakes.judge(remote.host, originalId !== null) === 'retry') {
      this.#retry(socket, remote, header);
      return;
    }
    const wire = this.#accept(this.#serverConfig, socket, remote, header, originalId);
    this.#gate.begin(wire, remote.host, originalId !== null);
    wire.datagram(datagram, socketHost, port);
  }

  #retry(socket: UdpSocket, remote: Remote, header: NativeHeader): void {
    this.#core.refuse('retry');
    const retryId = randomBytes(connectionIdBytes);
    const token = this.#tokens.mint({ host: remote.host, port: remote.port, retryId }, header.dcid);
    reply(socket, remote, (out) =>
      quiche.retry(header.scid, header.dcid, retryId, token, header.version, out),
    );
  }

  #accept(
    config: NativeConfig,
    socket: UdpSocket,
    remote: Remote,
    header: NativeHeader,
    originalId: Uint8Array | null,
  ): QuicWire {
    // A client that has answered a Retry packet already uses the connection id that we gave it in that
    // packet.
    const ourId = originalId === null ? randomBytes(connectionIdBytes) : header.dcid;
    const peer = { host: remote.host, port: remote.port };
    const native = quiche.Connection.accept(ourId, originalId, localEnd(socket, remote), peer, config);
    return this.#wire(native, socket, remote, [connectionIdKey(ourId), connectionIdKey(header.dcid)]);
  }

  #wire(
    native: NativeConnection,
    socket: UdpSocket,
    remote: Remote,
    ids: readonly string[],
    unreachable?: (code: string) => void,
  ): QuicWire {
    const wire: QuicWire = new QuicWire({
      native,
      socket,
      remote,
      local: localEnd(socket, remote),
      limits: this.#core.limits,
      timers: this.#core.timers,
      unreachable,
      gone: () => {
        for (const id of ids) if (this.#routes.get(id) === wire) this.#routes.delete(id);
      },
    });
    for (const id of ids) this.#routes.set(id, wire);
    return wire;
  }

  #clientConfigFor(alpn: string): NativeConfig {
    const known = this.#clientConfigs.get(alpn);
    if (known !== undefined) return known;
    if (this.#clientConfigs.size >= clientConfigsMax) this.#clientConfigs.clear();
    const config = clientConfig(this.#core.identity, this.#core.limits, alpn);
    this.#clientConfigs.set(alpn, config);
    return config;
  }
}

/**
 * Returns the local address to report to quiche. It is always the wildcard address, because quiche would
 * treat a change of address as a connection migration.
 */
function localEnd(socket: UdpSocket, remote: Remote): { readonly host: string; readonly port: number } {
  return { host: remote.host.includes(':') ? '::' : '0.0.0.0', port: socket.address.port };
}

/**
 * Replies to a client without keeping any state for it. The reply is never longer than the client's datagram.
 */
function reply(socket: UdpSocket, remote: Remote, write: (out: Uint8Array) => number): void {
  const out = Buffer.alloc(initialDatagramBytesMin);
  try {
    socket.send(out.subarray(0, write(out)), remote);
  } catch {
    // Quiche could not build a reply for this packet's header, so drop the packet.
  }
}
