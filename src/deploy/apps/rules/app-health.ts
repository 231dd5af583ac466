/**
 * The record of an app's health: what its last checks found, and the verdict that follows from them.
 *
 * One failed check may only mean a busy machine, and one passed check may fall between two crashes. So the
 * verdict changes with three failures among the last ten checks, and with three passes in a row. Reports and
 * trials read the same record. It is never stored: a verdict from before the node's start says nothing about
 * a service that had to start again too.
 */

import type { AppConfirm } from './app-types.ts';

type HealthVerdict = 'unchecked' | 'healthy' | 'unhealthy';

export interface FailedCheck {
  /** Grove's own words, such as the exit code or a time-out. */
  readonly message: string;
  readonly exitCode: number | null;
  /** Of the command, without secrets. */
  readonly output: string;
}

export interface HealthRecord {
  /**
   * The app has `confirm.every`. Without it, only a probation and a trial run checks, so the verdict may be
   * old.
   */
  readonly isWatched: boolean;
  /**
   * The probation of a restart has failed, so the app is watched until it is healthy, even without
   * `confirm.every`.
   */
  readonly awaitsRecovery?: boolean;
  readonly verdict: HealthVerdict;
  /** When the verdict began, by the wall clock. */
  readonly sinceMs: number;
  /**
   * Whether each of the last ten checks passed, oldest first. A probation begins the list anew, and its
   * probes are not in it.
   */
  readonly checks: readonly boolean[];
  /**
   * The newest failed check. While the app is unhealthy, only another cause replaces it, because each costs a
   * report.
   */
  readonly failure: FailedCheck | null;
  /** The cause of the newest failed check, as `causeOf` gives it. */
  readonly lastCause?: string;
  /** The checks that have failed while the app ran the values of this trial, since the node's start. */
  readonly failedInTrial?: { readonly trial: number; readonly count: number };
  /** When the newest check failed, by the wall clock; also a check from before the last probation. */
  readonly failedMs: number | null;
  /**
   * The version that the node held when the last passed check began; 0 before the first, and outside a grove.
   */
  readonly passedSeq: number;
  /**
   * What the last passed check printed after `status: `, and when, by the wall clock. Only with
   * `tell_leader`.
   */
  readonly status?: { readonly text: string; readonly printedMs: number } | undefined;
  /** Present from a failed check until a pass that does not leave the app unhealthy. */
  readonly illness?: Illness | undefined;
}

/** Trials are named by their ids, and null stands for the time outside any. */
interface Illness {
  readonly beganIn: number | null;
  /** The last `count` checks that failed all did so in this trial. */
  readonly failedIn: number | null;
  readonly count: number;
}

const checksKept = 10;
const failuresForUnhealthy = 3;
const passesForHealthy = 3;

export function uncheckedRecord(isWatched: boolean, nowMs: number): HealthRecord {
  const none = { checks: [], failure: null, failedMs: null, passedSeq: 0 };
  return { isWatched, verdict: 'unchecked', sinceMs: nowMs, ...none };
}

// g[impl report.health]
export function afterPassedCheck(record: HealthRecord, passedSeq: number, nowMs: number): HealthRecord {
  const checks = [...record.checks, true].slice(-checksKept);
  const isHealthy = checks.length - 1 - checks.lastIndexOf(false) >= passesForHealthy;
  const next = isHealthy ? withVerdict(record, 'healthy', nowMs) : record;
  return { ...next, checks, passedSeq, illness: next.verdict === 'unhealthy' ? record.illness : undefined };
}

