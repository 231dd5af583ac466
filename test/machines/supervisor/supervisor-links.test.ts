/** The supervisor, its links and the payloads that pass between them. */
import { describe, expect, it } from 'vitest';
import { leader } from '../../node/protocol/fixtures.ts';
import { membershipOf, outsider, own, second, third } from '../grove-fixtures.ts';
import { step, walk } from '../transition-rows.ts';
import {
  accepted,
  address,
  applied,
  closed,
  current,
  following,
  greeted,
  joining,
  judged,
  leadingLinked,
  linked,
  opened,
  outside,
  revoked,
  trust,
} from './supervisor-cases.ts';
import { linksIn, pair } from './with-links.ts';

const ownAddresses = ['192.0.2.9:7891'];
const { listensOnLoopback } = linked.context.input;

describe('a link', () => {
  // g[verify gossip.fresh]
  it('is reported to the tree with whether its peer was linked before', () => {
    const before = walk(pair, following, accepted('1', second), greeted('1', second), closed('1', second));
    const sent = (fingerprint: string) => step(pair, before, accepted('2', fingerprint)).rows;
    expect(sent(second)).toContainEqual(opened('2', second, true));
    expect(sent(third)).toContainEqual(opened('2', third, false));
  });

  it.each([
    ['that comes in', 'link.accepted', 'inbound'],
    ['that was dialled', 'link.dialled', 'outbound'],
  ] as const)('%s has a peer actor, and the tree greets its peer', (_title, type, direction) => {
    const { rows, snapshot } = step(pair, following, {
      type,
      linkId: '1',
      fingerprint: second,
      address,
    });
    expect(rows).toEqual([
      {
        spawn: 'peer.1',
        input: {
          linkId: '1',
          fingerprint: second,
          direction,
          address,
          ownFingerprint: own,
          boot: '77',
          groveId: current.groveId,
          leaderFingerprint: current.leaderFingerprint,
          joins: false,
        },
      },
      opened('1', second),
    ]);
    expect(snapshot.context.links).toMatchObject({ '1': { direction, order: 1, greetedAt: null } });
  });

  it('is turned away outside a grove', () => {
    const event = { type: 'link.dialled', linkId: '1', fingerprint: second, address } as const;
    const { rows, changes } = step(pair, outside, event);
    expect([rows, changes]).toEqual([
      [
        {
          to: 'endpoint',
          event: { type: 'link.reject', linkId: '1', code: 1, reason: 'this node is in no grove' },
        },
      ],
      {},
    ]);
  });

  // g[verify membership.return]
  it('of a revoked node is greeted, and a payload that lists the node again makes it a member', () => {
    const event = { type: 'link.dialled', linkId: '1', fingerprint: leader.fingerprint, address } as const;
    const met = step(pair, revoked, event);
    expect(met.rows.flatMap((row) => ('spawn' in row ? [row.spawn] : []))).toEqual(['peer.1']);
    const membership = membershipOf({ seq: 43 });
    const back = step(pair, met.snapshot, applied(membership, { membersAdded: [own] }));
    expect(back.value).toEqual({ member: { following: 'trusted' } });
    expect(back.rows).toContainEqual(trust(membership.members, 43));
    expect(back.rows).toContainEqual({
      to: 'dialLoop',
      event: { type: 'members.changed', members: membership.members },
    });
    const still = step(pair, met.snapshot, applied(membership, { revokesUs: true }));
    expect(still.value).toBe('revoked');
  });

  // g[verify dial.own-addresses]
  it.each([
    ['outside', outside],
    ['joining', joining],
    ['revoked', revoked],
  ])('that is made later is told the addresses found while %s', (_title, from) => {
    const { rows, snapshot } = step(pair, from, {
      type: 'world.changed',
      what: 'network',
      ownAddresses,
    });
    expect(rows).toContainEqual({
      to: 'dialLoop',
      event: { type: 'addresses.changed', ownAddresses, listensOnLoopback },
    });
    expect([snapshot.value, snapshot.context.input.ownAddresses]).toEqual([from.value, ownAddresses]);
  });

  it('that said hello is known to the dial loop, reported to operators and sent our addresses', () => {
    const entries = [{ fingerprint: third, addresses: ['10.0.0.3:7891'], last_seen: '2026-05-07T11:00:00Z' }];
    const before = walk(pair, following, { type: 'peers.changed', entries, news: [] }, accepted('1', second));
    const { rows } = step(pair, before, greeted('1', second));
    expect(rows).toEqual([
      {
        to: 'dialLoop',
        event: {
          type: 'link.up',
          linkId: '1',
          fingerprint: second,
          address: `${address}1`,
          direction: 'inbound',
          at: expect.any(String),
        },
      },
      { to: 'peer.1', event: { type: 'peer.say', message: { type: 'peers', entries } } },
      { emit: { type: 'grove.peer-connected', fp: second, direction: 'inbound', address: `${address}1` } },
    ]);
  });

  // g[verify hint.when]
  it('sends changed addresses to greeted peers, and nothing when no address changed', () => {
    const entry = (fingerprint: string, last: number) => ({
      fingerprint,
      addresses: [`10.0.0.${last}:7891`],
      last_seen: '2026-05-07T11:00:00Z',
    });
    const entries = [entry(second, 2), entry(third, 3)];
    const before = walk(pair, linked, accepted('3', own));
    const news = [entry(third, 3)];
    const { rows, snapshot } = step(pair, before, { type: 'peers.changed', entries, news });
    expect(rows).toEqual([
      { to: 'peer.1', event: { type: 'peer.say', message: { type: 'peers', entries: news } } },
    ]);
    expect(snapshot.context.peerEntries).toEqual(entries);
    const quiet = step(pair, before, { type: 'peers.changed', entries, news: [] });
    expect(quiet.rows).toEqual([]);
    expect(quiet.snapshot.context.peerEntries).toEqual(entries);
  });

  it('to a leader that holds is a member heard, with the number it holds', () => {
    const before = walk(pair, leadingLinked, accepted('3', own));
    const { rows } = step(pair, before, greeted('3', own, '5', 50));
    expect(rows.at(-1)).toEqual({
      to: 'publisher',
      event: { type: 'member.heard', fingerprint: own, seq: 50 },
    });
  });

  it('from a second process with the same key is a conflict', () => {
    const boots = ['5', '6', '5'].map((boot, index) => [
      accepted(`b${index}`, second),
      greeted(`b${index}`, second, boot),
    ]);
    const [first = [], other = [], back = []] = boots;
    const restarted = walk(pair, following, ...first, ...other);
    const before = walk(pair, restarted, ...back.slice(0, 1));
    const { rows } = step(pair, before, greeted('b2', second, '5'));
    expect(rows).toContainEqual({ emit: { type: 'grove.identity-conflict', fp: second } });
    const calm = step(
      pair,
      walk(pair, following, ...first, other[0] ?? (first[0] as never)),
      greeted('b1', second, '6'),
    );
    expect(calm.rows).not.toContainEqual({ emit: { type: 'grove.identity-conflict', fp: second } });
  });

  it('remembers boot numbers of members only, once it knows more fingerprints than members', () => {
    const strangers = Array.from({ length: 50 }, (_, index) => [index.toString(16).padStart(64, '0'), ['1']]);
    const before = accepted('9', second);
    const crowded = walk(pair, following, before);
    const context = { ...linksIn(crowded).context, boots: Object.fromEntries(strangers) };
    const { snapshot } = step(
      pair,
      Object.assign({}, crowded, { ofLinks: { ...linksIn(crowded), context } }),
      greeted('9', second, '5'),
    );
    expect(snapshot.context.boots).toEqual({ [second]: ['5'] });
  });

  it.each([
    ['in good order', { code: 0, reason: 'enough other links' }, false, 'ok: enough other links'],
    ['as a duplicate of none', { code: 5, reason: 'duplicate' }, true, 'duplicate'],
    ['as one that we found surplus', { by: 'us' as const, code: 5, reason: '' }, false, 'duplicate'],
    ['by an abort', { code: 3, aborted: 'seq_regression' as const }, true, 'aborted: seq_regression'],
    ['by the network', { by: 'transport' as const, code: null, reason: 'idle' }, true, 'time-out: idle'],
    [
      'by an error below',
      { by: 'transport' as const, code: 10, reason: 'reset' },
      true,
      'transport 10: reset',
    ],
  ])('that ends %s is forgotten everywhere', (_title, end, error, reason) => {
    const { rows, snapshot } = step(pair, linked, closed('1', second, end));
    expect(rows).toEqual([
      { stop: 'peer.1' },
      { to: 'tree', event: { type: 'link.gone', linkId: '1' } },
      {
        to: 'dialLoop',
        event: {
          type: 'link.down',
          linkId: '1',
          fingerprint: second,
          greeted: true,
          error,
          reason,
          at: expect.any(String),
        },
      },
      { emit: { type: 'grove.peer-disconnected', fp: second, reason } },
    ]);
    expect(Object.keys(snapshot.context.links)).toEqual(['2']);
  });

  it('a link that ends before the hello is not reported to operators, and to the dial loop only if it was dialled', () => {
    const inbound = walk(pair, following, accepted('1', second));
    const quiet = step(pair, inbound, closed('1', second, { greeted: false }));
    expect(quiet.rows).toEqual([
      { stop: 'peer.1' },
      { to: 'tree', event: { type: 'link.gone', linkId: '1' } },
    ]);
    const stranger = step(pair, inbound, closed('8', outsider));
    expect([stranger.rows, stranger.changes]).toEqual([[], {}]);
  });
});

