/**
 * Recognises addresses that cannot be reached from outside a NAT, and has the advice for an operator whose
 * node cannot be dialled.
 */
import { parseAddress } from '../dialling/address.ts';

export const natWaysOut =
  "A node behind NAT cannot be dialled, and there are three ways out: add a member with a public address; forward a port to the node and start it with `--advertise ADDRESS`; or, for a leader's first member, let the leader dial it with `invite FINGERPRINT LABEL --at ADDRESS`";

/**
 * The private ranges of RFC 1918, the range for carrier-grade NAT (RFC 6598), and unique local IPv6 addresses
 * (RFC 4193).
 */
const privateIp =
  /^(?:10\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|f[cd][0-9a-f]{2}:)/;

/** Whether the address can be reached only from within its own site. A host name never counts as private. */
export function isPrivateAddress(text: string): boolean {
  const address = parseAddress(text);
  return address !== null && (address.kind !== 'unicast' || privateIp.test(address.ip));
}

/**
 * Whether an inbound link from `source` may have passed through a NAT mapping that this node opened with an
 * earlier dial. For example, a hub that has restarted can reach the node through such a mapping. If the
 * result is true, the link does not prove that other nodes can dial this one.
 */
export function mayHavePassedNat(source: string, ownAddresses: readonly string[]): boolean {
  return !isPrivateAddress(source) && ownAddresses.every(isPrivateAddress);
}
