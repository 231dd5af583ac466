/** Supervisors brought into each of their states, and the events that tests hand them. */

import type {
  Found,
  JoinRequest,
  JumpAccept,
  LeaveRequest,
  Membership,
  PayloadApplied,
  PayloadPublished,
  Publish,
} from '../../../machines/events.ts';
import type { CandidateOutcome, PeerClosed } from '../../../machines/peer/peer-events.ts';
import type { SupervisorInput } from '../../../machines/supervisor/supervisor-context.ts';
import { ByFingerprint } from '../../../src/node/protocol/index.ts';
import { leader } from '../../node/protocol/fixtures.ts';
import { membershipOf, operator, own, pinOf, second, third } from '../grove-fixtures.ts';
import { begin, type Row, walk } from '../transition-rows.ts';
import { idleChildren, pair } from './with-links.ts';

export const at = '2026-05-07T12:00:00Z';
export const address = '10.0.0.2:7891';
export const current = membershipOf();
export const ledHere = membershipOf({}, { role: 'leader' });

export function inputOf(change: Partial<SupervisorInput> = {}): SupervisorInput {
  return {
    ownFingerprint: own,
    boot: '77',
    membership: current,
    revoked: false,
    book: [],
    reports: ByFingerprint.of([]),
    refused: [],
    ownAddresses: ['10.0.0.1:7891'],
    listensOnLoopback: false,
    seed: 'seed',
    at,
    strictTimestampWindow: false,
    children: idleChildren(),
    ...change,
  };
}

export const publish: Publish = {
  type: 'publish',
  requestId: 'p',
  change: { kind: 'republish' },
  expectSeq: null,
  force: false,
  actor: operator,
};
export const found: Found = { type: 'found', requestId: 'f', label: 'clinic-1', actor: operator };
export const leave: LeaveRequest = { type: 'leave', requestId: 'l', actor: operator, force: false };
export const acceptJump: JumpAccept = {
  type: 'jump.accept',
  requestId: 'a',
  seq: 2_000_000,
  actor: operator,
};
export const join: JoinRequest = {
  type: 'join',
  requestId: 'j',
  actor: operator,
  targets: [
    { address, fingerprint: second },
    { address: '10.0.0.3:7891', fingerprint: third },
  ],
  pin: pinOf(),
};

/** The payload bytes on the wire are irrelevant for these tests. */
export const accepted = (linkId: string, fingerprint: string) =>
  ({ type: 'link.accepted', linkId, fingerprint, address: `${address}${linkId}` }) as const;
export const greeted = (linkId: string, fingerprint: string, boot = '5', seq = 42) =>
  ({
    type: 'peer.greeted',
    linkId,
    fingerprint,
    boot,
    seq,
    at,
  }) as const;
export const closed = (linkId: string, fingerprint: string, end: Partial<PeerClosed> = {}): PeerClosed => ({
  type: 'peer.closed',
  linkId,
  fingerprint,
  greeted: true,
  aborted: null,
  at,
  by: 'peer',
  code: 0,
  reason: '',
  ...end,
});

export function applied(membership: Membership, more: Partial<PayloadApplied> = {}): PayloadApplied {
  return {
    type: 'payload.applied',
    isReceipt: false,
    fingerprint: second,
    membership,
    membersAdded: [],
    membersRemoved: [],
    paramsChanged: [],
    revokesUs: false,
    ...more,
  };
}

export function published(membership: Membership, more: Partial<PayloadPublished> = {}): PayloadPublished {
  return {
    type: 'payload.published',
    requestId: 'p',
    actor: operator,
    membership,
    membersAdded: [],
    membersRemoved: [],
    paramsChanged: [],
    ...more,
  };
}

export const judged = (linkId: string, outcome: CandidateOutcome) =>
  ({ type: 'candidate.judged', linkId, outcome }) as const;

export const joinReached = { type: 'join.reached', linkId: '9', fingerprint: second, address } as const;
export const broken = (actorId: string) =>
  ({ type: `xstate.error.actor.${actorId}`, actorId, error: new Error('a mistake') }) as never;

const start = (change: Partial<SupervisorInput>) => begin(pair, inputOf(change)).snapshot;

export const outside = start({ membership: null });
export const following = start({});
export const leading = start({ membership: ledHere, ownFingerprint: leader.fingerprint });
export const revoked = start({ revoked: true });
export const founding = walk(pair, outside, found);
export const joining = walk(pair, outside, join);
export const leaving = walk(pair, following, leave);
/** Joining, with a link to the first target that said hello. */
export const reached = walk(pair, joining, joinReached, greeted('9', second));
/** A member with a greeted link to `second` and one to `third`. */
export const linked = walk(
  pair,
  following,
  accepted('1', second),
  greeted('1', second),
  accepted('2', third),
  greeted('2', third),
);
export const leadingLinked = walk(
  pair,
  leading,
  accepted('1', second),
  greeted('1', second),
  accepted('2', third),
  greeted('2', third),
);
export const stopping = walk(pair, linked, { type: 'shutdown' });
export const failed = walk(pair, linked, ...Array.from({ length: 6 }, () => broken('tree')));

/** How requests were answered. */
export function settled(rows: readonly Row[]): readonly object[] {
  return rows.flatMap((row) =>
    'emit' in row && 'verdict' in row.emit
      ? [{ ...(row.emit as { requestId: string; verdict: object }) }]
      : [],
  );
}

export const refusedWith = (requestId: string, code: string, message: unknown, details?: object) => ({
  type: 'request.settled',
  requestId,
  verdict: { ok: false, reason: { code, message, ...(details === undefined ? {} : { details }) } },
});

// What a supervisor does, as rows.
export const trust = (of: readonly string[], seq = 42) => ({
  to: 'endpoint',
  event: { type: 'trust.set', members: of, seq },
});
/** A revoked node can be fetched back by the leader. */
export const trustLeader = (seq = 42) => ({
  to: 'endpoint',
  event: {
    ...trust([current.leaderFingerprint], seq).event,
    farewell: { code: 0, reason: 'this node takes no links now' },
  },
});
/** Peers that dial a stopping node are told that it stops. */
export const trustNobodyForGood = {
  to: 'endpoint',
  event: { ...trust([]).event, farewell: { code: 7, reason: 'this node stops' } },
};
export const dialNobody = { to: 'dialLoop', event: { type: 'members.changed', members: [] } };
export const dialLeader = {
  to: 'dialLoop',
  event: { type: 'members.changed', members: [current.leaderFingerprint] },
};
export const heldStill = (membership: Membership) => ({
  to: 'applier',
  event: { type: 'membership.changed', membership },
});
export const opened = (linkId: string, fingerprint: string, isKnown = false) => ({
  to: 'tree',
  event: { type: 'link.opened', linkId, fingerprint, isKnown },
});
export const stored = (membership: Membership) => ({
  to: 'tree',
  event: { type: 'payload.stored', claim: membership, lineBytes: membership.lineBytes },
});
export const forgotten = { to: 'tree', event: { type: 'grove.left' } };
export const lost = { to: 'applier', event: { type: 'membership.lost' } };
export const close = (linkId: string, code: number, reason: string) => ({
  to: `peer.${linkId}`,
  event: { type: 'peer.close', code, reason },
});

export function refusedRow(requestId: string, code: string, message: unknown) {
  return { emit: refusedWith(requestId, code, message) };
}
