/**
 * Whether `[::]` takes IPv4 as well. The system decides that for UDP, and Node has no way to ask for it; for
 * TCP Node does ask. Source: `IPV6_V6ONLY` in ipv6(7), `uv__udp_bind` and `uv__tcp_bind` of libuv.
 */
import { readFileSync } from 'node:fs';
import type { Problem } from '../../node/operator/index.ts';
import { parseAddress, problemOf } from '../../node/protocol/index.ts';
import { orElse } from '../../support/files/index.ts';

/**
 * "1": a socket on `[::]` takes IPv6 alone. Each network namespace has its own; other systems than Linux have
 * no such file.
 */
const settingPath = '/proc/sys/net/ipv6/bindv6only';

// t[impl listen.no-ipv4]
/** To be asked once the sockets are bound: what is set later changes nothing for them. */
export function ipv4Problems(listening: readonly string[]): readonly Problem[] {
  const addresses = listening.flatMap((text) => parseAddress(text) ?? []);
  const wildcard = addresses.find(({ family, kind }) => family === 6 && kind === 'unspecified');
  const hasIpv4 = addresses.some(({ family, kind }) => family === 4 && kind !== 'loopback');
  if (wildcard === undefined || hasIpv4) return [];
  // Systems without this file have no such switch, and `[::]` accepts IPv4 and IPv6.
  const isIpv6Only = orElse(() => readFileSync(settingPath, 'utf8').trim() === '1', false);
  return isIpv6Only ? [problemOf('no-ipv4', wildcard.port)] : [];
}
