/**
 * Makes a UDP socket send from the machine's permanent IPv6 address. By default, a socket bound to `::` sends
 * from a temporary privacy address if the machine has one. But a peer that has dialled the permanent address
 * drops answers from any other address, and so does its firewall. This file calls the C library, because Node
 * has no function to choose the source address in this way.
 */
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';

/**
 * The values of Linux's constants `AF_INET6` and `IPPROTO_IPV6`, and of `IPV6_ADDR_PREFERENCES` and
 * `IPV6_PREFER_SRC_PUBLIC` from RFC 5014.
 */
const family6 = 10;
const levelIpv6 = 41;
const optionPreferences = 72;
const preferLasting = Int32Array.of(2);
const addressBytes = 28;

// t[impl listen.dialable]
/**
 * Makes the IPv6 sockets on `port` send from the machine's permanent address instead of a temporary one. Node
 * does not reveal a socket's file descriptor, so this searches all descriptors of the process for sockets
 * with that port. Throws on a system that does not support this.
 */
export function preferLastingSource(port: number): void {
  const library = (createRequire(import.meta.url)('koffi') as typeof import('koffi')).load(null);
  const nameOf = library.func('int getsockname(int socket, void *address, void *size)');
  const setOption = library.func(
    'int setsockopt(int socket, int level, int name, const void *value, uint32_t size)',
  );
  for (const descriptor of readdirSync('/proc/self/fd').map(Number)) {
    const address = new Uint16Array(addressBytes / 2);
    nameOf(descriptor, address, Uint32Array.of(addressBytes));
    if (address[0] === family6 && new DataView(address.buffer).getUint16(2) === port)
      setOption(descriptor, levelIpv6, optionPreferences, preferLasting, preferLasting.byteLength);
  }
}
