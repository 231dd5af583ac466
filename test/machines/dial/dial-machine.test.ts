/** The dial loop in its regular rounds, and what it sends to the address book and to peers. */
import { describe, expect, it } from 'vitest';
import { initialTransition, transition } from 'xstate';
import { dialDelays } from '../../../machines/dial/dial-delays.ts';
import { dialMachine } from '../../../machines/dial/dial-machine.ts';
import { haveRound } from '../../../machines/dial/dial-steps.ts';
import { roundsBetweenAdvertisements } from '../../../src/node/protocol/index.ts';
import type { PeerEntry } from '../../../src/node/protocol/types.ts';
import { addressOf, fingerprintOf, inputFor, membersUpTo, own, startLoop } from './dial-harness.ts';

/** The addresses that newly linked peers and already linked peers will be told, by member. */
function announced(loop: ReturnType<typeof startLoop>) {
  const about = (entries: readonly PeerEntry[]) => entries.map(({ fingerprint }) => fingerprint);
  return loop
    .take('peers.changed')
    .map(({ entries, news }) => ({ entries: about(entries), news: about(news) }));
}

describe('the dial loop, step by step', () => {
  it('dials at once when it starts, and schedules the next round', () => {
    const [snapshot, actions] = initialTransition(dialMachine, inputFor(2));
    expect(snapshot.value).toEqual({ members: { inRound: 'dialling' }, waysIn: 'unused' });
    expect(Object.keys(snapshot.children)).toEqual(
      [`dial.${fingerprintOf(1)}`, `dial.${fingerprintOf(2)}`].sort(),
    );
    expect(snapshot.context.book[fingerprintOf(1)]?.phase).toBe('dialling');
    const round = actions.find(
      ({ type, params }) =>
        type === 'xstate.raise' && String((params as { id?: unknown }).id).startsWith('xstate.after'),
    );
    expect(round?.params).toMatchObject({ delay: snapshot.context.roundMs });
  });

  it('hands a dialled link to its parent with everything needed to find it', () => {
    const [looking] = initialTransition(dialMachine, inputFor(1));
    const id = `dial.${fingerprintOf(1)}` as const;
    const output = {
      outcome: 'connected',
      linkId: 'x',
      address: addressOf(1),
      fingerprint: fingerprintOf(1),
    } as const;
    const done = { type: `xstate.done.actor.${id}`, actorId: id, output } as const;
    const [next, actions] = transition(dialMachine, looking, done);
    expect(next.context.book[fingerprintOf(1)]?.phase).toBe('settling');
    expect(next.children).toEqual({});
    const sent = actions.filter(({ type }) => type === 'xstate.sendTo').map(({ params }) => params);
    expect(sent).toMatchObject([
      { event: { type: 'link.dialled', linkId: 'x', fingerprint: fingerprintOf(1), address: addressOf(1) } },
    ]);
  });

  it('keeps nothing but plain JSON in its context', () => {
    const [snapshot] = initialTransition(dialMachine, inputFor(20));
    expect(JSON.parse(JSON.stringify(snapshot.context))).toEqual(snapshot.context);
  });
});

describe('rounds', () => {
  // g[verify dial.round]
  it('start every 30 s with a random jitter of a fifth', () => {
    const loop = startLoop(inputFor(0));
    const lengths = Array.from({ length: 200 }, () => {
      const start = loop.clock.now();
      const { roundMs } = loop.context();
      loop.clock.advance(roundMs - 1);
      expect(loop.context().roundMs).toBe(roundMs);
      loop.clock.advance(1);
      return loop.clock.now() - start;
    });
    expect(Math.min(...lengths)).toBeGreaterThanOrEqual(24_000);
    expect(Math.max(...lengths)).toBeLessThanOrEqual(36_000);
    expect(new Set(lengths).size).toBeGreaterThan(100);
  });

  // g[verify dial.idle]
  it('need a single timer once every link is up', () => {
    const loop = startLoop(inputFor(7), ({ answers }) => {
      for (let index = 1; index <= 7; index += 1) answers.set(addressOf(index), { afterMs: 20 });
    });
    for (let index = 1; index <= 7; index += 1) loop.linkUp(index);
    loop.clock.advance(dialDelays.saveBookDelay + 30_000);
    expect(loop.children()).toEqual([]);
    expect(loop.clock.pending).toBe(1);
    expect(loop.clock.advance(3_600_000)).toBeLessThan(200);
    expect(loop.clock.pending).toBe(1);
  });
});

