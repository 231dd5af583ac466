/** Finds the addresses at which other nodes can reach this machine. */
import { ownInterfaces, readBytesUpTo } from '../../support/files/index.ts';
import {
  formatAddress,
  isError,
  normalisePeerAddress,
  parseAddress,
  parseNamedAddress,
} from '../protocol/index.ts';

/**
 * A node advertises at most this many of its own addresses to its peers. More would not help a peer to reach
 * it.
 */
const dialableAddressesMax = 16;

/**
 * Only this many bytes of a routing table are read, which is enough for about 400 routes. The table is read
 * to find the default route, but on a router it may have a million entries. On such a machine, the operator
 * has to give the node's address with `--advertise`.
 */
const routeTableBytesMax = 65_536;
/** Linux's flag `IFA_F_TEMPORARY`, which marks an IPv6 privacy address. */
const temporaryFlag = 0x01;
/**
 * Matches the names of the network interfaces that Docker, Podman, libvirt, LXC and Kubernetes create for
 * containers and virtual machines.
 */
const guestInterface = /^(?:docker|br-[0-9a-f]{12}|podman|virbr|lx[cd]br|incusbr|cni|flannel|veth)/;

// t[impl listen.dialable]
/**
 * Lists this node's addresses without duplicates. The host names in `advertised` come first, then its IP
 * addresses, and then the addresses in `listening`. A wildcard such as `0.0.0.0` is replaced by the machine's
 * own addresses.
 */
export function dialableAddresses(
  listening: readonly string[],
  advertised: readonly string[] = [],
): readonly string[] {
  const addresses = new Set<string>();
  const isName = (text: string) => parseNamedAddress(text) !== null;
  for (const text of [...advertised.filter(isName), ...advertised]) {
    const address = normalisePeerAddress(text);
    if (address !== null) addresses.add(address);
  }
  for (const text of listening) {
    const address = parseAddress(text);
    if (address === null) continue;
    if (address.kind !== 'unspecified') addresses.add(text);
    else for (const own of ownAddresses(address.family, address.port)) addresses.add(own);
  }
  return [...addresses].slice(0, dialableAddressesMax);
}

/**
 * Lists the machine's addresses at which a wildcard socket of this IP family can be reached. A socket on `::`
 * can be reached at the IPv4 addresses too.
 */
function ownAddresses(family: 4 | 6, port: number): readonly string[] {
  const found: string[] = [];
  const hidden = temporaryAddresses();
  for (const entry of uplinksFirst()) {
    if (entry.internal || (family === 4 && entry.family !== 'IPv4')) continue;
    const text = formatAddress({ family: entry.family === 'IPv4' ? 4 : 6, ip: entry.address, port });
    const address = parseAddress(text);
    if (address?.kind === 'unicast' && !hidden.includes(address.ip)) found.push(formatAddress(address));
  }
  return found;
}

/**
 * Lists the machine's temporary IPv6 addresses (privacy addresses), so that they can be hidden from peers.
 * They expire within days, and the system lists them first. If we sent them, a member that was off for a
 * while would know only expired addresses of this node.
 *
 * Returns an empty list if the machine has no permanent IPv6 address, because the temporary ones are then the
 * best that it has.
 */
function temporaryAddresses(): readonly string[] {
  // The columns are the address, the interface, the prefix length, the scope (00 is global) and the flags.
  const rows = [...routeTable('if_inet6').matchAll(/^(\w{32}) \w+ \w+ 00 (\w+) /gm)];
  const temporary = rows.filter(([, , flags = '']) => Number.parseInt(flags, 16) & temporaryFlag);
  if (temporary.length === rows.length) return [];
  return temporary.flatMap(
    ([, hex = '']) => parseAddress(`[${hex.replace(/.{4}(?!$)/g, '$&:')}]:1`)?.ip ?? [],
  );
}

/**
 * Lists the machine's addresses, beginning with the interfaces that have a default route. The order matters
 * because peers get only the first few addresses. The system's own order is of no use, because it is just the
 * order in which the interfaces were created.
 */
function uplinksFirst() {
  const uplinks = defaultRouteInterfaces();
  const rank = (name: string) => {
    // Strip the suffix of an alias, because `eth0:1` is only a further address of `eth0`.
    const index = uplinks.indexOf(name.replace(/:.*/, ''));
    return index === -1 ? uplinks.length + Number(guestInterface.test(name)) : index;
  };
  return Object.entries(ownInterfaces())
    .sort(([left], [right]) => rank(left) - rank(right))
    .flatMap(([, entries]) => entries ?? []);
}

/**
 * Lists the interfaces that have a default route, IPv4 before IPv6. Within a family the preferred one comes
 * first, because Linux sorts the routes to one destination by their metric.
 */
function defaultRouteInterfaces(): readonly string[] {
  return [
    // The columns are the interface, the destination, five others, and the mask.
    ...routeTable('route').matchAll(/^(\S+)\t0{8}(?:\t\S+){5}\t0{8}\t/gm),
    // The columns are the destination, the prefix length, several others, and the interface.
    ...routeTable('ipv6_route').matchAll(/^0{32} 00 .* (\S+)$/gm),
  ].map(([, name = '']) => name);
}

/**
 * Reads a table in `/proc/net`. Returns an empty string if the file is missing or unreadable, as on systems
 * other than Linux, without IPv6, or in a sandbox.
 */
function routeTable(name: string): string {
  try {
    return new TextDecoder().decode(readBytesUpTo(`/proc/net/${name}`, routeTableBytesMax));
  } catch (error) {
    if (isError(error) && 'syscall' in error) return '';
    throw error;
  }
}
