/** The contract of the store port for peers, parked and refused payloads, events and audit. */
import { expect, it } from 'vitest';
import type { GroveStore } from '../../src/node/ports/store.ts';
import {
  forkEvidenceMax,
  parkedPayloadsMax,
  refusedPayloadsMax,
  signReport,
} from '../../src/node/protocol/index.ts';
import {
  event,
  fingerprint,
  groveId,
  member,
  payloadCommit,
  signedPayload,
} from '../node/store/payload-fixture.ts';
import { createPureSigner } from '../support/pure-signer.ts';
import { audit, numbersFrom, seqsOf } from './store-contract-helpers.ts';

export function addressBook(store: () => GroveStore): void {
  const row = {
    fingerprint: fingerprint(2),
    label: 'clinic-7',
    addresses: [
      { address: '[2001:db8::1]:7891', source: 'configured' as const },
      { address: '192.0.2.1:7891', source: 'hint' as const },
    ],
    lastSeenAt: '2026-05-07T12:35:00Z',
    lastConnectedAt: null,
  };

  // g[verify store.address-book]
  it('replaces whole address rows, but keeps the label when the new row has none', () => {
    store().savePeers([row]);
    expect(store().peers()).toEqual([row]);
    const later = { ...row, label: null, addresses: [], lastConnectedAt: '2026-05-08T00:00:00Z' };
    store().savePeers([later]);
    expect(store().peers()).toEqual([{ ...later, label: 'clinic-7' }]);
  });

  // g[verify store.address-book]
  it('keeps at most 64 addresses of a peer, dropping hints before verified before configured ones', () => {
    const addresses = Array.from({ length: 70 }, (_, index) => ({
      address: `192.0.2.${index}:7891`,
      source:
        index === 69 ? ('configured' as const) : index >= 60 ? ('verified' as const) : ('hint' as const),
    }));
    store().savePeers([{ ...row, addresses }]);
    const kept = store().peers()[0]?.addresses ?? [];
    expect(kept.length).toBe(64);
    expect(kept[0]?.address).toBe('192.0.2.69:7891');
    expect(kept.filter(({ source }) => source === 'verified').length).toBe(9);
    expect(kept.at(-1)?.address).toBe('192.0.2.53:7891');
  });

  // g[verify store.address-book]
  it('keeps at most 4,096 peers: members first, then those met most recently', () => {
    store().commitPayload(payloadCommit(1));
    store().savePeers(
      Array.from({ length: 4_100 }, (_, index) => ({
        fingerprint: fingerprint(1_000 + index),
        label: null,
        addresses: [],
        lastSeenAt: null,
        lastConnectedAt: `2026-05-07T12:35:00.${String(index).padStart(5, '0')}Z`,
      })),
    );
    const kept = new Set(
      store()
        .peers()
        .map((peer) => peer.fingerprint),
    );
    expect(kept.size).toBe(4_096);
    const has = [1, 2, 1_000, 1_005, 1_006, 5_099].map((number) => kept.has(fingerprint(number)));
    expect(has).toEqual([true, true, false, false, true, true]);
  });
}

export function reports(store: () => GroveStore): void {
  const author = createPureSigner('01'.repeat(32));
  const at = '2026-05-07T12:35:00Z';
  const row = (number: number, count: number) => {
    const apps = { followed: 1, waiting: 0, failing: 0 };
    const facts = { seq: 1, hash: 'ab'.repeat(32), lost: [], apps, problems: [] };
    const report = signReport(facts, { groveId, at, count }, author);
    return { fingerprint: fingerprint(number), report, heardAt: at, since: at };
  };

  // g[verify store.reports]
  it('keeps the newest report of each member and ignores older ones', () => {
    store().commitPayload(payloadCommit(1));
    store().keepReports([row(1, 5), row(2, 7)]);
    store().keepReports([row(1, 6), row(2, 6)]);
    expect(store().reports()).toEqual([row(1, 6), row(2, 7)]);
  });

  // g[verify store.reports]
  it('forgets the report of a removed member, also one that is written after its removal', () => {
    store().commitPayload(payloadCommit(1));
    store().keepReports([row(1, 5), row(2, 7)]);
    const removed = { members: [member(1)] };
    store().commitPayload(payloadCommit(2, removed, { removedFingerprints: [fingerprint(2)] }));
    store().keepReports([row(2, 8)]);
    expect(store().reports()).toEqual([row(1, 5)]);
  });
}

