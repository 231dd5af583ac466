/** Puts the leader's sentences about many members that stand alike into one sentence. */
import type { ShownRollout } from './answer-types.ts';
import { groupedMin, labelList } from './output.ts';

type Sentence = ShownRollout['sentences'][number];
type Member = ShownRollout['members'][number];

// i[impl ctl.tables]
/** The leader words ten members at most, and counts the others in a last sentence. A group includes those, so they are counted anew. */
export function groupedSentences(
  sentences: readonly Sentence[],
  members: readonly Member[],
): readonly Sentence[] {
  const troubled = members.filter(({ state }) => state !== 'up-to-date');
  const unnamed = new Set(troubled);
  let hasGroup = false;
  return sentences.flatMap((sentence) => {
    const member = troubled.find(({ fingerprint }) => fingerprint === sentence.fingerprint);
    if (member === undefined) {
      if (!hasGroup || sentence !== sentences.findLast(({ mood }) => mood === 'bad')) return sentence;
      return unnamed.size === 0 ? [] : { ...sentence, text: `And ${unnamed.size} more.` };
    }
    const alike = troubled.filter((other) => likenessOf(other) === likenessOf(member));
    const isFirst = unnamed.delete(member);
    if (alike.length < groupedMin) return sentence;
    if (!isFirst) return [];
    hasGroup = true;
    for (const other of alike) unnamed.delete(other);
    const isShared = sentence.next === null || alike.every(({ next }) => next === member.next);
    return {
      ...sentence,
      text: `${alike.length} members (${labelList(alike.map(({ label }) => label))}): ${member.text}.`,
      next: isShared ? sentence.next : `for each, as for ${member.label}: ${sentence.next}`,
    };
  });
}

/** Members that came into one state a minute apart still share a sentence. */
function likenessOf({ state, text, reason, apps, is_older }: Member): string {
  return ['failing', 'applying', 'invited'].includes(state) && reason != null
    ? [reason, apps?.failing, is_older].join()
    : text;
}
