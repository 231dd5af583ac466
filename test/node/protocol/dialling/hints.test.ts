/** Which addresses a node accepts from peers, and which ones it sends them. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { seedRandom } from '../../../../src/node/protocol/crypto/random.ts';
import { parseAddress } from '../../../../src/node/protocol/dialling/address.ts';
import { type Book, emptyRow, type KnownAddress } from '../../../../src/node/protocol/dialling/book.ts';
import { choosePeers, peerEntriesOf } from '../../../../src/node/protocol/dialling/choose-peers.ts';
import { hintsPerSenderMax } from '../../../../src/node/protocol/dialling/dial-limits.ts';
import { type HintContext, judgeHints } from '../../../../src/node/protocol/dialling/judge-hints.ts';
import {
  addressesPerPeerMax,
  peersEntriesMax,
  peersLineBytesMax,
} from '../../../../src/node/protocol/limits.ts';
import type { PeerEntry } from '../../../../src/node/protocol/types.ts';
import { encodeMessage } from '../../../../src/node/protocol/wire/messages.ts';

const own = '00'.repeat(32);
const member = 'aa'.repeat(32);
const stranger = 'ee'.repeat(32);
const at = '2026-05-07T12:34:56Z';

const hintContext: HintContext = {
  own,
  from: stranger,
  members: [own, member],
  ownAddresses: ['192.0.2.1:7891'],
  listensOnLoopback: false,
  book: {},
  addressesLeft: hintsPerSenderMax,
};

function entry(fingerprint: string, ...addresses: string[]): PeerEntry {
  return { fingerprint, addresses, last_seen: at };
}

describe('judging hints', () => {
  it('accepts new addresses, and counts known ones towards the limit without refusing them', () => {
    const known: KnownAddress = { address: '192.0.2.9:1', source: 'hint', proven: false, from: null };
    const book = { [member]: { ...emptyRow, addresses: [known] } };
    const announced = [entry(member, '192.0.2.9:1', '192.0.2.9:2')];
    const judged = judgeHints(announced, { ...hintContext, book });
    expect(judged).toEqual({
      accepted: [{ fingerprint: member, addresses: ['192.0.2.9:2'] }],
      refused: 0,
      looked: 2,
    });
    expect(judgeHints([entry(member, '192.0.2.9:1')], { ...hintContext, book }).accepted).toEqual([]);
  });

  // g[verify hint.members]
  it('drops addresses of non-members and of the node itself', () => {
    const judged = judgeHints(
      [entry(stranger, '192.0.2.7:1'), entry(own, '192.0.2.8:1'), entry(member, '192.0.2.9:1')],
      hintContext,
    );
    expect(judged.accepted).toEqual([{ fingerprint: member, addresses: ['192.0.2.9:1'] }]);
    expect(judged.refused).toBe(2);
  });

  // g[verify hint.names]
  it('accepts host names from the member itself only, and the name before its addresses', () => {
    const announced = [{ ...entry(member, '192.0.2.9:1'), names: ['Clinic.example:7891'] }];
    const acceptedFrom = (from: string) => judgeHints(announced, { ...hintContext, from }).accepted;
    expect(acceptedFrom(member)).toEqual([
      { fingerprint: member, addresses: ['clinic.example:7891', '192.0.2.9:1'] },
    ]);
    expect(acceptedFrom(stranger)).toEqual([{ fingerprint: member, addresses: ['192.0.2.9:1'] }]);
  });

  // g[verify hint.addresses]
  it.each([
    ['clinic.example:7891'],
    ['224.0.0.1:7891'],
    ['[ff02::1]:7891'],
    ['0.0.0.0:7891'],
    ['[::]:7891'],
    ['169.254.1.1:7891'],
    ['[fe80::1]:7891'],
    ['255.255.255.255:7891'],
    ['127.0.0.1:7891'],
    ['[::1]:7891'],
    ['[::ffff:127.0.0.1]:7891'],
    ['192.0.2.1:7891'],
  ])('refuses %s', (address) => {
    expect(judgeHints([entry(member, address)], hintContext).accepted).toEqual([]);
  });

  // g[verify hint.addresses]
  it('takes loopback addresses when we listen on loopback ourselves', () => {
    const local = { ...hintContext, listensOnLoopback: true };
    const judged = judgeHints([entry(member, '127.0.0.1:7891', '[::1]:7892')], local);
    expect(judged.accepted).toEqual([{ fingerprint: member, addresses: ['127.0.0.1:7891', '[::1]:7892'] }]);
  });

  // g[verify hint.flood]
  it('reads a bounded number of entries and addresses and returns how many it read', () => {
    const flood = Array.from({ length: 500 }, (_, index) =>
      entry(member, ...Array.from({ length: 50 }, (__, port) => `10.0.${index & 255}.1:${port + 1}`)),
    );
    const judged = judgeHints(flood, hintContext);
    expect(judged.looked).toBe(peersEntriesMax * addressesPerPeerMax);
    expect(judgeHints(flood, { ...hintContext, addressesLeft: 6 }).accepted[0]?.addresses).toHaveLength(6);
    expect(judgeHints(flood, { ...hintContext, addressesLeft: 0 }).accepted).toEqual([]);
  });

  // g[verify hint.members] g[verify hint.addresses]
  it('accepts only dialable addresses of other members, whatever it is sent', async () => {
    const host = fc.oneof(
      fc.ipV4(),
      fc.ipV6().map((text) => `[${text}]`),
      fc.constantFrom('127.0.0.1', '[::1]', '169.254.0.9', '[fe80::2]', '224.1.1.1', '0.0.0.0', 'x', ''),
    );
    const addresses = fc.array(
      fc.tuple(host, fc.integer({ min: -1, max: 70_000 })).map(([ip, port]) => `${ip}:${port}`),
      { maxLength: 6 },
    );
    const entries = fc.array(
      fc
        .tuple(fc.constantFrom(own, member, stranger, '__proto__'), addresses)
        .map(([fp, list]) => entry(fp, ...list)),
      { maxLength: 80 },
    );
    await fc.assert(
      fc.property(entries, (list) => {
        for (const { fingerprint, addresses: accepted } of judgeHints(list, hintContext).accepted) {
          expect(fingerprint).toBe(member);
          expect(new Set(accepted).size).toBe(accepted.length);
          for (const address of accepted) expect(parseAddress(address)?.kind).toBe('unicast');
        }
      }),
    );
  });
});

describe('telling peers', () => {
  const proven = (address: string): KnownAddress => ({
    address,
    source: 'verified',
    proven: true,
    from: null,
  });
  const view = {
    book: {} as Book,
    linked: {},
    own: { fingerprint: own, addresses: ['192.0.2.1:7891'] },
    listensOnLoopback: false,
    at,
    random: seedRandom(1),
  };

  // g[verify hint.tell]
  it('tells our own addresses first and proven addresses of members, never hints', () => {
    const addresses: KnownAddress[] = [
      { address: '192.0.2.20:1', source: 'configured', proven: false, from: null },
      { address: '192.0.2.21:1', source: 'configured', proven: true, from: null },
      proven('192.0.2.22:1'),
      { address: '192.0.2.23:1', source: 'hint', proven: false, from: null },
    ];
    const book = {
      [member]: { ...emptyRow, addresses, lastSeenAt: '2026-05-06T00:00:00Z' },
      [stranger]: { ...emptyRow, addresses: addresses.slice(3), lastSeenAt: at },
    };
    const [entries] = choosePeers({ ...view, book });
    expect(entries).toEqual([
      { fingerprint: own, addresses: ['192.0.2.1:7891'], last_seen: at },
      { fingerprint: member, addresses: ['192.0.2.21:1', '192.0.2.22:1'], last_seen: '2026-05-06T00:00:00Z' },
    ]);
  });

  // g[verify hint.tell]
  // g[verify hint.tell]
  it('passes on the addresses that a linked peer advertises, and forgets unproven ones when the link ends', () => {
    const said: KnownAddress = { address: '[2001:db8::7]:7891', source: 'hint', proven: false, from: member };
    const heard: KnownAddress = { ...said, address: '[2001:db8::8]:7891', from: stranger };
    const book = { [member]: { ...emptyRow, addresses: [said, heard], lastSeenAt: at } };
    const announced = (linked: Readonly<Record<string, number>>) =>
      peerEntriesOf({ ...view, book, linked }, [member]);
    expect(announced({ [member]: 1 })).toEqual([
      { fingerprint: member, addresses: [said.address], last_seen: at },
    ]);
    expect(announced({})).toEqual([]);
  });

  it('tells loopback addresses only when it listens there, and never an unspecified one', () => {
    const listening = { fingerprint: own, addresses: ['127.0.0.1:7891', '0.0.0.0:7891', '192.0.2.1:7891'] };
    const [remote] = choosePeers({ ...view, own: listening });
    expect(remote[0]?.addresses).toEqual(['192.0.2.1:7891']);
    const [local] = choosePeers({ ...view, own: listening, listensOnLoopback: true });
    expect(local[0]?.addresses).toEqual(['127.0.0.1:7891', '192.0.2.1:7891']);
  });

  // g[verify hint.tell]
  it('tells at most 64 entries of 4 addresses, linked peers before others, and fits a line', () => {
    const fingerprint = (index: number) => index.toString(16).padStart(64, '0');
    const eight = Array.from({ length: 8 }, (_, index) =>
      proven(`[2001:db8:1111:2222:3333:4444:5555:${(index + 0x1000).toString(16)}]:65535`),
    );
    const rows = Array.from({ length: 2_000 }, (_, index) => [
      fingerprint(index + 1),
      { ...emptyRow, addresses: eight, lastSeenAt: at },
    ]);
    const linked = { [fingerprint(1_990)]: 1, [fingerprint(1_991)]: 2 };
    const [entries, random] = choosePeers({ ...view, book: Object.fromEntries(rows), linked });
    expect(entries).toHaveLength(peersEntriesMax);
    expect(entries.slice(1, 3).map((announced) => announced.fingerprint)).toEqual(Object.keys(linked));
    expect(entries.slice(1).every(({ addresses }) => addresses.length === addressesPerPeerMax)).toBe(true);
    const [others] = choosePeers({ ...view, book: Object.fromEntries(rows), linked, random });
    expect(others.map((announced) => announced.fingerprint)).not.toEqual(
      entries.map((announced) => announced.fingerprint),
    );
    expect(encodeMessage({ type: 'peers', entries }).length).toBeLessThanOrEqual(peersLineBytesMax);
  });

  // g[verify hint.tell] g[verify hint.when]
  it('selects the same members for the same view, in order, and skips members without a usable address', () => {
    const hinted: KnownAddress = { address: '192.0.2.23:1', source: 'hint', proven: false, from: null };
    const book = {
      [member]: { ...emptyRow, addresses: [proven('192.0.2.22:1'), hinted], lastSeenAt: at },
      [stranger]: { ...emptyRow, addresses: [hinted], lastSeenAt: at },
    };
    expect(peerEntriesOf({ ...view, book }, [member, stranger, 'f'.repeat(64), own])).toEqual([
      { fingerprint: member, addresses: ['192.0.2.22:1'], last_seen: at },
      { fingerprint: own, addresses: ['192.0.2.1:7891'], last_seen: at },
    ]);
    expect(peerEntriesOf({ ...view, book }, Array(100).fill(member))).toHaveLength(peersEntriesMax);
  });
});
