/** The applier walked without running it: payloads that wait, forks, and a store that fails. */
import { describe, expect, it } from 'vitest';
import { candidateQueueMax } from '../../../src/node/protocol/index.ts';
import { membershipOf, type Offer, offer, operator, second } from '../grove-fixtures.ts';
import type { Row } from '../transition-rows.ts';
import {
  type Applier,
  judged,
  keeps,
  leadTo,
  membership,
  readsParked,
  rejected,
  sentOn,
  started,
  storedAs,
  stores,
  toLink,
  verifies,
} from './applier-cases.ts';

const inAMinute: Row = { raise: { type: 'parked.due' }, delay: 60_000 };
const full = { type: 'store.failed', detail: 'the disk is full' } as const;

/** A parked payload as it is read back. */
function parkedRead({ candidate }: Offer) {
  const { message, fingerprint } = candidate;
  return {
    type: 'parked.read',
    candidates: [{ linkId: null, fingerprint, boot: null, message }],
  } as const;
}

describe('a payload dated in the future', () => {
  // g[verify membership.parked]
  it.each([
    ['created_in_future', offer({ created_at: '2026-05-07T12:05:01Z' })],
    ['seq_jump', offer({ seq: 42 + 1_000_001 })],
  ] as const)('is parked and told once: %s', (why, offered) => {
    const { version } = offered;
    const parks = keeps({ kind: 'park', version, why, fingerprint: second });
    const parking = judged(offered, started({ strictTimestampWindow: true }));
    expect(parking.out).toEqual([parks]);
    const parked = leadTo(parking.snapshot, { type: 'kept' });
    expect(parked.out).toEqual([
      rejected(version.hash, { other: why }, true),
      toLink({ kind: 'parked', version, why }),
    ]);
    expect(parked.rows).toContainEqual(inAMinute);
    expect(judged(offered, parked.snapshot).out).toEqual([toLink({ kind: 'ignored' })]);
    // The store could not park the payload, so it is judged when a peer resends it.
    const lost = leadTo(parking.snapshot, { type: 'keep.failed', detail: 'full' });
    expect(judged(offered, lost.snapshot).out).toEqual([parks]);
  });

  // g[verify membership.parked]
  it.each(['parked.due', 'clock.moved'] as const)(
    'is read and judged again on %s, and asked for each minute',
    (type) => {
      const offered = offer();
      const reading = leadTo(started(), { type });
      expect(reading.out).toEqual([readsParked]);
      const read = leadTo(reading.snapshot, parkedRead(offered));
      expect(read.out).toEqual([verifies(offered)]);
      expect(read.rows).toContainEqual(inAMinute);
      const { out } = leadTo(read.snapshot, offered.verified);
      expect(out).toEqual([sentOn(offered, [], null), stores(offered)]);
    },
  );

  it('is looked at later when the moment finds the applier busy', () => {
    const { out, rows } = leadTo(started(), offer().candidate, { type: 'parked.due' });
    expect(out).toEqual([]);
    expect(rows).toContainEqual(inAMinute);
  });
});

