/** The supervisor's states over the life of a node, with the outputs of each step. */
import { describe, expect, it } from 'vitest';
import type { ToDialLoop } from '../../../machines/dial/dial-events.ts';
import { leader } from '../../node/protocol/fixtures.ts';
import { membershipOf, operator, own, second, third } from '../grove-fixtures.ts';
import { step, walk } from '../transition-rows.ts';
import {
  accepted,
  address,
  applied,
  broken,
  close,
  current,
  dialLeader,
  dialNobody,
  forgotten,
  found,
  founding,
  greeted,
  heldStill,
  join,
  joining,
  joinReached,
  leadingLinked,
  leave,
  ledHere,
  linked,
  lost,
  opened,
  outside,
  publish,
  published,
  reached,
  refusedRow,
  refusedWith,
  revoked,
  settled,
  stored,
  trust,
  trustLeader,
} from './supervisor-cases.ts';
import { pair } from './with-links.ts';

const { members } = current;

describe('founding', () => {
  // g[verify membership.founding]
  it('is the publisher’s first change', () => {
    const { value, rows } = step(pair, outside, found);
    expect([value, rows]).toEqual([
      'founding',
      [
        { spawn: 'publisher', input: { ownFingerprint: own, membership: null } },
        { to: 'publisher', event: found },
      ],
    ]);
  });

  // g[verify membership.founding]
  it('ends in leading, with the new grove announced and the request answered', () => {
    const membership = membershipOf({ seq: 1 }, { role: 'leader', members: [own] });
    const { value, rows } = step(
      pair,
      founding,
      published(membership, { requestId: 'f', membersAdded: [own] }),
    );
    const { groveId, leaderFingerprint: leader_fp } = membership;
    expect(value).toEqual({ member: 'leading' });
    expect(rows).toEqual([
      { to: 'endpoint', event: { type: 'trust.set', members: [own], seq: 1 } },
      stored(membership),
      { to: 'dialLoop', event: { type: 'members.changed', members: [own], leads: true } },
      { to: 'applier', event: { type: 'membership.changed', membership } },
      {
        emit: {
          type: 'grove.payload-applied',
          seq: 1,
          params_changed: [],
          members_changed: true,
          actor: operator,
        },
      },
      { emit: { type: 'grove.joined', grove_id: groveId, leader_fp, seq: 1, actor: operator } },
      {
        emit: {
          type: 'request.settled',
          requestId: 'f',
          verdict: { ok: true, value: { grove_id: groveId, seq: 1, leader_fp, members_count: 1 } },
        },
      },
      { spawn: 'trial', input: { ownFingerprint: own, seq: 1, trial: null } },
    ]);
  });

  it('that is refused or fails leaves the node outside, without a publisher, and is answered once', () => {
    const refusal = { code: 'requirements_invalid', message: 'the label is empty' } as const;
    const refused = step(pair, founding, {
      type: 'publish.refused',
      requestId: 'f',
      actor: operator,
      refusal,
    });
    expect([refused.value, refused.rows]).toEqual([
      'outside',
      [
        { emit: { type: 'grove.publish-rejected', reason: 'the label is empty', actor: operator } },
        refusedRow('f', 'requirements_invalid', 'the label is empty'),
        { stop: 'publisher' },
      ],
    ]);
    // The first two failures lead through a reread.
    const crashed = step(pair, walk(pair, founding, broken('tree'), broken('tree')), broken('publisher'));
    expect([crashed.value, settled(crashed.rows), crashed.rows.at(-1)]).toEqual([
      'outside',
      [refusedWith('f', 'internal', expect.stringContaining('publishing failed inside the node'))],
      { stop: 'publisher' },
    ]);
  });
});

