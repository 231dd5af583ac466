/**
 * Accepts WebSockets: checks the session, limits their number and their requests, and closes dead
 * connections.
 */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import type { Clock } from '../../node/ports/index.ts';
import type { Access, Session } from '../access.ts';
import { feedCloseCodes } from '../contract.ts';
import { compressedBytesMin, feedRequestBytesMax, feedsMax, heartbeatMs, toolsMax } from '../limits.ts';
import type { RemoteNode } from '../subject.ts';
import type { FeedBroadcaster } from './feed-broadcaster.ts';
import { FeedPage } from './feed-page.ts';
import { readRequests } from './feed-request.ts';
import { relayFeed } from './relay-feed.ts';
import { attachTool } from './stately.ts';

interface FeedParts {
  /** Null where no node runs in this process. Feeds then come from `remote`, or there are none. */
  readonly broadcaster: FeedBroadcaster | null;
  readonly remote?: RemoteNode | undefined;
  readonly clock: Clock;
  readonly access: Access;
}

interface Open {
  readonly socket: WebSocket;
  readonly session: Session;
  readonly kind: 'page' | 'tool';
  /** The socket answered since the last heartbeat. */
  alive: boolean;
}

interface Admitted extends Pick<Open, 'session' | 'kind'> {
  /** Starts serving the socket, and returns the function that stops. */
  readonly attach: (socket: WebSocket) => () => void;
}

export function serveFeeds(parts: FeedParts) {
  const { clock, access } = parts;
  const open = new Set<Open>();
  const server = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    perMessageDeflate: { serverNoContextTakeover: true, threshold: compressedBytesMin },
    maxPayload: feedRequestBytesMax,
  });
  let timer: unknown = null;

  /** Runs while a socket is open, and at no other time. */
  function beat(): void {
    timer = null;
    for (const one of [...open]) {
      if (access.isOver(one.session)) one.socket.close(feedCloseCodes.sessionOver, 'the session is over');
      if (!one.alive) one.socket.terminate();
      one.alive = false;
      if (one.socket.readyState === one.socket.OPEN) one.socket.ping();
    }
    if (open.size > 0) timer = clock.setTimeout(beat, heartbeatMs);
  }

  function accept(socket: WebSocket, { session, kind, attach }: Admitted): void {
    const one: Open = { socket, session, kind, alive: true };
    // An error of the socket closes this page's feed. The `close` event follows.
    socket.on('error', () => socket.terminate());
    const same = [...open].filter((other) => other.kind === kind).length;
    if (same >= (kind === 'page' ? feedsMax : toolsMax)) {
      socket.close(feedCloseCodes.tooMany, 'too many pages are open');
      return;
    }
    open.add(one);
    const detach = attach(socket);
    const heard = () => {
      one.alive = true;
    };
    socket.on('pong', heard);
    socket.on('message', heard);
    socket.on('close', () => {
      open.delete(one);
      detach();
    });
    timer ??= clock.setTimeout(beat, heartbeatMs);
  }

  return {
    upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      socket.on('error', () => socket.destroy());
      const judged = judgeUpgrade(request, parts);
      if ('status' in judged) refuseUpgrade(socket, judged.status);
      else server.handleUpgrade(request, socket, head, (accepted) => accept(accepted, judged));
    },
    close: () => {
      clock.clearTimeout(timer);
      for (const { socket } of open) {
        socket.close(feedCloseCodes.goingAway, 'the node stops');
        socket.terminate();
      }
      server.close();
    },
  };
}

function judgeUpgrade(
  request: IncomingMessage,
  { access, broadcaster, remote, clock }: FeedParts,
): { readonly status: number } | Admitted {
  const refusal = access.judge(request);
  if (refusal !== null) return refusal;
  const [path] = (request.url ?? '').split('?', 1);
  const session = access.sessionOfTool(request);
  if (session === null) return { status: 401 };
  if (path === '/inspect' && broadcaster !== null)
    return { session, kind: 'tool', attach: (socket) => attachTool(socket, broadcaster) };
  if (path !== '/api/feed') return { status: 404 };
  const isOver = () => access.isOver(session);
  if (broadcaster !== null)
    return { session, kind: 'page', attach: (socket) => attachPage(socket, broadcaster, isOver) };
  if (remote === undefined) return { status: 404 };
  return { session, kind: 'page', attach: (socket) => relayFeed(socket, remote, clock, isOver) };
}

function refuseUpgrade(socket: Duplex, status: number): void {
  const { STATUS_CODES } = process.getBuiltinModule('node:http');
  socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
}

function attachPage(socket: WebSocket, broadcaster: FeedBroadcaster, isOver: () => boolean): () => void {
  const page = new FeedPage(socket, broadcaster, isOver);
  broadcaster.add(page);
  const read = readRequests(socket, broadcaster.clock, (request) => page.handle(request));
  socket.on('message', (data, isBinary) => {
    if (!broadcaster.guarded(() => read(isBinary ? null : (data as Buffer)))) page.fail();
  });
  return () => broadcaster.remove(page);
}
