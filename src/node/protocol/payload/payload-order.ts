/**
 * Defines which of two payloads is later. All code that compares versions uses this order. The order is total
 * and does not depend on which payload arrived first, so all nodes end up with the same payload.
 *
 * Payloads are compared first by their history of leaders, and only then by their version number. That
 * history is written as a text, the **term chain**. It says how the chain began, has one part for each change
 * of leader, and ends with the current **issue**. The issue is a counter that the leader raises to withdraw
 * the grants of its standbys.
 *
 * For example, `3.<fingerprint>/1.2.<fingerprint>/4` has three parts:
 * - The chain began with recovery number 3.
 * - The standby with rank 2 took over, using a grant of issue 1.
 * - The current issue is 4.
 *
 * The payloads of the grove's founder have no term chain until the founder withdraws a grant.
 */
import { assert } from '../assert.ts';
import { integerMax, termsMax } from '../limits.ts';
import type { VersionId } from '../types.ts';

/**
 * One leader in a term chain. `issue` is the generation of the grants that this leader gave its standbys, and
 * `successor` is the standby that took over from it.
 */
export interface TermChainStep {
  readonly issue: number;
  readonly successor: { readonly rank: number; readonly fingerprint: string } | null;
}

export interface TermChain {
  /** The recovery that began the chain, or null if the grove's founder began it. */
  readonly recovery: { readonly number: number; readonly fingerprint: string } | null;
  /** The chain's steps, at least one. Every step except the last names its successor. */
  readonly steps: readonly TermChainStep[];
}

/**
 * Builds a version's id. `termChain` may be null, as it is in a database column, which means that the version
 * has no term chain. The hash may be left out if the id is only passed to `isLater`.
 */
export function versionFrom(termChain: string | null | undefined, seq: number, hash = ''): VersionId {
  return termChain == null ? { seq, hash } : { seq, hash, termChain };
}

/**
 * Whether `left` has a later term chain than `right`, or the same chain and a higher `seq`. For the two
 * payloads of a fork, the result is false in both directions.
 */
export function isLater(left: VersionId, right: VersionId): boolean {
  const byTerms = left.termChain === right.termChain ? 0 : compareTermChains(left.termChain, right.termChain);
  return byTerms === 0 ? left.seq > right.seq : byTerms > 0;
}

/** Whether two versions have the same history of leaders. Their version numbers are ignored. */
export function isSameTermChain(left: VersionId, right: VersionId): boolean {
  return left.termChain === right.termChain || compareTermChains(left.termChain, right.termChain) === 0;
}

// g[impl terms.order]
/**
 * Compares two term chains. The result is positive if `left` is later, negative if `right` is later, and zero
 * if they are equal.
 */
export function compareTermChains(left: string | undefined, right: string | undefined): number {
  const one = parseTermChain(left);
  const other = parseTermChain(right);
  assert(one !== null && other !== null, 'a term chain is checked before it is compared');
  const byRecovery = (one.recovery?.number ?? -1) - (other.recovery?.number ?? -1);
  if (byRecovery !== 0) return byRecovery;
  const byBeginner = smallerWins(one.recovery?.fingerprint, other.recovery?.fingerprint);
  if (byBeginner !== 0) return byBeginner;
  for (const [index, step] of one.steps.entries()) {
    const against = other.steps[index];
    // `other` must have a step at this position. The previous step was the same in both chains and named a
    // successor, and a step that names a successor is always followed by another step.
    assert(against !== undefined, 'a chain goes on as long as there are successors');
    const decided = compareSteps(step, against);
    if (decided !== 0) return decided;
  }
  return 0;
}

function compareSteps(one: TermChainStep, other: TermChainStep): number {
  if (one.issue !== other.issue) return one.issue - other.issue;
  if (one.successor === null || other.successor === null)
    return Number(one.successor !== null) - Number(other.successor !== null);
  if (one.successor.rank !== other.successor.rank) return other.successor.rank - one.successor.rank;
  return smallerWins(one.successor.fingerprint, other.successor.fingerprint);
}

function smallerWins(one = '', other = ''): number {
  if (one === other) return 0;
  return one < other ? 1 : -1;
}

const foundersTermChain: TermChain = { recovery: null, steps: [{ issue: 1, successor: null }] };

/**
 * Writes a term chain as text. Returns undefined if the founder still leads and has never withdrawn a grant.
 */
export function formatTermChain({ recovery, steps }: TermChain): string | undefined {
  if (recovery === null && steps.length === 1 && steps[0]?.issue === 1) return undefined;
  const head = recovery === null ? '' : `${recovery.number}.${recovery.fingerprint}`;
  const parts = steps.map(({ issue, successor }) =>
    successor === null ? `${issue}` : `${issue}.${successor.rank}.${successor.fingerprint}`,
  );
  return [head, ...parts].join('/');
}

const numberPattern = '(?:0|[1-9][0-9]{0,15})';
const headPattern = new RegExp(`^(?:(${numberPattern})\\.([0-9a-f]{64}))?$`);
const stepPattern = new RegExp(`^(${numberPattern})\\.(${numberPattern})\\.([0-9a-f]{64})$`);
const lastPattern = new RegExp(`^${numberPattern}$`);
/**
 * The maximum length of a term chain as text. The start of the chain and each term need room for one
 * fingerprint, plus their numbers and separators.
 */
export const termChainCharactersMax = 64 + 18 + termsMax * (64 + 2 * 17 + 1);

/** Parses a term chain, which may come from a peer. Returns null if the text is not a valid one. */
export function parseTermChain(text: string | undefined): TermChain | null {
  if (text === undefined) return foundersTermChain;
  if (text.length > termChainCharactersMax) return null;
  const [head = '', ...parts] = text.split('/');
  const last = parts.pop();
  const began = headPattern.exec(head);
  if (began === null || last === undefined || !lastPattern.test(last) || parts.length >= termsMax)
    return null;
  const steps: TermChainStep[] = [];
  for (const part of parts) {
    const [, issue, rank, fingerprint] = stepPattern.exec(part) ?? [];
    if (issue === undefined || rank === undefined || fingerprint === undefined) return null;
    steps.push({ issue: Number(issue), successor: { rank: Number(rank), fingerprint } });
  }
  steps.push({ issue: Number(last), successor: null });
  const numbers = steps.flatMap(({ issue, successor }) => [issue, successor?.rank ?? 0]);
  if (!numbers.every((number) => number <= integerMax)) return null;
  const [, number, fingerprint] = began;
  const isFounders = number === undefined || fingerprint === undefined;
  return { recovery: isFounders ? null : { number: Number(number), fingerprint }, steps };
}
