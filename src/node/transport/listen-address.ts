/**
 * Parses the addresses on which an endpoint listens, which are the same for every carrier. Also chooses one
 * of them as the source address of a dial, so that the peer sees an address that it can dial back.
 */

import { errorCode } from '../../support/files/index.ts';
import { type Address, formatAddress, parseAddress } from '../protocol/index.ts';

const mappedPrefix = '::ffff:';

export interface ListenAddress {
  readonly address: Address;
  /** The address as `ip:port` or `[ip]:port`. Once it is bound, this has the assigned port instead of 0. */
  readonly text: string;
  /** True for an IPv6 socket that carries IPv4 too. */
  readonly dualStack: boolean;
}

/** The address cannot be bound. `message` names the address and the operator's next step. */
export class ListenError extends Error {
  override readonly name = 'ListenError';
}

// t[impl listen.addresses]
/** Parses an address to listen on, in which port 0 means any free port. Throws `ListenError`. */
export function parseListenAddress(text: string): ListenAddress {
  const address = parseAddress(text, 0);
  if (address !== null) return listenAddress(address, address.port);
  throw new ListenError(`cannot listen on ${text}: write it as 192.0.2.7:7891 or [2001:db8::7]:7891`);
}

/** Builds a listen address from the wanted address and the port that the system has assigned. */
export function listenAddress(wanted: Address, port: number): ListenAddress {
  const address: Address = { ...wanted, port };
  const dualStack = address.family === 6 && address.ip === '::';
  return { address, text: formatAddress(address), dualStack };
}

export function listenError({ text }: ListenAddress, cause: Error): ListenError {
  return new ListenError(`cannot listen on ${text}: ${bindHint(cause)}`, { cause });
}

/** Whether listening failed because the port is already in use. */
export function isPortTaken(error: unknown): boolean {
  return error instanceof ListenError && errorCode(error.cause) === 'EADDRINUSE';
}

function bindHint(error: Error): string {
  const code = errorCode(error);
  if (code === 'EADDRINUSE') return 'another program uses this port; stop it or choose another port';
  if (code === 'EADDRNOTAVAIL') return 'this machine has no such address';
  if (code === 'EACCES') return 'not allowed; choose a port above 1023';
  return error.message;
}

// t[impl listen.mapped]
/**
 * Converts a peer's IP address from the form that a socket reports to the usual form. An IPv4-mapped address
 * such as `::ffff:192.0.2.7` becomes plain IPv4, and an IPv6 zone such as `%eth0` is removed.
 */
export function hostOfSocketHost(socketHost: string): string {
  if (socketHost.startsWith(mappedPrefix)) return socketHost.slice(mappedPrefix.length);
  const zone = socketHost.indexOf('%');
  return zone === -1 ? socketHost : socketHost.slice(0, zone);
}

/**
 * Writes a peer's host as the socket needs it: a dual-stack socket takes IPv4 addresses only in mapped form.
 */
export function socketHostOf(host: string, { dualStack }: ListenAddress): string {
  return dualStack && !host.includes(':') ? mappedPrefix + host : host;
}

// t[impl dial.socket]
/**
 * Chooses the listening address to use as the source of a dial to `target`, or explains why none of them can
 * be used.
 */
export function chooseSource<Source extends ListenAddress>(
  sources: readonly Source[],
  target: Address,
): { readonly source: Source } | { readonly detail: string } {
  const fitting = sources.filter(
    (source) => source.address.family === target.family || (source.dualStack && target.family === 4),
  );
  if (fitting.length === 0) {
    const detail = `no IPv${target.family} listen address to dial from: listen on [::]:PORT instead, it serves both`;
    return { detail };
  }
  const source = fitting.reduce((best, candidate) =>
    rank(candidate, target) > rank(best, target) ? candidate : best,
  );
  return { source };
}

/**
 * Rates a listening address as the source of a dial to `target`. Higher is better. From best to worst:
 * 1. A specific address of the target's kind: both are loopback addresses, or neither is.
 * 2. A wildcard address, because it reaches every target.
 * 3. Any other specific address.
 */
function rank({ address }: ListenAddress, target: Address): number {
  if (address.kind === 'unspecified') return address.family === target.family ? 3 : 2;
  return (address.kind === 'loopback') === (target.kind === 'loopback') ? 4 : 1;
}
