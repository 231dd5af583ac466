/**
 * The applier, tested with pure transitions: the contents of its answers, and the bounds and options that its
 * model leaves out.
 */
import { describe, expect, it } from 'vitest';
import { applierMachine } from '../../../machines/applier/applier-machine.ts';
import { candidateQueueMax } from '../../../src/node/protocol/index.ts';
import { example, leader, noon } from '../../node/protocol/fixtures.ts';
import { membershipOf, offer, own, pinOf, second } from '../grove-fixtures.ts';
import { walk } from '../transition-rows.ts';
import {
  detail,
  judged,
  keeps,
  leadTo,
  rejected,
  sentOn,
  started,
  storedAs,
  stores,
  toLink,
  verifies,
} from './applier-cases.ts';

const hourMs = 60 * 60_000;

describe('a candidate', () => {
  it.each([
    ['of another grove', { grove_id: '00000000-0000-4000-8000-000000000001' }, 'grove_mismatch'],
    ['of another leader', { leader_fp: own }, 'leader_mismatch'],
    ['without a number', { seq: 'x' }, { other: 'malformed' }],
  ])('%s is refused without verifying it', (_title, change, reason) => {
    const { out } = leadTo(started(), offer(change).candidate);
    expect(out).toEqual([rejected('', reason), toLink({ kind: 'refused', reason, detail })]);
  });

  it('waits while another one is judged, and the oldest beyond a bound is dropped', () => {
    const numbers = Array.from({ length: candidateQueueMax + 3 }, (_, index) => 43 + index);
    const busy = walk(applierMachine, started(), ...numbers.map((seq) => offer({ seq }).candidate));
    // The queue dropped its two oldest candidates while the first one was verified.
    const next = leadTo(busy, offer({}, { signatureValid: false }).verified);
    expect(next.out.at(-1)).toEqual(verifies(offer({ seq: numbers.at(-candidateQueueMax) ?? 0 })));
  });
});

describe('a verified payload', () => {
  // g[verify gossip.relay-before-store]
  it('forwards a newer payload first, then stores it, then reports it as applied', () => {
    const offered = offer();
    const storing = judged(offered);
    expect(storing.out).toEqual([sentOn(offered), stores(offered)]);
    const next = membershipOf({ seq: 43 });
    const stored = leadTo(storing.snapshot, storedAs(next, ['greeting']));
    expect(stored.out).toEqual([
      {
        to: 'parent',
        event: {
          type: 'payload.applied',
          isReceipt: true,
          fingerprint: second,
          membership: next,
          membersAdded: [],
          membersRemoved: [],
          paramsChanged: ['greeting'],
          revokesUs: false,
        },
      },
    ]);
    const following = offer({ seq: 44 });
    expect(leadTo(stored.snapshot, following.candidate).out).toEqual([verifies(following, next)]);
  });

  it("reports the node's removal when the payload does not list the node", () => {
    const members = example()
      .members.filter(({ fp }) => fp !== own)
      .map(({ fp, label }) => ({ fp, label }));
    const offered = offer({ members });
    expect(judged(offered).out).toEqual([sentOn(offered, [own]), stores(offered, { revokesUs: true })]);
  });

  it('with a signature that is not the leader’s is refused, and its hash is not remembered', () => {
    const forged = offer({}, { signatureValid: false });
    const reason = 'signature_invalid';
    const { out, snapshot } = judged(forged);
    expect(out).toEqual([
      rejected(forged.verified.hash, reason),
      toLink({ kind: 'refused', reason, detail }),
    ]);
    expect(judged(offer(), snapshot).out).toEqual([sentOn(offer()), stores(offer())]);
  });

  // g[verify membership.refused]
  it.each([
    ['that is too large', {}, { canonicalBytes: 262_145 }, 'payload_too_large'],
    ['with secrets that are no list', { secrets: 'x' }, {}, { other: 'malformed' }],
  ] as const)('%s is refused, and ignored for an hour', (_title, change, found, reason) => {
    const offered = offer(change, found);
    const { hash } = offered.verified;
    const refusal = keeps({ kind: 'refuse', hash, reason });
    const refusing = judged(offered);
    expect(refusing.out).toEqual([refusal]);
    for (const end of [{ type: 'kept' }, { type: 'keep.failed', detail: 'full' }] as const) {
      const { out, snapshot } = leadTo(refusing.snapshot, end);
      expect(out).toEqual([rejected(hash, reason), toLink({ kind: 'refused', reason, detail })]);
      const again = judged(offer(change, { ...found, now: noon + hourMs - 1 }), snapshot);
      expect(again.out).toEqual([toLink({ kind: 'ignored' })]);
      expect(judged(offer(change, { ...found, now: noon + hourMs }), snapshot).out).toEqual([refusal]);
    }
  });

  it('refuses an old payload only when the strict time window is on', () => {
    const offered = offer({}, { now: Date.UTC(2026, 4, 7, 12, 6) });
    expect(judged(offered).out).toEqual([sentOn(offered), stores(offered)]);
    const { hash } = offered.verified;
    expect(judged(offered, started({ strictTimestampWindow: true })).out).toEqual([
      keeps({ kind: 'refuse', hash, reason: 'version_too_old' }),
    ]);
  });

  // g[verify membership.refused]
  it('that was refused before this process started is ignored', () => {
    const offered = offer({ secrets: 'x' });
    const refused = [{ hash: offered.verified.hash, untilMs: noon + 1 }];
    expect(judged(offered, started({ refused })).out).toEqual([toLink({ kind: 'ignored' })]);
  });
});

describe('a node that joins', () => {
  const joining = (pin = pinOf()) =>
    walk(applierMachine, started({ membership: null }), { type: 'join.began', pin });
  const firstStored = (offered: ReturnType<typeof offer>) => stores(offered, { previous: null });

  it('takes a payload of any number that lists it', () => {
    const offered = offer({ seq: 7 });
    expect(judged(offered, joining()).out).toEqual([sentOn(offered), firstStored(offered)]);
  });

  it('takes none of another leader, and none of another grove than the invite names', () => {
    const refused = (reason: string) => [rejected('', reason), toLink({ kind: 'refused', reason, detail })];
    const wrongLeader = leadTo(joining(pinOf({ leaderFingerprint: own })), offer().candidate);
    expect(wrongLeader.out).toEqual(refused('leader_mismatch'));
    const pin = pinOf({ groveId: '00000000-0000-4000-8000-000000000001' });
    expect(leadTo(joining(pin), offer().candidate).out).toEqual(refused('grove_mismatch'));
  });

  it('does not join a grove whose payload does not list the node', () => {
    const offered = offer({ members: [{ fp: leader.fingerprint, label: 'clinic-1' }] });
    expect(judged(offered, joining()).out).toEqual([
      rejected(offered.version.hash, { other: 'not-listed' }),
      toLink({ kind: 'unfit', why: 'not-listed', seq: offered.version.seq, detail }),
    ]);
  });

  it('refuses a payload below the number held before, unless the operator accepted a rollback', () => {
    const offered = offer({}, { floorSeq: 50 });
    expect(judged(offered, joining()).out).toEqual([
      rejected(offered.version.hash, { other: 'below-floor' }),
      toLink({ kind: 'unfit', why: 'below-floor', detail: expect.stringContaining('--accept-rollback') }),
    ]);
    const accepting = joining(pinOf({ acceptRollback: true }));
    expect(judged(offered, accepting).out).toEqual([sentOn(offered), firstStored(offered)]);
  });
});