describe('the dial loop', () => {
  // g[verify dial.saved]
  it('saves changed rows of the address book together, a minute after the first change', () => {
    const loop = startLoop(inputFor(3));
    loop.clock.advance(1_000);
    loop.linkUp(1);
    loop.clock.advance(30_000);
    loop.linkUp(2);
    expect(loop.take('book.save')).toEqual([]);
    loop.clock.advance(30_000);
    const saved = loop.take('book.save');
    expect(saved.map(({ rows }) => rows.map(({ fingerprint }) => fingerprint))).toEqual([
      [fingerprintOf(1), fingerprintOf(2)],
    ]);
    expect(saved[0]?.rows[0]).toEqual({
      fingerprint: fingerprintOf(1),
      addresses: [{ address: addressOf(1), source: 'verified' }],
      lastConnectedAt: '2026-05-07T12:34:56Z',
      lastSeenAt: '2026-05-07T12:34:56Z',
    });
    loop.clock.advance(600_000);
    expect(loop.take('book.save')).toEqual([]);
  });

  // g[verify dial.saved]
  it('saves the address book at once when a member was reached at a new address', () => {
    const loop = startLoop(inputFor(3, { rows: [] }));
    loop.linkUp(1);
    const saved = loop.take('book.save');
    expect(saved.map(({ rows }) => rows.map(({ fingerprint }) => fingerprint))).toEqual([[fingerprintOf(1)]]);
    expect(saved[0]?.rows[0]?.addresses).toEqual([
      { address: addressOf(1), source: 'verified', reach: 'source' },
    ]);
    loop.linkDown(1, true);
    loop.linkUp(1);
    expect(loop.take('book.save')).toEqual([]);
  });

  // g[verify dial.saved]
  it.each([
    { what: "a hub's new host name at once", isHub: true, address: 'hub.example.org:7891', isAtOnce: true },
    { what: "a hub's new IP address later", isHub: true, address: '192.0.2.50:7891', isAtOnce: false },
    {
      what: 'the host name of a member that never answered a dial later',
      isHub: false,
      address: 'site.example.org:7891',
      isAtOnce: false,
    },
  ])('saves $what', ({ isHub, address, isAtOnce }) => {
    const fingerprint = fingerprintOf(1);
    const known = { address: addressOf(1), source: 'verified', reach: isHub ? 'dialled' : 'source' } as const;
    const rows = [{ fingerprint, addresses: [known], lastConnectedAt: null, lastSeenAt: null }];
    const loop = startLoop(inputFor(1, { rows }));
    const saved = () =>
      loop
        .take('book.save')
        .flatMap((save) => save.rows.flatMap((row) => row.addresses.map((one) => one.address)));
    const told = address.includes('example')
      ? { names: [address], addresses: [addressOf(1)] }
      : { addresses: [addressOf(1), address] };
    loop.send({
      type: 'hints',
      from: fingerprint,
      entries: [{ fingerprint, ...told, last_seen: '2026-05-07T12:00:00Z' }],
    });
    if (!isAtOnce) {
      expect(saved()).toEqual([]);
      loop.clock.advance(dialDelays.saveBookDelay);
    }
    expect(saved()).toContain(address);
  });

  // g[verify dial.saved]
  it('saves the address book at once when the node stops', () => {
    const loop = startLoop(inputFor(3));
    loop.linkUp(1);
    const timers = loop.clock.pending;
    loop.send({ type: 'book.flush' });
    expect(loop.take('book.save')).toHaveLength(1);
    expect(loop.clock.pending).toBe(timers - 1);
    loop.send({ type: 'book.flush' });
    loop.clock.advance(dialDelays.saveBookDelay);
    expect(loop.take('book.save')).toEqual([]);
  });

  // g[verify hint.when]
  it('sends peers several changed addresses together, and nothing while nothing changes', () => {
    const loop = startLoop(inputFor(3, { rows: [] }));
    loop.clock.advance(dialDelays.advertiseDelay);
    expect(announced(loop)).toEqual([{ entries: [own], news: [own] }]);
    loop.linkUp(1, 'outbound');
    loop.linkUp(2, 'outbound');
    loop.clock.advance(dialDelays.advertiseDelay);
    expect(announced(loop)).toEqual([{ entries: membersUpTo(2), news: membersUpTo(2) }]);
    loop.linkDown(1, true);
    loop.linkUp(1, 'outbound');
    loop.clock.advance(120_000);
    expect(announced(loop)).toEqual([]);
    loop.clock.advance(3_600_000 - 120_000);
    const repeats = announced(loop);
    expect(repeats.length).toBeGreaterThanOrEqual(9);
    expect(repeats.length).toBeLessThanOrEqual(15);
    for (const { entries, news } of repeats) expect([entries, news]).toEqual([membersUpTo(2), []]);
  });

  // g[verify hint.when]
  it('sends peers the full address list when it is due at the same time as changed addresses', () => {
    const loop = startLoop(inputFor(3, { rows: [] }));
    expect(loop.context().unsent).toEqual({ everything: true, members: [] });
    loop.linkUp(1, 'outbound');
    loop.clock.advance(dialDelays.advertiseDelay);
    expect(announced(loop)).toEqual([{ entries: membersUpTo(1), news: membersUpTo(1) }]);
    expect(loop.context().unsent).toBeNull();
    loop.linkUp(2, 'outbound');
    const waiting = { ...loop.context(), roundsSinceAdvertisement: roundsBetweenAdvertisements };
    expect(waiting.unsent).toEqual({ everything: false, members: [fingerprintOf(2)] });
    const { changes, effects } = haveRound(waiting);
    expect(changes.unsent).toEqual({ everything: true, members: [fingerprintOf(2)] });
    expect(effects).not.toContainEqual({ do: 'advertise-later' });
  });

  // g[verify hint.when]
  it('sends linked peers changes of our own addresses only, and leaves removed members out for new links', () => {
    const loop = startLoop(inputFor(3, { rows: [] }));
    loop.linkUp(1, 'outbound');
    loop.linkUp(2, 'outbound');
    loop.linkUp(3, 'outbound');
    loop.clock.advance(dialDelays.advertiseDelay);
    loop.take('peers.changed');
    loop.send({ type: 'members.changed', members: membersUpTo(2) });
    loop.clock.advance(dialDelays.advertiseDelay);
    expect(announced(loop)).toEqual([{ entries: membersUpTo(2), news: [] }]);
    loop.send({
      type: 'addresses.changed',
      ownAddresses: ['[::ffff:192.0.2.9]:1'],
      listensOnLoopback: false,
    });
    loop.clock.advance(dialDelays.advertiseDelay);
    const [changed] = loop.take('peers.changed');
    expect(changed?.news).toMatchObject([{ fingerprint: own, addresses: ['192.0.2.9:1'] }]);
    expect(changed?.entries).toHaveLength(3);
    loop.send({ type: 'addresses.changed', ownAddresses: ['192.0.2.9:1'], listensOnLoopback: false });
    loop.clock.advance(dialDelays.advertiseDelay);
    expect(announced(loop)).toEqual([]);
  });

  // g[verify dial.trade]
  it('in a larger grove, gives up one link for each newly traded link', () => {
    const loop = startLoop(inputFor(40), ({ answers }) => {
      for (let index = 1; index <= 40; index += 1) answers.set(addressOf(index), { afterMs: 5 });
    });
    const seen = new Set<string>();
    for (let second = 0; second < 3 * 3_600; second += 1) {
      loop.clock.advance(1_000);
      for (const { fingerprint } of loop.take('link.dialled')) {
        seen.add(fingerprint);
        loop.linkUp(Number.parseInt(fingerprint, 16), 'outbound');
      }
      for (const { fingerprint } of loop.take('link.retire')) {
        loop.linkDown(Number.parseInt(fingerprint, 16), false);
      }
      if (second > 90) expect(Object.keys(loop.context().linked)).toHaveLength(6);
    }
    expect(seen.size).toBeGreaterThan(25);
  });

  // g[verify dial.trade]
  it('without word of the leader repeats a failed trade each round, and trades again ten rounds after it succeeded', () => {
    const loop = startLoop(inputFor(40), ({ answers }) => {
      for (let index = 1; index <= 40; index += 1)
        answers.set(addressOf(index), { afterMs: 5, failure: 'refused' });
    });
    for (let index = 1; index <= 6; index += 1) loop.linkUp(index, 'outbound');
    loop.clock.advance(20_000);
    const dialsInRounds = (count: number) =>
      Array.from({ length: count }, () => {
        const before = loop.network.dials.length;
        loop.send({ type: 'round.wanted' });
        loop.clock.advance(10);
        for (const { fingerprint } of loop.take('link.dialled')) {
          loop.linkUp(Number.parseInt(fingerprint, 16), 'outbound');
          for (const { fingerprint: retired } of loop.take('link.retire'))
            loop.linkDown(Number.parseInt(retired, 16), false);
        }
        return loop.network.dials.length - before;
      });
    expect(dialsInRounds(3)).toEqual([1, 1, 1]);
    for (const [address] of loop.network.answers) loop.network.answers.set(address, { afterMs: 5 });
    expect(dialsInRounds(12)).toEqual([1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0]);
  });

  // g[verify dial.suspected]
  it('in a larger grove trades a link in each of the rare rounds while the node seems to be revoked', () => {
    const loop = startLoop(inputFor(40), ({ answers }) => {
      for (let index = 1; index <= 40; index += 1) answers.set(addressOf(index), { afterMs: 5 });
    });
    for (let index = 1; index <= 6; index += 1) loop.linkUp(index, 'outbound');
    loop.clock.advance(20_000);
    loop.take('link.dialled');
    loop.send({ type: 'revocation.suspected', on: true });
    const dialled = Array.from({ length: 3 }, () => {
      loop.clock.advance(dialDelays.suspectedInterval);
      loop.clock.advance(10);
      const links = loop.take('link.dialled');
      for (const { fingerprint } of links) loop.linkUp(Number.parseInt(fingerprint, 16), 'outbound');
      for (const { fingerprint } of loop.take('link.retire'))
        loop.linkDown(Number.parseInt(fingerprint, 16), false);
      return links.length;
    });
    expect(dialled).toEqual([1, 1, 1]);
  });

  // g[verify dial.surplus]
  it('in a larger grove is to give up links above eight, one a round', () => {
    const loop = startLoop(inputFor(40, { rows: [] }));
    for (let index = 1; index <= 11; index += 1) loop.linkUp(index, 'outbound');
    for (let round = 0; round < 3; round += 1) {
      loop.send({ type: 'round.wanted' });
      const retired = loop.take('link.retire');
      expect(retired).toHaveLength(1);
      loop.linkDown(Number.parseInt(retired[0]?.fingerprint ?? '', 16), false);
    }
    expect(Object.keys(loop.context().linked)).toHaveLength(8);
  });

  // g[verify dial.bounds] g[verify dial.idle]
  it('stays small and quiet in a grove of 2,000 where nobody answers', () => {
    const loop = startLoop(inputFor(2_000));
    const minutes = 30;
    let fired = 0;
    for (let minute = 0; minute < minutes; minute += 1) {
      fired += loop.clock.advance(60_000);
      expect(loop.children().length).toBeLessThanOrEqual(4);
    }
    expect(fired / (minutes * 60)).toBeLessThan(1);
    expect(Object.keys(loop.context().book)).toHaveLength(2_000);
    expect(JSON.stringify(loop.context()).length).toBeLessThan(1_500_000);
  });
});

// g[verify hint.routine]
it('in a large grove a new link is news for peers only while links are missing, or when the member has another address', () => {
  const loop = startLoop(inputFor(70, { rows: [] }));
  const news = () => {
    loop.clock.advance(dialDelays.advertiseDelay);
    return announced(loop).flatMap((advertising) => advertising.news);
  };
  news();
  for (let member = 1; member <= 7; member += 1) loop.linkUp(member, 'outbound');
  expect(news()).toEqual([0, 1, 2, 3, 4, 5, 6].map(fingerprintOf));
  const fingerprint = fingerprintOf(7);
  loop.send({
    type: 'link.up',
    linkId: 'a link',
    fingerprint,
    address: '192.0.2.77:7891',
    direction: 'inbound',
    at: loop.context().at,
  });
  expect(news()).toEqual([fingerprint]);
});
