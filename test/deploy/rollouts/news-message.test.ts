/** The text of a notifier's message. */
import { expect, it } from 'vitest';
import { newsMessage, type TroubleFinding } from '../../../src/deploy/rules.ts';

const off = (name: string): TroubleFinding => ({ kind: 'member', name, state: 'off' });

function messageOf(sender: string, findings: readonly TroubleFinding[]): string {
  const alarms = new Map(findings.map((finding) => [finding.name, finding]));
  return newsMessage(sender, { greets: false, alarms, allClears: new Map(), aborted: [] });
}

it.each(['clinic-', '診療所'.repeat(20)])(
  'fits 2,000 findings of members like %s into one message, and counts the rest',
  (label) => {
    const message = messageOf(
      'office',
      Array.from({ length: 2_000 }, (_, index) => ({
        ...off(`${label}${index}`),
        state: 'failing',
        what: `a${index}`,
      })),
    );
    const lines = message.split('\n');
    const named = lines.filter((line) => line.includes(label)).length;
    expect(named).toBeGreaterThan(15);
    expect(lines.slice(-2)).toEqual([`And ${2_000 - named} more.`, 'More: seedling-ctl rollout']);
    expect(message.length).toBeLessThanOrEqual(1_900);
    expect(Buffer.byteLength(JSON.stringify({ text: message }))).toBeLessThanOrEqual(4_096);
  },
);

it('puts many members with the same finding in one line', () => {
  const message = messageOf(
    'office',
    Array.from({ length: 200 }, (_, index) => off(`site-${100 + index}`)),
  );
  expect(message.split('\n')[1]).toMatch(/^200 members are off \(site-100, .* and 190 more\)\.$/);
});

it.each([
  '@everyone',
  '<!channel>',
  '<@U12>',
  '&#64;all',
  '[docs](http://a.example)',
  '<http://a.example|docs>',
  'a\nb',
])('lets %j neither mention anybody nor hide a link', (name) => {
  const problem: TroubleFinding = { kind: 'problem', name: 'A certificate needs renewal', detail: name };
  const message = messageOf(name, [off(name), problem]);
  expect(message).not.toMatch(/[@<>[\]&]/);
  expect(message.split('\n')).toHaveLength(4);
});
