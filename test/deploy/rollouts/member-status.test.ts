/** The status of a member (up to date, behind, off …), derived from its links and reports. */
import { describe, expect, it } from 'vitest';
import type { HeardReport } from '../../../src/node/protocol/reports/member-losses.ts';
import type { MemberFacts } from './member-facts.ts';
import { judgeStatus, lostMembers } from './member-facts.ts';

const published = 1_000_000;
const newest = { seq: 7, publishedMs: published };
const soon = published + 2_000;
const later = published + 60_000;
const apps = { followed: 1, waiting: 0, failing: 0 };
const upToDate = { seq: 7, apps, problems: [] };

function status(facts: Partial<MemberFacts>, now = later) {
  const known = {
    report: null,
    heardMs: 0,
    linkedSeq: null,
    lostMs: null,
    isAwaited: false,
    hasJoined: true,
    ...facts,
  };
  return judgeStatus(known, newest, now);
}

// g[verify report.standing]
describe('a member', () => {
  it('is up to date when it has the newest version and its apps followed', () => {
    expect(status({ report: upToDate, heardMs: soon })).toBe('up-to-date');
  });

  it('is applying while its apps take over new values, and in the first seconds after a publish', () => {
    expect(status({ report: { ...upToDate, apps: { ...apps, waiting: 1 } } })).toBe('applying');
    expect(status({ report: { ...upToDate, seq: 6 }, heardMs: published - 9_000 }, soon)).toBe('applying');
  });

  it('is failing when an app failed or has a value that does not fit', () => {
    expect(status({ report: { ...upToDate, apps: { ...apps, failing: 1 } } })).toBe('failing');
    expect(status({ report: { ...upToDate, problems: ['mapping-incompatible'] } })).toBe('failing');
  });

  it('is behind at once when it reports a full disk or a parked version', () => {
    for (const code of ['store-degraded', 'created-in-future'])
      expect(status({ report: { seq: 6, apps, problems: [code] } }, soon)).toBe('behind');
  });

  it('is behind when it reported an older version after the publish', () => {
    expect(status({ report: { ...upToDate, seq: 6 }, heardMs: published + 9_000 })).toBe('behind');
  });

  it('is silent when no report arrived since the publish', () => {
    expect(status({ report: { ...upToDate, seq: 6 }, heardMs: published - 9_000 })).toBe('silent');
    expect(status({ linkedSeq: 6 })).toBe('silent');
  });

  it('is off when its last link ended, even with the newest version, but not while it is linked', () => {
    expect(status({ report: upToDate, lostMs: soon })).toBe('off');
    expect(status({ report: upToDate, lostMs: soon, linkedSeq: 7 })).toBe('up-to-date');
  });

  it('is silent after a start of this node, until it is linked again', () => {
    expect(status({ report: upToDate, isAwaited: true })).toBe('silent');
    expect(status({ report: upToDate, isAwaited: true, linkedSeq: 7 })).toBe('up-to-date');
  });

  it('is invited while no node has ever been linked with it', () => {
    expect(status({ hasJoined: false })).toBe('invited');
    expect(status({ hasJoined: true })).toBe('unknown');
  });
});

// g[verify report.lost]
describe('a lost link', () => {
  const at = '2026-05-07T12:00:00Z';
  const minuteBefore = '2026-05-07T11:59:00Z';
  const heard = (fingerprint: string, heardMs: number, lost: string[] = []): HeardReport => {
    return { fingerprint, heardMs, report: { at, lost: lost.map((fp) => ({ fp, since: minuteBefore })) } };
  };

  it('says since when a member is off by this node’s clock, whatever the clock of the reporter shows', () => {
    expect([...lostMembers([heard('a', 500_000, ['m'])])]).toEqual([['m', 440_000]]);
    expect([...lostMembers([heard('a', 500_000, ['m']), heard('m', 441_000)])]).toEqual([['m', 440_000]]);
  });

  it('ignores a lost member that reported later than the node which lost it', () => {
    expect([...lostMembers([heard('a', 500_000, ['m']), heard('m', 460_000)])]).toEqual([]);
  });

  it('ignores a lost link that both ends report, because both members were running', () => {
    expect([...lostMembers([heard('a', 500_000, ['m']), heard('m', 441_000, ['a'])])]).toEqual([]);
  });
});
