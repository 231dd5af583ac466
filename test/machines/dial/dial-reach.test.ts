/**
 * The dial loop among members that cannot be dialled: whom it dials first, how seldom it fails, and what it
 * tells.
 */
import { describe, expect, it } from 'vitest';
import type { DialInput } from '../../../machines/dial/dial-context.ts';
import { dialDelays } from '../../../machines/dial/dial-delays.ts';
import type { PeerEntry } from '../../../src/node/protocol/types.ts';
import { addressOf, fingerprintOf, inputFor, own, rowsFor, startLoop } from './dial-harness.ts';

type Loop = ReturnType<typeof startLoop>;
const minute = 60_000;
const day = 1_440 * minute;

function entry(index: number, said: Partial<PeerEntry> = {}): PeerEntry {
  return { fingerprint: fingerprintOf(index), addresses: [addressOf(index)], last_seen: null, ...said };
}

function hint(loop: Loop, from: number, ...entries: PeerEntry[]): void {
  loop.send({ type: 'hints', from: fingerprintOf(from), entries });
}

/** A member that has dialled member 1, and knows all others from its hints. Nobody else answers. */
function behindHub(peers: number, changes: Partial<DialInput> = {}): Loop {
  const loop = startLoop(inputFor(peers, { rows: [], ...changes }));
  loop.linkUp(1, 'outbound');
  hint(loop, 1, ...Array.from({ length: peers - 1 }, (_, index) => entry(index + 2)));
  return loop;
}

function hearLeader(loop: Loop, forMs: number): void {
  for (let passed = 0; passed < forMs; passed += 5 * minute) {
    loop.send({ type: 'leader.heard' });
    loop.clock.advance(5 * minute);
  }
}

function dialsOf({ network }: Loop, index: number): number[] {
  return network.dials.flatMap(({ at, address }) => (address === addressOf(index) ? [at] : []));
}

describe('a node that hears the leader', () => {
  // g[verify dial.allowance]
  it.each([5, 50])('fails at most twenty dials a day among %i members, and goes on trying', (peers) => {
    const loop = behindHub(peers);
    hearLeader(loop, day);
    expect(loop.network.dials.length).toBeLessThanOrEqual(20);
    const before = loop.network.dials.length;
    hearLeader(loop, day);
    expect(loop.network.dials.length).toBeGreaterThan(before);
  });

  // g[verify hint.marks] g[verify dial.wake]
  it('dials a newly marked member at once, and anybody after a change of its network', () => {
    const loop = behindHub(50);
    hearLeader(loop, 10 * minute);
    const before = loop.network.dials.length;
    hint(loop, 1, entry(33, { dialled: true }));
    expect(loop.network.dials.slice(before).map(({ address }) => address)).toEqual([addressOf(33)]);
    loop.send({ type: 'wake' });
    expect(loop.network.dials).toHaveLength(before + 4);
  });

  // g[verify dial.trade]
  it('trades a link once an hour, first an hour after its start', () => {
    const loop = startLoop(inputFor(40), ({ answers }) => {
      for (let index = 1; index <= 40; index += 1) answers.set(addressOf(index), { afterMs: 5 });
    });
    let trades = 0;
    for (let second = 0; second < 3.5 * 3_600; second += 5) {
      loop.send({ type: 'leader.heard' });
      loop.clock.advance(5_000);
      for (const { fingerprint } of loop.take('link.dialled'))
        loop.linkUp(Number.parseInt(fingerprint, 16), 'outbound');
      for (const { fingerprint } of loop.take('link.retire')) {
        trades += 1;
        loop.linkDown(Number.parseInt(fingerprint, 16), false);
      }
    }
    expect(trades).toBe(3);
  });
});

// g[verify dial.cut-off]
it('a node without a report of the leader for 15 minutes dials again, although it has a link', () => {
  const loop = behindHub(50);
  hearLeader(loop, 10 * minute);
  const before = loop.network.dials.length;
  loop.clock.advance(8 * minute);
  expect(loop.network.dials).toHaveLength(before);
  loop.clock.advance(4 * minute);
  expect(loop.network.dials.length).toBeGreaterThan(before);
});