describe('a payload whose number is too far ahead', () => {
  const accept = { type: 'jump.accept', requestId: 'a', seq: 2_000_000, actor: operator } as const;
  const far = offer({ seq: 2_000_000 });
  const read = parkedRead(far);
  const parks = (why: 'created_in_future' | 'seq_jump') =>
    keeps({ kind: 'park', version: far.version, why, fingerprint: second });
  const settled = (refusal: object | null): Row => ({
    to: 'parent',
    event: { type: 'jump.settled', requestId: 'a', refusal },
  });
  const refused = (code: string) => settled(expect.objectContaining({ code }));

  // g[verify membership.accept-jump]
  it('is read back from the store and applied when the operator accepts it', () => {
    expect(leadTo(started(), accept).out).toEqual([readsParked]);
    const storing = leadTo(started(), accept, read, far.verified);
    expect(storing.out).toEqual([sentOn(far, [], null), stores(far)]);
    const { out } = leadTo(storing.snapshot, storedAs(membershipOf({ seq: 2_000_000 })));
    expect(out).toMatchObject([{ event: { type: 'payload.applied', isReceipt: false } }, settled(null)]);
  });

  // g[verify membership.accept-jump]
  it('stays parked when the timer rereads parked payloads or the operator names another number', () => {
    const again = leadTo(started(), { type: 'parked.due' }, read, far.verified);
    expect(again.out).toEqual([parks('seq_jump')]);
    const other = leadTo(started(), { ...accept, seq: 1_999_999 }, read);
    expect(other.out).toContainEqual(refused('not_found'));
    const none = leadTo(started(), accept, { type: 'parked.read', candidates: [] });
    expect(none.out).toEqual([refused('not_found')]);
  });

  // g[verify membership.accept-jump]
  it("stays parked after the operator's acceptance when it is also dated in the future", () => {
    const early = { ...far.verified, now: Date.UTC(2026, 4, 7, 11) };
    const strict = started({ strictTimestampWindow: true });
    const parking = leadTo(strict, accept, read, early);
    expect(parking.out).toEqual([parks('created_in_future')]);
    expect(leadTo(parking.snapshot, { type: 'kept' }).out).toEqual([
      settled(expect.objectContaining({ message: expect.stringContaining('future') })),
    ]);
    const due = leadTo(strict, { type: 'parked.due' }, read, early, { type: 'kept' });
    const waitsForOperator = leadTo(due.snapshot, { type: 'parked.due' }, read, far.verified);
    expect(waitsForOperator.out).toEqual([parks('seq_jump')]);
  });

  // g[verify membership.accept-jump]
  it('waits while another payload is judged, and comes before newer candidates', () => {
    const reading = leadTo(
      started(),
      offer().candidate,
      accept,
      offer({}, { signatureValid: false }).verified,
    );
    expect(reading.out.at(-1)).toEqual(readsParked);
    const others = Array.from({ length: candidateQueueMax }, (_, index) => offer({ seq: 44 + index }));
    const { out } = leadTo(reading.snapshot, ...others.map(({ candidate }) => candidate), read);
    expect(out).toEqual([verifies(far)]);
  });

  // g[verify membership.accept-jump]
  it('answers the operator when the disk is full, and when the node leaves the grove', () => {
    const failed = leadTo(started(), accept, read, far.verified, full);
    expect(failed.out).toContainEqual(refused('internal'));
    for (const events of [[accept], [accept, read], [accept, read, far.verified]] as const) {
      const { out } = leadTo(started(), ...events, { type: 'membership.lost' });
      expect(out).toEqual([refused('operation_in_progress')]);
    }
  });
});

describe('a fork', () => {
  const theirs = offer({ seq: 42, params: [] });
  const ours = membership.version;
  const [smaller, larger] = theirs.version.hash < ours.hash ? ['theirs', 'ours'] : ['ours', 'theirs'];
  /** A node that holds the other payload of the fork. */
  const swapped = { ...membership, version: theirs.version, signature: theirs.candidate.message.signature };

  const cases: { readonly [which: string]: { from: Applier; offered: Offer; current: typeof ours } } = {
    [smaller]: { from: started(), offered: theirs, current: ours },
    [larger]: {
      from: started({ membership: swapped }),
      offered: offer({ seq: 42 }),
      current: theirs.version,
    },
  };
  const forkReported = (offered: Offer, held: { readonly hash: string }): Row => ({
    to: 'parent',
    event: {
      type: 'fork.detected',
      seq: 42,
      hashes: [offered.version.hash, held.hash].sort(),
      fingerprint: second,
    },
  });
  const ends = [{ type: 'kept' }, { type: 'keep.failed', detail: 'full' }] as const;

  // g[verify message.fork]
  it('stores both payloads as evidence, and keeps the stored one when its hash is smaller', () => {
    const { from, offered, current } = cases.ours ?? expect.fail();
    const keeping = judged(offered, from);
    expect(keeping.out).toEqual([
      keeps({ kind: 'evidence', versions: [current, offered.version], fingerprint: second }),
    ]);
    const forked = toLink({ kind: 'forked', version: offered.version });
    for (const end of ends) {
      const kept = leadTo(keeping.snapshot, end);
      expect(kept.out).toEqual([forkReported(offered, current), forked]);
      const again = judged(offered, kept.snapshot);
      expect(leadTo(again.snapshot, { type: 'kept' }).out).toEqual([forked]);
    }
  });

  // g[verify leader.fork]
  it('moves to theirs when its hash is smaller, and is reported when that is in force', () => {
    const { from, offered, current } = cases.theirs ?? expect.fail();
    const keeping = judged(offered, from);
    for (const end of ends) {
      const storing = leadTo(keeping.snapshot, end);
      expect(storing.out).toEqual([
        sentOn(offered),
        stores(offered, { previous: current, replacesSameSeq: true }),
      ]);
      const stored = leadTo(storing.snapshot, storedAs({ ...membership, version: offered.version }));
      expect(stored.out).toEqual([
        { to: 'parent', event: expect.objectContaining({ type: 'payload.applied' }) },
        forkReported(offered, current),
      ]);
      expect(leadTo(storing.snapshot, full).out).toContainEqual(forkReported(offered, current));
    }
  });
});

