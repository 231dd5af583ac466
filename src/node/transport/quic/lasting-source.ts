/**
 * Makes a UDP socket send from the machine's lasting (not temporary) IPv6 address. By default, a socket bound
 * to `::` sends from a temporary privacy address if the machine has one. A peer that has dialled the lasting
 * address drops answers from any other address, and so does its firewall. Node has no function to change the
 * preference.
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
 * Makes the sockets on a port prefer the lasting source address. Node does not reveal a socket's descriptor,
 * so this sets the option on each IPv6 socket of the process with that port. Throws on a system that does not
 * support this.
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
