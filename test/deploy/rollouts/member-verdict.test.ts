/** Verdicts that depend on hashes, boot numbers and the age of a report, which whole nodes seldom produce. */
import { expect, it } from 'vitest';
import { judgeMember, type MemberEvidence } from '../../../src/deploy/rules.ts';
import { ByFingerprint, conflictsOf, type KnownReport, lossesOf } from '../../../src/node/protocol/index.ts';

const minuteMs = 60_000;
const earlier = { seq: 6, hash: 'six', publishedMs: 0, changed: [] };
const newest = { seq: 7, hash: 'seven', publishedMs: 10 * minuteMs, changed: [] };
const wanted = { newest, versions: [earlier, newest] };
const apps = { followed: 1, waiting: 0, failing: 0 };
const older = { seq: 7, hash: 'seven', apps, problems: [] };
const current = { ...older, features: [], boot: '1' };
const link = { holds: newest, boot: '1' };

function heard(report: object, heardMs = newest.publishedMs + 2_000) {
  return { heard: { report: { ...older, ...report }, heardMs, sinceMs: heardMs } };
}

function judged(evidence: Partial<MemberEvidence>, afterMs = 10_000) {
  const nothing = { heard: null, link: null, loss: null, isAwaited: false, hasJoined: true };
  const member = { ...nothing, hasConflict: false, lacksKey: false, ...evidence };
  const verdict = judgeMember(member, { ...wanted }, newest.publishedMs + afterMs);
  return [verdict.state, verdict.cause ?? verdict.lostAfter?.seq ?? null];
}

// g[verify report.standing]
it.each<[string, Partial<MemberEvidence>, unknown[]]>([
  ['reported this payload', { ...heard(current), link }, ['up-to-date', null]],
  ['has another payload under the same number', heard({ hash: 'fork' }), ['behind', 'other-payload']],
  ['has the higher number of a losing line', heard({ seq: 9, hash: 'nine' }), ['behind', 'other-payload']],
  ['claims the payload over its link and has not reported', { link }, ['applying', null]],
  [
    'reported from an earlier process',
    { ...heard(current), link: { ...link, boot: '2' } },
    ['applying', 'restarted'],
  ],
  [
    'shares its key with a copy',
    { ...heard(current), link, hasConflict: true },
    ['failing', 'identity-conflict'],
  ],
  ['does not understand the payload', heard({ problems: ['upgrade-needed'] }), ['failing', null]],
  ['cannot read its database', heard({ problems: ['store-unreadable'] }), ['failing', null]],
])('judges a member that %s', (_words, evidence, verdict) => {
  expect(judged(evidence)).toEqual(verdict);
});

// g[verify report.standing]
it('a report counts for little more than an hour, unless the same process is still linked', () => {
  expect(judged(heard(current), 70 * minuteMs)).toEqual(['off', null]);
  expect(judged({ ...heard(current), link }, 70 * minuteMs)).toEqual(['up-to-date', null]);
});

// g[verify report.lost-after]
it('a member is lost after a minute of silence, also when nobody is left to report its links', () => {
  const before = heard(earlier, minuteMs);
  expect([judged(before), judged(before, 2 * minuteMs)]).toEqual([
    ['silent', null],
    ['silent', 7],
  ]);
});

// g[verify report.lost-after]
it('a member that its hub still hears is behind after that minute, and not lost', () => {
  expect(judged({ ...heard(earlier, minuteMs), isHeardByHub: true }, 2 * minuteMs)).toEqual(['behind', null]);
});

// g[verify report.lost-after]
it('the higher number of a losing line does not confirm the version after which a member vanished', () => {
  const before = heard({ seq: 9, hash: 'nine' }, minuteMs);
  const sinceMs = newest.publishedMs + 1_000;
  expect(judged({ ...before, loss: { sinceMs, knownMs: sinceMs, hasLeft: false } })).toEqual(['off', 7]);
  expect(judged(before, 2 * minuteMs)).toEqual(['silent', 7]);
});

// g[verify report.lost]
it('a member’s word that it lost this node does not outweigh the loss of the link that brought that word', () => {
  const at = '2026-05-07T12:00:00Z';
  const said = { fingerprint: 'm', heardMs: 1_000, report: { at, lost: [{ fp: 'own', since: at }] } };
  const own = { fingerprint: 'own', lost: [{ fp: 'm', sinceMs: 2_000, hasLeft: false }] };
  expect(lossesOf([{ ...said, isRelayed: false }], own).has('m')).toBe(true);
  expect(lossesOf([{ ...said, isRelayed: true }], own).has('m')).toBe(false);
});

// g[verify report.conflicts]
it('a conflict of keys that another member saw counts for ten minutes', () => {
  const copied = 'ab'.repeat(32);
  const known = ByFingerprint.of([['a', heard({ conflicts: [copied] }, 0).heard as unknown as KnownReport]]);
  expect([...conflictsOf(known, [], minuteMs)]).toEqual([copied]);
  expect([...conflictsOf(known, [], 11 * minuteMs)]).toEqual([]);
});