// g[impl report.health]
/** `trial`: the trial whose values the app ran when the check began. */
export function afterFailedCheck(
  record: HealthRecord,
  failure: FailedCheck,
  nowMs: number,
  trial?: number,
): HealthRecord {
  const cause = causeOf(failure);
  // An output that differs each time never comes twice in a row.
  const hasNewCause = cause === record.lastCause && cause !== (record.failure && causeOf(record.failure));
  const next = {
    ...record,
    checks: [...record.checks, false].slice(-checksKept),
    failure: record.verdict !== 'unhealthy' || hasNewCause ? failure : record.failure,
    lastCause: cause,
    ...(trial !== undefined && { failedInTrial: { trial, count: failedInTrial(record, trial) + 1 } }),
    failedMs: nowMs,
  };
  return recentFailures(next) >= failuresForUnhealthy ? withVerdict(next, 'unhealthy', nowMs) : next;
}

/**
 * Two failures have the same cause if they differ only in words with digits, such as times and the numbers of
 * processes.
 */
function causeOf({ exitCode, message, output }: FailedCheck): string {
  return `${exitCode} ${`${message} ${output}`.replace(/\w+/g, (word) => (/\d/.test(word) ? '0' : word))}`;
}

/**
 * The checks so far no longer speak of the service: it has run a change, or was not checked for long. An
 * unhealthy app stays so until it passes.
 */
export function afterLapse(record: HealthRecord, nowMs: number): HealthRecord {
  return {
    ...(record.verdict === 'healthy' ? withVerdict(record, 'unchecked', nowMs) : record),
    checks: [],
  };
}

export function afterPassedProbation(record: HealthRecord, passedSeq: number, nowMs: number): HealthRecord {
  return { ...withVerdict(record, 'healthy', nowMs), passedSeq, illness: undefined };
}

export function afterFailedProbation(
  record: HealthRecord,
  failure: FailedCheck,
  nowMs: number,
): HealthRecord {
  return record.verdict === 'unhealthy' ? record : { ...withVerdict(record, 'unhealthy', nowMs), failure };
}

export function failedInTrial({ failedInTrial: failed }: HealthRecord, trial: number): number {
  return failed?.trial === trial ? failed.count : 0;
}

/** The failures among the last ten checks. */
export function recentFailures({ checks }: HealthRecord): number {
  return checks.filter((passed) => !passed).length;
}

/**
 * A service needs a moment to recover after an abort. So many failed checks later, its illness is no longer
 * that trial's.
 */
const failuresAfterTrialMax = 5;

// g[impl trial.excuse]
/**
 * Notes where a check has failed, and has to come before `afterFailedCheck`. `trial`: the one whose values
 * run on this member. `isChanging`: the member is still taking tried values or undoing them, so an earlier
 * trial's values may be the cause.
 */
export function withIllness(record: HealthRecord, trial: number | null, isChanging: boolean): HealthRecord {
  // One failed check of a healthy service is no illness that could excuse it.
  if (trial !== null && isExcused(record) && record.verdict === 'healthy' && record.checks.at(-2) !== false)
    return withIllness({ ...record, illness: undefined }, trial, isChanging);
  const { beganIn = trial, failedIn, count = 0 } = record.illness ?? {};
  if (isExcused(record) || (isChanging && beganIn !== trial)) return record;
  return { ...record, illness: { beganIn, failedIn: trial, count: failedIn === trial ? count + 1 : 1 } };
}

// g[impl trial.excuse]
/**
 * Whether an app or a config was already failing outside a trial. Only that excuses it from staying healthy
 * in one.
 */
export function isExcused({ illness, checks }: HealthRecord): boolean {
  if (illness?.failedIn !== null) return false;
  return illness.beganIn === null || (illness.count >= failuresAfterTrialMax && checks.at(-1) !== true);
}

export function isIllFromTrial(record: HealthRecord): boolean {
  return record.illness !== undefined && !isExcused(record);
}

// g[impl trial.bystanders]
/**
 * The health of an app or a config that the trial does not change. One that an earlier trial has made ill
 * gets time to recover.
 */
