/** When a node raises the alarm that a removed key leads, and what ends it. */
import { expect, it } from 'vitest';
import {
  nextRecovery,
  type Payload,
  type RemovedLeader,
  recoveryKeyOrigin,
  removedLeaderAfter,
  signRecovery,
} from '../../../../src/node/protocol/index.ts';
import type { Change } from '../../../../src/node/protocol/types.ts';
import { createPureSigner } from '../../../support/pure-signer.ts';
import { Grove, leader, member, other, type Signer, start } from '../drafted-grove.ts';

const paper = createPureSigner('b7'.repeat(32));
const makeKey: Change = { kind: 'recovery-key', key: paper.publicKey };

function after(payload: Payload, signer: Signer, change: Change): Payload {
  const grove = Object.assign(new Grove(), { payload });
  expect(grove.change(change, [], signer)).toBe('published');
  return grove.payload;
}

function handed(payload: Payload, from: Signer, to: Signer): Payload {
  return after(after(payload, from, { kind: 'hand-over', fp: to.fingerprint }), to, { kind: 'take-over' });
}

function recovered(payload: Payload, by: Signer): Payload {
  const number = nextRecovery(payload);
  const grant = signRecovery(
    { groveId: payload.grove_id, recovery: number, leaderFingerprint: by.fingerprint },
    paper,
  );
  return after(payload, by, { kind: 'take-over', recovery: { number, grant } });
}

/** Whether there is an alarm after each step, on a node that held the removal of `removed`. */
function alarms(
  removed: Signer,
  origin: ReturnType<typeof recoveryKeyOrigin> | null,
  first: Payload,
  ...steps: readonly Payload[]
) {
  let alarm: RemovedLeader | null = null;
  return steps.map((next, index) => {
    const removedAtSeq = (key: string) =>
      index === 0 && key === removed.fingerprint ? first.seq : undefined;
    alarm = removedLeaderAfter(steps[index - 1] ?? first, next, {
      alarm,
      removedAtSeq,
      keyOrigin: () => origin,
    });
    return alarm !== null;
  });
}

// g[verify removal.key-leads]
it('a removed leader does not hide behind a hand-over, or behind a recovery key of its own', () => {
  const current = handed(start, leader, member);
  const hidden = handed(after(current, leader, { kind: 'take-over' }), leader, other);
  expect(alarms(leader, null, current, hidden, recovered(after(hidden, other, makeKey), other))).toEqual([
    true,
    true,
  ]);
});

it('a recovery on a removed member is an alarm, which a second one ends unless that member made the key as a successor', () => {
  const taken = handed(start, leader, member);
  const withKey = after(taken, member, makeKey);
  const [origin, current] = [
    recoveryKeyOrigin(taken, withKey),
    after(withKey, leader, { kind: 'take-over' }),
  ];
  const twice = (by: Signer) => [recovered(current, by), recovered(recovered(current, by), by)];
  expect(alarms(member, origin, current, ...twice(member))).toEqual([true, true]);
  expect(alarms(other, origin, current, ...twice(other))).toEqual([true, false]);
});

it('a removed member that got the grove from the leader is no alarm, also on a node that missed its new invite', () => {
  expect(alarms(member, null, start, handed(start, leader, member))).toEqual([false]);
});

it('a replaced founder that comes back with a copy of the recovery key is an alarm', () => {
  const withKey = after(start, leader, makeKey);
  const granted = after(withKey, leader, { kind: 'standby', add: true, fp: member.fingerprint });
  const taken = after(granted, member, { kind: 'take-over' });
  for (const current of [taken, handed(withKey, leader, member), recovered(withKey, member)])
    expect(alarms(leader, recoveryKeyOrigin(start, withKey), current, recovered(current, leader))).toEqual([
      true,
    ]);
});
