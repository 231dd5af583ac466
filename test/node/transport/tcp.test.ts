/** Attacks on the TCP carrier by peers that speak TLS and break the protocol. */
import { randomBytes } from 'node:crypto';
import { connect as connectTcp } from 'node:net';
import { type ConnectionOptions, connect, createSecureContext, type TLSSocket } from 'node:tls';
import { describe, expect, it } from 'vitest';
import {
  ByteQueue,
  createEphemeralIdentity,
  type Endpoint,
  silentLog,
} from '../../../src/node/transport/index.ts';
import { FrameSplitter, frame, frameKinds } from '../../../src/node/transport/tcp/frames.ts';
import {
  afterThisTest,
  alpn,
  closed,
  dial,
  dialFailure,
  echoWorks,
  firstAddress,
  Inbox,
  serve,
  startEndpoint,
  text,
} from './fixture.ts';
import { opensslCredentials } from './openssl.ts';

const overTcp = { quic: false, tcp: true };

interface RawTls {
  readonly socket: TLSSocket;
  /** Frames that came back, as `kind stream body`. */
  readonly frames: Inbox<string>;
  /** Why TLS or TCP ended it. */
  readonly over: Promise<string>;
}

/** A TLS client with our kind of key, driven by hand. */
function rawTls(server: Endpoint, options: ConnectionOptions = {}): RawTls {
  const identity = createEphemeralIdentity();
  const key = identity.privateKey.export({ format: 'pem', type: 'pkcs8' });
  const socket = connect({
    host: '127.0.0.1',
    port: Number(firstAddress(server).split(':')[1]),
    secureContext: createSecureContext({ key, cert: identity.certificate }),
    ALPNProtocols: [alpn],
    rejectUnauthorized: false,
    ...options,
  });
  afterThisTest(() => socket.destroy());
  const frames = new Inbox<string>();
  const splitter = new FrameSplitter();
  socket.on('data', (bytes: Buffer) =>
    splitter.push(bytes, {
      data: (stream, piece) => frames.put(`data ${stream} ${Buffer.from(piece).toString()}`),
      frame: (kind, stream, body) =>
        frames.put(
          kind === frameKinds.close
            ? `close ${body.readUInt32BE(0)} ${body.toString('utf8', 4)}`
            : `${kind} ${stream}`,
        ),
    }),
  );
  let why = 'closed';
  socket.on('error', (error) => {
    why = error.message;
  });
  return { socket, frames, over: new Promise((resolve) => socket.on('close', () => resolve(why))) };
}

describe('frames', () => {
  // t[verify carrier.frames]
  it('are read the same however the network cuts them, and unknown ones are skipped', () => {
    const bytes = Buffer.concat([
      frame(frameKinds.data, 4, text('hello')),
      frame(frameKinds.end, 4),
      frame(77, 0, text('of a later version')),
      frame(frameKinds.window, 0, 70_000),
    ]);
    expect(bytes.toString('hex', 0, 12)).toBe(
      `01${'00000004'}${'0005'}${Buffer.from('hello').toString('hex')}`,
    );
    for (let size = 1; size <= bytes.length; size += 1) {
      const splitter = new FrameSplitter();
      const read = { data: '', ends: 0, others: [] as number[] };
      const reader = {
        data: (stream: number, piece: Uint8Array, ends: boolean) => {
          expect(stream).toBe(4);
          read.data += Buffer.from(piece).toString();
          read.ends += ends ? 1 : 0;
        },
        frame: (kind: number) => void read.others.push(kind),
      };
      for (let at = 0; at < bytes.length; at += size)
        expect(splitter.push(bytes.subarray(at, at + size), reader)).toBeNull();
      expect(read).toEqual({ data: 'hello', ends: 1, others: [77, frameKinds.window] });
    }
  });
});

