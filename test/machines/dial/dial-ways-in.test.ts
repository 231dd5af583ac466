/** The dial loop of a site that loses its hub, and the states that say why it dials nobody. */
import { describe, expect, it } from 'vitest';
import type { SavedRow } from '../../../src/node/protocol/index.ts';
import { addressOf, fingerprintOf, inputFor, own, pair, refused, startLoop } from './dial-harness.ts';

const minute = 60_000;
const [hub, leader, neighbour, newHub] = [
  fingerprintOf(1),
  fingerprintOf(2),
  fingerprintOf(3),
  fingerprintOf(9),
];
const name = 'hub.example:7891';
const anotherKey = { afterMs: 100, failure: 'wrong_fingerprint' };
const withoutHub = [own, leader, neighbour];
const worked = { address: addressOf(1), source: 'verified', reach: 'dialled' } as const;

function rowOf(fingerprint: string, ...addresses: SavedRow['addresses']): SavedRow {
  return { fingerprint, addresses, lastConnectedAt: null, lastSeenAt: null };
}

const site = inputFor(3, { rows: [rowOf(hub, worked)] });

describe('a site whose hub is gone', () => {
  // g[verify dial.wrong-address] g[verify dial.introduction]
  it.each([worked, { address: name, source: 'hint' as const }])(
    'keeps $address when another key answers there, and dials that key only once it is listed',
    (known) => {
      const loop = startLoop({ ...site, rows: [rowOf(hub, known)] }, ({ answers, strangers }) => {
        answers.set(known.address, anotherKey);
        strangers.set(known.address, { fingerprint: newHub, bytes: 0 });
      });
      loop.clock.advance(10 * minute);
      expect(loop.row(1)?.addresses).toMatchObject([known]);
      expect(loop.network.dials.filter(({ fingerprint }) => fingerprint !== hub)).toEqual([]);
      loop.send({ type: 'members.changed', members: [...withoutHub, newHub] });
      expect(loop.network.dials.at(-1)).toMatchObject({ address: known.address, fingerprint: newHub });
      expect(loop.take('book.save').at(-1)?.rows).toMatchObject([{ fingerprint: newHub }]);
    },
  );

  // g[verify dial.ways-in-pace]
  it.each([
    { who: 'without a link', members: withoutHub, isLinked: false, bytes: null, least: 40, most: 80 },
    {
      who: 'with a link to its neighbour',
      members: withoutHub,
      isLinked: true,
      bytes: null,
      least: 40,
      most: 80,
    },
    {
      who: 'that is sent long answers',
      members: withoutHub,
      isLinked: false,
      bytes: 278_000,
      least: 5,
      most: 12,
    },
    { who: 'that is revoked', members: [leader], isLinked: false, bytes: 0, least: 10, most: 20 },
  ])('$who asks at a saved address of a former member $least to $most times an hour', (row) => {
    const loop = startLoop({ ...site, members: row.members });
    if (row.bytes !== null)
      loop.network.strangers.set(worked.address, { fingerprint: hub, bytes: row.bytes });
    if (row.isLinked) loop.linkUp(3);
    loop.clock.advance(120 * minute);
    const inSecondHour = loop.network.asked.filter(({ at }) => at > 60 * minute).length;
    expect(inSecondHour).toBeGreaterThanOrEqual(row.least);
    expect(inSecondHour).toBeLessThanOrEqual(row.most);
  });

  // g[verify dial.ways-in]
  it('asks at its revoked hub although a neighbour is linked, until it hears the leader', () => {
    const loop = startLoop(site);
    loop.linkUp(1, 'outbound');
    loop.linkUp(3);
    loop.send({ type: 'leader.heard' });
    loop.send({ type: 'members.changed', members: withoutHub });
    loop.clock.advance(2_000);
    loop.send({ type: 'leader.heard' });
    loop.clock.advance(10 * minute);
    expect(loop.network.asked).toMatchObject([{ address: worked.address }]);
  });

  // g[verify dial.told]
  it('saves the address that an operator gives for an unlisted key, asks there at once, and stops when it leaves', () => {
    const loop = startLoop({ ...site, rows: [] });
    const rows = [rowOf(newHub, { address: name, source: 'configured' })];
    loop.send({ type: 'addresses.told', rows });
    expect(loop.take('book.save')).toMatchObject([{ rows }]);
    loop.send({ type: 'members.changed', members: [] });
    expect(loop.children()).toEqual([]);
    loop.clock.advance(10 * minute);
    expect(loop.network.asked).toEqual([{ at: 0, address: name }]);
  });

  // g[verify dial.worked]
  it('retries a hub that refuses it after the handshake within 30 s', () => {
    const loop = startLoop(site, ({ answers }) => answers.set(worked.address, { afterMs: 0 }));
    loop.clock.advance(60 * minute);
    expect(loop.network.dials.length).toBeGreaterThan(90);
  });
});

// g[verify dial.states]
describe('the state of the dial loop', () => {
  it('follows a dial, its failure, a link and its orderly end', () => {
    const loop = pair(refused);
    expect(loop.state()).toEqual({ inRound: 'dialling' });
    loop.clock.advance(100);
    expect(loop.state()).toEqual({ inRound: 'resting' });
    loop.linkUp(1);
    expect(loop.state()).toEqual({ inRound: 'content' });
    loop.send({ type: 'members.changed', members: [own, hub, leader] });
    expect(loop.state()).toEqual({ inRound: 'withoutAddresses' });
    loop.linkUp(2);
    loop.linkDown(2, false);
    expect(loop.state()).toEqual({ inRound: 'awaitingRound' });
  });

  it('says so when failed dials have used up the allowance', () => {
    const loop = startLoop(inputFor(2, { rows: [rowOf(hub, { address: addressOf(1), source: 'hint' })] }));
    loop.linkUp(2);
    loop.clock.advance(10 * minute);
    expect(loop.state()).toEqual({ inRound: 'savingTraffic' });
  });
});
