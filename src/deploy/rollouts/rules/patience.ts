/**
 * When `--wait` gives up: after its time-out, or when the leader expects nothing more of the awaited members.
 *
 * An app that has worked before does not try undone values again, so the wait ends at once. An app that has
 * never worked is tried again for ever, because it may only lack a database that is still being installed.
 * The wait must not fail for such an app that is about to work, nor last for the time-out of a `prepare` when
 * the app is simply broken. So it gives up when one more try has failed, which began after every other app of
 * the awaited members had finished. A failed `check` is repeated for ever too. A person at a terminal waits a
 * few seconds more for it, and a script until the time-out, because the check may yet pass. A `prepare` that
 * exits with 79 gets those few seconds in both cases.
 */

import { type AppTrouble, meaningOf } from '../../../node/protocol/index.ts';
import { finalExitCode } from '../../apps/rules/app-outcomes.ts';
import { isTemporary } from '../../apps/rules/app-phase.ts';
import { isStalledBeforeProbation } from '../../apps/rules/index.ts';
import type { Outcome } from './app-troubles.ts';
import type { ChangeProgress } from './change-progress.ts';
import { answerWithinMs } from './member-status.ts';

/** What the command waits for. */
export interface Wait {
  /** The awaited version. A newer one does too. */
  readonly seq?: number;
  /** Members that are off are waited for too. */
  readonly all?: true;
  /** Seconds. */
  readonly timeout?: number | undefined;
  /** The command asks for the promotion of its trial, so a pass alone is no success. */
  readonly promote?: true;
  /** By fingerprint: members that need not confirm the change while they stay away. */
  readonly absent?: ReadonlyMap<string, Pick<WatchedMember, 'seq'>> | undefined;
  readonly isAtTerminal?: boolean;
}

/** What a wait reads of a member in the leader's rollout. */
export interface WatchedMember {
  readonly fingerprint: string;
  readonly label: string;
  readonly state: string;
  readonly seq: number | null;
  readonly lost_after?: number | null;
  readonly apps: { readonly waiting: number } | null;
  readonly troubles?: readonly AppTrouble[];
  readonly takes_seconds?: number;
  readonly outcome?: Outcome;
}

/**
 * The state of a wait between two polls. Times count from its start, and members are named by their
 * fingerprints.
 */
export interface Patience {
  readonly end: 'timed-out' | 'failed' | null;
  /** When the time-out ends the wait, going by the last answer. */
  readonly endsMs: number;
  /** Labels of the awaited members whose `check` has kept failing for those few seconds. */
  readonly failingChecks: readonly string[];
  readonly longestSeconds: number;
  /**
   * When the wait gives up on stuck members: a moment after its start, or after the answer in which they
   * became stuck.
   */
  readonly stuckEndsMs: number;
  /** When an awaited member was last seen to receive files. The default time-out counts from then. */
  readonly fetchingMs: number;
  /**
   * A member's failed tries when it was first seen between two tries while no app was waiting, and whether a
   * further one has failed.
   */
  readonly tries: ReadonlyMap<string, { readonly count: number; readonly hasFailedAgain: boolean }>;
  /**
   * A member's failed tries when it was first seen to be held up only by checks, and the time waited then.
   */
  readonly checks: ReadonlyMap<string, { readonly count: number; readonly waitedMs: number }>;
}

interface Seen {
  readonly awaited: readonly WatchedMember[];
  readonly prospect: Pick<ChangeProgress, 'state' | 'is_stuck' | 'is_fetching'>;
  readonly waitedMs: number;
}

export const timeoutDefaultSeconds = 60;
/** Covers the first three retries of a check, and their reports. */
const failingCheckMs = 9_000;
const never = Number.POSITIVE_INFINITY;

export const fullPatience: Patience = {
  end: null,
  endsMs: never,
  failingChecks: [],
  longestSeconds: 0,
  stuckEndsMs: answerWithinMs,
  fetchingMs: 0,
  tries: new Map(),
  checks: new Map(),
};