describe('the TLS handshake over TCP', () => {
  // t[verify tls.mutual]
  it('lets no client in that shows no certificate (TLS alert 116)', async () => {
    const refused: object[] = [];
    const log = { ...silentLog, warn: (fields: object) => void refused.push(fields) };
    const server = await startEndpoint({ ...overTcp, log });
    const { connections } = serve(server);
    const peer = rawTls(server, { secureContext: createSecureContext({ minVersion: 'TLSv1.3' }) });
    expect(await peer.over).toContain('SSL alert number 116');
    expect(connections.waitingValues).toEqual([]);
    await expect
      .poll(() => refused)
      .toMatchObject([
        { code: 0x100 + 116, reason: expect.stringContaining('no certificate was presented') },
      ]);
  });

  // t[verify tls.mutual]
  it.each([
    ['RSA', ['-newkey', 'rsa:2048']],
    ['ECDSA', ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256']],
  ])('lets no client in with an %s key', async (_name, keyOptions) => {
    const server = await startEndpoint(overTcp);
    const { connections } = serve(server);
    const { key, certificate } = opensslCredentials(...keyOptions);
    const peer = rawTls(server, { secureContext: createSecureContext({ key, cert: certificate }) });
    await peer.over;
    expect(connections.waitingValues).toEqual([]);
    expect(server.stats().connections).toBe(0);
  });

  // t[verify tls.mutual]
  it('takes TLS 1.3 only', async () => {
    const server = await startEndpoint(overTcp);
    serve(server);
    const peer = rawTls(server, { secureContext: undefined, maxVersion: 'TLSv1.2' });
    expect(await peer.over).toContain('alert');
  });

  // t[verify dial.socket]
  it('has no address to dial while the peer has not said where it listens', async () => {
    const server = await startEndpoint(overTcp);
    const { connections } = serve(server);
    const peer = rawTls(server);
    const inbound = await connections.next();
    expect(inbound.address).toBe('127.0.0.1:0');
    peer.socket.write(frame(frameKinds.port, 0, 7891));
    await expect.poll(() => inbound.address).toBe('127.0.0.1:7891');
  });

  // t[verify tls.mutual]
  it('ends for a protocol nobody registered (TLS alert 120), and for none at all', async () => {
    const server = await startEndpoint(overTcp);
    serve(server);
    const client = await startEndpoint(overTcp);
    expect(await dialFailure(client, server, { alpn: 'other/1' })).toEqual({
      kind: 'tls',
      code: null,
      detail: expect.stringContaining('TLS alert 120'),
      isNotOffered: true,
    });
    const nameless = rawTls(server, { ALPNProtocols: undefined });
    expect(await nameless.frames.next()).toBe('close 1 no protocol was named (ALPN)');
  });

  // t[verify tls.no-resumption]
  it('is made in full every time: a resumed session is refused, or ignored by newer TLS libraries', async () => {
    const server = await startEndpoint(overTcp);
    const { connections } = serve(server);
    const identity = createEphemeralIdentity();
    const key = identity.privateKey.export({ format: 'pem', type: 'pkcs8' });
    const secureContext = createSecureContext({ key, cert: identity.certificate });
    const first = rawTls(server, { secureContext });
    const session = await new Promise<Buffer>((resolve) => first.socket.once('session', resolve));
    await connections.next();
    const second = rawTls(server, { secureContext, session });
    const outcome = await Promise.race([second.over, connections.next().then(() => 'accepted')]);
    if (outcome === 'accepted') expect(second.socket.isSessionReused()).toBe(false);
    else expect(outcome).toContain('alert');
  });
});

describe('a peer over TCP that keeps no rules', () => {
  // t[verify trust.before-bytes]
  it('is not listened to before it passed the trust gate', async () => {
    const server = await startEndpoint(overTcp);
    const { connections } = serve(server, { trust: () => ({ code: 1, reason: 'who are you' }) });
    const peer = rawTls(server);
    // A frame that breaks the protocol would be answered with another code, had anybody read it.
    peer.socket.write(frame(frameKinds.data, 1_000_000, text('let me in')));
    expect(await peer.frames.next()).toBe('close 1 who are you');
    expect(connections.waitingValues).toEqual([]);
  });

  // t[verify carrier.bounds]
  it.each([
    ['opens a stream far ahead', [frame(frameKinds.data, 4_000, text('x'))], 'more streams than allowed'],
    [
      'sends more than the window of a stream',
      Array.from({ length: 18 }, () => frame(frameKinds.data, 0, new Uint8Array(65_000))),
      'more bytes than the window of the stream allows',
    ],
    ['sends a long frame that is no data', [frame(99, 0, new Uint8Array(2_000))], 'a frame of 2000 bytes'],
    ['resets a stream without a code', [frame(frameKinds.reset, 0)], 'a frame without its number'],
  ])('is closed with protocol_error when it %s', async (_what, frames, reason) => {
    const server = await startEndpoint(overTcp);
    const { connections } = serve(server);
    const peer = rawTls(server);
    for (const bytes of frames) peer.socket.write(bytes);
    const inbound = await connections.next();
    expect(await closed(inbound)).toMatchObject({ by: 'us', code: 2 });
    let last = await peer.frames.next();
    while (!last.startsWith('close')) last = await peer.frames.next();
    expect(last).toContain(`close 2 ${reason}`);
  });

  // t[verify carrier.unread]
  it.each([
    ['asks for signs of life', () => frame(frameKinds.ask, 0)],
    ['opens streams that are refused', (count: number) => frame(frameKinds.end, 4 * count, text('x'))],
  ])('is dropped when it %s and reads no answer', async (_what, frameAt) => {
    const server = await startEndpoint(overTcp);
    const { connections } = serve(server, { streamsPerConnectionMax: 1 });
    const peer = rawTls(server);
    const inbound = await connections.next();
    let end: unknown = null;
    inbound.onClosed((how) => {
      end = how;
    });
    peer.socket.pause();
    // More than the system's socket buffers hold.
    for (let count = 0; end === null && count < 4_000_000; count += 10_000) {
      const frames = Buffer.concat(Array.from({ length: 10_000 }, (_, index) => frameAt(count + index)));
      await new Promise((resolve) => peer.socket.write(frames, resolve));
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(end).toMatchObject({ by: 'us' });
  });

  // t[verify carrier.unread]
  it('cannot make a waiting byte keep the packet that brought it', () => {
    const queue = new ByteQueue();
    const packets = Array.from({ length: 300 }, (_, index) => new Uint8Array(1_000).fill(index));
    for (const packet of packets) queue.push(packet.subarray(0, 1));
    expect([...queue.take(100)]).toEqual(packets.slice(0, 100).map(([first]) => first));
    const rest = queue.take();
    expect([...rest]).toEqual(packets.slice(100).map(([first]) => first));
    expect(rest.buffer.byteLength).toBeLessThan(1_000);
    expect(packets.every((packet) => packet[1] === packet[0])).toBe(true);
  });

  // t[verify robust.garbage]
  it('harms nobody with bytes that are no TLS, or by leaving in the middle', async () => {
    const server = await startEndpoint(overTcp);
    const { connections } = serve(server);
    const port = Number(firstAddress(server).split(':')[1]);
    for (const bytes of [randomBytes(2_000), text('GET / HTTP/1.1\r\n\r\n'), new Uint8Array(0)]) {
      const socket = connectTcp(port, '127.0.0.1');
      const over = new Promise((resolve) => socket.on('close', resolve));
      socket.on('error', () => {});
      socket.end(bytes);
      socket.resume();
      await over;
    }
    const outbound = await dial(await startEndpoint(overTcp), server);
    expect(await echoWorks(outbound, await connections.next())).toBe(true);
    await expect.poll(() => server.stats()).toMatchObject({ handshakes: 0, connections: 1 });
  });

  // t[verify limits.handshake-deadline] t[verify limits.handshakes]
  it('an unfinished TLS handshake occupies a place and times out', async () => {
    const server = await startEndpoint({ ...overTcp, limits: { handshakeTimeoutMs: 1_000 } });
    serve(server);
    const socket = connectTcp(Number(firstAddress(server).split(':')[1]), '127.0.0.1');
    const over = new Promise((resolve) => socket.on('close', resolve));
    socket.resume();
    await expect.poll(() => server.stats().handshakes, { interval: 5 }).toBe(1);
    await over;
    expect(server.stats()).toMatchObject({ handshakes: 0, timers: 0 });
  });
});
