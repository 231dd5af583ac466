/**
 * Peer addresses as operators write them: an IP address or a host name, and a port. Names are resolved at
 * each dial. Nodes pass on the IP addresses of other members (see `address.ts`), but a node sends only its
 * own host names.
 */

import { namedAddressCharactersMax } from '../limits.ts';
import { formatAddress, parseAddress } from './address.ts';

export interface NamedAddress {
  /** The host name in lower case, without a trailing dot. */
  readonly name: string;
  readonly port: number;
}

const nameCharactersMax = 253;
const form = 'write it as 192.0.2.7:7891, [2001:db8::7]:7891 or clinic-7.example.org:7891';

// g[impl dial.names]
/** Parses `name:port`. Returns null for any other text, including an IP address with a port. */
export function parseNamedAddress(text: string): NamedAddress | null {
  const read = text.length > namedAddressCharactersMax + 1 ? null : /^([^:]+):([1-9][0-9]{0,4})$/.exec(text);
  const name = (read?.[1] ?? '').toLowerCase().replace(/\.$/, '');
  const port = Number(read?.[2]);
  return read !== null && port <= 65_535 && isHostName(name) ? { name, port } : null;
}

/** Returns the canonical text of `ip:port`, `[ip]:port` or `name:port`, or null for any other text. */
export function normalisePeerAddress(text: string): string | null {
  const address = parseAddress(text);
  if (address !== null) return formatAddress(address);
  const named = parseNamedAddress(text);
  return named === null ? null : `${named.name}:${named.port}`;
}

/** Converts each address in the list to its canonical text, and leaves out the invalid ones. */
export function normalisePeerAddresses(texts: readonly string[]): readonly string[] {
  return texts.flatMap((text) => normalisePeerAddress(text) ?? []);
}

/**
 * Explains why a text is not a valid peer address, and what to write instead. The result completes a sentence
 * about the text, for example "lacks a port: write hub:7891". Returns null for a valid address.
 */
export function peerAddressProblem(text: string): string | null {
  const address = parseAddress(text);
  if (address !== null) {
    const canBeDialled = address.kind === 'unicast' || address.kind === 'loopback';
    return canBeDialled ? null : 'is no address that others can dial';
  }
  if (parseNamedAddress(text) !== null) return null;
  if (text.includes('/')) return `must be an address and no URL: ${form}`;
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the range is ASCII
  if (/[^\x00-\x7f]/.test(text)) return 'has letters that names on the network lack: write its xn-- form';
  const isHost = parseAddress(`${text}:1`) !== null || parseNamedAddress(`${text}:1`) !== null;
  return isHost ? `lacks a port: write ${text}:7891` : `is no address: ${form}`;
}

/**
 * Whether `name` is a valid host name. Its labels may contain letters, digits, hyphens and underscores.
 * Underscores are allowed because Docker uses them. The last label must not be a number, because the system
 * would then read the name as an IPv4 address: `127.1` and `0x7f000001` both mean 127.0.0.1.
 */
function isHostName(name: string): boolean {
  if (name.length > nameCharactersMax) return false;
  const labels = name.split('.');
  const areLabels = labels.every((label) => /^[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?$/.test(label));
  return areLabels && !/^(?:[0-9]+|0x[0-9a-f]*)$/.test(labels.at(-1) ?? '');
}

export function isNamedAddress(text: string): boolean {
  return parseNamedAddress(text) !== null;
}
