/**
 * Who is to try a change, as people type it: a name that is a number must never become a number of members.
 */
import { expect, it } from 'vitest';
import { needsMembers, readWave } from '../../../src/support/text/index.ts';

const groveOf = (labels: readonly string[]) =>
  labels.map((label) => ({ label, fingerprint: 'f'.repeat(64) }));

const groves = {
  numbered: groveOf(['office', '1', '2', '3', '0042', '1041', 'Clinic 7, Nelson']),
  worded: groveOf(['office', 'north', 'south']),
  large: [
    ...groveOf(Array.from({ length: 1_500 }, (_, index) => `site-${index}`)),
    { label: 'hub', fingerprint: '1207'.padEnd(64, 'a') },
  ],
};

/** Like the command line and the page, it fetches the members only if they are needed. */
function read(texts: readonly string[], grove: keyof typeof groves) {
  return readWave(texts, needsMembers(texts) ? groves[grove] : []);
}

it.each([
  [['1'], 'numbered', 1],
  [[' 2 '], 'numbered', 2],
  [['4'], 'numbered', 4],
  [['count:3'], 'numbered', 3],
  [['Count: 1041'], 'numbered', 1041],
  [['name:2'], 'numbered', ['2']],
  [['name:office'], 'numbered', ['office']],
  [['0042'], 'numbered', ['0042']],
  [['3,1041'], 'numbered', ['3', '1041']],
  [['3', '1041'], 'numbered', ['3', '1041']],
  [['name:3, name:1041'], 'numbered', ['3', '1041']],
  [['clinic 7, nelson'], 'numbered', ['clinic 7, nelson']],
  [['name:Clinic 7, Nelson', '3'], 'numbered', ['Clinic 7, Nelson', '3']],
  [['50 %'], 'numbered', { percent: 50 }],
  [['999'], 'worded', 999],
  [['1200'], 'large', 1200],
] as const)('%j in a %s grove means %j', (texts, grove, value) => {
  expect(read(texts, grove)).toEqual({ ok: true, value });
});

it.each([
  ['3', 'numbered', 'write name:3 for that member, or count:3'],
  ['42', 'numbered', 'write name:0042'],
  ['1041', 'numbered', 'write name:1041'],
  ['8', 'numbered', 'no member is called 8'],
  ['1000', 'worded', 'it would mean every member'],
  ['7'.repeat(64), 'worded', `count:${'7'.repeat(64)}`],
  ['1207', 'large', 'may begin a fingerprint'],
  ['0.5%', 'worded', 'from 1% to 100%'],
] as const)('%s is refused in a %s grove', (text, grove, reason) => {
  expect(read([text], grove)).toEqual({ ok: false, reason: expect.stringContaining(reason) });
});