describe('joining', () => {
  // g[verify membership.join]
  it('dials every target, and greets the first to connect with what the invite pins', () => {
    const began = step(pair, outside, join);
    expect([began.value, began.rows]).toEqual([
      'joining',
      [
        { to: 'applier', event: { type: 'join.began', pin: join.pin } },
        { spawn: 'join', input: { leaderFingerprint: leader.fingerprint, targets: join.targets } },
      ],
    ]);
    const connected = step(pair, joining, joinReached);
    expect([connected.value, connected.rows]).toEqual([
      'joining',
      [
        {
          spawn: 'peer.9',
          input: {
            linkId: '9',
            fingerprint: second,
            direction: 'outbound',
            address,
            ownFingerprint: own,
            boot: '77',
            groveId: null,
            leaderFingerprint: leader.fingerprint,
            joins: true,
          },
        },
        opened('9', second),
      ],
    ]);
  });

  // g[verify membership.join]
  it('ends in following: links, trust and dialling follow the payload, and the invite’s addresses stay', () => {
    const { value, rows, snapshot } = step(pair, reached, applied(current, { membersAdded: members }));
    const { groveId: grove_id, leaderFingerprint: leader_fp } = current;
    const saved = join.targets.map((target) => ({
      fingerprint: target.fingerprint,
      addresses: [{ address: target.address, source: 'configured' }],
      lastConnectedAt: null,
      lastSeenAt: null,
    }));
    expect([value, snapshot.context.join]).toEqual([{ member: { following: 'trusted' } }, null]);
    expect(rows.filter((row) => !('stop' in row))).toEqual([
      { emit: { type: 'grove.payload-applied', seq: 42, params_changed: [], members_changed: true } },
      trust(members),
      stored(current),
      { to: 'dialLoop', event: { type: 'members.changed', members } },
      { emit: { type: 'grove.peer-connected', fp: second, direction: 'outbound', address } },
      {
        to: 'dialLoop',
        event: {
          type: 'link.up',
          linkId: expect.any(String),
          fingerprint: second,
          address,
          direction: 'outbound',
          at: expect.any(String),
        },
      },
      { to: 'dialLoop', event: { type: 'members.changed', members, rows: saved } },
      { emit: { type: 'grove.joined', grove_id, seq: 42, leader_fp, actor: operator } },
      {
        emit: {
          type: 'request.settled',
          requestId: 'j',
          verdict: { ok: true, value: { grove_id, seq: 42, leader_fp } },
        },
      },
    ]);
  });

  // g[verify dial.merge]
  it('keeps every address the invite names for one node', () => {
    const [first, third] = join.targets;
    const more = { ...join, targets: [first, { ...first, address: '192.0.2.7:7891' }, third] } as typeof join;
    const arrived = walk(pair, outside, more, joinReached, greeted('9', second));
    const { rows } = step(pair, arrived, applied(current, { membersAdded: members }));
    const events = rows.flatMap((row) => ('to' in row ? [row.event as ToDialLoop] : []));
    const sent = events.flatMap((event) => (event.type === 'members.changed' ? (event.rows ?? []) : []));
    expect(sent.map(({ addresses }) => addresses.map(({ address: text }) => text))).toEqual([
      [address, '192.0.2.7:7891'],
      ['10.0.0.3:7891'],
    ]);
  });

  // g[verify leader.lost-disk]
  it('a leader that joins its own grove leads again, and counts the helping member as heard', () => {
    const { value, rows } = step(pair, reached, applied(ledHere));
    expect(value).toEqual({ member: 'leading' });
    expect(rows).toContainEqual({ spawn: 'publisher', input: { ownFingerprint: own, membership: ledHere } });
    const heard = { type: 'member.heard', fingerprint: second, seq: 42 };
    expect(rows).toContainEqual({ to: 'publisher', event: heard });
    expect(rows).toContainEqual({ emit: { type: 'grove.leader-state-recovered', seq: 42 } });
  });
});

describe('leaving', () => {
  // g[verify membership.leave]
  it('closes every link, trusts nobody, and forgets the grove once that is stored', () => {
    const began = step(pair, linked, leave);
    expect([began.value, began.rows]).toEqual(['leaving', [{ spawn: 'departGrove', input: {} }]]);
    const departed = step(pair, began.snapshot, {
      type: 'grove.departed',
    });
    expect([departed.value, departed.rows.filter((row) => !('stop' in row))]).toEqual([
      'outside',
      [
        close('1', 0, 'this node leaves the grove'),
        close('2', 0, 'this node leaves the grove'),
        trust([]),
        lost,
        forgotten,
        dialNobody,
        { emit: { type: 'grove.left', grove_id: current.groveId, actor: operator } },
        { emit: { type: 'request.settled', requestId: 'l', verdict: { ok: true, value: {} } } },
        { to: 'dialLoop', event: { type: 'revocation.suspected', on: false } },
      ],
    ]);
    expect(departed.snapshot.context).toMatchObject({
      membership: null,
      revoked: false,
      revocationReporters: [],
      book: [],
      boots: {},
      leaving: null,
    });
  });

  // g[verify membership.leave-failed]
  it('that fails leaves a leader with a publisher that knows who is there, and greets go on meanwhile', () => {
    const forced = walk(pair, leadingLinked, { ...leave, force: true }, accepted('3', third));
    const met = step(pair, forced, greeted('3', third));
    expect(met.rows.filter((row) => 'to' in row && row.to === 'publisher')).toEqual([]);
    const { value, rows } = step(pair, met.snapshot, { type: 'depart.failed', detail: '' });
    const heard = { to: 'publisher', event: { type: 'member.heard', fingerprint: third, seq: 42 } };
    expect([value, rows.filter((row) => 'spawn' in row).length]).toEqual([{ member: 'leading' }, 2]);
    expect(rows).toContainEqual(heard);
  });

  // g[verify membership.leave]
  it('a leader leaves only with --force, and its waiting changes are answered', () => {
    const waiting = walk(pair, leadingLinked, publish);
    expect(step(pair, waiting, leave).value).toEqual({ member: 'leading' });
    const { value, rows, snapshot } = step(pair, waiting, { ...leave, force: true });
    expect([value, settled(rows), snapshot.context.publishing]).toEqual([
      'leaving',
      [
        refusedWith('p', 'operation_in_progress', expect.stringContaining('stopped leading'), {
          is_leader_changing: true,
        }),
      ],
      [],
    ]);
    expect(rows.slice(0, 2)).toEqual([{ stop: 'trial' }, { stop: 'publisher' }]);
  });
});

describe('a payload that removes us', () => {
  // g[verify membership.revoked]
  it('closes every link and stops gossip; params and payload stay', () => {
    const membership = membershipOf({ seq: 43 });
    const { value, rows, snapshot } = step(
      pair,
      linked,
      applied(membership, { revokesUs: true, membersRemoved: [own] }),
    );
    expect([value, rows]).toEqual([
      'revoked',
      [
        { emit: { type: 'grove.payload-applied', seq: 43, params_changed: [], members_changed: true } },
        { emit: { type: 'grove.member-revoked', fp: own } },
        close('1', 0, 'this node was revoked'),
        close('2', 0, 'this node was revoked'),
        trustLeader(43),
        dialLeader,
        lost,
        heldStill(membership),
      ],
    ]);
    expect(snapshot.context).toMatchObject({ membership, revoked: true });
    expect(step(pair, revoked, leave).value).toBe('leaving');
  });
});
