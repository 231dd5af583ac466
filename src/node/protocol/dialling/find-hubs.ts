/**
 * How a hub finds other members that can be dialled, and that can therefore be hubs too.
 *
 * Suppose that a machine with a public address joins by dialling out. No member has ever dialled it, so none
 * knows that it is reachable. Members behind NAT are unlikely to find out, because they are allowed only a
 * few failed dials, and waste those on each other. So a hub tests such a peer by opening a new connection to
 * it (a probe). If that works, the hub tells its peers that the address can be dialled.
 */
import { isPrivateAddress } from '../joining/behind-nat.ts';
import { parseAddress } from './address.ts';
import { type BookRow, hasReach, isMarkShared, mayAnswer, type SavedRow } from './book.ts';
import { parseNamedAddress } from './named-address.ts';
import type { PeerTarget } from './plan-round.ts';

interface HubView<Row = BookRow> {
  readonly book: Readonly<Record<string, Row>>;
  readonly linked: Readonly<Record<string, unknown>>;
}

/**
 * Whether the member seems to be behind NAT, because its links come from an address that it does not list as
 * its own.
 */
export function isBehindNat(row: Pick<SavedRow, 'addresses'> | undefined): boolean {
  return hasReach(row, 'source') && !mayAnswer(row);
}

/**
 * Whether this node is a hub, which means that at least one of its linked peers is behind NAT. NAT is
 * recognised by comparing a link's source address with the addresses that the peer lists for itself. So a new
 * peer does not count until it has sent that list.
 */
export function isHub({ book, linked }: HubView<Pick<SavedRow, 'addresses'>>): boolean {
  return Object.keys(linked).some((fingerprint) => {
    const row = book[fingerprint];
    return isBehindNat(row) && row?.addresses.some(({ source }) => source === 'hint');
  });
}

// g[impl dial.find-hubs]
/**
 * A hub tests whether its peers can be dialled by opening a new connection to them (a probe). This function
 * chooses the next peer to probe from `among`, and the address to use. It prefers peers that advertise a
 * usable address, and among those the peer that linked most recently.
 */
export function nextProbe(view: HubView, among: readonly string[]): PeerTarget | null {
  const unprobed = among.flatMap((fingerprint) => {
    const row = view.book[fingerprint];
    const isDue = row?.direction === 'inbound' && !row.isProbed && !row.metered && !isMarkShared(row);
    return isDue ? [{ fingerprint, row }] : [];
  });
  const dueAt = (addressOf: typeof ownAddressOf) =>
    unprobed.flatMap(({ fingerprint, row }) => {
      const address = addressOf(row, fingerprint);
      return address === undefined ? [] : [{ fingerprint, address, at: row.lastConnectedAt ?? '' }];
    });
  const named = dueAt(ownAddressOf);
  const due = named.length > 0 ? named : dueAt(forwardedSourceOf);
  if (due.length === 0 || !isHub(view)) return null;
  const { fingerprint, address } = due.reduce((latest, next) => (next.at > latest.at ? next : latest));
  return { fingerprint, address };
}

/**
 * Chooses the address for a probe, a test connection that shows whether the member can be dialled. Only the
 * addresses that the member advertises are considered. If the member's link comes from one of them, that
 * address is chosen. Otherwise a public address is chosen, for example a router's address with a forwarded
 * port.
 */
function ownAddressOf({ addresses }: BookRow, fingerprint: string): string | undefined {
  const direct = addresses.find(({ proven, reach }) => proven && reach !== 'source');
  const advertised = addresses.filter(
    ({ address, from }) =>
      from === fingerprint && !isPrivateAddress(address) && parseNamedAddress(address) === null,
  );
  // Prefer an IPv4 address. Most machines behind NAT also have a public IPv6 address, but a firewall blocks
  // connections to it.
  return (direct ?? advertised.find(({ address }) => !address.startsWith('[')) ?? advertised[0])?.address;
}

/**
 * Returns the source address of the member's link, but only if its port is also the member's listening port.
 * The NAT may then be forwarding that port to the member, as is usual in a cloud. So it is worth testing
 * whether the address can be dialled.
 */
function forwardedSourceOf({ addresses }: BookRow): string | undefined {
  const portOf = (address: string) => parseAddress(address)?.port;
  const source = addresses.find(({ reach }) => reach === 'source')?.address;
  if (source === undefined) return undefined;
  const listensThere = addresses.some(
    ({ address, reach }) => reach !== 'source' && portOf(address) === portOf(source),
  );
  return listensThere ? source : undefined;
}
