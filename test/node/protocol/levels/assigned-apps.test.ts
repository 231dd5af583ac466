/** How the leader judges members to which signed apps are assigned, and whom it has try one. */

import { expect, it } from 'vitest';
import { followedBy } from '../../../../src/deploy/apps/index.ts';
import {
  appsEndedAfterTrial,
  changedPlaces,
  firstWave,
  judgeChange,
  judgeGrove,
} from '../../../../src/deploy/rules.ts';
import { judgeCanaries } from '../../../../src/deploy/trials/rules/judge-canary.ts';
import { ByFingerprint, nilUuid, type Payload } from '../../../../src/node/protocol/index.ts';
import { signedValue } from '../../../../src/simulation/world/simulated-signers.ts';
import { Grove, start } from '../drafted-grove.ts';

const current = ['details', 'levels', 'app-kind'];
const programs = {
  leader: { features: [...current, 'signed-apps'] },
  north: { features: [...current, 'signed-apps'] },
  south: { features: [...current, 'signed-apps'] },
  bare: { features: current },
};
type Label = keyof typeof programs;
const labels = Object.keys(programs) as Label[];
const fp = (label: Label) => String(labels.indexOf(label)).repeat(64);
const empty: Payload = {
  grove_id: nilUuid,
  seq: 2,
  created_at: '2026-01-01T00:00:00Z',
  leader_fp: fp('leader'),
  members: labels.map((label) => ({ fp: fp(label), label })),
  params: [],
  secrets: [],
};
const definition = 'app: shop\nparams: [{name: port}]\nfollow: {port: shop-port}\n';
const app = { name: 'app-shop', kind: 'app', value: definition } as const;
const port = { name: 'shop-port', kind: 'text', value: '80' } as const;
const forAll: Payload = { ...empty, params: [app] };
const trial = {
  id: 2,
  since: 2,
  bake_secs: 0,
  promotes: false,
  members: [fp('north'), fp('bare')],
  set: [app],
  unset: [],
};

/** Every member is linked, holds the payload, and reports no trouble with an app. */
function judge(payload: Payload) {
  const newest = { seq: 2, hash: 'hash', publishedMs: 0, changed: [] };
  const report = (label: Label) => ({
    ...newest,
    apps: { followed: 0, waiting: 0, failing: 0 },
    problems: [],
    lost: [],
    ...programs[label],
  });
  const heard = (label: Label) => ({ report: report(label), heardMs: 0, sinceMs: 0 }) as never;
  return judgeGrove({
    ownFingerprint: fp('leader'),
    payload,
    wanted: { newest, versions: [newest] },
    own: report('leader'),
    relay: { known: ByFingerprint.of(labels.map((label) => [fp(label), heard(label)])), lost: [] },
    links: new Map(labels.map((label) => [fp(label), { holds: newest, boot: null }])),
    met: () => ({ seenMs: 0, hasJoined: true }),
    conflicts: [],
    startedMs: 0,
    newLeaderMs: null,
    nowMs: 0,
  });
}

const groveAt = (payload: Payload) => ({
  payload,
  hash: 'hash',
  members: judge(payload).members,
  payloadOf: () => null,
});
const awaited = (before: Payload, after: Payload) => judgeChange({ before, after }, groveAt(after)).awaited;

const notUpToDate = (payload: Payload) =>
  judge(payload).members.flatMap(({ label, verdict }) =>
    verdict.state === 'up-to-date' ? [] : `${label} ${verdict.cause}`,
  );

it('a member that cannot run signed apps fails only while one is assigned to it', () => {
  expect(notUpToDate(forAll)).toEqual(['bare no-signers']);
  expect(notUpToDate({ ...empty, values: [{ ...app, on: fp('north') }] })).toEqual([]);
  const values = [fp('bare')].map((on) => ({ ...app, value: '', on }));
  expect(notUpToDate({ ...forAll, values })).toEqual([]);
});

it('a member without signers holds up the wait for its app, and not the wait for another param', () => {
  expect(awaited(empty, forAll)).toContain(fp('bare'));
  expect(awaited(forAll, { ...forAll, params: [app, port] })).not.toContain(fp('bare'));
});

it('a wait judges a member that gets its failing value again as its own, and not after the rename of its group', () => {
  expect(awaited(forAll, { ...forAll, values: [{ ...app, on: fp('bare') }] })).toEqual([fp('bare')]);
  const inGroup = (name: string) => ({
    ...empty,
    groups: [{ name, members: [fp('bare')] }],
    values: [{ ...app, on: name }],
  });
  expect(awaited(inGroup('east'), inGroup('west'))).toEqual([]);
});

it('members with signers try a new app and the values that it follows, and also its removal', () => {
  const chosen = (before: Payload, after: Payload, count: number) =>
    firstWave(
      {
        members: judge(before).members,
        payload: before,
        changed: { ...changedPlaces(before, after), followedBy },
      },
      count,
    ).members;
  expect(chosen(empty, forAll, 6)).toEqual([fp('north'), fp('south'), fp('leader')]);
  expect(chosen(empty, { ...forAll, values: [{ ...port, on: fp('south') }] }, 1)).toEqual([fp('south')]);
  expect(chosen(forAll, empty, 1)).toEqual([fp('north')]);
});

it('a member without signers puts the trial of an app in doubt, and an abort ends only a new app', () => {
  const tried = { ...empty, trial };
  const canaries = judgeCanaries(trial, judge(tried), 0);
  expect(canaries[1]).toMatchObject({ label: 'bare', state: 'no-evidence', isDoubt: true });
  expect(canaries.flatMap((canary) => appsEndedAfterTrial(canary, tried, empty))).toContain('app-shop');
  expect(canaries.flatMap((canary) => appsEndedAfterTrial(canary, tried, forAll))).toEqual([]);
});

it('ten apps of 3 KB fit beside 1,000 members', () => {
  const grove = new Grove();
  const sites = Array.from({ length: 997 }, (_, index) => ({
    fp: String(index).padStart(64, '0'),
    label: `clinic-${index}`,
  }));
  grove.payload = { ...start, members: [...sites, ...start.members] };
  const value = signedValue('a line of a signed definition\n'.repeat(100));
  const set = Array.from({ length: 10 }, (_, index) => ({ ...app, name: `app-shop-${index}`, value }));
  expect(grove.change({ kind: 'settings', set })).toBe('published');
});
