/** Opens the inspector's socket, checks its address, and passes connections to the HTTP server. */

import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { hasIpv6 } from '../node/operator/index.ts';
import type { Clock } from '../node/ports/index.ts';
import { parseAddress } from '../node/protocol/index.ts';
import { type Certificate, type CertificateFiles, expiredAt, readCertificate } from './certificate.ts';
import type { Answering, AnswerParts } from './http-server.ts';
import type { InspectorLog } from './inspected-node.ts';
import { InspectorError } from './inspector-error.ts';
import { connectionsMax } from './limits.ts';

/** The listening address, the certificate and the allowed names. */
export interface DoorOptions {
  /** `ip:port` or `[ip]:port`; beyond loopback only with `tls`. */
  readonly address: string;
  /** Names beside the address that browsers may use, such as a reverse proxy's. */
  readonly hosts: readonly string[];
  /** Files in PEM. */
  readonly tls: CertificateFiles | null;
  readonly log: InspectorLog;
  readonly clock: Pick<Clock, 'now'>;
}

export interface Door {
  /** With the real port, and without a token. */
  readonly url: string;
  close(): Promise<void>;
}

/** Accepts connections and makes the HTTP server with the first one. Throws `InspectorError`. */
export async function openDoor(
  options: DoorOptions & Omit<AnswerParts, 'certificate'>,
  naming: Naming = { name: 'the inspector', flag: '--inspect ADDR:PORT' },
): Promise<Door> {
  const certificate = await checkDoor(options);
  const expired = certificate === null ? null : expiredAt(certificate, options.clock.now());
  if (expired !== null)
    options.log.warn({ expired }, 'the certificate of the page has expired: browsers warn of it');
  return accept(options, naming, async () => {
    const { answer } = await import('./http-server.ts');
    return answer({ ...options, certificate });
  });
}

/**
 * As `openDoor`, for `--metrics`: plain HTTP at any address, because no token travels and nothing can be
 * changed.
 */
export function openMetricsDoor(
  options: Pick<DoorOptions, 'address' | 'log' | 'clock'>,
  load: () => Promise<Answering>,
): Promise<Door> {
  const naming = { name: 'the server for metrics', flag: '--metrics ADDR:PORT' };
  return accept({ ...options, hosts: [], tls: null }, naming, load);
}

/**
 * Tests the page's address and certificate without listening, and returns the certificate. Throws
 * `InspectorError`.
 */
export async function checkDoor(options: Pick<DoorOptions, 'address' | 'tls'>): Promise<Certificate | null> {
  checkAddress(options);
  return options.tls === null ? null : readCertificate(options.tls);
}

/** How messages call a server, and the flag that sets its address. */
interface Naming {
  readonly name: string;
  readonly flag: string;
}

async function accept(options: DoorOptions, naming: Naming, load: () => Promise<Answering>): Promise<Door> {
  const sockets = new Set<Socket>();
  let answering: Promise<Answering> | null = null;
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => sockets.delete(socket));
    answering ??= load();
    answering.then(
      ({ take }) => take(socket),
      (error: unknown) => {
        // The error may pass, so the next connection tries again.
        answering = null;
        options.log.error({ err: error }, `${naming.name} cannot answer: the installation is damaged`);
        socket.destroy();
      },
    );
  });
  server.maxConnections = connectionsMax;
  return {
    url: await listen(server, options, naming),
    close: async () => {
      const stopped = new Promise<void>((resolve) => server.close(() => resolve()));
      (await answering?.catch(() => null))?.close();
      for (const socket of sockets) socket.destroy();
      await stopped;
    },
  };
}

/**
 * Requires TLS for addresses other than loopback, because the page can change the grove and its token travels
 * with the requests.
 */
function checkAddress({ address, tls }: Pick<DoorOptions, 'address' | 'tls'>): void {
  const parsed = parseAddress(address, 0);
  if (parsed === null) throw new InspectorError(`the inspector cannot listen on ${address}: give ADDR:PORT`);
  if (parsed.kind === 'loopback' || tls !== null) return;
  throw new InspectorError(
    `the inspector is served beyond this machine only with TLS: give --inspect-tls-cert and --inspect-tls-key, or let it listen on loopback and put a reverse proxy or an SSH tunnel in front (${address} is not loopback)`,
  );
}

async function listen(server: Server, options: DoorOptions, { name, flag }: Naming): Promise<string> {
  const { address, tls, hosts, log } = options;
  const at = address.lastIndexOf(':');
  const ip = address.slice(0, at).replace(/^\[|\]$/g, '');
  // Workers of a cluster would otherwise share the port, though each has another node and token.
  server.listen({ host: ip, port: Number(address.slice(at + 1)), exclusive: true });
  await once(server, 'listening').catch((cause: NodeJS.ErrnoException) => {
    const taken = `something else listens there: name another address with ${flag}`;
    const why = cause.code === 'EADDRINUSE' ? taken : cause.message;
    throw new InspectorError(`${name} cannot listen on ${address}: ${why}`, { cause });
  });
  server.on('error', (error) => log.error({ err: error }, name));
  const bound = server.address() as AddressInfo;
  return `${tls === null ? 'http' : 'https'}://${urlHost(ip, hosts, tls !== null)}:${bound.port}/`;
}

/** A certificate is for a name, and nobody browses to a wildcard address. */
function urlHost(ip: string, hosts: readonly string[], tls: boolean): string {
  const [name] = hosts;
  if (tls && name !== undefined) return name;
  const host = ip.includes(':') ? `[${ip}]` : ip;
  if (parseAddress(`${host}:1`)?.kind !== 'unspecified') return host;
  return ip.includes(':') && hasIpv6() ? '[::1]' : '127.0.0.1';
}
