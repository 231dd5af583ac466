/** The supervisor's messages to the broadcast tree, and their order when a member is removed. */
import { describe, expect, it } from 'vitest';
import type { EventFrom } from 'xstate';
import type { PayloadApplied } from '../../../machines/events.ts';
import type { PeerClosed } from '../../../machines/peer/peer-events.ts';
import { supervisorMachine } from '../../../machines/supervisor/supervisor-machine.ts';
import { ByFingerprint, closeCodes, type KnownReport } from '../../../src/protocol/index.ts';
import { leader } from '../../protocol/fixtures.ts';
import { own, second, standingOf, third } from '../grove-fixtures.ts';
import { begin, type Row, step, walk } from '../transition-rows.ts';

type Event = EventFrom<typeof supervisorMachine>;
type Snapshot = ReturnType<typeof walk<typeof supervisorMachine>>;

const at = '2026-05-07T12:34:56Z';
const held = standingOf();

const member = begin(supervisorMachine, {
  ownFingerprint: own,
  boot: '7',
  standing: held,
  revoked: false,
  book: [],
  reports: ByFingerprint.of<KnownReport>([]),
  refused: [],
  ownAddresses: [],
  listensOnLoopback: false,
  seed: 'seed',
  at,
  strictTimestampWindow: false,
}).snapshot;

function accepted(linkId: string, fingerprint: string): Event {
  return { type: 'link.accepted', linkId, fingerprint, address: '192.0.2.7:7891' };
}

function greeted(linkId: string, fingerprint: string, boot = '41'): Event {
  return { type: 'peer.greeted', linkId, fingerprint, boot, seq: held.version.seq, at };
}

function closed(linkId: string, fingerprint: string, end: Partial<PeerClosed> = {}): PeerClosed {
  const ended = { greeted: true, aborted: null, by: 'peer', code: 0, reason: '', at } as const;
  return { type: 'peer.closed', linkId, fingerprint, ...ended, ...end };
}

/** Events to the tree and to peer actors, in order. */
function told(from: Snapshot, event: Event): readonly Row[] {
  const { rows } = step(supervisorMachine, from, event);
  return rows.filter((row) => 'to' in row && /^(tree|peer\..*)$/.test(row.to));
}

function toTree(event: object): Row {
  return { to: 'tree', event };
}

const linked = walk(supervisorMachine, member, accepted('1', second), greeted('1', second));

