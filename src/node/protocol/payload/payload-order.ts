/**
 * The order of payloads, which is used wherever two versions are compared. It is total and does not depend on
 * the order of arrival, so all nodes end with the same payload.
 *
 * The history of leaders takes precedence over the version number. The **term chain** of a payload writes
 * that history as text: how the chain began, one part for each change of leader, and the current **issue**, a
 * counter that the leader raises to withdraw the grants of its standbys. For example,
 * `3.<fingerprint>/1.2.<fingerprint>/4` means recovery 3, a takeover by the standby with rank 2 whose grant
 * had issue 1, and a current issue of 4. The founder's payloads have no term chain until it withdraws a
 * grant.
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
  /** Null when the founder began the chain. */
  readonly recovery: { readonly number: number; readonly fingerprint: string } | null;
  /** The chain's steps, at least one. Every step except the last names its successor. */
  readonly steps: readonly TermChainStep[];
}

/**
 * Builds a version's id. A null `termChain`, as a database column has it, means that there is none. The hash
 * may be left out if the id is only passed to `isLater`.
 */
export function versionFrom(termChain: string | null | undefined, seq: number, hash = ''): VersionId {
  return termChain == null ? { seq, hash } : { seq, hash, termChain };
}

/**
 * Whether `left` has a later term, or the same term and a higher number. False for both payloads of a fork.
 */
export function isLater(left: VersionId, right: VersionId): boolean {
  const byTerms = left.termChain === right.termChain ? 0 : compareTermChains(left.termChain, right.termChain);
  return byTerms === 0 ? left.seq > right.seq : byTerms > 0;
}

/** Whether two versions belong to the same terms, whatever their numbers are. */
export function isSameTermChain(left: VersionId, right: VersionId): boolean {
  return left.termChain === right.termChain || compareTermChains(left.termChain, right.termChain) === 0;
}

// g[impl terms.order]
/** Positive when `left` has the later terms, negative when `right` has, zero for the same terms. */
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
    // Only a chain's last step has no successor. All earlier steps were equal and had one, so the other chain
    // must have this step too.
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

/** The term chain as text; undefined for a grove without changes of leaders. */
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
 * The longest term chain. Its start and each of its terms take a fingerprint, and numbers with their
 * separators.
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
