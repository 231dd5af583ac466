/** What the model of the join leaves out: the words for each failure, and the delays. */
import { expect, it } from 'vitest';
import { type JoinEvent, joinMachine } from '../../../machines/supervisor/join-machine.ts';
import { natWaysOut } from '../../../src/node/protocol/index.ts';
import { second } from '../grove-fixtures.ts';
import { begin, step, walk } from '../transition-rows.ts';
import { address, closed, join, judged } from './supervisor-cases.ts';

const [first, other] = join.targets as [(typeof join.targets)[number], (typeof join.targets)[number]];
const notInvited =
  'this node is not invited yet: run `invite FINGERPRINT LABEL` with its fingerprint on the leader, then try again';
const reachedBut = (why: string) => `the node at ${address} was reached, but the join did not work: ${why}`;

/** The first address is the leader's, so that its refusal is final. */
const began = begin(joinMachine, { leaderFingerprint: second, targets: join.targets });
const dialled = (output: object) => ({ type: 'xstate.done.actor.dial.invite', output }) as JoinEvent;
const connected = dialled({ outcome: 'connected', linkId: '9', ...first });

function dialFailed(
  at: string,
  { kind = 'unreachable', code = null }: { kind?: string; code?: number | null },
) {
  return dialled({ outcome: 'failed', attempts: [{ address: at, kind, code, detail: `${kind} there` }] });
}

/**
 * The answer of a join whose first address fails in the given way and whose second address does not answer.
 */
function failsAt(end: 'dial' | 'close' | 'verdict', what: object) {
  const events = {
    dial: [dialFailed(address, what)],
    close: [connected, closed('9', second, what)],
    verdict: [connected, judged('9', what as never), closed('9', second)],
  }[end];
  return walk(joinMachine, began.snapshot, ...events, dialFailed(other.address, {})).output;
}

// g[verify membership.join-failures]
it.each([
  ['not invited', 'close', { code: 1 }, 'unauthorized', notInvited],
  ['not invited, at the dial', 'dial', { kind: 'refused', code: 1 }, 'unauthorized', notInvited],
  ['not invited', 'verdict', { kind: 'unfit', why: 'not-listed', detail: 'x' }, 'unauthorized', notInvited],
  [
    'revoked',
    'close',
    { code: 4, reason: 'seq=9' },
    'unauthorized',
    'this node was revoked: the leader has to invite it again',
  ],
  [
    'another leader, by its greeting',
    'close',
    { by: 'us', code: 3, aborted: 'leader_mismatch' },
    'requirements_invalid',
    'the node reached has another leader than the invite names: ask for a new invite',
  ],
  [
    'another leader, by its payload',
    'verdict',
    { kind: 'refused', reason: 'leader_mismatch', detail: 'x' },
    'requirements_invalid',
    'the node reached has another leader than the invite names: ask for a new invite',
  ],
  [
    'another grove, by its greeting',
    'close',
    { by: 'us', code: 3, aborted: 'grove_mismatch' },
    'requirements_invalid',
    'the node reached is in another grove than the invite names',
  ],
  [
    'another grove, by its payload',
    'verdict',
    { kind: 'refused', reason: 'grove_mismatch', detail: 'x' },
    'requirements_invalid',
    'the node reached is in another grove than the invite names',
  ],
  [
    'a clock that is wrong',
    'verdict',
    { kind: 'parked', version: { seq: 1, hash: '' }, why: 'created_in_future' },
    'requirements_invalid',
    'the version is dated in the future: check the clocks of this node and of the leader',
  ],
  [
    'a number below the floor',
    'verdict',
    { kind: 'unfit', why: 'below-floor', detail: 'this node held number 9' },
    'requirements_invalid',
    'this node held number 9',
  ],
  [
    'another node at the address',
    'dial',
    { kind: 'wrong_fingerprint' },
    'not_found',
    `another node answers at ${address}: check the address and the inviter's fingerprint`,
  ],
  [
    'nobody there',
    'dial',
    {},
    'not_found',
    `nobody reachable at ${address}, ${other.address} (${address}: unreachable there; ${other.address}: unreachable there). ${natWaysOut}`,
  ],
  [
    'a link that broke',
    'close',
    { by: 'transport', code: null, reason: 'gone' },
    'not_found',
    `nobody reachable at ${address}, ${other.address} (${address}: time-out: gone; ${other.address}: unreachable there). ${natWaysOut}`,
  ],
  [
    'a bad signature',
    'verdict',
    { kind: 'refused', reason: 'signature_invalid', detail: 'not signed' },
    'requirements_invalid',
    reachedBut('not signed'),
  ],

  ['a busy node', 'close', { code: 6 }, 'operation_in_progress', reachedBut('busy: try again later')],
  [
    'a busy node',
    'dial',
    { kind: 'refused', code: 6 },
    'operation_in_progress',
    reachedBut('refused there: try again later'),
  ],
  [
    'a node that stops',
    'close',
    { code: 7 },
    'operation_in_progress',
    reachedBut('shutting_down: try again later'),
  ],
  [
    'an abort',
    'close',
    { code: 3, aborted: 'version_too_old' },
    'requirements_invalid',
    reachedBut('aborted: version_too_old'),
  ],
  [
    'a number that jumps',
    'verdict',
    { kind: 'parked', version: { seq: 9, hash: '' }, why: 'seq_jump' },
    'requirements_invalid',
    reachedBut('its version is more than a million ahead of the last one that this node had'),
  ],
  [
    'a payload that was refused before',
    'verdict',
    { kind: 'ignored' },
    'requirements_invalid',
    reachedBut('it offers a version that this node refused or set aside before'),
  ],
] as const)('a join that fails says why: %s (%s)', (_title, end, what, code, message) => {
  expect(failsAt(end, what)).toEqual({ code, message, details: { failures: expect.any(Array) } });
});