describe('the tree hears', () => {
  // g[verify gossip.fresh]
  it('reports each new link, and whether the peer was linked before', () => {
    const opened = (linkId: string, fingerprint: string, isKnown: boolean) =>
      toTree({ type: 'link.opened', linkId, fingerprint, isKnown });
    expect(told(linked, accepted('2', third))).toEqual([opened('2', third, false)]);
    expect(told(linked, accepted('2', second))).toEqual([opened('2', second, true)]);
    const before = walk(supervisorMachine, linked, closed('1', second));
    expect(told(before, accepted('2', second))).toEqual([opened('2', second, true)]);
  });

  // g[verify gossip.graft]
  it.each<[string, Event]>([
    ['closes', closed('1', second)],
    ['fails', { type: 'xstate.error.actor.peer.1', error: new Error('broken'), actorId: 'peer.1' } as never],
  ])('of a link that %s', (_title, event) => {
    expect(told(linked, event)).toEqual([toTree({ type: 'link.gone', linkId: '1' })]);
  });

  // g[verify dial.surplus]
  it('which link the dial loop gives up, and decides', () => {
    expect(told(linked, { type: 'link.retire', fingerprint: second })).toEqual([
      toTree({ type: 'link.surplus', fingerprint: second }),
    ]);
  });

  // g[verify gossip.duplicate-links]
  it('which of two duplicate links is retired, and whether both lead to the same process', () => {
    const retired: Row = {
      to: 'peer.1',
      event: {
        type: 'peer.retire',
        code: closeCodes.duplicate,
        reason: 'the other link to this peer is kept',
      },
    };
    const replaced = (isSameProcess: boolean) =>
      toTree({ type: 'link.replaced', linkId: '1', keptId: '2', isSameProcess });
    const twice = walk(supervisorMachine, linked, accepted('2', second));
    expect(told(twice, greeted('2', second))).toEqual([replaced(true), retired]);
    expect(told(twice, greeted('2', second, '42'))).toEqual([replaced(false), retired]);
    // A retiring link does not count as a duplicate of the next link.
    const again = walk(
      supervisorMachine,
      twice,
      greeted('2', second),
      closed('2', second),
      accepted('3', second),
    );
    expect(told(again, greeted('3', second))).toEqual([]);
  });

  // g[verify gossip.prune] g[verify gossip.fork]
  it('of copies and forks that links brought, while the links hear of what is answered', () => {
    const judged = (outcome: Extract<Event, { type: 'candidate.judged' }>['outcome']): Event => {
      return { type: 'candidate.judged', linkId: '1', outcome };
    };
    const fork = { seq: 42, hash: 'f'.repeat(64) };
    expect(told(linked, judged({ kind: 'duplicate', seq: 42 }))).toEqual([
      toTree({ type: 'payload.copied', linkId: '1', seq: 42 }),
    ]);
    expect(told(linked, judged({ kind: 'forked', version: fork }))).toEqual([
      toTree({ type: 'payload.forked', linkId: '1', version: fork }),
    ]);
    const refused = judged({ kind: 'refused', reason: 'signature_invalid', detail: '' });
    expect(told(linked, refused)).toEqual([{ to: 'peer.1', event: refused }]);
    expect(told(linked, judged({ kind: 'stale', seq: 41 }))).toEqual([]);
  });
});

// g[verify gossip.revocation]
it('a removed member gets the payload first, then the trust gate closes, then the tree announces', () => {
  const members = held.members.filter((fingerprint) => fingerprint !== third);
  const standing = standingOf({ seq: 43 }, { members });
  const { version, lineBytes } = standing;
  const applied: PayloadApplied = {
    type: 'payload.applied',
    fingerprint: second,
    standing,
    membersAdded: [],
    membersRemoved: [third],
    paramsChanged: [],
    isReceipt: false,
    revokesUs: false,
  };
  const both = walk(supervisorMachine, linked, accepted('2', third), greeted('2', third));
  const { rows } = step(supervisorMachine, both, applied);
  const receivers = ['tree', 'peer.1', 'peer.2', 'endpoint', 'dialLoop'];
  expect(rows.filter((row) => 'to' in row && receivers.includes(row.to))).toEqual([
    toTree({ type: 'link.revoked', linkId: '2', version }),
    { to: 'peer.2', event: { type: 'peer.revoke', version } },
    { to: 'endpoint', event: { type: 'trust.set', members, seq: 43 } },
    toTree({ type: 'payload.stored', claim: standing, lineBytes }),
    { to: 'dialLoop', event: { type: 'membership.changed', members } },
  ]);
});

// g[verify gossip.suspicion]
describe('a member whose link to the leader ends with `revoked`', () => {
  const led = walk(supervisorMachine, linked, accepted('3', leader.fingerprint));
  const ending = (by: PeerClosed['by']) =>
    closed('3', leader.fingerprint, { greeted: false, by, code: closeCodes.revoked, reason: 'seq=43' });
  const suspicion: Row = { to: 'dialLoop', event: { type: 'revocation.suspected', on: true } };

  it('believes its leader alone, and dials rarely', () => {
    expect(step(supervisorMachine, led, ending('peer')).rows).toContainEqual(suspicion);
  });

  it('ignores a `revoked` close code that it sent itself', () => {
    expect(step(supervisorMachine, led, ending('us')).rows).not.toContainEqual(suspicion);
  });
});
