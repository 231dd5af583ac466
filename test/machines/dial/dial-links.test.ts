/**
 * The dial loop after failed dials and lost links: back-off, replacements, and surplus links, where its model
 * does not prove them.
 */
import { describe, expect, it } from 'vitest';
import { dialDelays } from '../../../machines/dial/dial-delays.ts';
import {
  addressOf,
  dialTimes,
  fingerprintOf,
  inputFor,
  own,
  pair,
  refused,
  startLoop,
} from './dial-harness.ts';

describe('failed dials', () => {
  // g[verify dial.report]
  it('leave the error of every address in the address book', () => {
    const loop = pair(refused);
    loop.clock.advance(100);
    expect(loop.row(1)).toMatchObject({
      phase: 'resting',
      failures: 1,
      lastError: `${addressOf(1)}: refused`,
    });
  });

  // g[verify dial.back-off]
  it('are retried after 1 s, 2 s, 4 s …, at most 5 min and the wait for a round, for ever', () => {
    const loop = pair(refused);
    loop.clock.advance(86_400_000);
    const times = dialTimes(loop);
    const gaps = times.slice(1).map((at, index) => at - (times[index] ?? 0) - 100);
    for (const [index, gap] of gaps.entries()) {
      const longest = Math.min(1_000 * 2 ** index, 300_000);
      expect(gap).toBeGreaterThanOrEqual(longest / 2);
      expect(gap).toBeLessThanOrEqual(longest + 36_000);
      if (longest < 24_000) expect(gap).toBeLessThanOrEqual(longest);
    }
    expect(gaps.length).toBeGreaterThan(86_400 / 340);
    expect(loop.row(1)?.failures).toBe(times.length);
  });

  // g[verify dial.back-off]
  it('leave the peer to the next round when the back-off is as long as a round', () => {
    const loop = pair(refused);
    while ((loop.row(1)?.failures ?? 0) < 8) loop.clock.advance(1_000);
    const before = loop.network.dials.length;
    while (loop.row(1)?.phase === 'resting') loop.clock.advance(100);
    expect(loop.row(1)?.phase).toBe('idle');
    expect(loop.network.dials).toHaveLength(before);
    loop.clock.advance(36_000);
    expect(loop.network.dials).toHaveLength(before + 1);
  });

  // g[verify dial.wrong-address]
  it('forget a hint at which another key answered', () => {
    const addresses = [{ address: addressOf(1), source: 'hint' as const }];
    const rows = [{ fingerprint: fingerprintOf(1), addresses, lastConnectedAt: null, lastSeenAt: null }];
    const loop = startLoop(inputFor(1, { rows }), ({ answers }) =>
      answers.set(addressOf(1), { afterMs: 10, failure: 'wrong_fingerprint' }),
    );
    loop.clock.advance(10);
    expect(loop.row(1)?.addresses).toEqual([]);
    loop.clock.advance(600_000);
    expect(loop.network.dials).toHaveLength(1);
  });

  // g[verify dial.members]
  it('leave no child, no timer and no memory behind after a thousand of them', () => {
    const loop = startLoop(inputFor(7), ({ answers }) => {
      for (let index = 1; index <= 7; index += 1) answers.set(addressOf(index), refused);
    });
    while (loop.network.dials.length < 1_000) loop.clock.advance(60_000);
    loop.clock.advance(1_000);
    expect(loop.children().length).toBeLessThanOrEqual(4);
    expect(loop.network.open.size).toBe(loop.children().length);
    loop.send({ type: 'members.changed', members: [own] });
    expect(loop.children()).toEqual([]);
    expect(loop.network.open.size).toBe(0);
    expect(loop.context().book).toEqual({});
    loop.clock.advance(dialDelays.advertiseDelay + dialDelays.saveBookDelay);
    expect(loop.clock.pending).toBe(1);
  });

  it("count as failed when the attempt's actor throws, and the dial loop goes on", () => {
    const loop = startLoop(inputFor(1), ({ answers }) => {
      answers.get = () => {
        throw new Error('a mistake');
      };
    });
    expect(loop.state()).toHaveProperty('inRound');
    expect(loop.row(1)).toMatchObject({ phase: 'resting', failures: 1 });
    expect(loop.row(1)?.lastError).toContain('a mistake');
    expect(loop.children()).toEqual([]);
  });
});

