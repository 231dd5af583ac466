/** The words and details of answers to requests. The model proves which state refuses which request. */
import { describe, expect, it } from 'vitest';
import { operator, pinOf } from '../grove-fixtures.ts';
import { step, walk } from '../transition-rows.ts';
import {
  current,
  failed,
  following,
  forgotten,
  found,
  founding,
  join,
  joining,
  leading,
  leave,
  leaving,
  outside,
  publish,
  reached,
  refusedWith,
  revoked,
  settled,
  stopping,
} from './supervisor-cases.ts';
import { pair } from './with-links.ts';

const inNoGrove = ['not_found', 'this node is in no grove: run `init` or `join` first'] as const;
const inAGrove = [
  'already_installed',
  'this node is in a grove already: run `leave` first, or join with `--instead`',
] as const;
const busy = [
  'operation_in_progress',
  'the node is just founding, joining or leaving a grove: try again when that has ended',
] as const;
const stopped = ['operation_in_progress', 'the node is stopping'] as const;
const failure = [
  'internal',
  'the node cannot go on and must be restarted: tree failed again after 5 restarts: a mistake',
] as const;
const notLeader = ['requirements_invalid', 'not the leader: only the leader can change the grove'] as const;
const wasRevoked = [
  'requirements_invalid',
  'this node was revoked: run `leave`, then join with a new invite',
] as const;
const offersLeave = { actions: [expect.objectContaining({ command: 'grove leave', on: 'here' })] };
const leads = [
  'requirements_invalid',
  'this node leads its grove: hand it over first. With `--accept leader-leaves`, nobody can publish until a member takes over',
] as const;
const leader_fp = current.leaderFingerprint;
const grove_id = current.groveId;

const elsewhere = { ...join, pin: pinOf({ groveId: '0b0f6c1e-0000-4000-8000-000000000000' }) };
const learn = { type: 'addresses.learn' as const, requestId: 'a', actor: operator, targets: join.targets };

describe('a request the state does not allow', () => {
  // g[verify membership.requests]
  it.each([
    ['publish', 'outside', outside, publish, inNoGrove, undefined],
    ['addresses.learn', 'revoked', revoked, learn, wasRevoked, offersLeave],
    ['join', 'founding', founding, join, busy, undefined],
    ['leave', 'leaving', leaving, leave, busy, undefined],
    ['publish', 'following', following, publish, notLeader, { leader_fp }],
    ['join', 'following', following, elsewhere, inAGrove, { grove_id, ...offersLeave }],
    [
      'leave',
      'leading',
      leading,
      leave,
      leads,
      { actions: [], guards: [expect.objectContaining({ code: 'leader-leaves' })], needs_force: true },
    ],
    ['found', 'stopping', stopping, found, stopped, undefined],
    ['publish', 'failed', failed, publish, failure, undefined],
  ] as const)(
    'is refused in its own words and changes nothing: %s while %s',
    (_what, _state, from, event, why, details) => {
      const { value, rows, changes } = step(pair, from, event);
      const [code, message] = why;
      const refused = { emit: refusedWith(event.requestId, code, message, details) };
      const reported = { emit: { type: 'grove.publish-rejected', reason: message, actor: operator } };
      expect([value, changes, rows]).toEqual([
        from.value,
        {},
        event.type === 'publish' ? [reported, refused] : [refused],
      ]);
    },
  );
});

