/**
 * A bound UDP socket. A datagram that cannot be sent is normally treated as lost. Dials need to know why
 * sending failed, so they use `sendReporting`, which reports the system's error code. IPv4 addresses on a
 * dual-stack socket are reported as IPv4.
 */

import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { type ListenAddress, listenAddress, listenError, socketHostOf } from '../listen-address.ts';
import type { TransportLog } from '../log.ts';
import { preferLastingSource } from './lasting-source.ts';

/** The size of the socket's buffers, with room for bursts of many connections. The system may grant less. */
const socketBufferBytes = 4 * 1_048_576;

/** The address of a peer, both in canonical form and in the form that the socket uses. */
export interface Remote {
  /**
   * The IP address in canonical form, without brackets. An IPv4 address is never in IPv4-mapped form here.
   */
  readonly host: string;
  readonly port: number;
  /** The host as the socket needs it, with IPv4 in mapped form on a dual-stack socket. */
  readonly socketHost: string;
}

export interface UdpSocket extends ListenAddress {
  send(datagram: Uint8Array, to: Remote): void;
  /**
   * Sends a datagram, and calls `failed` with the error code if the system refuses it. `failed` is never
   * called synchronously.
   */
  sendReporting(datagram: Uint8Array, to: Remote, failed: (code: string) => void): void;
  /** The number of outgoing datagrams that the operating system has not taken yet. */
  queued(): number;
  /** Converts a peer's IP address and port to a `Remote` that this socket can send to. */
  remote(host: string, port: number): Remote;
  close(): Promise<void>;
}

export interface UdpReceiver {
  /** Called for each received datagram. The receiver may keep the buffer. */
  datagram(socket: UdpSocket, datagram: Buffer, socketHost: string, port: number): void;
}

/** Binds a UDP socket, and passes its datagrams to `receiver`. Throws `ListenError`. */
export async function bindUdpSocket(
  wanted: ListenAddress,
  receiver: UdpReceiver,
  log: TransportLog,
): Promise<UdpSocket> {
  const { family } = wanted.address;
  const socket = createSocket({
    type: family === 4 ? 'udp4' : 'udp6',
    ipv6Only: family === 6 && !wanted.dualStack,
    // Skip the resolver, because all addresses are IP literals. Without that asynchronous step, `send` hands
    // a datagram to the system in the same turn of the event loop.
    lookup: (host, _options, found) => found(null, host, family),
  });
  const listening = once(socket, 'listening');
  socket.bind({ address: wanted.address.ip, port: wanted.address.port, exclusive: true });
  await listening.catch((cause: Error) => {
    socket.close();
    throw listenError(wanted, cause);
  });
  for (const set of ['setRecvBufferSize', 'setSendBufferSize'] as const) {
    try {
      socket[set](socketBufferBytes);
    } catch (error) {
      log.debug({ error: String(error) }, 'the system keeps its own size for socket buffers');
    }
  }
  try {
    if (family === 6 && wanted.address.kind === 'unspecified' && process.platform === 'linux')
      preferLastingSource(socket.address().port);
  } catch (error) {
    log.debug({ error: String(error) }, 'the system keeps its own choice of the source address');
  }
  const udp = wrapSocket(socket, listenAddress(wanted.address, socket.address().port));
  // t[impl robust.unsendable]
  socket.on('error', (error) => log.warn({ error: error.message, listen: udp.text }, 'UDP socket error'));
  socket.on('message', (datagram, { address: host, port }) => receiver.datagram(udp, datagram, host, port));
  return udp;
}

function wrapSocket(socket: Socket, address: ListenAddress): UdpSocket {
  let open = true;
  return {
    ...address,
    send: (datagram, to) => {
      if (open) socket.send(datagram, to.port, to.socketHost);
    },
    sendReporting: (datagram, to, failed) => {
      if (!open) return;
      socket.send(datagram, to.port, to.socketHost, (error) => {
        if (error !== null) failed('code' in error ? String(error.code) : error.message);
      });
    },
    queued: () => (open ? socket.getSendQueueCount() : 0),
    remote: (host, port) => ({ host, port, socketHost: socketHostOf(host, address) }),
    close: () => {
      if (!open) return Promise.resolve();
      open = false;
      return new Promise((resolve) => socket.close(() => resolve()));
    },
  };
}