describe('links', () => {
  // g[verify dial.accepted]
  it('count as accepted by the first message only: silence after the handshake is a failed dial', () => {
    const loop = pair({ afterMs: 100 });
    loop.clock.advance(100);
    expect(loop.take('link.dialled')).toHaveLength(1);
    expect(loop.row(1)).toMatchObject({ phase: 'settling', lastConnectedAt: null });
    loop.clock.advance(dialDelays.acceptanceTimeout - 1);
    expect(loop.network.dials).toHaveLength(1);
    loop.clock.advance(1);
    expect(loop.row(1)).toMatchObject({ phase: 'resting', failures: 1 });
  });

  // g[verify hint.proven] g[verify dial.accepted]
  it('that are accepted prove their address and end all back-off', () => {
    const loop = pair(refused);
    loop.clock.advance(20_000);
    expect(loop.row(1)?.failures).toBeGreaterThan(3);
    loop.linkUp(1, 'inbound', '192.0.2.77:4000');
    expect(loop.row(1)).toMatchObject({
      failures: 0,
      lastError: null,
      lastConnectedAt: '2026-05-07T12:34:56Z',
      addresses: [
        { address: '192.0.2.77:4000', source: 'verified', proven: true },
        { address: addressOf(1), source: 'verified' },
      ],
    });
    const dials = loop.network.dials.length;
    loop.clock.advance(600_000);
    expect(loop.network.dials.length).toBeLessThanOrEqual(dials);
  });

  // g[verify dial.crossing]
  it('inbound links do not cancel our own dial of the same peer', () => {
    const loop = pair({ afterMs: 100 });
    loop.clock.advance(50);
    loop.linkUp(1, 'inbound');
    expect(loop.network.cancelled).toEqual([]);
    loop.clock.advance(50);
    expect(loop.take('link.dialled')).toHaveLength(1);
    loop.linkUp(1, 'outbound');
    expect(loop.context().linked).toEqual({ [fingerprintOf(1)]: ['link 1', 'link 2'] });
    loop.linkDown(1, false);
    loop.clock.advance(600_000);
    expect(loop.context().linked).toEqual({ [fingerprintOf(1)]: ['link 2'] });
    expect(loop.network.dials).toHaveLength(1);
  });

  // g[verify dial.redial]
  it('that lasted and end in order are replaced at once in a larger grove when fewer than six remain', () => {
    const loop = startLoop(inputFor(40));
    for (let index = 1; index <= 6; index += 1) loop.linkUp(index, 'outbound');
    loop.clock.advance(20_000);
    const before = loop.network.dials.length;
    loop.linkDown(1, false);
    expect(loop.network.dials).toHaveLength(before);
    loop.linkUp(1, 'outbound');
    loop.send({ type: 'round.wanted' });
    // The round's trade finds nobody, and is over.
    loop.clock.advance(dialDelays.attemptTimeout);
    const traded = loop.network.dials.length;
    loop.linkDown(1, false);
    expect(loop.network.dials).toHaveLength(traded + 1);
  });
});

// g[verify dial.members]
it('keeps the new link of a member that was removed and invited again, when its old link ends later', () => {
  const loop = startLoop(inputFor(1, { rows: [] }));
  const linkId = loop.linkUp(1, 'outbound');
  loop.send({ type: 'members.changed', members: [fingerprintOf(0)] });
  loop.send({ type: 'members.changed', members: [fingerprintOf(0), fingerprintOf(1)] });
  loop.linkUp(1);
  loop.linkDown(1, true, { linkId });
  loop.clock.advance(120_000);
  expect(loop.network.dials).toEqual([]);
});

// g[verify dial.catching-up]
it('dials the waiting members only after it has caught up with a peer that is ahead', () => {
  const loop = startLoop(inputFor(7), ({ answers }) => {
    for (let index = 1; index <= 7; index += 1) answers.set(addressOf(index), { afterMs: 5 });
  });
  loop.clock.advance(5);
  for (const { fingerprint, address } of loop.take('link.dialled'))
    loop.linkUp(Number.parseInt(fingerprint, 16), 'outbound', address, true);
  loop.send({ type: 'dial.wanted', fingerprints: [] });
  expect(loop.network.dials).toHaveLength(4);
  loop.send({ type: 'members.changed', members: loop.context().members });
  expect(loop.network.dials).toHaveLength(7);
});
