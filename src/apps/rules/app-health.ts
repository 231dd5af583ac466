/**
 * The record of an app's health: what its last checks found, and the verdict that follows from them.
 *
 * One failed check may only mean a busy machine, and one passed check may fall between two crashes. So the verdict changes with
 * three failures among the last ten checks, and with three passes in a row. Reports and trials read the same record. It is never
 * stored: a verdict from before the node's start says nothing about a service that had to start again too.
 */

export type HealthVerdict = 'unchecked' | 'healthy' | 'unhealthy';

export interface FailedCheck {
  /** Grove's own words, such as the exit code or a time-out. */
  readonly message: string;
  readonly exitCode: number | null;
  /** Of the command, without secrets. */
  readonly output: string;
}

export interface HealthRecord {
  /** The app has `confirm.every`. Without it, only a probation and a trial run checks, so the verdict may be old. */
  readonly isWatched: boolean;
  readonly verdict: HealthVerdict;
  /** When the verdict began, by the wall clock. */
  readonly sinceMs: number;
  /** Whether each of the last ten checks passed, oldest first. A probation begins the list anew, and its probes are not in it. */
  readonly checks: readonly boolean[];
  /** The newest failed check. While the app is unhealthy, the check that made it so: a date in the output must not cost a report each time. */
  readonly failure: FailedCheck | null;
  /** All failed checks since the node's start. It never falls, so a reader can tell how many failed between two moments. */
  readonly failedCount: number;
  /** When the newest check failed, by the wall clock; also a check from before the last probation. */
  readonly failedMs: number | null;
  /** The version that the node held when the last passed check began; 0 outside a trial. */
  readonly passedSeq: number;
}

const checksKept = 10;
const failuresForUnhealthy = 3;
const passesForHealthy = 3;

export function uncheckedRecord(isWatched: boolean, nowMs: number): HealthRecord {
  const none = { checks: [], failure: null, failedCount: 0, failedMs: null, passedSeq: 0 };
  return { isWatched, verdict: 'unchecked', sinceMs: nowMs, ...none };
}

// g[impl report.health]
export function afterPassedCheck(record: HealthRecord, passedSeq: number, nowMs: number): HealthRecord {
  const checks = [...record.checks, true].slice(-checksKept);
  const isHealthy = checks.length - 1 - checks.lastIndexOf(false) >= passesForHealthy;
  return { ...(isHealthy ? withVerdict(record, 'healthy', nowMs) : record), checks, passedSeq };
}

// g[impl report.health]
export function afterFailedCheck(record: HealthRecord, failure: FailedCheck, nowMs: number): HealthRecord {
  const next = {
    ...record,
    checks: [...record.checks, false].slice(-checksKept),
    failure: record.verdict === 'unhealthy' ? record.failure : failure,
    failedCount: record.failedCount + 1,
    failedMs: nowMs,
  };
  return recentFailures(next) >= failuresForUnhealthy ? withVerdict(next, 'unhealthy', nowMs) : next;
}

/** The checks so far were about the service as it ran before the change. An unhealthy app stays so until it passes. */
export function afterProbationBegan(record: HealthRecord, nowMs: number): HealthRecord {
  return { ...(record.verdict === 'healthy' ? withVerdict(record, 'unchecked', nowMs) : record), checks: [] };
}

/** `failure` is null for a probation that has passed. */
export function afterProbation(
  record: HealthRecord,
  failure: FailedCheck | null,
  nowMs: number,
): HealthRecord {
  if (failure === null) return withVerdict(record, 'healthy', nowMs);
  return record.verdict === 'unhealthy' ? record : { ...withVerdict(record, 'unhealthy', nowMs), failure };
}

/** The failures among the last ten checks. */
export function recentFailures({ checks }: HealthRecord): number {
  return checks.filter((passed) => !passed).length;
}

function withVerdict(record: HealthRecord, verdict: HealthVerdict, nowMs: number): HealthRecord {
  return record.verdict === verdict ? record : { ...record, verdict, sinceMs: nowMs };
}