export function setAside(store: () => GroveStore): void {
  const parked = (seq: number) => {
    const { hash, ...signed } = signedPayload(seq);
    return {
      hash,
      seq,
      signed,
      reason: 'created_in_future' as const,
      peerFingerprint: fingerprint(2),
      parkedAt: '2026-05-07T12:35:00Z',
    };
  };

  // g[verify store.parked]
  it('parks a payload once, keeps a bounded number, and returns each unchanged', () => {
    store().park(parked(1));
    store().park({ ...parked(1), reason: 'seq_jump' });
    expect(store().parked()).toEqual([{ ...parked(1), reason: 'seq_jump' }]);
    const last = parkedPayloadsMax + 4;
    for (let seq = 2; seq <= last; seq += 1) store().park(parked(seq));
    expect(seqsOf(store().parked())).toEqual(numbersFrom(5, last));
  });

  // g[verify store.parked]
  it('lets go of parked payloads that an applied one overtakes, in the same step', () => {
    const other = signedPayload(5, { extra: 'another' });
    for (const seq of [4, 5, 6]) store().park(parked(seq));
    store().park({ ...parked(5), hash: other.hash });
    store().commitPayload(payloadCommit(5));
    expect(
      store()
        .parked()
        .map(({ seq, hash }) => [seq, hash]),
    ).toEqual([
      [6, parked(6).hash],
      [5, other.hash],
    ]);
  });

  // g[verify store.fork-evidence]
  it('keeps both payloads of a fork once, a bounded number of them, the newest', () => {
    const { reason: _, parkedAt: seenAt, ...seen } = parked(1);
    const evidence = (seq: number) => ({ ...seen, seq, seenAt });
    const twin = { ...evidence(1), hash: '11'.repeat(32) };
    store().keepForkEvidence([evidence(1), twin]);
    store().keepForkEvidence([evidence(1), twin]);
    expect(store().forkEvidence()).toEqual([evidence(1), twin]);
    const last = forkEvidenceMax + 7;
    store().keepForkEvidence(numbersFrom(2, last).map(evidence));
    expect(seqsOf(store().forkEvidence())).toEqual(numbersFrom(8, last));
  });

  // g[verify store.refused]
  it('remembers a refusal until its time, and a bounded number of them', () => {
    const refusal = { hash: 'aa'.repeat(32), reason: 'signature_invalid', until: '2026-05-07T13:00:00Z' };
    store().refuse({ ...refusal, reason: 'malformed', until: '2026-05-07T12:00:00Z' });
    store().refuse(refusal);
    expect(store().refused('2026-05-07T12:59:59.999Z')).toEqual([refusal]);
    expect(store().refused('2026-05-07T13:00:00Z')).toEqual([]);
    store().refuse({ ...refusal, until: '2026-05-07T13:00:00.500Z' });
    expect(store().refused('2026-05-07T13:00:00Z').length).toBe(1);
    for (let number = 0; number < refusedPayloadsMax + 4; number += 1) {
      const until = `2026-05-08T00:00:00.${String(number).padStart(3, '0')}Z`;
      store().refuse({ hash: fingerprint(number), reason: 'malformed', until });
    }
    const kept = store().refused('2026-05-07T00:00:00Z');
    expect(kept.length).toBe(refusedPayloadsMax);
    expect(kept[0]?.hash).toBe(fingerprint(4));
  });
}

