/** The format and the signature of the reports that members send about themselves. */
import { expect, it } from 'vitest';
import {
  canonicalBytes,
  countFollowers,
  detailsOf,
  failsApartFrom,
  fingerprintOfKey,
  type Json,
  type Report,
  type ReportFacts,
  readReport,
  reportBytesMax,
  reportLostMax,
  reportProblemsMax,
  reportSignedBytes,
  signReport,
  verifyEd25519,
} from '../../../../src/node/protocol/index.ts';
import { fingerprints, groveId, leader, stranger } from '../fixtures.ts';

const facts: ReportFacts = {
  seq: 42,
  hash: 'ab'.repeat(32),
  lost: [{ fp: '11'.repeat(32), since: '2026-05-07T11:59:00Z' }],
  apps: { followed: 3, waiting: 0, failing: 1 },
  problems: ['app-failing'],
};
const about = { groveId, at: '2026-05-07T12:00:00Z', count: 1_778_155_200_000 };
const report = signReport(facts, about, leader);

function isGenuine(said: Report): boolean {
  return verifyEd25519(said.signature, reportSignedBytes(said), said.key);
}

// g[verify report.signed]
it('a report is signed by its author, and no field of it can be changed', () => {
  expect(fingerprintOfKey(report.key)).toBe(leader.fingerprint);
  expect(isGenuine(report)).toBe(true);
  for (const change of [
    { seq: 43 },
    { count: about.count + 1 },
    { problems: [] },
    { key: stranger.publicKey },
  ])
    expect(isGenuine({ ...report, ...change })).toBe(false);
});

// g[verify report.form]
it('fields of a later program are covered by the signature and stay', () => {
  const { signature: _signature, ...said } = report;
  const more = { ...said, battery: 80 };
  const signed = { ...signReport(facts, about, leader), battery: 80 };
  expect(canonicalBytes(more as unknown as Json)).not.toEqual(canonicalBytes(said as unknown as Json));
  expect(readReport(signed as unknown as Json)).toEqual(signed);
  expect(isGenuine(signed)).toBe(false);
});

// g[verify report.form]
it('refuses an incomplete or altered report', () => {
  const spoilt: readonly { readonly [field: string]: Json | undefined }[] = [
    { seq: -1 },
    { count: '7' },
    { hash: 'ab' },
    { at: 'yesterday' },
    { grove_id: 'mine' },
    { key: '00'.repeat(32) },
    { signature: undefined },
    { apps: { followed: 1, waiting: 0 } },
    { problems: ['A message with words'] },
    { problems: Array.from({ length: reportProblemsMax + 1 }, () => 'full') },
    { lost: Array.from({ length: reportLostMax + 1 }, () => facts.lost[0] as unknown as Json) },
    { lost: [{ fp: 'me', since: about.at }] },
    { note: 'x'.repeat(reportBytesMax) },
  ];
  for (const change of spoilt)
    expect([change, readReport({ ...report, ...change } as unknown as Json)]).toEqual([change, null]);
  expect([readReport(null), readReport([]), readReport('report')]).toEqual([null, null, null]);
});

// g[verify report.form]
it('accepts a report with every optional field', () => {
  const full = signReport(
    {
      ...facts,
      seq: Number.MAX_SAFE_INTEGER,
      lost: Array.from({ length: reportLostMax }, (_, index) => {
        return { fp: fingerprints[index % fingerprints.length] ?? '', since: about.at };
      }),
      apps: { followed: 999_999, waiting: 999_999, failing: 999_999 },
      problems: Array.from({ length: reportProblemsMax }, () => 'a'.repeat(32)),
    },
    { ...about, count: Number.MAX_SAFE_INTEGER },
    leader,
  );
  expect(readReport(full as unknown as Json)).toEqual(full);
});

const names = Array.from({ length: 1_000 }, (_, index) => `${'a'.repeat(58)}-${index}`);
const details = { program: '0.2.0', boot: '9'.repeat(16), conflicts: [], troubles: [], takesSeconds: 0 };

// g[verify report.details]
it('details are cut to the size of a report, and the report says that followed names are missing', () => {
  const lost = fingerprints
    .slice(0, 1)
    .flatMap((fp) => Array(reportLostMax).fill({ fp, left: true, since: about.at }));
  const troubles = names.map((app) => ({ app, code: 'param-missing' as const, params: names.slice(0, 3) }));
  for (const some of [facts, { ...facts, lost }]) {
    const full = signReport(some, about, leader, { ...details, troubles, follows: names });
    expect([readReport(full as unknown as Json), isGenuine(full)]).toEqual([full, true]);
    expect(detailsOf(full)).toMatchObject({ program: '0.2.0', hasAllFollows: false });
    expect(detailsOf(full).troubles[0]).toEqual(troubles[0]);
  }
});

// g[verify report.details]
it('a report names all params of its failing apps, or none', () => {
  const said = (failingFollows: readonly string[]) =>
    signReport(facts, about, leader, { ...details, follows: names.slice(0, 200), failingFollows });
  expect(failsApartFrom(said(['motto']), ['release'])).toBe(true);
  expect(failsApartFrom(said(['motto', 'release']), ['release'])).toBe(false);
  expect(failsApartFrom(said(names), ['release'])).toBe(false);
  expect(failsApartFrom(report, ['release'])).toBe(false);
});

// g[verify trial.report]
it('the counts of a trial fit the fullest report, and counts of the wrong form are ignored', () => {
  const lost = Array(reportLostMax).fill({
    fp: fingerprints[0],
    left: true,
    since: '2026-05-07T11:59:00.123Z',
  });
  const problems = Array(reportProblemsMax).fill('mapping-incompatible');
  const counts = { id: 1_000_000, followed: 100, waiting: 100, failing: 100 };
  const trial = {
    ...counts,
    trouble: { app: 'shop', code: 'app-rolled-back' as const, params: names.slice(0, 3) },
  };
  const trialIn = (some: ReportFacts) =>
    detailsOf(signReport(some, about, leader, { ...details, follows: names, trial })).trial;
  expect(trialIn(facts)).toEqual(trial);
  expect(trialIn({ ...facts, lost, problems })).toMatchObject(counts);
  for (const spoilt of [7, null, { ...counts, failing: -1 }, { ...counts, id: '1' }])
    expect(detailsOf(Object.assign({}, report, { trial: spoilt })).trial).toBeNull();
});

// g[verify report.followers]
it('a report says of two hundred long names that they are followed', () => {
  const said = detailsOf(signReport(facts, about, leader, { ...details, follows: names.slice(0, 200) }));
  expect(names.map(countFollowers([said, said]))).toEqual(names.map((_, index) => (index < 200 ? 2 : 0)));
});

// g[verify report.details]
it('details of the wrong form are ignored, so that no text of a member reaches an operator', () => {
  const troubles = [
    7,
    { app: 'shop\u001b[2J', code: 'app-failing' },
    { app: 'shop', code: 'app-failing', step: 'a b' },
  ];
  const spoilt = {
    ...report,
    program: '1\n2',
    features: 'all',
    follows: 7,
    takes: -1,
    conflicts: ['x'],
    troubles,
  };
  expect(detailsOf(spoilt)).toEqual({
    ...detailsOf(report),
    troubles: [{ app: 'shop', code: 'app-failing' }],
  });
});
