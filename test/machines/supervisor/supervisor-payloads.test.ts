/** The supervisor and payloads: forwarding, the consequences of a new payload, and events. */
import { describe, expect, it } from 'vitest';
import { leader } from '../../node/protocol/fixtures.ts';
import { membershipOf, operator, second } from '../grove-fixtures.ts';
import { step } from '../transition-rows.ts';
import { applied, current, leadingLinked, linked, published, stored } from './supervisor-cases.ts';
import { pair } from './with-links.ts';

const { members } = current;
const next = membershipOf({ seq: 43 });

const rejection = { type: 'payload.rejected', fingerprint: second, detail: 'x' } as const;

describe('a payload', () => {
  it('reports an applied payload to the tree, to apps and to operators', () => {
    const applies = (isReceipt: boolean) =>
      step(pair, linked, applied(next, { isReceipt, paramsChanged: ['greeting'] })).rows;
    const received = { emit: { type: 'grove.payload-received', peer_fp: second, seq: 43 } };
    const others = [
      {
        emit: {
          type: 'grove.payload-applied',
          seq: 43,
          params_changed: ['greeting'],
          members_changed: false,
        },
      },
      stored(next),
      { to: 'apps', event: { type: 'params.changed', seq: 43 } },
    ];
    expect(applies(true)).toEqual([received, ...others]);
    expect(applies(false)).toEqual(others);
  });

  // g[verify dial.leader]
  it('that changes who leads tells the dial loop whether this node does', () => {
    const toDialLoop = ({ rows }: ReturnType<typeof step>) =>
      rows.filter((row) => 'to' in row && row.to === 'dialLoop');
    const changed = { type: 'members.changed', members };
    const leading = { ...next, role: 'leader' } as const;
    expect(toDialLoop(step(pair, linked, applied(leading)))).toEqual([
      { to: 'dialLoop', event: { ...changed, leads: true } },
    ]);
    expect(toDialLoop(step(pair, leadingLinked, applied(next)))).toEqual([
      { to: 'dialLoop', event: changed },
    ]);
    expect(toDialLoop(step(pair, linked, applied(next)))).toEqual([]);
    expect(toDialLoop(step(pair, leadingLinked, published(leading)))).toEqual([]);
  });

  // g[verify membership.degraded]
  it('that waits for the disk is reported to operators as received', () => {
    const waiting = { type: 'payload.received', fingerprint: second, seq: 43 } as const;
    expect(step(pair, linked, waiting).rows).toEqual([
      { emit: { type: 'grove.payload-received', peer_fp: second, seq: 43 } },
    ]);
  });

  it('that the leader published goes to the tree, and is answered', () => {
    const led = { ...next, role: 'leader' as const };
    const { rows } = step(pair, leadingLinked, published(led, { paramsChanged: ['greeting'] }));
    expect(rows).toEqual([
      stored(led),
      { to: 'applier', event: { type: 'membership.changed', membership: led } },
      {
        emit: {
          type: 'grove.payload-applied',
          seq: 43,
          params_changed: ['greeting'],
          members_changed: false,
          actor: operator,
        },
      },
      {
        emit: {
          type: 'request.settled',
          requestId: 'p',
          verdict: {
            ok: true,
            value: {
              grove_id: led.groveId,
              seq: 43,
              leader_fp: led.leaderFingerprint,
              members_count: members.length,
            },
          },
        },
      },
      { to: 'apps', event: { type: 'params.changed', seq: 43 } },
    ]);
  });

  // g[verify leader.recovery]
  it("reports a leader's recovery when the leader takes its own payload back from a member", () => {
    const { rows } = step(pair, leadingLinked, applied({ ...next, role: 'leader' }));
    expect(rows).toContainEqual({ emit: { type: 'grove.leader-state-recovered', seq: 43 } });
    expect(rows).toContainEqual({
      to: 'publisher',
      event: { type: 'membership.changed', membership: { ...next, role: 'leader' } },
    });
  });

  it.each([
    ['for what it says', { other: 'malformed' }, 'ab'.repeat(32), 'malformed', true],
    ['for its date', { other: 'created_in_future' }, 'ab'.repeat(32), 'created_in_future', true],
    ['for its signature', 'signature_invalid', 'ab'.repeat(32), 'signature_invalid', false],
    ['before it was hashed', 'grove_mismatch', '', 'grove_mismatch', false],
  ] as const)(
    'that is refused %s is told, and asked for no more only if it is known',
    (_title, reason, hash, text, known) => {
      const setAside = text === 'created_in_future';
      const event = { ...rejection, hash, reason, setAside };
      expect(step(pair, linked, event).rows).toEqual([
        { emit: { type: 'grove.payload-rejected', peer_fp: second, reason: text } },
        ...(known
          ? [{ to: 'tree', event: { type: 'payload.refused', hash, forMs: setAside ? null : 3_600_000 } }]
          : []),
      ]);
    },
  );

  it('marks the node as degraded while payloads cannot be stored', () => {
    const degraded = step(pair, linked, { type: 'store.degraded', detail: 'full' });
    expect([degraded.rows, degraded.changes]).toEqual([
      [{ emit: { type: 'grove.store-degraded', detail: 'full' } }],
      { degraded: 'full' },
    ]);
    const recovered = step(pair, degraded.snapshot, { type: 'store.recovered' });
    expect([recovered.rows, recovered.changes]).toEqual([
      [{ emit: { type: 'grove.store-recovered' } }],
      { degraded: null },
    ]);
  });
});

describe('a fork', () => {
  const fork = { type: 'fork.detected', seq: 42, hashes: ['a', 'b'], fingerprint: second } as const;
  const sent = { emit: { type: 'grove.fork-detected', seq: 42, hashes: ['a', 'b'], peer_fp: second } };

  // g[verify leader.fork]
  it('reports a fork on every node, and makes the leader publish again at once', () => {
    expect(step(pair, linked, fork).rows).toEqual([sent]);
    expect(step(pair, leadingLinked, fork).rows).toEqual([
      sent,
      {
        to: 'publisher',
        event: {
          type: 'publish',
          requestId: 'fork.42',
          change: { kind: 'republish' },
          expectSeq: null,
          force: true,
          actor: { kind: 'node', id: leader.fingerprint, display: 'fork repair' },
        },
      },
    ]);
  });
});
