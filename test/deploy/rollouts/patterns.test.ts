/** What the leader makes of a pattern such as `flag-*` in a member's report. */
import { describe, expect, it } from 'vitest';
import { changedPlaces, type JudgedMember, judgeChange, judgeMember } from '../../../src/deploy/rules.ts';
import { appsFollowing } from '../../../src/deploy/trials/rules/changed-places.ts';
import { nameDigests } from '../../../src/node/protocol/index.ts';
import type { Payload, Value } from '../../../src/node/protocol/types.ts';

const [office, shop, idle] = ['a'.repeat(64), 'b'.repeat(64), 'c'.repeat(64)];
const before: Payload = {
  grove_id: '',
  seq: 1,
  created_at: '2026-05-07T08:00:00.000Z',
  leader_fp: office,
  members: [office, shop, idle].map((fp) => ({ fp, label: fp.slice(0, 1) })),
  params: [],
  secrets: [],
};
const versions = [1, 2].map((seq) => ({ seq, hash: `hash ${seq}`, publishedMs: 0, changed: [] }));
const newest = versions[1] as (typeof versions)[number];

const withValue = (value: object): Payload => ({
  ...before,
  seq: 2,
  groups: [{ name: 'sites', members: [shop, idle] }],
  values: [{ kind: 'text', value: 'on', on: 'sites', ...value } as Value],
});

/** `shop` has the older version, and has been switched off since. */
function member(fp: string, listed: readonly string[] = []): JudgedMember {
  const follows = nameDigests(listed);
  const apps = { followed: listed.length > 0 ? 1 : 0, waiting: 0, failing: 0 };
  const report = { ...versions[fp === shop ? 0 : 1], apps, problems: [], features: [], follows };
  const evidence = {
    heard: { report: { ...report, runs: follows && `shop:rh::${follows}` }, heardMs: 0, sinceMs: 0 },
    link: null,
    loss: null,
    isAwaited: false,
    hasJoined: true,
    hasConflict: false,
    lacksKey: false,
  } as unknown as JudgedMember['evidence'];
  const verdict = judgeMember(evidence, { newest, versions }, 0);
  return { fp, label: '', evidence, verdict: fp === shop ? { ...verdict, state: 'off' } : verdict };
}

// g[verify trial.patterns]
describe('a pattern in a report', () => {
  it.each([
    ['flag-new', false, ['flag-new'], 'waiting'],
    ['flag-new', false, ['flag-*'], 'waiting'],
    ['flog-new', false, ['flag-*'], 'confirmed'],
    ['flag-key', true, ['flag-*'], 'confirmed'],
    ['flag-key', true, ['flag-*', 'secret:flag-*'], 'waiting'],
    ['flag-key', true, ['flag-*', 'secret:flag-k*'], 'waiting'],
  ])(
    'decides the wait for %s (a secret: %s) while the only site with %j is off',
    (name, isSecret, listed, state) => {
      const after = withValue({ name, ...(isSecret && { kind: 'password', seq: 2 }) });
      const members = [member(office), member(shop, listed), member(idle)];
      const now = { payload: after, hash: newest.hash, members, payloadOf: () => null };
      expect(judgeChange({ before, after }, now).state).toBe(state);
    },
  );

  it.each([
    ['text', ['shop']],
    ['app', []],
  ])('stands for a value of the kind %s in %j', (kind, apps) => {
    const changed = changedPlaces(before, withValue({ name: 'app-web', kind }));
    expect(changed.all.flatMap((place) => appsFollowing(member(shop, ['app-*']), place))).toEqual(apps);
  });
});
