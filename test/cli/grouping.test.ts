/** Problems and members that look alike, and that a terminal must not print as one. */
import { expect, it } from 'vitest';
import { showProblems } from '../../src/cli/commands/grove-text.ts';
import { createOutput, type Output } from '../../src/cli/output.ts';
import { showSentences } from '../../src/cli/rollouts/rollout-sentences.ts';
import { describeMember } from '../../src/deploy/operate/words/member-words.ts';
import { problemOf } from '../../src/node/protocol/index.ts';

const sites = [1, 2, 3, 4, 5].map((number) => ({
  label: `site-${number}`,
  fingerprint: `${number}`.repeat(64),
}));

function onTerminal(show: (output: Output) => void): string {
  const written: string[] = [];
  const sink = { isTTY: true, write: (text: string) => written.push(text) };
  show(createOutput({ stdout: sink, stderr: sink, json: false, noColor: true }));
  return written.join('');
}

it('prints each problem whose command must run on another machine', () => {
  const problems = sites.map((site) => problemOf('identity-conflict', site.label, { on: 'member', ...site }));
  const text = onTerminal((output) =>
    showProblems(output, { is_member: false, state: 'outside', own_fp: '', problems }),
  );
  for (const { label } of sites) expect(text).toContain(label);
});

it('keeps the advice of a silent member that is still linked', () => {
  const members = sites.map((site, index) => {
    const silent = { ...site, state: 'silent', problems: [] } as const;
    return {
      ...silent,
      ...{ is_leader: false, is_self: false, since: null, seq: 1, heard_at: null, apps: null, lost: false },
      ...describeMember({ ...silent, sinceText: '12:00', isOverdue: true, isLinked: index === 4 }),
    };
  });
  const sentences = members.map((member) => ({ ...member, mood: 'bad' as const }));
  expect(onTerminal((output) => showSentences(output, { sentences, members }))).toContain('doctor');
});
