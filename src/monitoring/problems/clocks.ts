/**
 * Lists a difference between the clocks of the leader and a member as a problem, on both. Either clock may be
 * wrong. A report may have waited on its way, so an old date alone proves nothing.
 */

import {
  connectedPeers,
  currentPayload,
  futurePayload,
  knownReports,
  type Problem,
} from '../../node/operator/index.ts';
import {
  futureToleranceMs,
  parseTimestamp,
  problemOf,
  relayTimes,
  shortFingerprint,
} from '../../node/protocol/index.ts';
import { spanText } from '../../support/text/index.ts';
import type { ControlSources } from './control-sources.ts';

const membersShownMax = 10;
/** A running member reports once in each pulse. An older report says nothing about the member's clock. */
const reportAgeMsMax = relayTimes.pulse + futureToleranceMs;

// g[impl payload.clock-difference]
export function clockProblems(parts: ControlSources): readonly Problem[] {
  const { membership } = parts.system.supervisor.getSnapshot().context;
  if (membership === null) return [];
  if (membership.role === 'leader') return ofMembers(parts);
  const differences = ofLeader(parts);
  return differences === null ? [] : [problemOf('created-in-future', { differences })];
}

function ofLeader(parts: ControlSources): string | null {
  const aheadMs = (leaderClockAhead(parts) ?? 0) * 1_000;
  // A payload that waits is listed already.
  if (Math.abs(aheadMs) <= futureToleranceMs || futurePayload(parts) !== null) return null;
  return `the leader's clock is ${differenceText(aheadMs)} this node's`;
}

function ofMembers(parts: ControlSources): readonly Problem[] {
  const payload = currentPayload(parts);
  if (payload === null) return [];
  const { startedMs, wallOffsetMs } = parts.system.reporter;
  const freshFromMs = Math.max(startedMs, parts.clock.monotonicMs() - reportAgeMsMax);
  const createdMs = parseTimestamp(payload.created_at) ?? 0;
  const { known } = knownReports(parts);
  const links = connectedPeers(parts);
  const differing = payload.members.flatMap(({ fp, label }) => {
    const heard = known.get(fp);
    if (heard === undefined || fp === parts.ownFingerprint || heard.heardMs < freshFromMs) return [];
    const cameMs = heard.heardMs + wallOffsetMs;
    const saidMs = Date.parse(heard.report.at);
    // A report cannot be older than the version that it names, nor than the pulse of a linked member.
    const earliestMs = Math.max(
      heard.report.seq === payload.seq ? Math.min(createdMs, cameMs) : Number.NEGATIVE_INFINITY,
      links.has(fp) ? cameMs - relayTimes.pulse : Number.NEGATIVE_INFINITY,
    );
    const differs = saidMs > cameMs + futureToleranceMs || saidMs < earliestMs - futureToleranceMs;
    return differs ? [{ fp, name: label || shortFingerprint(fp), aheadMs: saidMs - cameMs }] : [];
  });
  if (differing.length === 0) return [];
  const shown = differing
    .slice(0, membersShownMax)
    .map(({ name, aheadMs }) => `the clock of ${name} is ${differenceText(aheadMs)} this node's`);
  const more = differing.length > shown.length ? `; ${differing.length - shown.length} more differ` : '';
  const problem = problemOf('created-in-future', { differences: `${shown.join('; ')}${more}` });
  return [{ ...problem, fingerprints: differing.map(({ fp }) => fp) }];
}

function differenceText(aheadMs: number): string {
  return `${spanText(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'}`;
}

/**
 * The leader reports every five minutes, so its newest report is at most this old when a new link brings it.
 */
const leaderReportAgeMsMax = 6 * 60_000;

// i[impl server.status]
/**
 * Compares this node's clock with the leader's. Each report and each payload of the leader has the time of
 * its clock. Whole seconds, negative when the leader's clock is behind; 0 when the difference is below the
 * precision of this measurement. Null on the leader, outside a grove, and while nothing can be said.
 */
export function leaderClockAhead(parts: Pick<ControlSources, 'system' | 'store' | 'clock'>): number | null {
  const { system, store, clock } = parts;
  const { membership } = system.supervisor.getSnapshot().context;
  if (membership === null || membership.role === 'leader') return null;
  const { leaderFingerprint: leader } = membership;
  const known = knownReports({ system }).known.get(leader);
  const { startedMs, wallOffsetMs } = system.reporter;
  const nowMs = clock.now();
  // A clock that was set since the leader's last report shows first in a payload: one that waits, or the one
  // in force.
  const waiting = futurePayload({ store });
  const newest =
    waiting === null
      ? { seq: membership.version.seq, at: membership.createdAt }
      : { seq: waiting.seq, at: String(waiting.signed.payload.created_at) };
  const payloadAheadMs = (parseTimestamp(newest.at) ?? 0) - nowMs;
  if (newest.seq > (known?.report.seq ?? 0) && payloadAheadMs > futureToleranceMs)
    return Math.round(payloadAheadMs / 1_000);
  const saidMs = parseTimestamp(known?.report.at ?? '');
  if (known === undefined || saidMs === null) return null;
  // A report from before the start was heard by a clock that may have been set since.
  if (known.heardMs < startedMs) return saidMs > nowMs ? Math.round((saidMs - nowMs) / 1_000) : null;
  const heardMs = known.heardMs + wallOffsetMs;
  const aheadMs = saidMs - heardMs;
  if (aheadMs > 0) return Math.round(aheadMs / 1_000);
  // An old report may have waited at another member, so only the leader's own link shows that its clock is
  // behind.
  const link = connectedPeers({ system }).get(leader);
  const linkedMs = parseTimestamp(link?.greetedAt ?? '');
  if (linkedMs === null || heardMs < linkedMs) return null;
  return aheadMs < -leaderReportAgeMsMax ? Math.round((aheadMs + leaderReportAgeMsMax) / 1_000) : 0;
}
