/** For any grove: `export`, `apply --prune` and `export` again give the same file, and publish nothing. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { labelProblem } from '../../src/node/protocol/index.ts';
import { plainLabel } from '../../src/support/text/index.ts';
import { ctl } from '../cli/ctl.ts';
import { groveOf, type OperatedNode } from '../daemon/secret-nodes.ts';
import { isLongRun, variations } from '../long-run.ts';
import { requestOf } from './support.ts';

const oddLabels = [
  '007',
  '1.10',
  'no',
  'null',
  '~',
  '__proto__',
  '<<',
  'a: b',
  '- a',
  'Room #5',
  '“x”',
  '*a',
  '[a]',
  'set',
  'a=b',
  'cafe',
  '---',
  '"',
  'Büro 東京',
];
const oddLines = [
  '',
  ' ',
  '010',
  'no',
  '~',
  '#',
  '!a',
  '&a',
  'a: b',
  'A=b',
  '\t',
  '\r',
  '```',
  '---',
  '"',
  '\\',
  '$A',
  '\u00a0a',
  '\u2028',
  'password: x1234',
];

const label = fc
  .oneof(fc.constantFrom(...oddLabels), fc.string({ unit: 'grapheme', minLength: 1, maxLength: 6 }))
  .map(plainLabel)
  .filter((text) => labelProblem(text) === null);
const line = fc.oneof(fc.constantFrom(...oddLines), fc.string({ unit: 'grapheme' }));
const lines = fc.array(line, { minLength: 1, maxLength: 4 }).map((all) => all.join('\n'));
const value = fc.oneof(
  fc.record({ name: fc.constantFrom('null', 'True', 'set', 'e10'), kind: fc.constant('text'), value: line }),
  fc.record({ name: fc.constantFrom('banner', 'members'), kind: fc.constant('multiline'), value: lines }),
  fc.record({ name: fc.constant('contact'), kind: fc.constant('email'), value: fc.emailAddress() }),
  fc.record({
    name: fc.constantFrom('key', 'token'),
    kind: fc.constant('password'),
    value: fc.constant('hunter2'),
  }),
);
const grove = fc.record({
  members: fc.array(fc.tuple(label, fc.stringMatching(/^[0-9a-f]{64}$/)), { maxLength: 6 }),
  groups: fc.array(
    fc.tuple(label, fc.oneof(fc.constant([]), fc.array(fc.nat(), { minLength: 1, maxLength: 4 }))),
    { maxLength: 4 },
  ),
  values: fc.array(fc.tuple(value, fc.nat()), { maxLength: 20, size: 'max' }),
  hasTrial: fc.boolean(),
});

/** Random groves seldom have a label that is the beginning of another member's fingerprint. */
const ambiguous: Grove = {
  members: [
    ['cafe', '1'.repeat(64)],
    ['bar', 'cafe'.repeat(16)],
  ],
  groups: [['north', [1, 2]]],
  values: [],
  hasTrial: false,
};

/** Its only value is on trial, so it exports an empty file, which may remove nothing. */
const onlyTried: Grove = { members: [], groups: [], values: [], hasTrial: true };
const emptyFile = 'set: {}\n';

it.each(variations(1, 2, 3, 4, 5, 6, 7, 8))(
  'any grove exports a file that --prune applies without a change, and that undoes later changes (seed %i)',
  async (seed) => {
    const exported: string[] = [];
    const property = fc.property(grove, async (wanted) => {
      const [leader] = (await groveOf()) as [OperatedNode];
      const request = await requestOf(leader);
      await build(leader, request, wanted);
      const apply = (stdin: string) =>
        ctl(['--data-dir', leader.dataDir, 'grove', 'apply', '-', '--prune'], { stdin });
      const text = await leader.run('grove', 'export');
      if (wanted.hasTrial && text === emptyFile) {
        expect((await apply(text)).stderr).toContain('pruning would remove them all');
        await leader.run('trial', 'abort');
      } else if (wanted.hasTrial) expect((await apply(text)).stdout).toContain('was aborted');
      const before = await request('/grove/payload', {});
      for (const file of [text, await leader.run('--json', 'grove', 'export')])
        expect(await apply(file)).toEqual({
          exitCode: 0,
          stdout: 'nothing differs: nothing published\n',
          stderr: '',
        });
      expect(await request('/grove/payload', {})).toEqual(before);
      expect(await leader.run('grove', 'export')).toBe(text);
      expect(text).not.toMatch(/hunter2|on-trial/);
      exported.push(text);

      // A file that says nothing would pass so far, if pruning did nothing either.
      if (text === emptyFile) return;
      const values = await leader.json('grove', 'export');
      const unset = Object.keys(values.set);
      await request('/grove/params/apply', { set: [{ name: 'later', value: 'x' }], unset });
      await request('/grove/groups/add', { group: 'later-group', members: ['office'] });
      expect((await apply(text)).exitCode).toBe(0);
      expect(await leader.run('grove', 'export')).toBe(text);
    });
    await fc.assert(property, {
      seed,
      numRuns: isLongRun ? 13 : 6,
      examples: [[ambiguous], [onlyTried]],
      endOnFailure: true,
    });
    for (const part of [/^groups:/m, /^members:/m, /members: \[\]/]) expect(exported.join('')).toMatch(part);
  },
);

type Grove = typeof grove extends fc.Arbitrary<infer Shape> ? Shape : never;

async function build(
  leader: OperatedNode,
  request: Awaited<ReturnType<typeof requestOf>>,
  { members, groups, values, hasTrial }: Grove,
): Promise<void> {
  /**
   * Random steps break rules: two equal labels, two groups of a member with one param. A refused step is
   * skipped.
   */
  const isTaken = (...call: Parameters<typeof request>) =>
    request(...call).then(
      () => true,
      (error: Error & { cause: { code: string } }) => {
        expect(error.cause.code).toMatch(/invalid|already/);
        return false;
      },
    );
  const fingerprints = [leader.fingerprint];
  for (const [label, fingerprint] of members)
    if (await isTaken('/grove/invite', { fingerprint, label })) fingerprints.push(fingerprint);
  const levels = ['', '', ...fingerprints];
  for (const [group, picks] of groups) {
    const named = picks.map((pick) => fingerprints[pick % fingerprints.length] ?? '');
    if (await isTaken('/grove/groups/add', { group, members: named })) levels.push(group, group);
  }
  for (const [param, pick] of values) {
    const on = levels[pick % levels.length] ?? '';
    await isTaken('/grove/params/set', { ...param, ...(on === '' ? {} : { on }) });
  }
  if (hasTrial)
    await request('/grove/params/set', {
      name: 'release',
      kind: 'text',
      value: 'on-trial',
      try_on: ['office'],
    });
}
