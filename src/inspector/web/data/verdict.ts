/** The state of the grove in a few words and one colour, for the header, the tab's title and the strip. */
import {
  type CategoryCounts,
  categoryWords,
  type GroveStanding,
  type GroveStatus,
  type StatusCategory,
  statusCategories,
} from '../../contract.ts';
import { type StatusWord, stateWords, type Tone } from './plain-words.ts';

export const categoryTones: { readonly [category in StatusCategory]: Tone } = {
  lost: 'bad',
  undid: 'bad',
  failing: 'bad',
  behind: 'bad',
  off: 'warn',
  silent: 'warn',
  probation: 'busy',
  applying: 'busy',
  fetching: 'busy',
  window: 'quiet',
  invited: 'quiet',
  unknown: 'quiet',
  follows: 'good',
  revoked: 'quiet',
};

/** "44 up to date", "1 undid it". */
export function countWords(category: StatusCategory, count: number): string {
  return `${count.toLocaleString('en')} ${categoryWords[category][count === 1 ? 0 : 1]}`;
}

/** Members that have the version come first, and unreachable members last. */
const shown: readonly StatusCategory[] = [
  'follows',
  'probation',
  'applying',
  'fetching',
  'window',
  'undid',
  'failing',
  'lost',
  'behind',
  'silent',
  'off',
  'invited',
  'unknown',
];

/** The states that have members, in the order of the strip. */
export function countsInOrder(counts: CategoryCounts): readonly (readonly [StatusCategory, number])[] {
  return shown.flatMap((category) =>
    counts[category] === undefined ? [] : [[category, counts[category]] as const],
  );
}

/**
 * Green only when both answers are there and fresh, every member is up to date, and the node has no problem.
 */
export function groveVerdict(
  status: GroveStatus | null,
  standing: GroveStanding | null,
  isStale: boolean,
): StatusWord {
  if (isStale) return { word: 'no answer', tone: 'bad' };
  if (status === null || standing === null) return { word: 'loading', tone: 'quiet' };
  const own = stateWords(status);
  if (own.tone !== 'good') return own;
  const verdict = standing.is_complete ? leaderVerdict(standing) : ownVerdict(standing);
  const { length } = status.problems;
  if (length === 0 || verdict.tone === 'bad' || verdict.tone === 'warn') return verdict;
  return { word: length === 1 ? '1 problem' : `${length} problems`, tone: 'warn' };
}

/** Members that fail come first, then a trial, then the other members. */
export function leaderVerdict({ counts, trial }: GroveStanding): StatusWord {
  const members = membersVerdict(counts);
  if (members.tone === 'bad' || trial === null) return members;
  if (trial.state === 'promoted' || (trial.state === 'aborted' && trial.verdict !== 'failed')) return members;
  if (trial.state === 'aborted') return { word: 'trial failed', tone: 'warn' };
  if (trial.state === 'paused') return { word: 'trial paused', tone: 'warn' };
  return { word: trial.state === 'passed' ? 'trial passed' : 'trial runs', tone: 'busy' };
}

/** The header names no version that "it" could refer to. */
const headerWords: { readonly [category in StatusCategory]?: string } = {
  lost: 'lost after a change',
  undid: 'undid a change',
  applying: 'applying a change',
};

function membersVerdict(counts: CategoryCounts): StatusWord {
  const worst = statusCategories.find((category) => counts[category] !== undefined) ?? 'follows';
  if (worst === 'follows') return { word: 'up to date', tone: 'good' };
  const count = counts[worst] ?? 0;
  const own = headerWords[worst];
  const word = own === undefined ? countWords(worst, count) : `${count.toLocaleString('en')} ${own}`;
  return { word, tone: categoryTones[worst] };
}

function ownVerdict({ sentences: [first] }: GroveStanding): StatusWord {
  if (first?.mood === 'good') return { word: 'up to date', tone: 'good' };
  return first?.mood === 'working'
    ? { word: 'catching up', tone: 'busy' }
    : { word: 'needs attention', tone: 'bad' };
}
