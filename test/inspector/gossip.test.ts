/** The rows that the page gets of a node with thousands of links. */
import { expect, it } from 'vitest';
import { gossipRowsMax } from '../../src/inspector/contract.ts';
import { reportsGossip, treeGossip } from '../../src/inspector/feed/gossip.ts';

const peers = Array.from({ length: 2_000 }, (_, index) => ({
  linkId: `link-${index}`,
  fingerprint: `peer-${index}`,
}));

it('counts all of 2,000 links in a few rows, and names the peer that brought the version', () => {
  const links = peers.map((peer, index) => ({
    ...peer,
    inbound: index % 2 === 0 ? ('lazy' as const) : ('eager' as const),
    outbound: index % 2 === 0 ? ('lazy' as const) : ('eager' as const),
    newest:
      index === 1_999 ? ('received' as const) : ((['sent', 'announced', null] as const)[index % 3] ?? null),
    theirSeq: 7,
  }));
  const { inbound, outbound } = treeGossip({ seq: 7, from: 'peer-1999', links });
  for (const rows of [inbound, outbound]) {
    expect(rows).toHaveLength(gossipRowsMax);
    expect(rows.map(({ count }) => count).reduce((sum, count) => sum + count)).toBe(2_000);
  }
  expect(inbound).toContainEqual({ fingerprint: 'peer-1999', count: 1, mode: 'eager', newest: 'received' });
});

it('names the next hop among 2,000 links', () => {
  const links = peers.map((peer, index) => ({
    ...peer,
    rank: 1,
    isNextHop: index === 1_999,
    isSilent: false,
    reportsHere: index < 1_000,
  }));
  const { inbound, outbound } = reportsGossip({
    leader: 'office',
    rank: 2,
    waiting: 0,
    unconfirmed: 0,
    relayed: 0,
    links,
  });
  expect([inbound.length, outbound.length]).toEqual([gossipRowsMax, gossipRowsMax]);
  expect(outbound).toContainEqual({ fingerprint: 'peer-1999', count: 1, isNextHop: true, isSilent: false });
});