describe('what is passed between actors', () => {
  const refusal = { kind: 'refused', reason: 'signature_invalid', detail: '' } as const;
  const save = { type: 'book.save', rows: [] } as const;

  it.each([
    [
      'hints',
      { type: 'peer.hints', fingerprint: second, entries: [] },
      [{ to: 'dialLoop', event: { type: 'hints', from: second, entries: [] } }],
    ],
    ['rows to save', save, [{ to: 'storeWriter', event: save }]],
    [
      'a clock that was set',
      { type: 'world.changed', what: 'clock', ownAddresses },
      [{ to: 'applier', event: { type: 'clock.moved' } }],
    ],
    [
      'a machine that slept',
      { type: 'world.changed', what: 'slept', ownAddresses },
      [
        { to: 'applier', event: { type: 'clock.moved' } },
        { to: 'dialLoop', event: { type: 'addresses.changed', ownAddresses, listensOnLoopback } },
        { to: 'dialLoop', event: { type: 'wake' } },
      ],
    ],
    ['a refusal', judged('1', refusal), [{ to: 'peer.1', event: judged('1', refusal) }]],
    ['a refusal for a link that is gone', judged('8', refusal), []],
  ] as const)('goes where it belongs: %s', (_title, event, rows) => {
    expect(step(pair, linked, event as never).rows).toEqual(rows);
  });
});
