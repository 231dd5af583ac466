/** The inspector's HTTP or HTTPS server, with WebSockets. */

import type { RequestListener, Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Clock } from '../node/ports/index.ts';
import { createAccess } from './access.ts';
import { createAssets, findPage } from './assets.ts';
import type { Certificate } from './certificate.ts';
import { serveFeeds } from './feed/serve-feeds.ts';
import type { InspectorLog } from './inspected-node.ts';
import type { Metrics } from './metrics.ts';
import { monitoringRoutes } from './monitoring.ts';
import { createRoutes } from './routes.ts';
import type { Subject } from './subject.ts';

export interface Answering {
  take(socket: Socket): void;
  /** Ends the feeds; the connections are the caller's. */
  close(): void;
}

export interface AnswerParts {
  readonly subject: Subject;
  readonly token: string;
  /** Names the cookies of this server: the node's fingerprint, or a digest where no node runs. */
  readonly cookieOwner: string;
  readonly certificate: Certificate | null;
  readonly hosts: readonly string[];
  readonly readOnly: boolean;
  readonly clock: Clock;
  readonly log: InspectorLog;
}

export async function answer(parts: AnswerParts): Promise<Answering> {
  const { subject, clock, certificate, token, cookieOwner: fingerprint, hosts } = parts;
  const tls = certificate !== null;
  const access = createAccess({ token, fingerprint, tls, hosts, now: () => clock.now() });
  const handle = createRoutes({ ...parts, access, assets: createAssets(findPage()) });
  const server = createHttpServer(certificate, handle);
  const { broadcaster = null, remote } = subject;
  const feeds = serveFeeds({ broadcaster, remote, clock, access });
  server.on('upgrade', feeds.upgrade);
  return answering(server, () => feeds.close());
}

/** Answers Prometheus and health checks, without the page. */
export async function answerMetrics(metrics: Metrics, log: InspectorLog): Promise<Answering> {
  return answering(createHttpServer(null, monitoringRoutes(metrics, log)));
}

function answering(server: Server, closing?: () => void): Answering {
  // This server never listens itself. The event starts Node's time-outs for slow requests.
  server.emit('listening');
  return {
    take: (socket) => void server.emit('connection', socket),
    close: () => {
      closing?.();
      server.close();
      server.closeAllConnections();
    },
  };
}

const limits = {
  headersTimeout: 10_000,
  requestTimeout: 30_000,
  keepAliveTimeout: 5_000,
  maxHeaderSize: 16_384,
  connectionsCheckingInterval: 10_000,
};

function createHttpServer(certificate: Certificate | null, handle: RequestListener): Server {
  // An `import` of these modules would also load the library behind `fetch`, which takes 2.5 MiB.
  const server =
    certificate === null
      ? process.getBuiltinModule('node:http').createServer(limits, handle)
      : process
          .getBuiltinModule('node:https')
          .createServer({ ...limits, ...certificate, minVersion: 'TLSv1.2' }, handle);
  server.maxHeadersCount = 64;
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    // Browsers open connections ahead: what is said on one that was never used, they take for the answer to
    // their next request.
    if (error.code !== 'ERR_HTTP_REQUEST_TIMEOUT' && socket.writable)
      socket.end('HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
    else socket.destroy();
  });
  return server;
}
