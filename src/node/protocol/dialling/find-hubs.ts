/**
 * How a hub finds the other hubs. A public machine that joined by dialling has never been dialled, so nobody
 * has marked it, and members behind NAT spend their few failed dials on each other. The hub probes such a
 * peer and marks it for them.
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
 * A linked peer is behind NAT. A peer that has just linked has not named its addresses yet, and does not
 * count.
 */
export function isHub({ book, linked }: HubView<Pick<SavedRow, 'addresses'>>): boolean {
  return Object.keys(linked).some((fingerprint) => {
    const row = book[fingerprint];
    return isBehindNat(row) && row?.addresses.some(({ source }) => source === 'hint');
  });
}

// g[impl dial.find-hubs]
/**
 * Which of these linked peers a hub probes next, and where: the one that linked last, and those that name
 * their address first.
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
 * An address that the member names itself: the one that its link comes from, or else a public one, as of a
 * forwarded port.
 */
function ownAddressOf({ addresses }: BookRow, fingerprint: string): string | undefined {
  const direct = addresses.find(({ proven, reach }) => proven && reach !== 'source');
  const advertised = addresses.filter(
    ({ address, from }) =>
      from === fingerprint && !isPrivateAddress(address) && parseNamedAddress(address) === null,
  );
  // Most machines behind NAT have a public IPv6 address behind a firewall.
  return (direct ?? advertised.find(({ address }) => !address.startsWith('[')) ?? advertised[0])?.address;
}

/**
 * The source of the member's link, if that has the port on which the member listens: the port may be
 * forwarded, as in a cloud.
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
