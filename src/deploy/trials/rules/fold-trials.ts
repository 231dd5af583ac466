/**
 * Folds the versions of a trial into one entry of the history: its start, its questions, its waves and its
 * end.
 */
import type { HistoryChange } from '../../../node/protocol/types.ts';

interface Entry {
  readonly changes: readonly HistoryChange[];
  readonly set_aside_by?: number;
  readonly leader?: unknown;
}

export interface Folded<Version> {
  /** Newest first. A version outside any trial is a single step. */
  readonly steps: readonly Version[];
  readonly newest: Version;
  /** The version with the operator's name and message. */
  readonly oldest: Version;
  /** The changes without repeats. Only the newest version contributes lines about the trial's progress. */
  readonly changes: readonly HistoryChange[];
}

/** `entries` are newest first. A trial takes the place of its newest version. */
export function foldTrials<Version extends Entry>(entries: readonly Version[]): readonly Folded<Version>[] {
  const folds = new Map<number | Version, Folded<Version>>();
  for (const entry of entries) {
    const key = trialOf(entry) ?? entry;
    const { steps = [], newest = entry, changes = [] } = folds.get(key) ?? {};
    const isPromoted = changes.some(({ change }) => change === 'trial-promoted');
    const isSaid = (line: HistoryChange) =>
      'trial' in line ? line.trial === key && entry !== newest : 'tried' in line && isPromoted;
    const news = entry.changes.filter((line) => !isSaid(line));
    folds.set(key, { steps: [...steps, entry], newest, oldest: entry, changes: [...news, ...changes] });
  }
  return [...folds.values()];
}

/** A change that also aborts or resumes a trial is no step of it. */
function trialOf({ changes, set_aside_by, leader }: Entry): number | undefined {
  const lines = changes.filter((line) => 'trial' in line);
  const step = lines.find(({ change }) => change === 'trial-started') ?? lines[0];
  const isAside =
    (step?.change === 'trial-aborted' || step?.change === 'trial-resumed') && lines.length < changes.length;
  return isAside || set_aside_by !== undefined || leader !== undefined ? undefined : step?.trial;
}
