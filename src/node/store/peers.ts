/**
 * `grove_peers`: the address book. Labels come from the payload, addresses from links, operators and hints.
 */
import type { AddressRow, GroveStore, PeerRow } from '../ports/store.ts';
import type { Member } from '../protocol/types.ts';
import type { Connections, SqlConnection } from './database.ts';
import { parseJson } from './encoding.ts';
import { peersMax, storedAddressesPerPeerMax } from './limits.ts';
import { type Writes, write } from './write-needs.ts';

type PeerColumns = Omit<PeerRow, 'addresses'> & { readonly addresses: string };

export interface PeersTable extends Pick<GroveStore, 'peers'>, Writes<'savePeers'> {
  reachedPeers(): readonly PeerRow[];
  /**
   * Gives each member a row with its label, as part of a payload's transaction. A removed member loses its
   * label, but keeps its addresses in case it is invited again.
   */
  followPayload(members: readonly Member[], removed: readonly string[]): void;
}

export function peersTable({ durable, relaxed }: Connections): PeersTable {
  const reader = (condition: string) => {
    const select = relaxed.prepare<PeerColumns>(
      `SELECT fingerprint, label, addresses_json AS addresses, last_seen_at AS lastSeenAt,
         last_connected_at AS lastConnectedAt FROM grove_peers ${condition} ORDER BY fingerprint`,
    );
    return () =>
      select
        .all()
        .map((row) => ({ ...row, addresses: parseJson<AddressRow[]>(row.addresses, relaxed.path) }));
  };
  const upsert = relaxed.prepare(
    `INSERT INTO grove_peers (fingerprint, label, addresses_json, last_seen_at, last_connected_at)
     VALUES (@fingerprint, @label, @addresses, @lastSeenAt, @lastConnectedAt)
     ON CONFLICT (fingerprint) DO UPDATE SET label = coalesce(excluded.label, label),
       addresses_json = excluded.addresses_json, last_seen_at = excluded.last_seen_at,
       last_connected_at = excluded.last_connected_at`,
  );
  // When there are too many rows, pruning keeps the members, and then the peers that were connected most
  // recently.
  const prune = relaxed.prepare(
    `DELETE FROM grove_peers WHERE fingerprint IN (SELECT fingerprint FROM grove_peers
       ORDER BY label IS NULL, last_connected_at DESC, fingerprint LIMIT -1 OFFSET ${peersMax})`,
  );
  const count = relaxed.prepare<{ readonly rows: number }>('SELECT count(*) AS rows FROM grove_peers');

  return {
    peers: reader(''),
    reachedPeers: reader("WHERE addresses_json != '[]' OR last_connected_at IS NOT NULL"),
    // g[impl store.address-book]
    savePeers: write(['droppable', 'recovery-file'], (rows) => {
      relaxed.write(() => {
        for (const row of rows)
          upsert.run({ ...row, addresses: JSON.stringify(boundAddresses(row.addresses)) });
        // The pruning query sorts all rows, so it runs only when there are too many.
        if ((count.get()?.rows ?? 0) > peersMax) prune.run();
      });
    }),
    followPayload: payloadFollower(durable),
  };
}

function payloadFollower(durable: SqlConnection): PeersTable['followPayload'] {
  const selectLabels = durable.prepare<Pick<PeerColumns, 'fingerprint' | 'label'>>(
    'SELECT fingerprint, label FROM grove_peers',
  );
  const setLabel = durable.prepare(
    `INSERT INTO grove_peers (fingerprint, label, addresses_json) VALUES (?, ?, '[]')
     ON CONFLICT (fingerprint) DO UPDATE SET label = excluded.label`,
  );
  const removeLabel = durable.prepare('UPDATE grove_peers SET label = NULL WHERE fingerprint = ?');

  // g[impl store.labels]
  return (members, removed) => {
    for (const fingerprint of removed) removeLabel.run(fingerprint);
    const labels = new Map(selectLabels.all().map((row) => [row.fingerprint, row.label]));
    for (const member of members) {
      if (labels.get(member.fp) !== member.label) setLabel.run(member.fp, member.label);
    }
  };
}

/**
 * Limits the number of a peer's addresses. If there are too many, unverified hints are dropped first, and
 * addresses that an operator configured last. A list within the limit keeps its order.
 */
function boundAddresses(addresses: readonly AddressRow[]): readonly AddressRow[] {
  const plain = addresses.map(({ address, source, reach }) => ({ address, source, ...(reach && { reach }) }));
  if (plain.length <= storedAddressesPerPeerMax) return plain;
  const bySource = (source: AddressRow['source']) => plain.filter((row) => row.source === source);
  return [...bySource('configured'), ...bySource('verified'), ...bySource('hint')].slice(
    0,
    storedAddressesPerPeerMax,
  );
}
