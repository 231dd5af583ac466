/** The supervisor and an operator's request to accept a parked payload with a number far ahead. */
import { describe, expect, it } from 'vitest';
import { step, walk } from '../transition-rows.ts';
import { acceptJump, broken, current, following, leading, refusedWith, settled } from './supervisor-cases.ts';
import { pair } from './with-links.ts';

const { leaderFingerprint: leader_fp, groveId: grove_id } = current;
const accepting = walk(pair, following, acceptJump);

describe('a wish to take a parked payload', () => {
  // g[verify membership.requests]
  it('is refused while another one runs', () => {
    const { value, rows, changes } = step(pair, accepting, acceptJump);
    expect([value, changes, rows]).toEqual([
      accepting.value,
      {},
      [{ emit: refusedWith('a', 'operation_in_progress', expect.stringContaining('just being accepted')) }],
    ]);
  });

  // g[verify membership.accept-jump]
  it.each([
    ['following', following],
    ['leading', leading],
  ] as const)('goes to the applier and is answered once: %s', (_state, from) => {
    const passed = step(pair, from, acceptJump);
    expect([passed.rows, passed.changes]).toEqual([
      [{ to: 'applier', event: acceptJump }],
      { accepting: 'a' },
    ]);
    const taken = { type: 'jump.settled', requestId: 'a', refusal: null } as const;
    const done = step(pair, passed.snapshot, taken);
    const value = { grove_id, seq: 42, leader_fp, members_count: current.members.length };
    expect([settled(done.rows), done.changes]).toEqual([
      [{ type: 'request.settled', requestId: 'a', verdict: { ok: true, value } }],
      { accepting: null },
    ]);
    expect(step(pair, done.snapshot, taken).rows).toEqual([]);
    const refusal = { code: 'not_found', message: 'none waits' } as const;
    const refused = step(pair, passed.snapshot, { ...taken, refusal });
    expect(settled(refused.rows)).toEqual([refusedWith('a', 'not_found', 'none waits')]);
  });

  it('is answered when the applier fails over it', () => {
    const { rows, snapshot } = step(pair, accepting, broken('applier'));
    expect([settled(rows), snapshot.context.accepting]).toEqual([
      [refusedWith('a', 'internal', expect.stringContaining('`status`'))],
      null,
    ]);
  });
});
