/**
 * A wildcard UDP socket sends from the address that the system prefers, and that is a privacy address where
 * there is one. A peer that has dialled the lasting address drops such answers, and so does its firewall.
 * Node has no function for the preference.
 */
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';

/** Linux's numbers: `IPV6_ADDR_PREFERENCES` and `IPV6_PREFER_SRC_PUBLIC` of RFC 5014. */
const family6 = 10;
const levelIpv6 = 41;
const optionPreferences = 72;
const preferLasting = Int32Array.of(2);
const addressBytes = 28;

// t[impl listen.dialable]
/**
 * Node does not tell a socket's descriptor, so this sets the option on each IPv6 socket with that port.
 * Throws where the system cannot.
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