export function eventsAndAudit(store: () => GroveStore): void {
  // g[verify store.events]
  it('returns the events after an id in order, even if the event with that id was deleted', () => {
    expect(store().eventBounds()).toBeNull();
    const actor = { kind: 'ctl', id: 'ab', display: 'kim', session: 's1' };
    const events = [
      event(1),
      event(2, { actor }),
      event(4, { data: { list: ['a'], nested: { none: null } } }),
    ];
    store().appendEvents(events);
    store().appendEvents([]);
    expect(store().eventsSince(null, 10)).toEqual(events);
    expect(store().eventsSince(event(1).id, 10)).toEqual(events.slice(1));
    expect(store().eventsSince(event(3).id, 10)).toEqual(events.slice(2));
    expect(store().eventsSince(null, 1)).toEqual(events.slice(0, 1));
    expect(store().eventsSince(null, -1)).toEqual([]);
    expect(store().eventBounds()).toEqual({ oldest: event(1).id, newest: event(4).id });
  });

  // g[verify store.publishers]
  it('knows who published a number of this grove, and forgets the publishers of groves it left', () => {
    const applied = (number: number, seq: number, display: string | null) =>
      event(number, {
        type: 'grove.payload-applied',
        data: { seq },
        ...(display === null ? {} : { actor: { kind: 'ctl', id: display, display } }),
      });
    store().appendEvents([applied(1, 1, 'kim'), applied(2, 2, null), applied(3, 3, 'mia')]);
    const names = (from: number, to: number) =>
      [1, 2, 3].flatMap((seq) => {
        const actor = store().publishers(from, to)({ seq, receivedAt: event(1).timestamp });
        return actor === undefined ? [] : [[seq, actor.display]];
      });
    expect(names(1, 3)).toEqual([
      [1, 'kim'],
      [3, 'mia'],
    ]);
    expect(names(2, 2)).toEqual([]);
    store().appendEvents([event(4, { type: 'grove.left' }), applied(5, 1, 'ana')]);
    expect(names(1, 3)).toEqual([[1, 'ana']]);
    // As after a failed `join --instead`.
    const data = { grove_id: 'the same' };
    store().appendEvents([event(6, { type: 'grove.left', data }), event(7, { type: 'grove.joined', data })]);
    expect(names(1, 3)).toEqual([[1, 'ana']]);
  });

  // g[verify store.publishers]
  it.each(['2030-01-01T00:00:00Z', '2030-01-01T00:00:05Z', '2020-01-01T00:00:00Z'])(
    "tells its own version from another leader's with the same number, which came at %s",
    (replacedAt) => {
      const applied = { type: 'grove.payload-applied', data: { seq: 5 } };
      const [actor, ownAt] = [{ kind: 'ctl', id: 'kim', display: 'kim' }, '2030-01-01T00:00:00Z'];
      store().appendEvents([
        event(1, { ...applied, actor, timestamp: ownAt }),
        event(2, { ...applied, timestamp: replacedAt }),
      ]);
      const publisherOf = store().publishers(5, 5);
      expect(publisherOf({ seq: 5, receivedAt: ownAt }, true)).toEqual(actor);
      expect(publisherOf({ seq: 5, receivedAt: replacedAt })).toBeUndefined();
    },
  );

  // g[verify store.events]
  it('refuses a batch whose ids do not ascend, whole', () => {
    store().appendEvents([event(1), event(5)]);
    expect(() => store().appendEvents([event(6), event(5)])).toThrow();
    expect(() => store().appendEvents([event(5)])).toThrow();
    expect(() => store().appendEvents([event(3)])).toThrow();
    const ids = () =>
      store()
        .eventsSince(null, 10)
        .map(({ id }) => id);
    expect(ids()).toEqual([event(1).id, event(5).id]);
    // After a refused batch the next event is accepted.
    store().appendEvents([event(6)]);
    expect(ids()).toEqual([event(1).id, event(5).id, event(6).id]);
  });

  // g[verify store.events]
  it('keeps the newest 10,000 events', () => {
    for (let batch = 0; batch < 11; batch += 1) {
      store().appendEvents(Array.from({ length: 1_000 }, (_, index) => event(batch * 1_000 + index + 1)));
    }
    store().appendEvents([event(11_001)]);
    expect(store().eventBounds()).toEqual({ oldest: event(1_002).id, newest: event(11_001).id });
    expect(store().eventsSince(null, 100_000).length).toBe(10_000);
  });

  // g[verify store.log-bytes]
  it('drops the oldest events and audit lines by their bytes, and keeps the others whole', () => {
    // Two bytes a character: with the other columns, just over a mebibyte a row.
    const text = 'é'.repeat(2 ** 19);
    for (let number = 1; number <= 10; number += 1) {
      store().appendEvents([event(number, { data: { text } })]);
      store().appendAudit({ ...audit, method: `${number}`, summary: text });
    }
    // A refused batch counts for nothing.
    expect(() => store().appendEvents([event(11, { data: { text } }), event(1)])).toThrow();
    store().appendEvents([event(11)]);
    const events = store().eventsSince(null, 100);
    expect(events.map(({ id }) => id)).toEqual([4, 5, 6, 7, 8, 9, 10, 11].map((number) => event(number).id));
    expect(events[0]?.data).toEqual({ text });
    expect(
      store()
        .audit(100)
        .map(({ method }) => method),
    ).toEqual(['10', '9', '8']);
  });

  // g[verify store.audit]
  it('lists the audit log newest first', () => {
    for (const summary of ['one', 'two', 'three']) store().appendAudit({ ...audit, summary });
    expect(
      store()
        .audit(2)
        .map(({ summary }) => summary),
    ).toEqual(['three', 'two']);
    expect(store().audit(10, store().audit(2)[1]?.id)).toEqual([{ ...audit, id: 1, summary: 'one' }]);
  });
}
