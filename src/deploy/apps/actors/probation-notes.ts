/**
 * What the probes of one probation have shown so far. After a change, the app's probes must pass for the time
 * `for`, before the time `within` ends. The notes are in memory, and a restart of the node begins the
 * probation again. Three special cases need more than that rule:
 *
 * - A service answers a moment after its restart, so the first probe often fails. **Extra probes** then
 *   follow quickly, until the second regular probe is due.
 * - A service that dies every few seconds can pass each single probe. So the notes remember **the start of
 *   its unit**, and a probe that finds another start counts as failed.
 * - After new files have arrived, the old code may give the first answers. An `http` check without `for` then
 *   gets an **implied `for`**. The operator did not ask for that time, so a slow service that passes when
 *   `within` ends is confirmed too.
 */

import { backOffMs } from '../../../node/protocol/index.ts';
import {
  type AppConfirm,
  type AppDefinition,
  type AppFailure,
  confirmSlackMsDefault,
  probationPauseMs,
} from '../rules/index.ts';

/** Times are monotonic milliseconds. */
export interface ProbationNotes {
  readonly endsMs: number;
  passingSinceMs: number | null;
  /** The failure of the last probe that failed. */
  failure: AppFailure | null;
  probes: number;
  /** Extra probes run until then. */
  startingUntilMs?: number;
  /** systemd's invocation id of the unit's start. It is provisional while only extra probes have seen it. */
  unitStart?: { readonly invocation: string; readonly isProvisional: boolean };
  /** Only with an implied `for`: true if the change is to be confirmed when `within` ends. */
  passesAtEnd?: boolean;
}

interface ImpliedFor {
  /** 0 if the app has no implied `for`. */
  readonly forMs: number;
  /** The time of the slowest probe that has passed. */
  readonly slowestMs: number;
}

const extraProbePauseMs = 250;
/** A probe is overdue after twice the time of the slowest one that has passed, plus this time. */
const probeSlackMs = 1_000;
const extraProbationMsMax = 15 * 60_000;

// g[impl change.repair]
/**
 * Each further try of a repair or an undo doubles its probation. Otherwise a service that recovers slowly
 * would be restarted for ever.
 */
export function beginProbation({ confirm }: AppDefinition, tries: number, nowMs: number): ProbationNotes {
  const withinMs = confirm?.within_ms ?? confirmSlackMsDefault;
  const probationMs = backOffMs(withinMs, Math.max(0, tries - 1), withinMs + extraProbationMsMax);
  return { endsMs: nowMs + probationMs, passingSinceMs: null, failure: null, probes: 0 };
}

// g[impl change.probation] g[impl change.stale-code]
/**
 * Records a probe's result. Returns the pause before the next probe, or null once the probes have passed for
 * long enough.
 */
export function noteProbe(
  probation: ProbationNotes,
  confirm: AppConfirm | null,
  failure: AppFailure | null,
  nowMs: number,
  implied: ImpliedFor = { forMs: 0, slowestMs: 0 },
): number | null {
  const regularMs = probationPauseMs(confirm ?? { within_ms: 0 });
  probation.probes += 1;
  probation.passesAtEnd = false;
  if (failure !== null) {
    probation.failure = failure;
    probation.passingSinceMs = null;
    if (probation.probes === 1) probation.startingUntilMs = nowMs + regularMs;
    // The regular probes keep their times, so that a slow service does not lose its last chance.
    const startingMs = (probation.startingUntilMs ?? nowMs) - nowMs;
    if (startingMs <= 0) return Math.ceil(regularMs);
    return Math.ceil(failure.step === 'link' ? startingMs : Math.min(startingMs, extraProbePauseMs));
  }
  if (probation.failure?.step === 'link') probation.failure = { ...probation.failure, isTransient: true };
  probation.passingSinceMs ??= nowMs;
  const leftMs = probation.passingSinceMs + (confirm?.for_ms || implied.forMs) - nowMs;
  const pauseMs = leftMs > 0 ? Math.ceil(Math.min(leftMs, regularMs)) : null;
  // An early answer of the old code must not confirm new code that hangs. So this pass counts only until the
  // next probe is overdue.
  const overdueMs = nowMs + (pauseMs ?? 0) + 2 * implied.slowestMs + probeSlackMs;
  probation.passesAtEnd = implied.forMs > 0 && overdueMs >= probation.endsMs;
  return pauseMs;
}

// g[impl change.restarted]
/**
 * Records the start of the unit that a passing health check saw, and returns whether the unit has restarted
 * during the probation. The probe then counts as failed, and so do all later ones, because the notes keep the
 * earlier start. Two restarts are excused: while the service was still starting, and of a unit that another
 * app restarts too. The new start is then recorded, and `for` begins again.
 */
export function noteUnitStart(
  probation: ProbationNotes,
  invocation: string,
  probe: { readonly begunMs: number; readonly isUnitShared: () => boolean },
): boolean {
  const known = probation.unitStart;
  const hasRestarted = known !== undefined && known.invocation !== invocation;
  if (!hasRestarted || known.isProvisional || probe.isUnitShared())
    probation.unitStart = { invocation, isProvisional: probe.begunMs < (probation.startingUntilMs ?? 0) };
  return hasRestarted;
}
