/**
 * How the dial loop reacts to news: hints of peers, changed members, new addresses, a wake-up, a suspected
 * removal.
 */
import { describe, expect, it } from 'vitest';
import { dialDelays } from '../../../machines/dial/dial-delays.ts';
import {
  addressOf,
  fingerprintOf,
  inputFor,
  membersUpTo,
  own,
  refused,
  rowsFor,
  startLoop,
} from './dial-harness.ts';

describe('the dial loop', () => {
  // g[verify dial.hinted] g[verify hint.separate]
  it('dials an unlinked member at a hinted address at once, also during its back-off', () => {
    const loop = startLoop(inputFor(2), ({ answers }) => answers.set(addressOf(1), refused));
    loop.linkUp(2);
    loop.clock.advance(100);
    expect(loop.row(1)?.phase).toBe('resting');
    const entries = [
      { fingerprint: fingerprintOf(1), addresses: ['192.0.2.50:1'], last_seen: '2026-05-07T12:00:00Z' },
    ];
    loop.send({ type: 'hints', from: fingerprintOf(2), entries });
    expect(loop.row(1)).toMatchObject({
      phase: 'dialling',
      addresses: [
        { source: 'verified' },
        { address: '192.0.2.50:1', source: 'hint', from: fingerprintOf(2) },
      ],
    });
    loop.clock.advance(100);
    expect(loop.network.dials.map(({ address }) => address)).toContain('192.0.2.50:1');
    loop.clock.advance(dialDelays.attemptTimeout);
    while (loop.row(1)?.phase !== 'resting') loop.clock.advance(10);
    const dials = loop.network.dials.length;
    loop.send({ type: 'hints', from: fingerprintOf(2), entries });
    expect(loop.network.dials).toHaveLength(dials);
    expect(loop.row(1)?.phase).toBe('resting');
  });

  // g[verify hint.members]
  it('ignores hints of strangers, and hints about strangers and itself', () => {
    const loop = startLoop(inputFor(2));
    const before = loop.context().book;
    const entry = (index: number) => ({
      fingerprint: fingerprintOf(index),
      addresses: ['192.0.2.50:1'],
      last_seen: '2026-05-07T12:00:00Z',
    });
    loop.send({ type: 'hints', from: fingerprintOf(99), entries: [entry(1)] });
    loop.send({ type: 'hints', from: fingerprintOf(1), entries: [entry(99), entry(0)] });
    expect(loop.context().book).toEqual(before);
  });

  // g[verify hint.flood] g[verify dial.unverified]
  it('reads no more hints of one sender in a round than one message can have, and dials few of them', () => {
    const loop = startLoop(inputFor(300, { rows: [] }));
    loop.linkUp(1);
    for (let message = 0; message < 100; message += 1) {
      const entries = Array.from({ length: 64 }, (_, index) => ({
        fingerprint: fingerprintOf(2 + ((message * 64 + index) % 299)),
        addresses: [1, 2, 3, 4].map((port) => `10.${message}.${index}.1:${port}`),
        last_seen: '2026-05-07T12:00:00Z',
      }));
      loop.send({ type: 'hints', from: fingerprintOf(1), entries });
    }
    expect(Object.keys(loop.context().book)).toHaveLength(1 + 64);
    loop.clock.advance(20_000);
    expect(loop.network.dials.length).toBeLessThanOrEqual(32);
    const late = [
      { fingerprint: fingerprintOf(299), addresses: ['192.0.2.9:1'], last_seen: '2026-05-07T12:00:00Z' },
    ];
    loop.send({ type: 'hints', from: fingerprintOf(1), entries: late });
    expect(loop.row(299)).toBeUndefined();
    loop.clock.advance(36_000);
    loop.send({ type: 'hints', from: fingerprintOf(1), entries: late });
    expect(loop.row(299)).toBeDefined();
  });

  // g[verify dial.members]
  it('forgets removed members, cancels their dials, and dials new members with known addresses', () => {
    const loop = startLoop(inputFor(2));
    loop.clock.advance(300);
    const members = [own, fingerprintOf(2), fingerprintOf(3)];
    loop.send({ type: 'members.changed', members, rows: rowsFor(3) });
    expect(Object.keys(loop.context().book)).toEqual([fingerprintOf(2), fingerprintOf(3)]);
    expect(loop.network.cancelled).toEqual([addressOf(1)]);
    expect(loop.network.open).toEqual(new Set([addressOf(2), addressOf(3)]));
    expect(loop.children().toSorted()).toEqual([`dial.${fingerprintOf(2)}`, `dial.${fingerprintOf(3)}`]);
    loop.clock.advance(600_000);
    expect(loop.network.dials.filter(({ address }) => address === addressOf(1))).toHaveLength(1);
  });

  // g[verify dial.merge]
  it('adds configured addresses of a linked member to the proven one, and saves them', () => {
    const loop = startLoop(inputFor(2, { rows: [] }));
    const proven = addressOf(1);
    loop.linkUp(1);
    expect(loop.take('book.save')).toHaveLength(1);
    const configured = ['192.0.2.1:7891', proven, '[2001:db8::1]:7891'];
    const rows = rowsFor(2).map((row) => ({
      ...row,
      addresses: configured.map((address) => ({ address, source: 'configured' as const })),
    }));
    loop.send({ type: 'members.changed', members: membersUpTo(2), rows });
    expect(loop.row(1)?.addresses).toEqual([
      { address: '192.0.2.1:7891', source: 'configured', proven: false, from: null },
      { address: '[2001:db8::1]:7891', source: 'configured', proven: false, from: null },
      { address: proven, source: 'verified', proven: true, from: null },
    ]);
    expect(loop.row(1)?.lastConnectedAt).not.toBeNull();
    loop.clock.advance(dialDelays.saveBookDelay);
    const saved = loop.take('book.save').flatMap((event) => event.rows);
    expect(saved.map(({ fingerprint }) => fingerprint).toSorted()).toEqual([
      fingerprintOf(1),
      fingerprintOf(2),
    ]);
    expect(saved.map(({ addresses }) => addresses.length)).toEqual([3, 3]);
    loop.send({ type: 'members.changed', members: membersUpTo(2), rows });
    expect(loop.context().unsaved).toEqual([]);
  });

  // g[verify dial.told]
  it("dials a peer's new address from an operator at once instead of the old ones, and saves it", () => {
    const loop = startLoop(inputFor(1));
    const now = '192.0.2.9:7891';
    const tell = (number: number) =>
      loop.send({
        type: 'addresses.told',
        rows: rowsFor(2)
          .slice(number - 1, number)
          .map((row) => ({ ...row, addresses: [{ address: now, source: 'configured' as const }] })),
      });
    expect(loop.network.open).toEqual(new Set([addressOf(1)]));
    tell(1);
    expect(loop.network.cancelled).toEqual([addressOf(1)]);
    expect(loop.network.open).toEqual(new Set([now]));
    expect(loop.children()).toEqual([`dial.${fingerprintOf(1)}`]);
    const saved = loop.take('book.save').flatMap((event) => event.rows);
    expect(saved.map(({ addresses }) => addresses.map(({ address }) => address))).toEqual([
      [now, addressOf(1)],
    ]);
    const dials = loop.network.dials.length;
    tell(2);
    loop.linkUp(1);
    tell(1);
    expect(loop.network.dials).toHaveLength(dials);
  });

  // g[verify dial.suspected]
  it('dials every ten minutes only while the node seems to be revoked', () => {
    const loop = startLoop(inputFor(2));
    loop.clock.advance(16_000);
    loop.send({ type: 'revocation.suspected', on: true });
    const silent = loop.network.dials.length;
    loop.linkUp(1);
    loop.linkDown(1, true);
    loop.send({ type: 'wake' });
    loop.clock.advance(dialDelays.suspectedInterval - 1);
    expect(loop.network.dials).toHaveLength(silent);
    loop.send({ type: 'revocation.suspected', on: true });
    loop.clock.advance(1);
    expect(loop.network.dials).toHaveLength(silent + 2);
    loop.clock.advance(100_000);
    expect(loop.network.dials).toHaveLength(silent + 2);
    loop.send({ type: 'wake' });
    loop.send({ type: 'revocation.suspected', on: false });
    expect(loop.state()).toHaveProperty('inRound');
    expect(loop.network.dials).toHaveLength(silent + 4);
  });
});
