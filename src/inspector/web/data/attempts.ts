/**
 * Changes that this page sent, and whose dialog stayed open: the answer was lost, or the operator went on
 * typing. The page recognises them in the history, to say whether they were published, and to tell them from
 * the changes of others.
 */
import { isNextSeq } from '../../../node/protocol/index.ts';
import type { HistoryChange } from '../../contract.ts';
import { about, type History } from './node.ts';
import { type MethodAnswer, request } from './request.ts';

export interface PublishAttempt {
  /** Of the request. The history hides secrets, so only this tells two texts of a secret apart. */
  readonly digest: string;
  /** The newest version before the request. */
  readonly after: number;
  /**
   * Empty if they are unknown. Otherwise the request named `after`, so it became the next version or none.
   */
  readonly changes: readonly HistoryChange[];
}

export type Fate =
  | { readonly is: 'unpublished' | 'unknown' }
  | { readonly is: 'published'; readonly version: History; readonly attempt: PublishAttempt };

const attemptsMax = 16;
const versionsMax = 100;
let remembered: readonly PublishAttempt[] = [];

export function rememberAttempt(attempt: PublishAttempt): void {
  remembered = [...remembered, attempt].slice(-attemptsMax);
}

export function forgetAttempt(digest: string): void {
  remembered = remembered.filter((attempt) => attempt.digest !== digest);
}

/** The remembered attempts that may have become this version. */
export function attemptsOf(version: History): readonly PublishAttempt[] {
  return remembered.filter((attempt) => isVersionOf(attempt, version));
}

/** What became of a form's attempts whose answers were lost. Null if the node does not answer. */
export async function fateOf(lost: readonly PublishAttempt[]): Promise<Fate | null> {
  const answer = await historyAfter(Math.min(...lost.map(({ after }) => after)));
  if (!answer.ok) return answer.refusal.code === 'unreachable' ? null : { is: 'unknown' };
  const versions = answer.value.filter(({ hash }) => hash === undefined);
  for (const version of versions) {
    const [attempt, ...others] = lost.filter((one) => isVersionOf(one, version));
    if (attempt === undefined) continue;
    const isCertain = others.every(({ digest }) => digest === attempt.digest);
    return isCertain ? { is: 'published', version, attempt } : { is: 'unknown' };
  }
  return { is: lost.every((attempt) => isRuledOut(attempt, versions)) ? 'unpublished' : 'unknown' };
}

/**
 * The versions after `seq`, or at least the newest one. Older versions are not asked for, because the node
 * would have to read and compare each of them, which takes seconds in a large grove.
 */
async function historyAfter(seq: number): Promise<MethodAnswer<readonly History[]>> {
  const answer = await request('/grove/history', { limit: 1 });
  const newest = answer.ok ? answer.value[0] : undefined;
  if (newest === undefined || newest.seq <= seq + 1) return answer;
  const limit = Math.min(newest.seq - seq, versionsMax);
  return request('/grove/history', { limit, before_seq: newest.seq + 1 });
}

/**
 * For an attempt that no version is known to be. `versions`: newest first. A request may publish more than
 * one version, as a removal with the recovery key does, so every later version counts.
 */
function isRuledOut({ after, changes }: PublishAttempt, versions: readonly History[]): boolean {
  const later = versions.filter(({ seq }) => seq > after);
  const next = later.at(-1);
  if (next === undefined) return true;
  const mayHaveIt = (version: History) =>
    mayBeOwn(version) && (changes.length === 0 || changes.some((sent) => hasChange(version, sent)));
  return isNextSeq(after, next.seq) && !later.some(mayHaveIt);
}

function isVersionOf({ after, changes }: PublishAttempt, version: History): boolean {
  if (changes.length === 0 || !isNextSeq(after, version.seq) || !mayBeOwn(version)) return false;
  return changes.every((sent) => hasChange(version, sent));
}

/** A preview hides values that look like secrets. */
function hasChange({ changes }: History, sent: Compared): boolean {
  return changes.some(
    (stored: Compared) =>
      subjectOf(sent) === subjectOf(stored) &&
      (sent.new_value ?? stored.new_value) === stored.new_value &&
      sent.label === stored.label,
  );
}

/** A node that was killed at once may not have noted the author. */
function mayBeOwn({ actor }: History): boolean {
  return actor === null || actor.id === about.value?.actor.id;
}

type Compared = Partial<Omit<Extract<HistoryChange, { readonly name: string }>, 'change'>> & {
  readonly change: string;
  readonly fingerprint?: string;
  readonly label?: string;
};

function subjectOf({ change, name, group, member, fingerprint }: Compared): string {
  return [change, name, group, member?.fingerprint ?? fingerprint].join();
}