// g[verify dial.worked]
it('a node that keeps only the link to its neighbour retries the lost hub within every minute, until it hears the leader', () => {
  const loop = behindHub(20);
  loop.linkUp(2, 'inbound');
  hearLeader(loop, 5 * minute);
  loop.linkDown(1, true);
  loop.clock.advance(60 * minute);
  const before = dialsOf(loop, 1).length;
  loop.clock.advance(2 * minute);
  expect(dialsOf(loop, 1).length).toBeGreaterThanOrEqual(before + 2);
  hearLeader(loop, 60 * minute);
  expect(dialsOf(loop, 1).length).toBeLessThan(before + 25);
});

describe('a node without a link', () => {
  // g[verify dial.worked] g[verify dial.back-off]
  it.each([false, true])(
    'retries its hub within every minute, and silent members more and more seldom (metered: %s)',
    (metered) => {
      const loop = behindHub(20, { metered });
      hearLeader(loop, 5 * minute);
      loop.linkDown(1, true);
      loop.clock.advance(day / 2);
      const times = dialsOf(loop, 1);
      const gaps = times.slice(1).map((at, index) => at - (times[index] ?? 0));
      expect(Math.max(...gaps)).toBeLessThanOrEqual(minute);
      expect(dialsOf(loop, 7).length).toBeLessThanOrEqual(17);
    },
  );

  // g[verify dial.worked] g[verify dial.reach]
  it('dials first after a restart whom it reached by dialling, then whom hints marked', () => {
    const before = behindHub(50);
    hint(before, 1, entry(33, { dialled: true }));
    before.send({ type: 'book.flush' });
    const rows = before.take('book.save').flatMap((saved) => saved.rows);
    const { network } = startLoop(inputFor(50, { rows }));
    expect(network.dials.slice(0, 2).map(({ address }) => address)).toEqual([addressOf(1), addressOf(33)]);
  });

  // g[verify dial.spread]
  it('in a grove of 1,000 dials its lost hub at a moment of its own within six seconds', () => {
    const delays = Array.from({ length: 20 }, (_, seed) => {
      const loop = startLoop(inputFor(999, { rows: [], seed }));
      loop.linkUp(1, 'outbound');
      loop.linkDown(1, true);
      loop.clock.advance(6_000);
      return dialsOf(loop, 1)[0] ?? Number.NaN;
    });
    expect(Math.max(...delays) - Math.min(...delays)).toBeGreaterThan(3_000);
  });
});

