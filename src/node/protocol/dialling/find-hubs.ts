/**
 * How a hub finds the other hubs. A public machine that joined by dialling has never been dialled, so nobody
 * knows that it can be, and members behind NAT spend their small allowance for failed dials on each other. A
 * hub therefore probes such a peer, and marks its address as reachable in the hints that it sends.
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

/** The member's links come from an address that it does not know as its own. */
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
 * Chooses which of these linked peers a hub probes next, and at which address. Peers that name their own
 * address come first, and among them the one that linked last.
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
 * Returns an address that the member names itself. That is the address that its link comes from, or else a
 * public one, such as that of a forwarded port.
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
 * Returns the source address of the member's link if it has the port on which the member listens. That port
 * may be forwarded, as is usual in a cloud.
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
