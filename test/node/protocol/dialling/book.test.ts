/** The address book: the order and the limits of the addresses that a node keeps for each member. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  addConfigured,
  addHints,
  bookFromRows,
  forgetAddresses,
  type KnownAddress,
  proveAddress,
  savedRow,
} from '../../../../src/node/protocol/dialling/book.ts';
import {
  configuredPerPeerMax,
  hintsPerPeerFromOneMax,
  hintsPerPeerMax,
  verifiedPerPeerMax,
} from '../../../../src/node/protocol/dialling/dial-limits.ts';

const peer = 'aa'.repeat(32);
const liar = 'bb'.repeat(32);
const friend = 'cc'.repeat(32);

function address(index: number): string {
  return `10.0.${index >> 8}.${index & 255}:7891`;
}

function known(index: number, source: KnownAddress['source'], from: string | null = null): KnownAddress {
  return { address: address(index), source, proven: source === 'verified', from };
}

function ofSource(list: readonly KnownAddress[], source: KnownAddress['source']) {
  return list.filter((candidate) => candidate.source === source).map((candidate) => candidate.address);
}

const step = fc.oneof(
  fc.record({ prove: fc.integer({ min: 0, max: 40 }) }),
  fc.record({
    hints: fc.array(fc.integer({ min: 0, max: 400 }), { maxLength: 4 }),
    from: fc.constantFrom(peer, liar, friend),
  }),
);

function apply(
  list: readonly KnownAddress[],
  change: typeof step extends fc.Arbitrary<infer Step> ? Step : never,
) {
  return 'prove' in change
    ? proveAddress(list, address(change.prove))
    : addHints(list, {
        addresses: change.hints.map(address),
        from: change.from,
        isThePeer: change.from === peer,
      });
}

describe('the address book', () => {
  // g[verify hint.proven]
  it('moves an address to the front of the proven ones when a handshake there succeeded', () => {
    const before = [known(1, 'configured'), known(2, 'verified'), known(3, 'hint', friend)];
    const after = proveAddress(before, address(3));
    expect(after.map((candidate) => candidate.address)).toEqual([address(1), address(3), address(2)]);
    expect(after[1]).toEqual({ address: address(3), source: 'verified', proven: true, from: null });
  });

  it('keeps a configured address configured when it is proven', () => {
    const [first] = proveAddress([known(1, 'configured')], address(1));
    expect(first).toEqual({ address: address(1), source: 'configured', proven: true, from: null });
  });

  // g[verify hint.sources]
  it('gives one member two of the four places for hints, its newest', () => {
    const honest = addHints([], { addresses: [address(1), address(2)], from: friend, isThePeer: false });
    let list = honest;
    for (let index = 10; index < 60; index += 1) {
      list = addHints(list, { addresses: [address(index)], from: liar, isThePeer: false });
    }
    expect(ofSource(list, 'hint')).toEqual([address(59), address(58), address(1), address(2)]);
  });

  // g[verify hint.sources]
  it("replaces addresses from third parties by those that the peer itself reports, in the peer's order", () => {
    const rumours = addHints([], { addresses: [address(1), address(2)], from: liar, isThePeer: false });
    const own = [3, 4, 5, 6].map(address);
    expect(ofSource(addHints(rumours, { addresses: own, from: peer, isThePeer: true }), 'hint')).toEqual(own);
  });

  // g[verify dial.wrong-address]
  it('forgets only hints where another key answered', () => {
    const before = [known(1, 'configured'), known(2, 'verified'), known(3, 'hint'), known(4, 'hint')];
    const after = forgetAddresses(before, [1, 2, 3].map(address));
    expect(after.map((candidate) => candidate.address)).toEqual([1, 2, 4].map(address));
  });

  // g[verify dial.merge]
  it("puts an operator's new addresses before configured addresses, and drops configured addresses first above the limit", () => {
    const before = [1, 2, 3, 4].map((index) => known(index, 'configured')).concat(known(9, 'verified'));
    const after = addConfigured(before, [address(7), 'Clinic-7.example:7891', 'no address', address(9)]);
    expect(after.map((candidate) => candidate.address)).toEqual([
      address(7),
      'clinic-7.example:7891',
      address(1),
      address(2),
      address(9),
    ]);
  });

  // g[verify hint.names]
  it('keeps host names from operators and peers after a restart, and counts none as proven', () => {
    const named = (source: KnownAddress['source']) => ({ address: 'clinic-7.example:7891', source });
    const row = { fingerprint: peer, lastConnectedAt: null, lastSeenAt: null };
    const addressesFrom = (source: KnownAddress['source']) =>
      bookFromRows([{ ...row, addresses: [named(source)] }], () => true)[peer]?.addresses.length;
    expect([addressesFrom('configured'), addressesFrom('verified'), addressesFrom('hint')]).toEqual([
      1, 0, 1,
    ]);
    expect(proveAddress([], 'clinic-7.example:7891')).toEqual([]);
  });

  // g[verify hint.proven]
  it('learns no address from a peer that dialled over TCP and did not say where it listens', () => {
    expect(proveAddress([], '192.0.2.7:0')).toEqual([]);
  });

  // g[verify dial.bounds] g[verify hint.separate]
  it('stays bounded and in dialling order whatever happens, and hints never push others out', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
        let list: readonly KnownAddress[] = [known(50, 'configured'), known(51, 'configured')];
        for (const change of steps) {
          const before = list;
          list = apply(list, change);
          const order = list.map(({ source }) => ['configured', 'verified', 'hint'].indexOf(source));
          expect(order).toEqual(order.toSorted());
          expect(new Set(list.map((candidate) => candidate.address)).size).toBe(list.length);
          expect(ofSource(list, 'configured')).toHaveLength(2);
          expect(ofSource(list, 'verified').length).toBeLessThanOrEqual(verifiedPerPeerMax);
          expect(ofSource(list, 'hint').length).toBeLessThanOrEqual(hintsPerPeerMax);
          expect(list.filter(({ from }) => from === liar).length).toBeLessThanOrEqual(hintsPerPeerFromOneMax);
          if ('hints' in change) expect(ofSource(list, 'verified')).toEqual(ofSource(before, 'verified'));
        }
      }),
    );
  });

  // g[verify dial.bounds]
  it('reads rows of members from the store within the limits and writes them back unchanged', () => {
    const rows = [
      {
        fingerprint: peer,
        addresses: [
          ...Array.from({ length: 20 }, (_, index) => ({ address: address(index), source: 'hint' as const })),
          ...Array.from({ length: 20 }, (_, index) => ({
            address: address(index + 100),
            source: 'verified' as const,
          })),
          ...Array.from({ length: 20 }, (_, index) => ({
            address: address(index + 200),
            source: 'configured' as const,
          })),
          { address: 'not an address', source: 'configured' as const },
        ],
        lastConnectedAt: '2026-05-07T12:34:56Z',
        lastSeenAt: '2026-05-07T12:40:00Z',
      },
      { fingerprint: liar, addresses: [], lastConnectedAt: null, lastSeenAt: null },
    ];
    const book = bookFromRows(rows, (fingerprint) => fingerprint === peer);
    expect(Object.keys(book)).toEqual([peer]);
    const row = book[peer];
    if (row === undefined) throw new Error('the row is missing');
    expect(ofSource(row.addresses, 'configured')).toHaveLength(configuredPerPeerMax);
    expect(ofSource(row.addresses, 'verified')).toHaveLength(verifiedPerPeerMax);
    expect(ofSource(row.addresses, 'hint')).toHaveLength(hintsPerPeerMax);
    const saved = savedRow(peer, row);
    expect(bookFromRows([saved], () => true)).toEqual(book);
    expect(saved.lastConnectedAt).toBe('2026-05-07T12:34:56Z');
  });
});