/** With a `timeout` of its own, a command also waits for an operator to free a stuck member. */
export function patienceAfter(before: Patience, wait: Wait, seen: Seen): Patience {
  const { awaited, prospect, waitedMs } = seen;
  const isDefault = wait.timeout === undefined;
  // g[impl fetch.wait]
  const fetchingMs = isDefault && prospect.is_fetching ? waitedMs : before.fetchingMs;
  const longestSeconds = Math.max(before.longestSeconds, ...awaited.map((one) => one.takes_seconds ?? 0));
  const endsMs = fetchingMs + (wait.timeout ?? defaultSeconds(awaited, longestSeconds)) * 1_000;
  // The operator may have acted just before this command, and the member's report of that is still on its
  // way.
  const stuckEndsMs =
    prospect.is_stuck && isDefault ? Math.min(before.stuckEndsMs, waitedMs + answerWithinMs) : never;

  const { checks, failing } = countChecks(before.checks, seen, wait.seq ?? 0);
  const isFinal = ({ troubles = [] }: WatchedMember) => troubles.some(isFinalPrepare);
  const failingChecks = failing.filter((member) => !isFinal(member)).map(({ label }) => label);
  const refusing = new Set(wait.isAtTerminal ? failing : failing.filter(isFinal));
  const isRefused =
    isDefault && refusing.size > 0 && awaited.every((one) => refusing.has(one) || hasGivenUp(one));

  const tries = countTries(before.tries, awaited);
  const isUndone = waitedMs >= stuckEndsMs || prospect.state === 'rolled-back';
  // Members try at their own times, so many are never undone all at once.
  const isLost = (one: WatchedMember) =>
    tries.get(one.fingerprint)?.hasFailedAgain || (isUndone && triesOf(one) === 0);
  const hasFailed = isRefused || (awaited.length > 0 && awaited.every(isLost));
  const end = waitedMs >= endsMs ? 'timed-out' : hasFailed ? 'failed' : null;
  return { end, endsMs, failingChecks, longestSeconds, stuckEndsMs, fetchingMs, tries, checks };
}

/**
 * A member reports less time once a slow step is over, and none for a definition that it has yet to receive.
 * So the longest time that any member has reported counts, except for a member whose apps do not get as far
 * as a probation.
 */
function defaultSeconds(awaited: readonly WatchedMember[], longestSeconds: number): number {
  const appsSeconds = awaited.map(({ takes_seconds = 0, troubles = [], apps }) => {
    const waiting = apps?.waiting ?? 0;
    // The steps of an app do not begin while it lacks its files.
    if (troubles.filter(({ code }) => code === 'fetching').length >= Math.max(1, waiting)) return 0;
    return isStalledBeforeProbation(troubles, waiting) ? takes_seconds : longestSeconds;
  });
  return timeoutDefaultSeconds + Math.max(0, ...appsSeconds);
}

/**
 * `failing`: the members whose count has risen, because a member reports the last failure also while the fix
 * runs.
 */
function countChecks(before: Patience['checks'], { awaited, waitedMs }: Seen, seq: number) {
  const checks = new Map(before);
  const failing: WatchedMember[] = [];
  for (const member of awaited) {
    const count = (member.seq ?? 0) >= seq && triesOf(member) === 0 ? failedChecksOf(member) : 0;
    const first = before.get(member.fingerprint);
    if (!first?.count || count < first.count) checks.set(member.fingerprint, { count, waitedMs });
    else if (count > first.count && waitedMs - first.waitedMs >= failingCheckMs) failing.push(member);
  }
  return { checks, failing };
}

function countTries(before: Patience['tries'], awaited: readonly WatchedMember[]): Patience['tries'] {
  if (awaited.some(({ apps }) => (apps?.waiting ?? 0) > 0)) return new Map();
  const tries = new Map(before);
  for (const member of awaited.filter((one) => triesOf(one) > 0)) {
    const first = before.get(member.fingerprint);
    // A new definition begins the count anew.
    const count = Math.min(first?.count ?? never, triesOf(member));
    tries.set(member.fingerprint, {
      count,
      hasFailedAgain: first?.hasFailedAgain || triesOf(member) > count,
    });
  }
  return tries;
}

/**
 * The failed tries of the member's undone apps that are tried again, and of first changes whose undo has
 * failed too.
 */
function triesOf({ troubles = [] }: WatchedMember): number {
  const retried = troubles.filter(({ code, is_first_undo }) => code === 'app-rolled-back' || is_first_undo);
  return retried.reduce((sum, { count = 0 }) => sum + count, 0);
}

function hasGivenUp(member: WatchedMember): boolean {
  return member.outcome?.is === 'stuck' && triesOf(member) === 0;
}

/**
 * The fewest failed tries among the member's busy apps. 0 unless each fails its `check`, and asks for no
 * later try.
 */
function failedChecksOf({ troubles = [], apps }: WatchedMember): number {
  const tries = troubles
    .filter((one) => meaningOf(one).outcome === 'busy' && !meaningOf(one).isAfterChange)
    .map((one) => (isFailedCheck(one) || isFinalPrepare(one) ? (one.count ?? 0) : 0));
  return tries.length === 0 || apps?.waiting ? 0 : Math.min(...tries);
}

function isFinalPrepare({ step, exit }: AppTrouble): boolean {
  return step === 'prepare' && exit === finalExitCode;
}

function isFailedCheck({ step, exit }: AppTrouble): boolean {
  return step === 'check' && !isTemporary({ step, exitCode: exit ?? null });
}