describe('a hub', () => {
  // g[verify dial.dependants]
  it('closes surplus links only of peers that say they have enough', () => {
    const loop = startLoop(inputFor(40, { rows: [] }));
    for (let index = 1; index <= 40; index += 1) loop.linkUp(index);
    // The first twenty say nothing, like an earlier release.
    for (let index = 21; index <= 40; index += 1)
      hint(loop, index, entry(index, { links: index <= 30 ? 1 : 6 }));
    const closed: number[] = [];
    for (let round = 0; round < 10; round += 1) {
      loop.send({ type: 'round.wanted' });
      for (const { fingerprint } of loop.take('link.retire')) {
        closed.push(Number.parseInt(fingerprint, 16));
        loop.linkDown(Number.parseInt(fingerprint, 16), false);
      }
    }
    expect(closed).toHaveLength(2);
    expect(Math.min(...closed)).toBeGreaterThan(30);
  });

  // g[verify dial.dependants]
  it('keeps the links of an earlier release that it dialled through the NAT mappings of lost links', () => {
    const loop = startLoop(inputFor(20, { rows: [] }));
    for (let index = 1; index <= 20; index += 1) {
      loop.linkUp(index);
      loop.linkDown(index, false);
      loop.linkUp(index, 'outbound');
    }
    loop.clock.advance(2 * minute);
    expect(loop.take('link.retire')).toEqual([]);
  });

  // g[verify dial.find-hubs]
  it('probes each peer with a public address once, and marks the one that answers', () => {
    const [open, forwarded, closed, metered] = [
      '192.0.2.2:7891',
      '192.0.2.3:7891',
      '192.0.2.4:7891',
      '192.0.2.5:7891',
    ];
    const loop = startLoop(inputFor(5, { rows: [] }));
    loop.network.answers.set(open, { afterMs: 5 }).set(forwarded, { afterMs: 5 });
    const link = (index: number, source: string, said: Partial<PeerEntry>) => {
      loop.linkUp(index, 'inbound', source);
      hint(loop, index, entry(index, { links: 1, ...said }));
    };
    link(2, open, { addresses: [open] });
    link(3, '192.0.2.3:50003', { addresses: [addressOf(3), forwarded] });
    link(4, closed, { addresses: [closed] });
    link(5, metered, { addresses: [metered], metered: true });
    link(1, '192.0.2.1:50001', {});
    loop.clock.advance(10 * minute);
    expect(loop.network.probes.toSorted()).toEqual([open, forwarded, closed]);
    const announced = loop.take('peers.changed').flatMap(({ news }) => news);
    const marked = announced.filter(({ dialled, fingerprint }) => dialled && fingerprint !== own);
    expect(new Set(marked.map(({ addresses }) => addresses[0]))).toEqual(new Set([open, forwarded]));
  });

  // g[verify hint.no-mappings] g[verify dial.find-hubs]
  it('tells the source of a link only when the peer names it or a probe reaches it', () => {
    const [named, forwarded, mapped, upgraded] = [
      '192.0.2.1:7891',
      '192.0.2.2:7891',
      '192.0.2.3:7891',
      '192.0.2.4:7891',
    ];
    // Version 0.1.0 saved the source of a link like any other proven address.
    const addresses = [{ address: upgraded, source: 'verified' as const }];
    const rows = [{ fingerprint: fingerprintOf(4), addresses, lastConnectedAt: null, lastSeenAt: null }];
    const loop = startLoop(inputFor(4, { rows }));
    loop.network.answers.set(forwarded, { afterMs: 5 });
    const announcedSources = () => {
      const announced = loop
        .take('peers.changed')
        .flatMap(({ news }) => news.flatMap((one) => one.addresses));
      return [named, forwarded, mapped, upgraded].filter((source) => announced.includes(source));
    };
    for (const [index, source] of [named, forwarded, mapped].entries())
      loop.linkUp(index + 1, 'inbound', source);
    loop.clock.advance(dialDelays.advertiseDelay);
    expect(announcedSources()).toEqual([]);
    loop.linkUp(4, 'inbound', upgraded);
    hint(loop, 1, entry(1, { addresses: [named] }));
    for (const index of [2, 3, 4])
      hint(loop, index, entry(index, { addresses: [`192.168.0.${index}:7891`] }));
    loop.clock.advance(2 * minute);
    expect(announcedSources()).toEqual([named, forwarded]);
  });

  // g[verify hint.marks]
  it('tells its members of a newly marked peer also in its first round, while their links still count', () => {
    const loop = startLoop(inputFor(99, { rows: [] }));
    for (let index = 1; index <= 20; index += 1) loop.linkUp(index);
    loop.clock.advance(dialDelays.advertiseDelay);
    hint(loop, 2, entry(2, { links: 2, dialled: true }));
    loop.clock.advance(dialDelays.advertiseDelay);
    expect(loop.take('peers.changed').at(-1)?.news).toContainEqual(
      expect.objectContaining({ fingerprint: fingerprintOf(2), dialled: true }),
    );
  });

  // g[verify dial.reach]
  it('does not mark a member that it reached only through the NAT mapping of a lost link', () => {
    const loop = startLoop(inputFor(3, { rows: [] }));
    loop.linkUp(1, 'inbound');
    loop.linkDown(1, true);
    loop.linkUp(1, 'outbound');
    loop.linkUp(2, 'outbound');
    loop.clock.advance(dialDelays.advertiseDelay);
    const marked = loop
      .take('peers.changed')
      .at(-1)
      ?.entries.filter(({ dialled }) => dialled);
    expect(marked?.map(({ fingerprint }) => fingerprint)).toEqual([own, fingerprintOf(2)]);
  });
});

// g[verify hint.links]
it('a node says that it has enough links at six, unless nobody dials it and its own dials fail', () => {
  const said = (loop: Loop) => {
    for (let index = 1; index <= 6; index += 1) loop.linkUp(index, 'outbound');
    loop.clock.advance(2 * minute);
    return loop.take('peers.changed').at(-1)?.entries[0]?.links;
  };
  expect(said(startLoop(inputFor(40, { rows: [] })))).toBe(6);
  expect(said(startLoop(inputFor(40, { rows: rowsFor(40) })))).toBe(2);
});
