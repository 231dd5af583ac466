/**
 * How a hub finds the other hubs.
 *
 * A machine with a public address that joined by dialling out has never been dialled, so no member knows that
 * it can be. Members behind NAT are unlikely to find out, because they may make only a few failed dials, and
 * waste those on each other. A hub therefore probes such a peer with a new connection. If that works, the hub
 * tells its peers that the address can be dialled.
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
 * Whether this node is a hub, which means that one of its linked peers is behind NAT. A peer that has just
 * linked has not named its addresses yet, and does not count.
 */
export function isHub({ book, linked }: HubView<Pick<SavedRow, 'addresses'>>): boolean {
  return Object.keys(linked).some((fingerprint) => {
    const row = book[fingerprint];
    return isBehindNat(row) && row?.addresses.some(({ source }) => source === 'hint');
  });
}

// g[impl dial.find-hubs]
/**
 * Chooses which of these linked peers a hub probes next, to test whether it can be dialled, and at which
 * address. Peers that advertise a usable address come first, and among them the one that linked most
 * recently.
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
 * Returns the address to probe among those that the member advertises as its own. That is the address that
 * its link comes from, if the member advertises it. Otherwise it is a public address, such as that of a
 * forwarded port.
 */
function ownAddressOf({ addresses }: BookRow, fingerprint: string): string | undefined {
  const direct = addresses.find(({ proven, reach }) => proven && reach !== 'source');
  const advertised = addresses.filter(
    ({ address, from }) =>
      from === fingerprint && !isPrivateAddress(address) && parseNamedAddress(address) === null,
  );
  // Prefer an IPv4 address, because most machines behind NAT have a public IPv6 address that a firewall
  // blocks.
  return (direct ?? advertised.find(({ address }) => !address.startsWith('[')) ?? advertised[0])?.address;
}

/**
 * Returns the address that the member's link comes from, if its port is the one on which the member listens.
 * Such an address is worth probing, because the NAT may forward that port to the member, as is usual in a
 * cloud.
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