export function bystanderHealth(
  record: HealthRecord,
  { id, asked }: { readonly id: number; readonly asked: number | null },
): HealthVerdict {
  const { verdict, checks, passedSeq, illness } = record;
  if (verdict !== 'unhealthy')
    return checks.at(-1) === false || passedSeq < (asked ?? 0) ? 'unchecked' : verdict;
  if (illness === undefined || illness.beganIn === id || isExcused(record)) return verdict;
  return illness.failedIn === id && illness.count >= failuresForUnhealthy ? verdict : 'unchecked';
}

/** Why an app is checked more often than `every` says. */
interface CheckTrigger {
  /** The member tries a change, which may break this app. */
  readonly isInTrial: boolean;
  /**
   * The trial changes only other apps. This app's check may have a rate limit, so only a failed one is
   * repeated early.
   */
  readonly isBystander?: boolean;
  /** The leader has asked for a retry, and waits to hear whether the app has recovered. */
  readonly isRetried: boolean;
}

const quickPauseMs = 1_000;

// g[impl change.probation]
export function probationPauseMs({ within_ms }: Pick<AppConfirm, 'within_ms'>): number {
  return Math.min(5_000, Math.max(100, within_ms / 20));
}

// g[impl report.health] g[impl trial.health]
/** The pause after a check outside a probation; null for an app that is not checked then. */
export function checkPauseMs(
  record: HealthRecord,
  confirm: AppConfirm,
  { isInTrial, isBystander = false, isRetried }: CheckTrigger,
): number | null {
  const { verdict, checks, awaitsRecovery } = record;
  const { every_ms: everyMs = Number.POSITIVE_INFINITY, within_ms: withinMs } = confirm;
  const isTried = isInTrial && !isBystander;
  if (confirm.every_ms === undefined && !isTried)
    return awaitsRecovery ? Math.max(quickPauseMs, probationPauseMs(confirm)) : null;
  // After a boot a service gets the time `within` to come up, as after a change, and one that is up need not
  // wait for its verdict.
  if (verdict === 'unchecked' && checks.at(-1) === false) return Math.min(everyMs, withinMs / 2);
  if (verdict === 'unchecked' || isRetried) return Math.min(everyMs, quickPauseMs);
  // g[impl trial.bystanders]
  const isInDoubt = isInTrial && verdict === 'healthy' && checks.at(-1) === false;
  return isTried || isInDoubt || isIllFromTrial(record)
    ? Math.min(everyMs, Math.max(quickPauseMs, probationPauseMs(confirm)))
    : everyMs;
}

/** A check of a healthy app may take this long on a busy machine, however fast it was before. */
const checkLimitMsMin = 3_000;
const slownessMax = 5;

// g[impl report.check-bounded]
/**
 * The time after which a check counts as failed. A check that hangs must not keep an app healthy for many of
 * its intervals, and a check that has always taken longer than its interval must still pass. `slowestMs`: of
 * the checks that have passed.
 */
export function checkLimitMs({ verdict }: HealthRecord, confirm: AppConfirm, slowestMs: number): number {
  const { every_ms: everyMs, within_ms: withinMs } = confirm;
  if (verdict !== 'healthy' || everyMs === undefined) return withinMs;
  return Math.min(withinMs, Math.max(everyMs, checkLimitMsMin, Math.ceil(slownessMax * slowestMs)));
}

function withVerdict(record: HealthRecord, verdict: HealthVerdict, nowMs: number): HealthRecord {
  const { awaitsRecovery: _, ...rest } = record;
  return record.verdict === verdict ? record : { ...rest, verdict, sinceMs: nowMs };
}

/** One setback may be a busy machine or a power cut. So many fail the trial. */
export const setbacksMax = 3;
const setbackSpanMsMin = 5_000;
const setbackSpanMsMax = 60_000;

// g[impl trial.retried]
/**
 * Failed retries within this span count as one setback: the back-off starts at a second, far shorter than a
 * package mirror's outage.
 */
export function setbackSpanMs(bakeMs: number): number {
  return Math.min(setbackSpanMsMax, Math.max(setbackSpanMsMin, bakeMs / 10));
}