// g[verify membership.join-failures]
it('a join fails after 30 seconds', () => {
  expect(began.rows).toContainEqual({ after: 'joinTimeout', delay: 30_000 });
  const late = { type: 'xstate.after.joinTimeout.join.trying' } as never;
  expect(walk(joinMachine, began.snapshot, connected, late).output).toEqual({
    code: 'not_found',
    message: `nobody reachable at ${address}, ${other.address} in time`,
    details: { failures: [] },
  });
});

// g[verify membership.join-silent] g[verify membership.join-early]
it('a join waits seven seconds for a payload, and half a second before it asks a member again', () => {
  expect(step(joinMachine, began.snapshot, connected).rows).toContainEqual({
    after: 'joinAnswerTimeout',
    delay: 7_000,
  });
  const oneLeft = walk(joinMachine, began.snapshot, dialFailed(address, {}));
  const { rows } = step(joinMachine, oneLeft, dialFailed(other.address, { code: 1 }));
  expect(rows).toContainEqual({ after: 'joinRetryDelay', delay: 500 });
});

// g[verify membership.join-silent]
it('a join waits longer and from anew while bytes arrive, but not for a link that it has dropped', () => {
  const receiving = { type: 'link.receiving' } as const;
  const awaiting = walk(joinMachine, began.snapshot, connected);
  expect(step(joinMachine, awaiting, receiving).rows.filter((row) => 'after' in row)).toEqual([
    { after: 'joinTimeout', delay: 30_000 },
    { after: 'joinStallTimeout', delay: 25_000 },
  ]);
  const dropped = walk(joinMachine, awaiting, judged('9', { kind: 'unfit', why: 'not-listed', detail: '' }));
  expect(step(joinMachine, dropped, receiving).rows).toEqual([]);
});

it('a join through a name reports the IP address of its link, and a failure under the name', () => {
  const named = dialled({ outcome: 'connected', linkId: '9', ...first, reached: '192.0.2.7:7891' });
  const { rows, snapshot } = step(joinMachine, began.snapshot, named);
  expect(rows).toContainEqual({
    to: 'parent',
    event: { type: 'join.reached', linkId: '9', fingerprint: second, address: '192.0.2.7:7891' },
  });
  expect(walk(joinMachine, snapshot, closed('9', second)).context.failures).toMatchObject([{ address }]);
});
