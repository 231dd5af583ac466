/**
 * The broadcast tree while payloads follow each other: few announcements, and the repairs that still work.
 */
import { describe, expect, it } from 'vitest';
import type { TreeState } from '../../../../src/node/protocol/gossip/tree-state.ts';
import {
  announcementsAreDue,
  brings,
  copies,
  ends,
  greets,
  lines,
  linked,
  opens,
  prunes,
  restIsDue,
  says,
  stores,
  walk,
} from './tree-fixture.ts';

const others = ['b', 'c', 'd', 'e', 'f', 'g'];

/** Link `a` brings each of these payloads, and a round of announcements follows it. */
function afterBurst(state: TreeState, ...names: readonly string[]): TreeState {
  return walk(state, ...names.flatMap((name) => [brings('a', name), stores(name), announcementsAreDue]));
}

/** The links over which the next payload is announced, at once or in its round. */
function announced(state: TreeState, name: string): string {
  const verified = walk(state, brings('a', name));
  const said = [...lines(verified, stores(name)), ...lines(verified, stores(name), announcementsAreDue)];
  return said.map((line) => line[0]).join('');
}

const lazy = walk(linked('p1', 'a', ...others), ...others.map((linkId) => prunes(linkId, 'p1')));
const short = afterBurst(lazy, 'p2', 'p3');
const long = afterBurst(linked('l1', 'a', ...others), 'l2', 'l3');

// g[verify gossip.burst]
describe.each([
  ['short', 'p', short],
  ['long', 'l', long],
])('a burst of %s payloads over a settled tree', (_title, kind, state) => {
  const next = afterBurst(state, `${kind}4`);

  it('is announced over four links in turn', () => {
    expect([announced(state, `${kind}4`), announced(next, `${kind}5`)]).toEqual(['bcde', 'fgbc']);
  });

  it('ends with an announcement to the peers that the last round skipped', () => {
    expect(lines(next, restIsDue)).toEqual([`f: hello ${kind}4 eager`, `g: hello ${kind}4 eager`]);
  });

  it('is over after a rest, and the next payload is announced over every link', () => {
    expect(announced(walk(state, restIsDue), `${kind}4`)).toBe('bcdefg');
  });

  it('is announced over a new link first, and over every link after a peer has linked again', () => {
    const linkedWith = (isKnown: boolean) =>
      walk(state, opens('h', { isKnown }), greets('h', `${kind}3`, { push: 'hello' }));
    expect([false, true].map((isKnown) => announced(linkedWith(isKnown), `${kind}4`))).toEqual([
      'hbcd',
      'bcdefgh',
    ]);
  });
});

// g[verify gossip.burst]
it('in a burst, a hello that is two versions behind is answered with an announcement', () => {
  const state = afterBurst(short, 'p4');
  expect(lines(state, prunes('f', 'p2'))).toEqual(['f: hello p4 eager']);
  expect(lines(state, prunes('f', 'p3'))).toEqual([]);
});

// g[verify gossip.burst]
it('a node whose payloads stop after a round over every link repeats its hello to one long silent lazy peer', () => {
  const repaired = walk(short, copies('c', 'p3'));
  expect(lines(afterBurst(repaired, 'p8'), restIsDue)).toEqual(['c: hello p8 lazy']);
  expect(lines(afterBurst(repaired, 'p7'), restIsDue)).toEqual([]);
});

// g[verify gossip.announce-first]
it('a peer that asks for an announced long payload gets the newest one, although that was not announced to it', () => {
  expect(lines(afterBurst(long, 'l4', 'l5'), says('d', 'l3'))).toEqual(['d: l5 as patch of l3']);
});

describe('with long payloads, the link to a peer that depends on this node', () => {
  const feeding = walk(long, says('b', 'l1'));

  // g[verify dial.surplus]
  it('stays when it is surplus, while a link that carries only announcements closes', () => {
    expect(lines(feeding, { type: 'link.surplus', fingerprint: 'b' })).toEqual([]);
    expect(lines(feeding, { type: 'link.surplus', fingerprint: 'c' })).toEqual(['c: close']);
  });

  // g[verify gossip.graft]
  it('is not grafted when the delivering link ends', () => {
    expect(lines(feeding, ends('a'))).toEqual(['c: hello l3 eager']);
  });
});
