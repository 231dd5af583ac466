/**
 * Network addresses as peers write them: an IP literal and a port, `192.0.2.7:7891` or `[2001:db8::7]:7891`.
 * Names are never resolved. Every address has one canonical text (RFC 5952 for IPv6, IPv4-mapped ones as
 * IPv4), so equal addresses compare equal as text.
 */
import { addressBytesMax } from '../limits.ts';

/**
 * The class of an IP address. Only `unicast` addresses can be dialled, and `loopback` ones if both nodes are
 * on one machine.
 */
export type AddressKind =
  | 'unicast'
  | 'loopback'
  | 'link_local'
  | 'multicast'
  | 'broadcast'
  | 'unspecified'
  /** An IPv6 address that embeds an IPv4 address in a form that no network routes. */
  | 'reserved';

export interface Address {
  readonly family: 4 | 6;
  /** The IP address in canonical form, without brackets. */
  readonly ip: string;
  readonly port: number;
  readonly kind: AddressKind;
}

// g[impl dial.literals]
/**
 * Reads `ip:port` or `[ip]:port`; null for any other text. `portMin: 0` also accepts port 0, which means any
 * free port.
 */
export function parseAddress(text: string, portMin = 1): Address | null {
  if (text.length > addressBytesMax) return null;
  const parts = /^(?:\[([0-9a-fA-F:.]+)\]|([0-9.]+)):(0|[1-9][0-9]{0,4})$/.exec(text);
  if (parts === null) return null;
  const port = Number(parts[3]);
  if (port < portMin || port > 65_535) return null;
  if (parts[2] !== undefined) return fromIpv4(parseIpv4(parts[2]), port, parts[2]);
  return fromIpv6(parts[1] ?? '', port);
}

export function formatAddress(address: Pick<Address, 'family' | 'ip' | 'port'>): string {
  return address.family === 4 ? `${address.ip}:${address.port}` : `[${address.ip}]:${address.port}`;
}

/** Joins a host and a port. `host` is a name, or an IP address without brackets. */
export function formatHostPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Returns the canonical text of an address, or null if the text is not an address. */
export function normaliseAddress(text: string): string | null {
  const address = parseAddress(text);
  return address === null ? null : formatAddress(address);
}

function fromIpv4(octets: readonly number[] | null, port: number, text?: string): Address | null {
  return octets === null ? null : { family: 4, ip: text ?? octets.join('.'), port, kind: ipv4Kind(octets) };
}

/**
 * Parses an IPv6 address. `URL` is used to normalise it, because `URL` writes the canonical form of RFC 5952:
 * lowercase, no leading zeros, and the longest run of two or more zero groups (the first, if there is a tie)
 * shortened to `::`.
 */
function fromIpv6(text: string, port: number): Address | null {
  let ip: string;
  try {
    ip = new URL(`http://[${text}]`).hostname.slice(1, -1);
  } catch {
    return null;
  }
  const mapped = /^::ffff:(\w+):(\w+)$/.exec(ip)?.slice(1);
  if (mapped === undefined) return { family: 6, ip, port, kind: ipv6Kind(ip) };
  const groups = mapped.map((group) => Number.parseInt(group, 16));
  const octets = groups.flatMap((group) => [group >> 8, group & 255]);
  return fromIpv4(octets, port);
}

/** Classifies an IPv6 address. `ip` must be in canonical form, because the patterns match only that form. */
function ipv6Kind(ip: string): AddressKind {
  if (ip === '::') return 'unspecified';
  if (ip === '::1') return 'loopback';
  if (/^::(\w+:)?\w+$/.test(ip)) return 'reserved';
  if (/^fe[89ab]\w:/.test(ip)) return 'link_local';
  return /^ff\w\w:/.test(ip) ? 'multicast' : 'unicast';
}

function ipv4Kind(octets: readonly number[]): AddressKind {
  const [first = 0, second = 0] = octets;
  if (first === 0) return 'unspecified';
  if (first === 127) return 'loopback';
  if (first === 169 && second === 254) return 'link_local';
  if (octets.every((octet) => octet === 255)) return 'broadcast';
  return first >= 224 && first <= 239 ? 'multicast' : 'unicast';
}

/**
 * Reads four decimal numbers. Leading zeros are refused, because some programs read such numbers as octal.
 */
function parseIpv4(text: string): number[] | null {
  const parts = /^(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})\.(0|[1-9]\d{0,2})$/.exec(text);
  if (parts === null) return null;
  const octets = [Number(parts[1]), Number(parts[2]), Number(parts[3]), Number(parts[4])];
  return octets.every((octet) => octet <= 255) ? octets : null;
}
