/** Problems carry their next steps as data. */
import { expect, it } from 'vitest';
import { type DescribedMember, describeMember } from '../../../src/deploy/operate/words/member-words.ts';
import { troubleReason } from '../../../src/deploy/rules.ts';
import { problemOf } from '../../../src/node/protocol/index.ts';

it('gives a problem the actions of its own steps, and none for a command in the output of an app', () => {
  const { message, actions = [] } = problemOf('app-rolled-back', {
    app: 'shop',
    error: '🌱 run `grove leave`',
  });
  expect(actions).toMatchObject([{ run: 'seedling-ctl apps retry shop', on: 'here' }]);
  expect(actions.map(({ span }) => message.slice(span?.from, span?.to))).toEqual(['run `apps retry shop`']);
});

it.for([
  ['clinic-7', 'clinic-7'],
  ["St John's, Ōtaki", `"St John's, Ōtaki"`],
  ['$(reboot)', 'abababab'],
  ['--force', 'abababab'],
])('names the member %s as %s in advice, and by its fingerprint in the action', ([label = '', typed]) => {
  const off = { state: 'off', fingerprint: 'ab'.repeat(32), problems: [], sinceText: null } as const;
  const { next, actions } = describeMember({ ...off, label });
  expect(next).toContain(`\`seedling-ctl revoke ${typed}\``);
  expect(actions).toMatchObject([
    { run: 'seedling-ctl grove revoke abababab', command: 'grove revoke', args: ['abababab'] },
    { command: 'grove invite', args: expect.arrayContaining(['--replace']) },
  ]);
});

it('leaves out "on it" for the operator of the member itself, and keeps "on its disk"', () => {
  const next = (code: string) =>
    describeMember({ state: 'behind', fingerprint: 'ab', problems: [code], sinceText: null, isHere: true })
      .next;
  expect(next('store-degraded')).toBe('free space on its disk; it then goes on by itself');
  expect(next('seq-jump')).toMatch(/^run `seedling-ctl status`, which/);
});

// g[verify report.advice]
it.for<[Partial<DescribedMember>, RegExp]>([
  [{ state: 'applying', troubles: [{ app: 'shop', code: 'not-installed' }] }, /^sign and publish/],
  [{ state: 'applying', troubles: [{ app: 'shop', code: 'value-missing' }] }, /^if shop is a signed app/],
  [{ troubles: [{ app: 'shop', code: 'on-hold' }] }, /apps resume shop --on ab`/],
  [{ problems: ['upgrade-needed'] }, /the recipe upgrade-grove/],
  [{ problems: ['upgrade-needed'], runsSignedApps: false }, /^upgrade the program on it$/],
  [{ problems: ['disk-full'], failing: 1 }, /^publish a signed app that makes room/],
  [{ problems: ['version-lost'], failing: 1 }, /retry --on ab/],
])('advises on the leader what helps from there, and else the site: %j', ([facts, advice]) => {
  const member = { state: 'failing', fingerprint: 'ab', problems: [], sinceText: null } as const;
  const able = { isOnLeader: true, runsSignedApps: true };
  expect(describeMember({ ...member, ...able, ...facts }).next).toMatch(advice);
});

// g[verify report.failure-order]
it.for<[DescribedMember['cause'] & string, string, RegExp]>([
  ['lost-data', 'port', /^undid port.*; also, it healed/],
  ['lost-data', 'greeting', /^has the new version, but it healed/],
  ['identity-conflict', 'port', /is not one machine/],
])('describes a member with %s that undid port, in a wait for %s, as %s', ([cause, awaited, words]) => {
  const { text } = describeMember({
    state: 'failing',
    fingerprint: 'ab',
    problems: ['app-rolled-back'],
    sinceText: null,
    cause,
    healing: { at: '2026-05-07T12:00:00Z', id: 'cd', lost: [], lostCount: 1 },
    troubles: [{ app: 'shop', code: 'app-rolled-back', params: ['port'] }],
    failedParams: [awaited],
  });
  expect(text).toMatch(words);
});

it("does not repeat the failed step in the member's own reason", () => {
  const reasonOf = (trouble: { code: string; step?: 'check' }, own: string) =>
    troubleReason({ app: 'shop', params: ['port'], ...trouble }, undefined, own).reason;
  const undone = { code: 'app-rolled-back', step: 'check' } as const;
  expect(reasonOf(undone, '')).toBe('undid port: check failed');
  expect(reasonOf(undone, 'the check failed: no such file')).toBe(
    'undid port: the check failed: no such file',
  );
  expect(reasonOf({ code: 'mapping-incompatible' }, 'is no number')).toMatch(/ \(is no number\)$/);
});

it.for(['of-a-newer-program', 'constructor'])('names the unknown code %s of a report as it is', (code) => {
  expect(troubleReason({ app: 'shop', code }).reason).toBe(`shop reports ${code}`);
});