// g[verify membership.degraded]
describe('a payload that cannot be stored', () => {
  const offered = offer();
  const failed = leadTo(started(), offered.candidate, offered.verified, full);
  const retry = { type: 'xstate.after.storeRetry.applier.degraded' } as never;
  const typesOf = (rows: readonly Row[]) =>
    rows.flatMap((row) => ('to' in row ? [(row.event as { type: string }).type] : []));

  it('is reported to operators, and written again after three seconds', () => {
    expect(failed.out).toEqual([
      { to: 'parent', event: { type: 'payload.received', fingerprint: second, seq: 43 } },
      { to: 'parent', event: { type: 'store.degraded', detail: 'the disk is full' } },
    ]);
    expect(failed.rows).toContainEqual({ after: 'storeRetry', delay: 3_000 });
    expect(leadTo(failed.snapshot, retry).out).toContainEqual(stores(offered));
  });

  it('makes the node report the full disk, the payload and the recovery once each', () => {
    const still = leadTo(failed.snapshot, retry, { type: 'store.failed', detail: 'still' });
    expect(still.out).toEqual([]);
    const { out } = leadTo(still.snapshot, retry, storedAs(membershipOf({ seq: 43 })));
    expect(out).toMatchObject([
      { event: { type: 'store.recovered' } },
      { event: { type: 'payload.applied', isReceipt: false } },
    ]);
  });

  it('gives way to a higher number that came meanwhile', () => {
    const newer = offer({ seq: 44 });
    const next = leadTo(failed.snapshot, newer.candidate, retry);
    expect(next.out).toEqual([verifies(newer)]);
    const { out } = leadTo(next.snapshot, newer.verified, storedAs(membershipOf({ seq: 44 })));
    expect(typesOf(out)).toEqual(['store.recovered', 'payload.applied', 'candidate.judged']);
    expect(out.at(-1)).toEqual(toLink({ kind: 'stale', seq: 43 }));
  });

  // g[verify payload.unchecked]
  it('is written again although a payload waits whose number is an object', () => {
    const { candidate } = offer({ seq: 44 });
    const message = { ...candidate.message, payload: { ...candidate.message.payload, seq: { toString: 1 } } };
    expect(leadTo(failed.snapshot, { ...candidate, message }, retry).out).toContainEqual(stores(offered));
  });

  it('is judged anew when the leader stored one of its own', () => {
    const own43 = membershipOf({ seq: 43, params: [] });
    const { out } = leadTo(failed.snapshot, { type: 'membership.changed', membership: own43 });
    expect(out).toEqual([{ to: 'parent', event: { type: 'store.recovered' } }, verifies(offered, own43)]);
  });
});

describe('a received payload that is being judged while the leader publishes one of its own', () => {
  const published = {
    type: 'membership.changed',
    membership: membershipOf({ seq: 43 }, { role: 'leader' }),
  } as const;

  // g[verify leader.one-at-a-time]
  it('a parked payload never replaces a newer payload', () => {
    const offered = offer({ params: [] });
    const { out } = leadTo(started(), offered.candidate, published, offered.verified);
    expect(out.filter((row) => 'act' in row)).toEqual([]);
  });

  it('is reported as a fork if it has the same number, and then ignored as old', () => {
    const { snapshot } = judged(offer({ seq: 42, params: [] }));
    expect(leadTo(snapshot, published).out).toMatchObject([
      { event: { type: 'fork.detected', seq: 42 } },
      toLink({ kind: 'stale', seq: 42 }),
    ]);
  });
});
