/**
 * The leader's words for files that members still have although a signed definition has dropped them, and for
 * their notices about files.
 */

import { detailsOf, fewOf, getOrInsert, noticeText, stayingText } from '../../../node/protocol/index.ts';
import type { JudgedMember } from '../../rules.ts';
import type { RolloutSentence } from '../contract/rollout-results.ts';
import { plainSentence } from './member-words.ts';

const sentencesMax = 5;
const labelsMax = 3;

// g[impl report.left-files]
/**
 * One sentence for each file. It may be one that has to stay, such as a file of the distribution, so it is no
 * problem.
 */
export function leftFileSentences(members: readonly JudgedMember[]): RolloutSentence[] {
  const labelsByFile = new Map<string, string[]>();
  const add = (file: string, label: string) => getOrInsert(labelsByFile, file, () => []).push(label);
  for (const member of members) {
    const left = leftFilesOf(member);
    for (const { app, path } of left?.named ?? [])
      add(`${path}, which the app ${app} has dropped, is`, member.label);
    if (left !== undefined && left.cutCount > 0)
      add('Dropped files that no report has room to name are', member.label);
  }
  const texts = [...labelsByFile].map(([file, labels]) => {
    return `${file} still on ${fewOf(labels, labelsMax)}.`;
  });
  const more =
    texts.length > sentencesMax
      ? [`${texts.length - sentencesMax} more dropped files stay: \`apps fleet APP\` names them.`]
      : [];
  return [...texts.slice(0, sentencesMax), ...more].map((text) => plainSentence(text, 'good'));
}

// g[impl report.file-notices]
export function lostJournalSentences(members: readonly JudgedMember[]): RolloutSentence[] {
  return members
    .flatMap((member) =>
      noticesOf(member)
        .filter(({ kind }) => kind === 'no-journal')
        .map((notice) => `${notice.app} on ${member.label}: ${noticeText(notice)}.`),
    )
    .slice(0, sentencesMax)
    .map((text) => plainSentence(text, 'bad'));
}

/**
 * Adds an app's notices and leftover files to the `reason` for its state on a member. `own` is the part of
 * `reason` that the member reported.
 */
export function withLeftFiles(
  reason: string | null,
  own: string,
  app: string,
  member: JudgedMember,
): string | null {
  const paths = leftFilesOf(member)?.named.flatMap((file) => (file.app === app ? [file.path] : [])) ?? [];
  const notices = noticesOf(member).filter((notice) => notice.app === app);
  const isSaid = reason !== null && own === stayingText(notices);
  const parts = [
    ...(reason === null ? [] : [reason]),
    ...notices.filter((notice) => !isSaid || stayingText([notice]) === '').map(noticeText),
    ...(paths.length === 0 ? [] : [`dropped, and still there: ${paths.join(', ')}`]),
  ];
  return parts.length === 0 ? null : parts.join('; ');
}

function noticesOf({ evidence: { heard } }: JudgedMember) {
  return (heard && detailsOf(heard.report).notices) ?? [];
}

function leftFilesOf({ evidence: { heard } }: JudgedMember) {
  return heard === null ? undefined : detailsOf(heard.report).leftFiles;
}
