/**
 * A relay between a client and a server for tests: it counts packets, drops them, or changes its port like a
 * NAT.
 */
import { createSocket, type Socket } from 'node:dgram';
import { connect, createServer, type Socket as TcpSocket } from 'node:net';
import { afterThisTest, currentCarrier, Inbox } from './fixture.ts';

/** The functions that a relay has for both carriers. */
export interface PlainRelay {
  /** What the client dials. */
  readonly address: string;
  /** One entry for each datagram, or each piece of a TCP stream, that was passed on. */
  readonly passed: Inbox<'to-server' | 'to-client'>;
  /** From now on nothing passes. */
  swallow(): void;
}

export interface Relay extends PlainRelay {
  /** From now on the server sees another port. */
  rebind(): Promise<void>;
  /** Runs on every datagram from the client before it is passed on. */
  onClientDatagram: (datagram: Buffer) => void;
  /** Whether this datagram from the client is lost. */
  dropsClientDatagram: (datagram: Buffer) => boolean;
  dropsServerDatagram: (datagram: Buffer) => boolean;
  /** Whether this datagram from the client arrives twice. */
  repeatsClientDatagram: (datagram: Buffer) => boolean;
  /** The most datagrams of the server that were delayed at one time. */
  delayedMax: number;
}

/** A relay for the carrier of this test. */
export function startRelayOfCarrier(serverAddress: string): Promise<PlainRelay> {
  return currentCarrier() === 'quic' ? startRelay(serverAddress) : startTcpRelay(serverAddress);
}

export async function startTcpRelay(serverAddress: string, port = 0): Promise<PlainRelay> {
  const serverPort = Number(serverAddress.split(':')[1]);
  const passed = new Inbox<'to-server' | 'to-client'>();
  let swallowing = false;
  const sockets = new Set<TcpSocket>();
  const pass = (from: TcpSocket, to: TcpSocket, direction: 'to-server' | 'to-client'): void => {
    sockets.add(from);
    from.on('error', () => {});
    from.on('data', (bytes) => {
      if (swallowing) return;
      to.write(bytes);
      passed.put(direction);
    });
    from.on('close', () => {
      if (!swallowing) to.destroy();
    });
  };
  const server = createServer({ noDelay: true }, (front) => {
    const back = connect({ host: '127.0.0.1', port: serverPort, noDelay: true });
    pass(front, back, 'to-server');
    pass(back, front, 'to-client');
  });
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  afterThisTest(() => {
    for (const socket of sockets) socket.destroy();
    return new Promise<void>((resolve) => server.close(() => resolve()));
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the relay has no port');
  return {
    address: `127.0.0.1:${address.port}`,
    passed,
    swallow: () => {
      swallowing = true;
    },
  };
}

/** Datagrams of the server take `delayMs`. */
export async function startRelay(serverAddress: string, port = 0, delayMs = 0): Promise<Relay> {
  const serverPort = Number(serverAddress.split(':')[1]);
  const front = await bind(port);
  let back = await bind();
  let clientPort = 0;
  let swallowing = false;
  const passed = new Inbox<'to-server' | 'to-client'>();
  const delayed = new Set<NodeJS.Timeout>();
  afterThisTest(() => {
    swallowing = true;
    for (const timer of delayed) clearTimeout(timer);
  });
  const passToClient = (datagram: Buffer): void => {
    front.send(datagram, clientPort, '127.0.0.1');
    passed.put('to-client');
  };
  const listenBack = (socket: Socket): void => {
    socket.on('message', (datagram) => {
      if (swallowing || relay.dropsServerDatagram(datagram)) return;
      if (delayMs === 0) return passToClient(datagram);
      const timer = setTimeout(() => {
        delayed.delete(timer);
        passToClient(datagram);
      }, delayMs);
      relay.delayedMax = Math.max(relay.delayedMax, delayed.add(timer).size);
    });
  };
  const relay: Relay = {
    address: `127.0.0.1:${front.address().port}`,
    passed,
    swallow: () => {
      swallowing = true;
    },
    rebind: async () => {
      back = await bind();
      listenBack(back);
    },
    delayedMax: 0,
    onClientDatagram: () => {},
    dropsClientDatagram: () => false,
    dropsServerDatagram: () => false,
    repeatsClientDatagram: () => false,
  };
  front.on('message', (datagram, from) => {
    clientPort = from.port;
    relay.onClientDatagram(datagram);
    if (swallowing || relay.dropsClientDatagram(datagram)) return;
    back.send(datagram, serverPort, '127.0.0.1');
    if (relay.repeatsClientDatagram(datagram)) back.send(datagram, serverPort, '127.0.0.1');
    passed.put('to-server');
  });
  listenBack(back);
  return relay;
}

async function bind(port = 0): Promise<Socket> {
  const socket = createSocket('udp4');
  await new Promise<void>((resolve) => socket.bind(port, '127.0.0.1', resolve));
  afterThisTest(() => new Promise<void>((resolve) => socket.close(() => resolve())));
  return socket;
}