describe('where members are now', () => {
  const rows = join.targets.map(({ address: text, fingerprint }) => ({
    fingerprint,
    addresses: [{ address: text, source: 'configured' }],
    lastConnectedAt: null,
    lastSeenAt: null,
  }));
  const sent = { to: 'dialLoop', event: { type: 'addresses.told', rows } };
  const value = { grove_id, seq: current.version.seq, leader_fp, already_member: true };

  // g[verify dial.told] g[verify membership.join-again]
  it.each([
    ['an operator', learn],
    ['an invite of the grove that the node is in', join],
  ] as const)('are learnt from %s, saved, and dialled at once', (_who, event) => {
    const { requestId } = event;
    const learnt = step(pair, following, event);
    expect([learnt.value, learnt.changes, learnt.rows]).toEqual([
      following.value,
      {},
      [sent, { emit: { type: 'request.settled', requestId, verdict: { ok: true, value } } }],
    ]);
  });

  // g[verify dial.told]
  it('ignores on the leader addresses of nodes that are not other members', () => {
    const strangers = [leader_fp, 'ab'.repeat(32)].map((fingerprint) => ({
      address: '10.0.0.9:7891',
      fingerprint,
    }));
    const { rows: said } = step(pair, leading, { ...learn, targets: strangers });
    expect(said).toEqual([
      { emit: expect.objectContaining({ verdict: expect.objectContaining({ ok: false }) }) },
    ]);
  });
});

describe('a change', () => {
  it('passes a publish to the publisher and answers with its result', () => {
    const passed = step(pair, leading, publish);
    expect([passed.rows, passed.changes]).toEqual([
      [{ to: 'publisher', event: publish }],
      { publishing: ['p'] },
    ]);
    const unchanged = step(pair, passed.snapshot, { type: 'publish.unchanged', requestId: 'p' });
    const value = { grove_id, seq: 42, leader_fp, members_count: current.members.length, unchanged: true };
    expect([unchanged.rows, unchanged.changes]).toEqual([
      [{ emit: { type: 'request.settled', requestId: 'p', verdict: { ok: true, value } } }],
      { publishing: [] },
    ]);
    const details = { current_bytes: 250_000, cap_bytes: 245_760 };
    const refusal = { code: 'requirements_invalid', message: 'too large', details } as const;
    const refused = step(pair, passed.snapshot, {
      type: 'publish.refused',
      requestId: 'p',
      actor: operator,
      refusal,
    });
    expect([refused.rows, refused.changes]).toEqual([
      [
        { emit: { type: 'grove.publish-rejected', reason: 'too large', ...details, actor: operator } },
        { emit: refusedWith('p', 'requirements_invalid', 'too large', details) },
      ],
      { publishing: [] },
    ]);
  });
});

describe('a request that its operator withdraws', () => {
  // g[verify leader.withdraw]
  it('is passed to the publisher if it asked for a change', () => {
    const withdraw = { type: 'request.withdraw', requestId: 'p' } as const;
    const { rows, changes } = step(pair, walk(pair, leading, publish), withdraw);
    expect([rows, changes]).toEqual([[{ to: 'publisher', event: withdraw }], {}]);
  });

  // g[verify membership.withdraw-join]
  it('stops the running join only if the request id matches', () => {
    const other = step(pair, joining, { type: 'request.withdraw', requestId: 'another' });
    expect(other.value).toBe(joining.value);
    const { rows, value } = step(pair, joining, { type: 'request.withdraw', requestId: 'j' });
    expect(value).toBe('outside');
    const message = 'the join was withdrawn before it was done';
    expect(rows).toContainEqual({
      emit: refusedWith('j', 'requirements_invalid', message, { withdrawn: true }),
    });
  });
});

describe('a join that fails', () => {
  const output = { code: 'not_found', message: 'nobody reachable' } as const;
  const ended = { type: 'xstate.done.actor.join', actorId: 'join', output } as const;

  // g[verify membership.join-failures]
  it('closes its links and is answered with the reason', () => {
    const { rows } = step(pair, reached, ended);
    expect(rows.filter((row) => 'to' in row || 'emit' in row)).toEqual([
      { to: 'peer.9', event: { type: 'peer.close', code: 0, reason: 'the join was given up' } },
      { to: 'applier', event: { type: 'membership.lost' } },
      forgotten,
      { emit: refusedWith('j', output.code, output.message) },
    ]);
  });

  // g[verify membership.join-failures]
  it('names the disk error when a full disk prevents the join', () => {
    const degraded = walk(pair, reached, { type: 'store.degraded', detail: 'the disk is full' });
    expect(settled(step(pair, degraded, ended).rows)).toEqual([
      refusedWith('j', 'internal', 'the grove could not be stored: the disk is full'),
    ]);
  });
});
