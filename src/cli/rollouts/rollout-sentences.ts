/** Prints the leader's sentences about a rollout. Members that stand alike share one sentence. */
import type { RolloutAnswer } from '../answer-types.ts';
import { groupedMin, labelList, labelsOf, type Output, safeSentence } from '../output.ts';
import type { programErrors } from './explain-failures.ts';
import { showFailure } from './failure-lines.ts';

export type ProgramErrors = Awaited<ReturnType<typeof programErrors>>;
export type RolloutMember = RolloutAnswer['members'][number];

/** Sentences about the grove, each with the next command or step for the operator. Shared by `status`. */
export function showSentences(
  output: Output,
  { sentences, members, brief }: Pick<RolloutAnswer, 'sentences' | 'members' | 'brief'>,
  headline: 'first' | 'last' | 'none' = 'first',
  errors?: ProgramErrors,
): void {
  const others = members.filter(({ is_in_failures }) => !is_in_failures);
  const shown = groupedSentences(brief?.sentences ?? sentences, others);
  const rest = [...(brief?.failures ?? []), ...shown.slice(1)];
  const head = headline === 'none' ? [] : shown.slice(0, 1);
  const ordered = headline === 'first' ? [...head, ...rest] : [...rest, ...head];
  for (const entry of ordered) {
    if ('cause' in entry) {
      showFailure(output, entry, errors?.get(entry));
      continue;
    }
    const { text, next, mood } = entry;
    const paint =
      mood === 'bad' ? output.style.bad : mood === 'good' ? output.style.good : output.style.strong;
    output.line(paint(safeSentence(text)));
    if (next !== null) output.line(`  next: ${safeSentence(next)}`);
  }
}

type Sentence = RolloutAnswer['sentences'][number];

/**
 * Puts the leader's sentences about many members that stand alike into one sentence. The leader words ten
 * members at most, and counts the others in a last sentence. A group includes those, so they are counted
 * anew.
 */
function groupedSentences(
  sentences: readonly Sentence[],
  members: readonly RolloutMember[],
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
    const example = alike.every(({ text }) => text === member.text) ? '' : `, such as ${member.label}`;
    return {
      ...sentence,
      text: `${alike.length} members (${labelList(labelsOf(alike))})${example}: ${member.text}.`,
      next: isShared ? sentence.next : `for each, as for ${member.label}: ${sentence.next}`,
    };
  });
}

/**
 * Members that came into one state a minute apart still share a sentence. Members that are away share one
 * only within an hour, so that a long-dead site does not hide a new outage.
 */
function likenessOf({ state, text, reason, apps, cause_seq, since, next }: RolloutMember): string {
  if (reason == null) return text;
  const outage = [state, reason, cause_seq, since?.slice(0, 'YYYY-MM-DDThh'.length)];
  if (state === 'off') return outage.join();
  // One reason for silence has several remedies.
  if (state === 'silent') return [...outage, next].join();
  return ['failing', 'applying', 'invited'].includes(state) ? [reason, apps?.failing].join() : text;
}
